using ActorBroker.Log;

namespace ActorBroker.Tables.Forgetting;

/// <summary>The rows that some erasures of a topic remove from its table.</summary>
/// <param name="rewoundFrom">See <see cref="TableState.RewoundFrom"/>.</param>
internal sealed class ErasedRows(IReadOnlyList<long> rewoundFrom)
{
    /// <summary>About 20 MB. Further keys are left for another pass.</summary>
    private const int KeysMax = 250_000;

    private readonly Dictionary<int, Dictionary<UInt128, Bound>> _byPartition = [];
    private int _count;

    /// <summary>By partition: the offset of the last erasure that was added.</summary>
    public Dictionary<int, long> LastOffsets { get; } = [];

    public bool IsFull => _count >= KeysMax;

    /// <summary>Adds the erasures among a partition's batches that lie between two offsets.</summary>
    /// <returns>The offset from which to continue.</returns>
    public long Add(int partition, ReadOnlySpan<byte> batches, long from, long end)
    {
        var next = from;
        foreach (var batch in new BatchSequence(batches, int.MaxValue))
        {
            if (batch.BaseOffset.Value >= end) return end;
            if (batch.BaseOffset.Value >= from && ErasureBatch.TryRead(batch, out var erasure)) Add(partition, batch, erasure);
            next = Math.Clamp(batch.NextOffset.Value, next, end);
        }

        return next;
    }

    public bool Has(RowBuffer rows, int row)
    {
        var (partition, offset) = ((int)rows.Partition[row], rows.Offset[row]);
        if (!_byPartition.TryGetValue(partition, out var bounds)) return false;
        return IsErasedAs(ErasureBatch.HashOfRecord(offset))
            || (rows.Key.Has(row) && IsErasedAs(ErasureBatch.HashOf(rows.Key.BytesAt(row).Span)));

        bool IsErasedAs(UInt128 hash) => bounds.TryGetValue(hash, out var bound) && (offset < bound.End || IsFromLostLog(bound));

        // A restored table has rows at offsets that the log has yet to reach. Only their time tells that they came before the erasure.
        bool IsFromLostLog(Bound bound) => offset < rewoundFrom.ElementAtOrDefault(partition)
            && (rows.Timestamp.Has(row) ? rows.Timestamp[row] / 1000 : 0) <= bound.WholeAtMs;
    }

    private void Add(int partition, BatchView batch, ErasureBatch erasure)
    {
        if (!_byPartition.TryGetValue(partition, out var bounds)) _byPartition[partition] = bounds = [];
        var offset = batch.BaseOffset.Value;
        for (var i = 0; i < erasure.Count; i++)
        {
            var (hash, end) = erasure[i];
            var known = bounds.GetValueOrDefault(hash, new(End: 0, WholeAtMs: -1));
            bounds[hash] = new(Math.Max(known.End, Math.Min(end, offset)), end >= offset ? batch.MaxTimestamp : known.WholeAtMs);
        }

        (LastOffsets[partition], _count) = (offset, _count + erasure.Count);
    }

    /// <param name="End">The offset before which the key's records are erased.</param>
    /// <param name="WholeAtMs">When all its versions were last erased; -1 if never.</param>
    private readonly record struct Bound(long End, long WholeAtMs);
}
