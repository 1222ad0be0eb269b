using System.Buffers;
using ActorBroker.Log.Delayed;

namespace ActorBroker.Log;

/// <summary>One compaction pass over batches that are stored outside a <see cref="PartitionLog"/>, by the same rules.</summary>
/// <remarks>First call <c>Map</c> on the batches that are not yet compacted, then <c>Rewrite</c> on all batches, both times in offset
/// order. Batches must be whole and verified. Not thread-safe.</remarks>
internal sealed class BatchCompactor
{
    private readonly KeyMap _keys;
    private readonly Offset _tombstonesEnd;

    /// <param name="keysMax">The number of keys that can be mapped, at 32 bytes each.</param>
    /// <param name="tombstonesEnd">Tombstones and markers before this offset are removed.</param>
    public BatchCompactor(int keysMax, Offset tombstonesEnd)
        : this(new KeyMap(keysMax), tombstonesEnd)
    {
    }

    private BatchCompactor(KeyMap keys, Offset tombstonesEnd) => (_keys, _tombstonesEnd) = (keys, tombstonesEnd);

    /// <summary>Whether a rewritten batch still holds a tombstone or a marker, which a later pass can remove.</summary>
    public bool HasTombstones { get; private set; }

    /// <summary>Restores a compactor from the key map of <see cref="Save"/>, even if they are more than
    /// <paramref name="keysMax"/>.</summary>
    /// <returns>Null if the bytes are damaged.</returns>
    public static BatchCompactor? Resume(ReadOnlySpan<byte> saved, int keysMax, Offset tombstonesEnd) =>
        KeyMap.Load(saved, keysMax) is { } keys ? new BatchCompactor(keys, tombstonesEnd) : null;

    /// <summary>The sorted, distinct 48-bit hashes of the keys in rewritten batches, for <see cref="MaySupersede"/>.</summary>
    /// <param name="firstTombstone">The first tombstone or marker.</param>
    public static long[] Fingerprints(ReadOnlySpan<byte> batches, out Offset? firstTombstone)
    {
        firstTombstone = null;
        List<long> all = [];
        foreach (var batch in new BatchSequence(batches, int.MaxValue))
        {
            if (batch.IsControl)
            {
                firstTombstone ??= IsMarker(batch) ? batch.BaseOffset : null;
                if (ErasureBatch.TryRead(batch, out _)) all.Add(ErasedKeys.Fingerprint);
                for (var rest = DelayControlBatch.EntriesOf(batch); !rest.IsEmpty; rest = rest[new DelayedRecordView(rest).Bytes.Length..])
                {
                    all.Add(KeyMap.FingerprintOf(new DelayedRecordView(rest).At(0).Key.Span));
                }

                continue;
            }

            using var records = new RecordReader(batch);
            while (records.MoveNext())
            {
                all.Add(KeyMap.FingerprintOf(records.Current.Key.Span));
                firstTombstone ??= records.Current.Value.IsNull ? records.Current.Offset : null;
            }
        }

        all.Sort();
        return [.. all.Where((each, i) => i == 0 || each != all[i - 1])];
    }

    /// <summary>The mapped keys, at 24 bytes each, with a checksum.</summary>
    public byte[] Save() => _keys.Save();

    /// <summary>Whether a mapped record may supersede a record whose key has one of the given <see cref="Fingerprints"/>. A result of false
    /// is certain.</summary>
    /// <param name="first">No record with one of the fingerprints is before this offset.</param>
    public bool MaySupersede(ReadOnlySpan<long> fingerprints, Offset first)
    {
        foreach (var fingerprint in fingerprints)
        {
            if (_keys.HasLater(fingerprint, first)) return true;
        }

        return false;
    }

    /// <summary>Maps the keys of the records in [from, end).</summary>
    /// <returns>The first offset that is not mapped: below <paramref name="end"/> if the map is full.</returns>
    public Offset Map(ReadOnlySpan<byte> batches, Offset from, Offset end, IEnumerable<AbortedTransaction> aborted) =>
        Map(batches, from, end, aborted, mapsValues: true);

