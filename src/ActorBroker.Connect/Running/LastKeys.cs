using System.Text.Json;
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

    /// <summary>The note of a place that has no row to look for.</summary>
    private const string None = "null";

    /// <summary>How many changes at the end of a batch are searched for a key that stays.</summary>
    private const int ChangesMax = 32;

    private readonly HashSet<string> _checkedSinceWrite = [];

    /// <summary>Checks a target between batches, or finds another key if the last one is deleted or has expired.</summary>
    public async Task CheckAsync(IDictionary<string, string> sinkState, Place place, CancellationToken ct)
    {
        if (!_checkedSinceWrite.Add(place.Note) && await FindLostAsync(sinkState, place, ct) is not null) throw Emptied(place);
        if (Read(sinkState, place) is null || KeyAt(sinkState, place) is not null) return;
        var found = await probe.FindKeyAsync(place.Target, place.Partition, ct);
        sinkState[place.Note] = found?.Key.Length <= KeyLengthMax ? TextOf(place.Next, found) : None;
    }

    /// <summary>Checks a target before it is written.</summary>
    /// <param name="removes">Tells whether the batch deletes or truncates a key.</param>
    public async Task BeginAsync(IDictionary<string, string> sinkState, Place place, Func<string, bool> removes, CancellationToken ct)
    {
        _checkedSinceWrite.Remove(place.Note);
        if (await FindLostAsync(sinkState, place, ct) is { } key && !removes(key)) throw Emptied(place);
    }

    /// <param name="place">As it was before the batch.</param>
    /// <param name="next">Its offset afterwards.</param>
    /// <param name="backwards">The batch's changes for the place, from the last one. A key is null if it is invalid.</param>
    public void Store(SinkBatch batch, Place place, long next, IEnumerable<(RowChange Row, LastKey? Key)> backwards)
    {
        var (kept, hasEvents) = (KeyAt(batch.Notes, place), Read(batch.Notes, place) is not null);
        HashSet<string?> deleted = [];
        foreach (var (index, (row, key)) in backwards.Index())
        {
            var isUpsert = row.Action == RowAction.Upsert;
            hasEvents = row.IsDatabaseChange || (hasEvents && !isUpsert);
            if (row.Action == RowAction.Delete) deleted.Add(key?.Key);
            if (row.Action != RowAction.Truncate && deleted.Contains(key?.Key) && index < ChangesMax) continue;
            kept = isUpsert && !batch.Rejected.ContainsKey((place.Partition, row.Record.Offset)) ? key : null;
            break;
        }

        if (kept?.Key.Length > KeyLengthMax || deleted.Contains(kept?.Key)) kept = null;
        if (hasEvents || batch.Notes.ContainsKey(place.Note)) batch.Notes[place.Note] = hasEvents ? TextOf(next, kept) : None;
    }

    /// <summary>Reports a loss that a last key has shown, and beside which the target can still be written.</summary>
    public static ConnectorException Damage(string target, string message, bool isEmptied = false) =>
        new(message, new SinkLossException(SinkLoss.Damaged, note => IsOf(target, note)) { Stops = false, IsEmptied = isEmptied });

    /// <summary>Whether a note has a last key of the target.</summary>
    public static bool IsOf(string target, string note) => note.EndsWith(SuffixOf(target), StringComparison.Ordinal);

    private static string SuffixOf(string target) => $" in {target}: last row";

    private static ConnectorException Emptied(Place place) =>
        Damage(place.Target, $"its target {place.Target} was emptied", isEmptied: true);

    private static string TextOf(long next, LastKey? key) => JsonSerializer.Serialize(new Entry(next, key), JsonText.Options);

    private static Entry? Read(IDictionary<string, string> sinkState, Place place) =>
        sinkState.TryGetValue(place.Note, out var note) ? JsonSerializer.Deserialize<Entry>(note, JsonText.Options) : null;

    private LastKey? KeyAt(IDictionary<string, string> sinkState, Place place) =>
        Read(sinkState, place) is (var next, { } key) && next == place.Next
        && (key.ExpiresMs is null || key.ExpiresMs > clock.GetUtcNow().ToUnixTimeMilliseconds()) ? key : null;

    private async Task<string?> FindLostAsync(IDictionary<string, string> sinkState, Place place, CancellationToken ct) =>
        KeyAt(sinkState, place) is { } last && await probe.IsEmptiedAsync(place.Target, last, ct) ? last.Key : null;

    /// <param name="Last">Null until the next check has looked for one.</param>
    private sealed record Entry(long Next, LastKey? Last);

    /// <param name="Next">The partition's offset, if the target keeps one. A key holds only for the offset it was stored with.</param>
    internal readonly record struct Place(TopicPartition Partition, string Target, long Next = 0)
    {
        /// <summary>The restore of a cluster drops the notes that begin with "PARTITION in".</summary>
        public string Note => $"{Partition}{SuffixOf(Target)}";
    }
}
