using ActorBroker.Messages;

namespace ActorBroker.Connect.Running;

/// <summary>Notices that a store or an index was emptied, by the key that a partition's last change event has written.</summary>
/// <remarks>The sink may have deleted that key itself, in a batch whose offsets are not committed. So the key proves nothing if the next
/// batch deletes it, nor at the first check after a start or a failure, when that batch is still to come.</remarks>
/// <param name="isEmptied">Tells whether a target lacks a key and all others.</param>
internal sealed class LastKeys(Func<string, string, CancellationToken, Task<bool>> isEmptied)
{
    /// <summary>A key is stored with every commit of the offsets.</summary>
    public const int KeyLengthMax = 2000;

    private readonly HashSet<string> _checkedSinceWrite = [];

    /// <summary>Checks a target between batches.</summary>
    public async Task CheckAsync(IDictionary<string, string> sinkState, Place place, CancellationToken ct)
    {
        if (!_checkedSinceWrite.Add(place.Note) && await FindLostAsync(sinkState, place, ct) is not null) throw Emptied(place);
    }

    /// <summary>Checks a target before it is written.</summary>
    /// <param name="removes">Tells whether the batch deletes or truncates a key.</param>
    public async Task BeginAsync(IDictionary<string, string> sinkState, Place place, Func<string, bool> removes, CancellationToken ct)
    {
        _checkedSinceWrite.Remove(place.Note);
        if (await FindLostAsync(sinkState, place, ct) is { } key && !removes(key)) throw Emptied(place);
    }

    /// <param name="last">The last change that the batch had for the place.</param>
    /// <param name="key">Its key; null if it may expire.</param>
    public static void Store(SinkBatch batch, Place place, RowChange last, string? key)
    {
        var isWritten = last is { IsDatabaseChange: true, Action: RowAction.Upsert } && key?.Length <= KeyLengthMax
            && !batch.Rejected.ContainsKey((place.Partition, last.Record.Offset));
        if (isWritten || batch.Notes.ContainsKey(place.Note)) batch.Notes[place.Note] = isWritten ? $"{place.Next} {key}" : "none";
    }

    /// <summary>Whether a note has a last key of the target.</summary>
    public static bool IsOf(string target, string note) => note.EndsWith(SuffixOf(target), StringComparison.Ordinal);

    private static string SuffixOf(string target) => $" in {target}: last key";

    private static ConnectorException Emptied(Place place) => new(
        $"its target {place.Target} was emptied",
        new SinkLossException(SinkLoss.Damaged, note => IsOf(place.Target, note)) { Stops = false });

    private async Task<string?> FindLostAsync(IDictionary<string, string> sinkState, Place place, CancellationToken ct) =>
        sinkState.TryGetValue(place.Note, out var note) && note.Split(' ', 2) is [var next, var key] && next == $"{place.Next}"
        && await isEmptied(place.Target, key, ct) ? key : null;

    /// <param name="Next">The partition's offset, if the target keeps one. A key holds only for the offset it was stored with.</param>
    internal readonly record struct Place(TopicPartition Partition, string Target, long Next = 0)
    {
        /// <summary>The restore of a cluster drops the notes that begin with "PARTITION in".</summary>
        public string Note => $"{Partition}{SuffixOf(Target)}";
    }
}
