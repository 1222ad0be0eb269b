using ActorBroker.Messages;

namespace ActorBroker.Connect.Running;

/// <summary>Notices that a store or an index was emptied, by one key that a partition's change events have left in it.</summary>
/// <remarks>The sink may have deleted that key itself, in a batch whose offsets are not committed. So the key proves nothing if the next
/// batch deletes it, nor at the first check after a start or a failure, when that batch is still to come.</remarks>
internal sealed class LastKeys(IKeyProbe probe, TimeProvider clock)
{
    /// <summary>A key is stored with every commit of the offsets.</summary>
    public const int KeyLengthMax = 2000;

    /// <summary>No check reads more rows of a target.</summary>
    public const int SampleRows = 1000;

    /// <summary>How many changes at the end of a batch are searched for a key that stays.</summary>
    private const int ChangesMax = 32;

    /// <summary>A place that has no row to look for stores JSON's null.</summary>
    private static readonly PlaceFamily<Entry?> Entries = NotesOf<Entry>();

    private readonly HashSet<(TopicPartition, string)> _checkedSinceWrite = [];

    /// <summary>Declares the notes about the last row that each partition has written to a target.</summary>
    public static PlaceFamily<T?> NotesOf<T>()
        where T : class => SinkState.NotesOfTargets(StateJson.Of<T?>(() => null), ": last row");

    /// <summary>Checks a target between batches, or finds another key if the last one is deleted or has expired.</summary>
    public async Task CheckAsync(StateEditor sinkState, Place place, CancellationToken ct)
    {
        if (!_checkedSinceWrite.Add(place.Key) && await FindLostAsync(sinkState, place, ct) is not null) throw Emptied(place);
        if (sinkState[Entries[place.Key]] is null || KeyAt(sinkState, place) is not null) return;
        var found = await probe.FindKeyAsync(place.Target, place.Partition, ct);
        sinkState[Entries[place.Key]] = found?.Key.Length <= KeyLengthMax ? new(place.Next, found) : null;
    }

    /// <summary>Checks a target before it is written.</summary>
    /// <param name="removes">Tells whether the batch deletes or truncates a key.</param>
    public async Task BeginAsync(StateEditor sinkState, Place place, Func<string, bool> removes, CancellationToken ct)
    {
        _checkedSinceWrite.Remove(place.Key);
        if (await FindLostAsync(sinkState, place, ct) is { } key && !removes(key)) throw Emptied(place);
    }

    /// <param name="place">As it was before the batch.</param>
    /// <param name="next">Its offset afterwards.</param>
    /// <param name="backwards">The batch's changes for the place, from the last one. A key is null if it is invalid.</param>
    public void Store(SinkBatch batch, Place place, long next, IEnumerable<(RowChange Row, LastKey? Key)> backwards)
    {
        var (note, tail) = (Entries[place.Key], TailOf(backwards));
        var copiesDatabase = tail.Changes.Aggregate(batch.State[note] is not null, (copies, change) =>
            change.Row.IsDatabaseChange || (copies && change.Row.Action != RowAction.Upsert));
        if (!copiesDatabase)
        {
            if (batch.State.Has(note)) batch.State[note] = null;
            return;
        }

        var kept = tail.IsDecisive ? KeyWrittenBy(tail.Changes[^1]) : KeyAt(batch.State, place);
        var isUsable = !(kept?.Key.Length > KeyLengthMax) && !tail.Deleted.Contains(kept?.Key);
        batch.State[note] = new(next, isUsable ? kept : null);

        LastKey? KeyWrittenBy((RowChange Row, LastKey? Key) change) =>
            change.Row.Action == RowAction.Upsert && !batch.Rejected.ContainsKey((place.Partition, change.Row.Record.Offset))
                ? change.Key
                : null;
    }

    /// <summary>Reports a loss that a last key has shown, and beside which the target can still be written.</summary>
    public static ConnectorException Damage(string target, string message, bool isEmptied = false) =>
        new(message, new SinkLossException(SinkLoss.Damaged, note => IsOf(target, note)) { Stops = false, IsEmptied = isEmptied });

    /// <summary>Whether a note has a last key of the target.</summary>
    public static bool IsOf(string target, string note) => Entries.TryParse(note, out var key) && key.Name == target;

    /// <summary>Takes the changes, from the last one, up to the first that no later change has undone.</summary>
    private static Tail TailOf(IEnumerable<(RowChange Row, LastKey? Key)> backwards)
    {
        var tail = new Tail([], [], IsDecisive: false);
        foreach (var (row, key) in backwards)
        {
            tail.Changes.Add((row, key));
            if (row.Action == RowAction.Delete) tail.Deleted.Add(key?.Key);
            var isUndone = row.Action != RowAction.Truncate && tail.Deleted.Contains(key?.Key);
            if (!isUndone || tail.Changes.Count > ChangesMax) return tail with { IsDecisive = true };
        }

        return tail;
    }

    private static ConnectorException Emptied(Place place) =>
        Damage(place.Target, $"its target {place.Target} was emptied", isEmptied: true);

    private LastKey? KeyAt(StateEditor sinkState, Place place) =>
        sinkState[Entries[place.Key]] is (var next, { } key) && next == place.Next
        && (key.ExpiresMs is null || key.ExpiresMs > clock.GetUtcNow().ToUnixTimeMilliseconds()) ? key : null;

    private async Task<string?> FindLostAsync(StateEditor sinkState, Place place, CancellationToken ct) =>
        KeyAt(sinkState, place) is { } last && await probe.IsEmptiedAsync(place.Target, last, ct) ? last.Key : null;

    /// <param name="IsDecisive">False if the batch has left no key of its own, so that the earlier one may still hold.</param>
    private sealed record Tail(List<(RowChange Row, LastKey? Key)> Changes, HashSet<string?> Deleted, bool IsDecisive);

    /// <param name="Last">Null until the next check has looked for one.</param>
    private sealed record Entry(long Next, LastKey? Last);

    /// <param name="Next">The partition's offset, if the target keeps one. A key holds only for the offset it was stored with.</param>
    internal readonly record struct Place(TopicPartition Partition, string Target, long Next = 0)
    {
        public (TopicPartition, string) Key => (Partition, Target);
    }
}
