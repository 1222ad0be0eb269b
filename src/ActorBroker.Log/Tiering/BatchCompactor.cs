using System.Buffers;
using ActorBroker.Log.Delayed;

namespace ActorBroker.Log;

/// <summary>One compaction pass over batches that are stored outside a <see cref="PartitionLog"/>, by the same rules.</summary>
/// <remarks>Map the new batches, then rewrite all, both in offset order. Batches must be whole and verified. Not thread-safe.</remarks>
/// <param name="keysMax">The number of keys that can be mapped, at 32 bytes each.</param>
/// <param name="tombstonesEnd">Tombstones and markers before this offset are removed.</param>
public sealed class BatchCompactor(int keysMax, Offset tombstonesEnd)
{
    private readonly KeyMap _keys = new(keysMax);

    /// <summary>Whether a rewritten batch still holds a tombstone or a marker, which a later pass can remove.</summary>
    public bool HasTombstones { get; private set; }

    /// <summary>Notes the keys of the records in [from, end).</summary>
    /// <returns>The first offset that is not mapped: below <paramref name="end"/> if the map is full.</returns>
    public Offset Map(ReadOnlySpan<byte> batches, Offset from, Offset end, IEnumerable<AbortedTransaction> aborted)
    {
        var abortedRecords = new AbortedRecords(aborted);
        foreach (var batch in new BatchSequence(batches, int.MaxValue))
        {
            if (batch.IsControl || batch.BaseOffset >= end || abortedRecords.Has(batch))
            {
                continue;
            }

            using var records = new RecordReader(batch);
            while (records.MoveNext())
            {
                var record = records.Current;
                if (record.Offset >= from && !record.Key.IsNull && !_keys.TryAdd(record.Key.Span, record.Offset))
                {
                    return record.Offset;
                }
            }
        }

        return end;
    }

    /// <summary>Writes what remains of [from, end), without producers and transactions. Empty batches cover removed offsets.</summary>
    public void Rewrite(
        ReadOnlySpan<byte> batches, Offset from, Offset end, IEnumerable<AbortedTransaction> aborted, IBufferWriter<byte> output)
    {
        ArgumentNullException.ThrowIfNull(output);
        var filter = new RecordFilter(_keys, from, tombstonesEnd, new AbortedRecords(aborted), []);
        var (covered, epoch) = (from, LeaderEpoch.None);
        foreach (var batch in new BatchSequence(batches, int.MaxValue))
        {
            if (batch.NextOffset <= from || batch.BaseOffset >= end)
            {
                continue;
            }

            if (Remainder(batch, filter) is { IsEmpty: false } kept)
            {
                Cover(covered, batch.BaseOffset, epoch, output);
                var copy = output.GetSpan(kept.Length)[..kept.Length];
                kept.CopyTo(copy);
                BatchView.StampCleaned(copy, batch.LastOffsetDelta, keepsProducer: batch.IsControl);
                output.Advance(copy.Length);
                covered = batch.NextOffset;
            }

            epoch = batch.Epoch;
        }

        Cover(covered, end, epoch, output);
    }

    private static void Cover(Offset from, Offset end, LeaderEpoch epoch, IBufferWriter<byte> output)
    {
        for (; from < end; from += int.MaxValue)
        {
            output.Write(CopiedBatches.Gap(from, Offset.Min(end, from + int.MaxValue), epoch));
        }
    }

    private ReadOnlySpan<byte> Remainder(BatchView batch, RecordFilter filter)
    {
        if (batch.IsControl)
        {
            var isKept = (batch.IsTransactional || WaitingBatch.TryRead(batch, out _)) && filter.KeepsMarker(batch);
            HasTombstones |= isKept;
            return isKept ? batch.Bytes : [];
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
