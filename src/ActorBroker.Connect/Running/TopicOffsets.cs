using ActorBroker.Client;
using ActorBroker.Messages;

namespace ActorBroker.Connect.Running;

/// <summary>What a topic's offsets say about its past. A topic that does not exist has none.</summary>
internal static class TopicOffsets
{
    extension(BrokerAdmin admin)
    {
        /// <summary>Whether the topic has, or ever had, a record.</summary>
        public Task<bool> HasHadRecordsAsync(string topic, CancellationToken ct) =>
            IsAnyAboveZeroAsync(admin, topic, OffsetSpec.ConfirmedLatest, ct);

        /// <summary>Whether retention or DeleteRecords has removed the first records of a topic.</summary>
        public Task<bool> HasLostRecordsAsync(string topic, CancellationToken ct) =>
            IsAnyAboveZeroAsync(admin, topic, OffsetSpec.Earliest, ct);
    }

    private static async Task<bool> IsAnyAboveZeroAsync(BrokerAdmin admin, string topic, OffsetSpec spec, CancellationToken ct)
    {
        if (await admin.FindTopicAsync(topic, ct) is not { } found) return false;
        TopicPartition[] partitions = [.. found.Partitions.Select(each => new TopicPartition(topic, each.Number))];
        return (await admin.OffsetsAsync(partitions, spec, ct: ct)).Any(each => each.Value.Offset.Value > 0);
    }
}
