using ActorBroker.Client;
using ActorBroker.Log;

namespace ActorBroker.Backup;

/// <summary>Converts a stored batch into one that a broker accepts from a producer.</summary>
internal static class RestoredBatch
{
    /// <summary>Keeps the compressed records byte for byte where possible. A compacted batch, or one with log append time, is re-encoded
    /// with the timestamps that consumers saw.</summary>
    /// <param name="stored">One whole batch, its CRC checked.</param>
    /// <param name="rank">The number of records before the batch in its partition, which becomes its sequence number.</param>
    /// <returns>A pooled batch.</returns>
    /// <exception cref="BackupException">The batch must be re-encoded, but cannot be decoded.</exception>
    public static BatchLease Of(ReadOnlySpan<byte> stored, ProducerIdentity producer, long rank)
    {
        Check.That(BatchView.ReadHeader(stored, int.MaxValue, out var batch) == BatchError.None);
        var isAcceptedAsIs = batch.RecordCount == batch.LastOffsetDelta + 1L && batch.TimestampType == TimestampType.CreateTime
            && !batch.HasDeleteHorizon;
        var restored = isAcceptedAsIs ? BatchLease.CopyOf(stored) : Reencode(batch);
        BatchView.Stamp(restored.Bytes.Span, Offset.Zero, LeaderEpoch.None);
        BatchView.StampProducer(restored.Bytes.Span, producer.Id, producer.Epoch, (int)(rank & int.MaxValue));
        return restored;
    }

    private static BatchLease Reencode(BatchView batch)
    {
        var writer = new BatchWriter { Codec = batch.Codec };
        using var records = new RecordReader(batch);
        while (records.MoveNext())
        {
            var record = records.Current;
            writer.Add(record.Timestamp, record.Key, record.Value, record.HeaderCount == 0 ? null : record.Headers.ToList());
        }

        return records.Error == BatchError.None ? writer.ToLease()
            : throw new BackupException(
                $"the records of offsets {batch.BaseOffset} to {batch.LastOffset} cannot be read, as their producer wrote them "
                    + $"({records.Error}), and cannot be restored");
    }
}
