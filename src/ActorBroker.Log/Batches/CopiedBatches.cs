using System.Buffers;
using System.Buffers.Binary;
using ActorBroker.Log.Delayed;
using static ActorBroker.BatchHeaderLayout;

namespace ActorBroker.Log;

/// <summary>Prepares and checks batches that are copied from one log to the same offsets of another.</summary>
internal static class CopiedBatches
{
    /// <summary>Whether a log can store the batch. Its records are not validated, because the source has already accepted them.</summary>
    /// <param name="batch">Whole, with a valid checksum.</param>
    public static bool IsStorable(BatchView batch)
    {
        if (batch.Codec > CompressionCodec.Zstd || (batch.IsTransactional && batch.ProducerId < 0))
        {
            return false;
        }

        // The broker itself interprets control batches.
        return !batch.IsControl || (batch.Codec == CompressionCodec.None && batch.IsTransactional == batch.ProducerId >= 0
            && (!DelayControlBatch.TryRead(batch, out var delayed) || IsWellFormed(delayed)));
    }

    /// <summary>Whether the batch holds or releases delayed records.</summary>
    /// <param name="batch">Whole.</param>
    /// <param name="producerId">The producer whose transaction the delayed records belong to, or −1.</param>
    public static bool IsDelayed(BatchView batch, out long producerId)
    {
        var isDelayed = DelayControlBatch.TryRead(batch, out var delayed);
        producerId = isDelayed && delayed.StoresRecords ? delayed.ProducerId : -1;
        return isDelayed;
    }

    /// <summary>Removes the producer and the transaction from a committed data batch, for a copy that has no markers.</summary>
    public static void RemoveProducer(Span<byte> batch) =>
        BatchView.StampCleaned(batch, BatchView.Trust(batch).LastOffsetDelta, keepsProducer: false);

    /// <summary>An empty batch that covers at most 2^31 − 1 offsets for which the source has no records.</summary>
    public static byte[] Gap(Offset from, Offset end, LeaderEpoch epoch) =>
        new BatchWriter { BaseOffset = from, LastOffsetDelta = checked((int)(end - from - 1)), Epoch = epoch, IsControl = true }.ToArray();

    /// <summary>Replaces the broker's internal control batches with empty ones, like <see cref="OwnRecords.Without"/>, but keeps the
    /// batches that store and release delayed records, and each <see cref="VersionBatch"/>.</summary>
    /// <remarks>A batch that stores or releases delayed records can be conditional: valid only if the next batch has the same leader epoch.
    /// The copy has different epochs, so the condition is evaluated here and removed.</remarks>
    /// <param name="batches">Whole, committed batches; disposed.</param>
    /// <param name="log">The log that they were read from.</param>
    /// <returns>Null if the first batch is conditional and the batch after it is not committed yet.</returns>
    public static BatchLease? WithDelayed(BatchLease batches, PartitionLog log) =>
        WithDelayed(batches, log.Offsets.HighWatermark, log.EpochAt);

    /// <summary>Like the other overload, but for batches that the local log no longer holds.</summary>
    public static BatchLease? WithDelayed(BatchLease batches, Offset highWatermark, Func<Offset, LeaderEpoch> epochAt)
    {
        using var given = batches;
        using var output = new OutputBuffer(Array.MaxLength, given.Length);
        var at = 0;
        while (BatchView.ReadHeader(given.Bytes.Span[at..], int.MaxValue, out var batch) == BatchError.None)
        {
            var isDelayed = DelayControlBatch.TryRead(batch, out var delayed);
            if (isDelayed && delayed.IsPairedWithNext)
            {
                if (batch.NextOffset >= highWatermark)
                {
                    break;
                }

                isDelayed = epochAt(batch.NextOffset) == batch.Epoch;
                MakeUnconditional(given.Bytes.Span.Slice(at, batch.SizeInBytes), delayed);
            }

            var isCopied = isDelayed || !batch.IsInternalControl || VersionBatch.TryRead(batch, out _);
            output.Write(isCopied ? batch.Bytes : Gap(batch.BaseOffset, batch.NextOffset, batch.Epoch));
            at += batch.SizeInBytes;
        }

        return at == 0 ? null : output.ToLease();
    }

    private static void MakeUnconditional(Span<byte> batch, DelayControlBatch delayed)
    {
        Check.That(batch.Overlaps(delayed.Value, out var valueAt));
        batch[valueAt + 1] = 0;
        BinaryPrimitives.WriteUInt32BigEndian(batch[CrcAt..], Crc32C.Of(batch[CrcFrom..]));
    }

    private static bool IsWellFormed(DelayControlBatch delayed)
    {
        if (delayed.Value is not [0, 0, ..])    // version 0, and unconditional
        {
            return false;
        }

        if (delayed.Type == ControlType.Released)
        {
            return delayed.Value.Length == ReleaseMarker.Bytes && ReleaseMarker.Read(delayed.Value).HasDeliverableDestination;
        }

        for (var rest = delayed.Entries; !rest.IsEmpty;)
        {
            var end = DelayedRecordView.HeaderBytes;
            if (rest.Length <= end || !RecordLayout.TryRead(rest, ref end, out _)
                || new DelayedRecordView(rest) is { Hold.Destination: > Destination.Nowhere } or { Codec: > CompressionCodec.Zstd })
            {
                return false;
            }

            rest = rest[end..];
        }

        return true;
    }
}