    /// <summary>Maps only the keys of the tombstones in [from, end), so that a rewrite removes only the records of deleted keys.</summary>
    /// <returns>The first offset that is not mapped: below <paramref name="end"/> if the map is full.</returns>
    public Offset MapTombstones(ReadOnlySpan<byte> batches, Offset from, Offset end, IEnumerable<AbortedTransaction> aborted) =>
        Map(batches, from, end, aborted, mapsValues: false);

    /// <summary>Writes the records in [from, end) that survive compaction. Aborted records are dropped, and data batches lose their
    /// producer ID. Empty batches cover removed offsets.</summary>
    public void Rewrite(
        ReadOnlySpan<byte> batches, Offset from, Offset end, IEnumerable<AbortedTransaction> aborted, IBufferWriter<byte> output)
    {
        ArgumentNullException.ThrowIfNull(output);
        var filter = new RecordFilter(_keys, from, _tombstonesEnd, new AbortedRecords(aborted), []);
        var (covered, epoch) = (from, LeaderEpoch.None);
        foreach (var batch in new BatchSequence(batches, int.MaxValue))
        {
            if (batch.NextOffset <= from || batch.BaseOffset >= end)
            {
                continue;
            }

            if (RetainedBatch(batch, filter) is { IsEmpty: false } kept)
            {
                WriteEmptyBatches(covered, batch.BaseOffset, epoch, output);
                var copy = output.GetSpan(kept.Length)[..kept.Length];
                kept.CopyTo(copy);
                BatchView.StampCleaned(copy, batch.LastOffsetDelta, keepsProducer: batch.IsControl);
                output.Advance(copy.Length);
                covered = batch.NextOffset;
            }

            epoch = batch.Epoch;
        }

        WriteEmptyBatches(covered, end, epoch, output);
    }

    /// <summary>Whether a control batch is a transaction marker or a control batch of delayed delivery. All other control batches are only
    /// placeholders for removed offsets.</summary>
    private static bool IsMarker(BatchView control) => control.IsTransactional || DelayControlBatch.TryRead(control, out _);

    private static void WriteEmptyBatches(Offset from, Offset end, LeaderEpoch epoch, IBufferWriter<byte> output)
    {
        for (; from < end; from += int.MaxValue)
        {
            output.Write(CopiedBatches.Gap(from, Offset.Min(end, from + int.MaxValue), epoch));
        }
    }

    private Offset Map(ReadOnlySpan<byte> batches, Offset from, Offset end, IEnumerable<AbortedTransaction> aborted, bool mapsValues)
    {
        var abortedRecords = new AbortedRecords(aborted);
        foreach (var batch in new BatchSequence(batches, int.MaxValue))
        {
            if (batch.IsControl || batch.BaseOffset >= end || abortedRecords.Has(batch))
            {
                continue;
            }

            using var records = new RecordReader(batch);
            if (records.FindError() != BatchError.None) continue;    // as in MapStep
            foreach (var record in records)
            {
                if (record.Offset >= from && !record.Key.IsNull && (mapsValues || record.Value.IsNull)
                    && !_keys.TryAdd(record.Key.Span, record.Offset))
                {
                    return record.Offset;
                }
            }
        }

        return end;
    }

    private ReadOnlySpan<byte> RetainedBatch(BatchView batch, RecordFilter filter)
    {
        if (batch.IsControl)
        {
            var isKept = IsMarker(batch) && filter.KeepsMarker(batch);
            HasTombstones |= isKept;
            return isKept || VersionBatch.TryRead(batch, out _) ? batch.Bytes : [];
        }

        if (batch.RecordCount == 0 || filter.IsAborted(batch))
        {
            return [];
        }

        var (writer, read) = (BatchWriter.Like(batch), 0);
        using var records = new RecordReader(batch);
        for (; records.MoveNext(); read++)
        {
            if (filter.Keeps(records.Current))
            {
                HasTombstones |= records.Current.Value.IsNull;
                writer.Add(records.Current);
            }
        }

        // A batch whose records cannot be decoded stays as it is.
        return read < batch.RecordCount || writer.Count == read ? batch.Bytes : writer.Count == 0 ? [] : writer.ToArray();
    }
}
