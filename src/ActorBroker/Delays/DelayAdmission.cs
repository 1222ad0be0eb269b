using ActorBroker.Cluster;
using ActorBroker.Kafka;
using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Messages.Delivery;
using ActorBroker.Security.Access;
using ActorBroker.Topics;

namespace ActorBroker.Delays;

/// <summary>Splits the delayed records off a producer's batch, for every produce API. They are "held": stored in a control batch that
/// consumers do not see, until they are due.</summary>
/// <param name="defaults">The node's topic defaults.</param>
/// <param name="permissions">The producer's permissions.</param>
internal readonly struct DelayAdmission(IClusterMetadata metadata, TopicSettings defaults, ClientPermissions permissions)
{
    /// <summary>Delayed records are stored uncompressed. This is the size limit of a decompressed batch that contains any, unless the
    /// topic's batch limit is larger.</summary>
    private const int DelayedBytesMax = 16 * ByteSizes.MiB;

    /// <summary>A cheap check that is false for nearly all batches.</summary>
    public static bool MayBeDelayed(TopicSettings topic, in RecordTimes times) =>
        times.MayAskForDelay || topic.Delivery.DelayMs > 0 || topic.Delivery.IsRetry;

    /// <param name="batch">Has passed <see cref="BatchCheck"/>.</param>
    /// <param name="nowMs">Since 1970.</param>
    /// <param name="roomBytes">The available memory.</param>
    /// <param name="split">Null if no record is delayed or the batch is rejected.</param>
    /// <returns>Null if the batch may be appended.</returns>
    public DelayRefusal? Split(
        TopicPartition partition, TopicSettings topic, BatchView batch, long nowMs, int roomBytes, out SplitBatch? split)
    {
        split = null;
        if (topic.Delivery.IsRetry && CheckRetryTopic(partition) is { } noRetry)
        {
            return noRetry;
        }

        using var records = new RecordReader(batch);
        if (topic.Delivery is { DelayMs: 0, IsRetry: false } && !RecordDeliveryOptions.AnyRequestsDelay(records))
        {
            return null;    // the header scan had a false positive
        }

        var bytesMax = Math.Min(Math.Max(DelayedBytesMax, topic.BatchBytesMax), roomBytes);
        var (rules, held, rest) =
            (new DeliveryRules(partition.Topic, topic.Delivery, nowMs), new HeldBatchWriter(batch), BatchWriter.Like(batch));
        (rest.Codec, rest.DeleteHorizon) = (topic.Compression ?? batch.Codec, null);
        foreach (var record in records)
        {
            if (rules.Evaluate(record, out var hold) is { } reason)
            {
                return new DelayRefusal(
                    ErrorCode.InvalidRecord, $"{partition}: record {record.OffsetDelta} of the batch {reason}", record.OffsetDelta);
            }

            if ((long)held.SizeInBytes + rest.SizeInBytes + record.SizeInBytes > bytesMax)
            {
                return new DelayRefusal(
                    ErrorCode.MessageTooLarge,
                    $"{partition}: a batch with delayed records holds more than {bytesMax} bytes when decompressed; send smaller ones");
            }

            if (hold is { } delay)
            {
                held.Add(delay, record, rules.Headers);
            }
            else
            {
                rest.Add(record);
            }
        }

        split = Join(held, rest, batch, nowMs);
        return null;
    }

    private static SplitBatch Join(HeldBatchWriter held, BatchWriter rest, BatchView sent, long nowMs)
    {
        if (rest.Count == 0)
        {
            (rest.Codec, rest.MaxTimestamp) = (CompressionCodec.None, nowMs);
        }

        return rest.Count == 0 && sent.ProducerId < 0
            ? new SplitBatch(held.ToArray(isFollowed: false, nowMs), null, sent.RecordCount)
            : new SplitBatch(rest.ToArray(), held.ToArray(isFollowed: true, nowMs), sent.RecordCount);
    }

    /// <summary>Records of a retry topic may end up in its dead-letter topic, so the producer needs write permission for both.</summary>
    private DelayRefusal? CheckRetryTopic(TopicPartition partition)
    {
        var deadLetterTopic = RetryTopics.DeadLettersOf(RetryTopics.GroupOf(partition.Topic) ?? "");
        if (!permissions.Allows(AccessOperation.Write, ResourceKind.Topic, deadLetterTopic))
        {
            return new DelayRefusal(
                ErrorCode.TopicAuthorizationFailed,
                $"{permissions.User} is not allowed to: Write Topic {deadLetterTopic}, where records of {partition.Topic} go after the "
                    + "last "
                    + "attempt");
        }

        var reason = RetryTopicDependency.Validate(partition.Topic, metadata.Current, defaults);
        return reason is null ? null : new DelayRefusal(ErrorCode.InvalidRecord, $"{partition}: {reason}");
    }
}
