using ActorBroker.Kafka.Messages;
using ActorBroker.Kafka.Wire;
using ActorBroker.Messages;
using ActorBroker.Topics;

namespace ActorBroker.Groups;

/// <summary>What the members of a group of consumers say about themselves, as far as a coordinator needs it: the topics that they read.
/// The rest is between the members.</summary>
internal static class ConsumerSubscription
{
    public const string ProtocolType = "consumer";

    /// <summary>Every later version begins with the fields of this one.</summary>
    private const short CommonVersion = 0;

    /// <returns>Null when the group is none of consumers, or the metadata is no subscription.</returns>
    public static HashSet<string>? TopicsOf(string protocolType, byte[] metadata)
    {
        var reader = new WireReader(metadata);
        reader.ReadInt16();
        var subscription = ConsumerProtocolSubscription.Read(ref reader, CommonVersion);
        return protocolType == ProtocolType && reader.Error == WireError.None ? [.. subscription.Topics] : null;
    }

    /// <returns>None when the group is none of consumers, or the bytes are no assignment.</returns>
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

    /// <summary>Whether a member asks for the same as another did. Which partitions it had, and in which generation, is new after each start
    /// of a consumer, and changes nothing.</summary>
    public static bool IsSame(string protocolType, byte[] before, byte[] after) =>
        TopicsOf(protocolType, before) is { } topics && TopicsOf(protocolType, after) is { } others
            ? topics.SetEquals(others)
            : before.AsSpan().SequenceEqual(after);
}
