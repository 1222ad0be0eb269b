using ActorBroker.Kafka.Messages;
using ActorBroker.Kafka.Wire;
using ActorBroker.Messages;
using ActorBroker.Topics;

namespace ActorBroker.Groups;

/// <summary>Reads the topics and partitions from the classic consumer protocol's subscriptions and assignments.</summary>
internal static class ConsumerSubscription
{
    public const string ProtocolType = "consumer";

    /// <summary>Every later version begins with the fields of this one.</summary>
    private const short CommonVersion = 0;

    /// <returns>Null if the protocol type is not consumer, or the metadata is not a subscription.</returns>
    public static HashSet<string>? TopicsOf(string protocolType, byte[] metadata)
    {
        var reader = new WireReader(metadata);
        reader.ReadInt16();
        var subscription = ConsumerProtocolSubscription.Read(ref reader, CommonVersion);
        return protocolType == ProtocolType && reader.Error == WireError.None ? [.. subscription.Topics] : null;
    }

    /// <returns>Empty if the protocol type is not consumer, or the bytes are not an assignment.</returns>
    public static TopicPartition[] PartitionsOf(string protocolType, byte[] assignment)
    {
        var reader = new WireReader(assignment);
        reader.ReadInt16();
        var read = ConsumerProtocolAssignment.Read(ref reader, CommonVersion);
        return protocolType != ProtocolType || reader.Error != WireError.None ? [] :
        [
            .. read.AssignedPartitions.Where(topic => TopicNames.Validate(topic.Topic) is null)
                .SelectMany(topic => topic.Partitions, (topic, number) => new TopicPartition(topic.Topic, number)),
        ];
    }

    /// <summary>Whether two subscriptions have the same topics. Ignores owned partitions and generation, which change with each
    /// restart.</summary>
    public static bool IsSame(string protocolType, byte[] before, byte[] after) =>
        TopicsOf(protocolType, before) is { } topics && TopicsOf(protocolType, after) is { } others
            ? topics.SetEquals(others)
            : before.AsSpan().SequenceEqual(after);
}
