using System.Buffers;

namespace ActorBroker.Log;

/// <summary>The erasures that one pass applies to a partition's batches, wherever those are stored.</summary>
/// <remarks>First <c>Map</c> the batches that may contain erasures, then <c>Rewrite</c> those before <see cref="End"/>. Batches must be
/// whole and verified. Not thread-safe.</remarks>
internal sealed class ErasedKeys
{
    /// <summary>Stands for an erasure among a segment's key fingerprints.</summary>
    internal const long Fingerprint = 0;

    /// <summary>About 20 MB. Further keys are left for another pass.</summary>
    private const int KeysMax = 250_000;

    private readonly Dictionary<UInt128, (long End, int EpochEnd)> _keys = [];
    private readonly HashSet<uint> _fingerprints = [];

    /// <summary>The offsets of the records that are erased by themselves.</summary>
    private readonly HashSet<long> _records = [];

    /// <summary>No record of the log is erased from this offset on.</summary>
    public Offset End { get; private set; } = Offset.Zero;

    /// <summary>Whether a segment with these sorted key fingerprints may contain an erasure.</summary>
    public static bool MayHaveErasure(ReadOnlySpan<long> fingerprints) => fingerprints is [Fingerprint, ..];

    /// <summary>Adds the erasures from an offset on.</summary>
    /// <returns>The offset of the first one for which there is no room; null if all were added.</returns>
    public Offset? Map(ReadOnlySpan<byte> batches, Offset from)
    {
        foreach (var batch in new BatchSequence(batches, int.MaxValue))
        {
            if (!TryMap(batch, from)) return batch.BaseOffset;
        }

        return null;
    }

    /// <summary>Whether a segment with these key fingerprints may have an erased record. A result of false is certain.</summary>
    /// <param name="fingerprints">They say nothing about the records that are erased by their offsets.</param>
    /// <param name="first">The segment's first offset.</param>
    /// <param name="end">The offset after its last one.</param>
    public bool MayBeIn(ReadOnlySpan<long> fingerprints, long first, long end)
    {
        if (_records.Any(offset => offset >= first && offset < end)) return true;
        foreach (var fingerprint in fingerprints)
        {
            if (_fingerprints.Contains(unchecked((uint)fingerprint))) return true;
        }

        return false;
    }

    /// <summary>Writes the batches without their erased records.</summary>
    /// <param name="start">The log start. An undecodable batch before it is emptied.</param>
    /// <returns>Whether any batch has changed.</returns>
    /// <exception cref="InvalidDataException">A later batch cannot be decoded, and so may have any key.</exception>
    public bool Rewrite(ReadOnlySpan<byte> batches, Offset start, IBufferWriter<byte> output)
    {
        var isChanged = false;
        foreach (var batch in new BatchSequence(batches, int.MaxValue))
        {
            var rest = Without(batch, start);
            output.Write(rest is null ? batch.Bytes : rest);
            isChanged |= rest is not null;
        }

        return isChanged;
    }

    internal bool TryMap(BatchView batch, Offset from)
    {
        if (batch.BaseOffset < from || !ErasureBatch.TryRead(batch, out var erasure)) return true;
        if (_keys.Count >= KeysMax) return false;

        for (var i = 0; i < erasure.Count; i++)
        {
            var (hash, end) = (erasure[i].Hash, Math.Clamp(erasure[i].End, 0, batch.BaseOffset.Value));
            var known = _keys.GetValueOrDefault(hash);

            // A tail that a failover has dropped can have older records at higher offsets. Their epoch tells that they came first.
            _keys[hash] = (Math.Max(known.End, end), Math.Max(known.EpochEnd, end == batch.BaseOffset.Value ? batch.Epoch.Value : 0));
            if (erasure.IsRecord(i)) _records.Add(end - 1);
            else _fingerprints.Add(unchecked((uint)hash));
            End = Offset.Max(End, new Offset(end));
        }

        return true;
    }

    /// <inheritdoc cref="BatchEraser.Without"/>
    internal byte[]? Without(BatchView batch, Offset start)
    {
        var epoch = Math.Max(batch.Epoch.Value, 0);
        return batch.NextOffset <= start && !BatchCheck.IsDecodable(batch)
            ? BatchEraser.Emptied(batch)
            : BatchEraser.Without(batch, (key, at, place) => Erases(key, at, place, epoch));
    }

    /// <summary>Whether a mapped erasure covers a record of a batch with this leader epoch.</summary>
    internal bool Erases(NullableBytes key, Offset at, int place, int epoch) =>
        (_records.Contains(at.Value) && _keys.ContainsKey(ErasureBatch.HashOfRecord(at.Value, place)))
        || (!key.IsNull && _keys.TryGetValue(ErasureBatch.HashOf(key.Span), out var last)
            && (at.Value < last.End || epoch < last.EpochEnd));
}
