using System.Text;
using ActorBroker.Kafka;
using ActorBroker.Kafka.Messages;
using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Messages.Delivery;
using ActorBroker.Partitions;
using ActorBroker.Sessions.Authorization;

namespace ActorBroker.Sessions;

/// <summary>Admits batches that are copied from another cluster. The rules for new writes do not apply to them.</summary>
internal static class CopyAdmission
{
    private static readonly byte[] MirroredHeader = Encoding.UTF8.GetBytes(LinkNames.MirroredHeader);

    /// <summary>Authorizes, fences and validates a write by a cluster link, which copies batches with their original offsets.</summary>
    /// <param name="epoch">The only leader epoch in which the copied batches may be written. A link is fenced when the topic's link source
    /// setting no longer names its source. The epoch comes from the same metadata image as that setting, so a node with stale metadata
    /// cannot admit a fenced link's write in a later epoch.</param>
    /// <returns>Null if the copy may be appended.</returns>
    public static (ErrorCode Error, string Message)? Check(
        PendingRequest request, TopicPartition partition, PartitionRoute route, ProduceRequest.PartitionProduceData data,
        out LeaderEpoch epoch)
    {
        var (image, copy) = (request.Node.Metadata.Current, data.Copy!);
        epoch = image.Partition(partition)?.Epoch ?? LeaderEpoch.None;
        if (FindMissingPermission(request, partition.Topic) is { } missing)
        {
            RequestAccess.LogDenial(request, missing);
            return (missing.Error, missing.Refusal);
        }

        var source = image.Topic(partition.Topic)?.Configs.GetValueOrDefault(LinkNames.Source);
        if (source is not { Length: > 0 } || source != copy.Source)
        {
            // Retriable: this node may not have the newest settings yet.
            return (ErrorCode.NotLeaderOrFollower, $"{partition} is not linked to this source: its {LinkNames.Source} is '{source}'");
        }

        return FullDisk.WhyRefused(request.Node, partition) is { } shortage ? (ErrorCode.KafkaStorageError, shortage)
            : FindProblem(copy, data.Records.GetValueOrDefault().Span) is { } problem ? (ErrorCode.InvalidRecord, $"{partition}: {problem}")
            : null;
    }

    public static CopyRange RangeOf(ProduceRequest.CopyRange copy) => new(
        copy.Source, new Offset(copy.From), new Offset(copy.End), new Offset(copy.LogStartOffset), new LeaderEpoch(copy.LeaderEpochMin));

    /// <summary>Whether the mirror connector has copied the batch from another cluster. In such a batch, headers that request delayed
    /// delivery are stored but have no effect.</summary>
    public static bool IsMirrored(string? transactionalId, BatchView batch)
    {
        if (transactionalId?.StartsWith(InternalNames.ConnectPrefix, StringComparison.Ordinal) != true)
        {
            return false;
        }

        using var records = new RecordReader(batch);
        foreach (var record in records)
        {
            foreach (var header in record.Headers)
            {
                if (header.KeyUtf8.SequenceEqual(MirroredHeader))
                {
                    return true;
                }
            }
        }

        return false;
    }

    /// <summary>Requires AlterConfigs, because copied batches bypass the topic's settings. For a retry topic it also requires Write on the
    /// dead-letter topic, to which the copied records may later be moved.</summary>
    private static RequiredPermission? FindMissingPermission(PendingRequest request, string topic)
    {
        var configure = new RequiredPermission(AccessOperation.AlterConfigs, ResourceKind.Topic, topic);
        var deadLetters = RetryTopics.GroupOf(topic) is { } group ? RetryTopics.DeadLettersOf(group) : topic;
        var write = new RequiredPermission(AccessOperation.Write, ResourceKind.Topic, deadLetters);
        return !configure.IsSatisfied(request.Authentication.Permissions) ? configure
            : !write.IsSatisfied(request.Authentication.Permissions) ? write
            : null;
    }

    private static string? FindProblem(ProduceRequest.CopyRange copy, ReadOnlySpan<byte> records)
    {
        if (copy.From < -1 || copy.End < copy.From || copy.End > long.MaxValue / 2 || copy.End - copy.From > int.MaxValue)
        {
            return $"a copy of offsets {copy.From} to {copy.End}; one request covers 0 to {int.MaxValue} offsets";
        }

        if (copy.LeaderEpochMin > LinkNames.EpochMax)
        {
            return $"leader epoch {copy.LeaderEpochMin}; the limit is {LinkNames.EpochMax}";
        }

        var next = copy.From;
        var batches = new BatchSequence(records, records.Length);
        while (batches.MoveNext())
        {
            var batch = batches.Current;
            if (batch.BaseOffset.Value < next || batch.BaseOffset.Value >= copy.End || batch.NextOffset.Value > copy.End)
            {
                return $"the batch at offset {batch.BaseOffset} is outside of offsets {next} to {copy.End}";
            }

            if (!CopiedBatches.IsStorable(batch))
            {
                return $"the batch at offset {batch.BaseOffset} has invalid attributes or an invalid control record";
            }

            next = batch.NextOffset.Value;
        }

        return batches.BytesRead == records.Length ? null : $"the batch from offset {next} on is incomplete or corrupt";
    }
}
