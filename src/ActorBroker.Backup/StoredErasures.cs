using ActorBroker.Client;
using ActorBroker.Client.Wire;
using ActorBroker.Kafka;
using ActorBroker.Log;

namespace ActorBroker.Backup;

/// <summary>Copies a partition's erasure batches. A backup still has the records that were erased after they were copied, and a restored
/// topic and its table remove them only if they find those batches at their offsets.</summary>
/// <remarks>An ordinary fetch shows an empty batch in place of each, so only ranges with such batches are read a second time.</remarks>
internal sealed class StoredErasures(BrokerAdmin admin, PartitionBatches log, BackedUpPartition partition)
{
    private const int FetchBytes = 4 * ByteSizes.MiB;

    /// <summary>The user may not read internal batches.</summary>
    public bool IsDenied { get; private set; }

    /// <summary>Adds the erasures from <see cref="BackedUpPartition.ErasuresEnd"/> up to an offset.</summary>
    public async Task CopyAsync(long end, CancellationToken ct)
    {
        var backoff = new Backoff(admin.Options.Clock, admin.Options.RequestTimeout);
        while (!IsDenied && partition.ErasuresEnd is { } from && from < end)
        {
            partition.ErasuresEnd = Math.Min(end, await CopyFromAsync(from, end, ct));
            if (!IsDenied && partition.ErasuresEnd == from && !await backoff.WaitAsync(ct))
            {
                throw new BackupException($"could not read the erasures of {log.Partition} at offset {from}: repeat the command");
            }
        }
    }

    public static long OffsetOf(ReadOnlySpan<byte> bytes)
    {
        Check.That(BatchView.ReadHeader(bytes, int.MaxValue, out var batch) == BatchError.None);
        return batch.BaseOffset.Value;
    }

    /// <returns>The offset at which to go on.</returns>
    private async Task<long> CopyFromAsync(long from, long end, CancellationToken ct)
    {
        try
        {
            var (next, fetched) = (from, await log.FetchAsync(new Offset(from), FetchBytes, LinkNames.WithDelayed, ct: ct));
            foreach (var batch in new BatchSequence(fetched.Records.GetValueOrDefault().Span, int.MaxValue))
            {
                if (batch.BaseOffset.Value >= from && batch.BaseOffset.Value < end && ErasureBatch.TryRead(batch, out _))
                {
                    partition.Erasures.Add(batch.Bytes.ToArray());
                }

                next = Math.Max(next, batch.NextOffset.Value);
            }

            return next;
        }
        catch (OffsetOutOfRangeException)
        {
            var start = (await admin.OffsetsAsync([log.Partition], OffsetSpec.Earliest, ct: ct))[log.Partition].Offset.Value;
            return Math.Max(from, start);
        }
        catch (BrokerException denied) when (KafkaErrors.Parse(denied.Reason)?.Code == ErrorCode.ClusterAuthorizationFailed)
        {
            IsDenied = true;
            return from;
        }
    }
}
