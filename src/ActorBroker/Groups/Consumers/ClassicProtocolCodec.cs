using System.Buffers.Binary;
using ActorBroker.Cluster;
using ActorBroker.Kafka.Messages;
using ActorBroker.Kafka.Wire;

namespace ActorBroker.Groups.Consumers;

/// <summary>Reads and writes the subscriptions and assignments of the classic consumer protocol.</summary>
internal static class ClassicProtocolCodec
{
    /// <summary>Every later version begins with the fields of this one.</summary>
    private const short NewestVersion = 3;

    /// <summary>Reads a member's subscription and owned partitions.</summary>
    /// <returns>Null if the bytes are not a subscription.</returns>
    public static (Subscription Subscription, PartitionSet Owned, string? RackId)? ReadSubscription(byte[] metadata, ClusterImage image)
    {
        var reader = OpenReader(metadata, out var version);
        var read = ConsumerProtocolSubscription.Read(ref reader, version);
        return reader.Error != WireError.None ? null
            : (Subscription.Create(read.Topics),
                ToPartitionSet(read.OwnedPartitions.Select(topic => (topic.Topic, topic.Partitions)), image),
                read.RackId);
    }

    /// <returns>Null if the bytes are not an assignment. Zero bytes are an empty assignment.</returns>
    public static PartitionSet? ReadAssignment(byte[] assignment, ClusterImage image)
    {
        if (assignment.Length == 0)
        {
            return PartitionSet.Empty;
        }

        var reader = OpenReader(assignment, out var version);
        var read = ConsumerProtocolAssignment.Read(ref reader, version);
        return reader.Error != WireError.None
            ? null
            : ToPartitionSet(read.AssignedPartitions.Select(topic => (topic.Topic, topic.Partitions)), image);
    }

    public static bool HasUserData(byte[] assignment)
    {
        var reader = OpenReader(assignment, out var version);
        return ConsumerProtocolAssignment.Read(ref reader, version).UserData is { Length: > 0 };
    }

    /// <param name="metadata">The member's subscription, whose version is used; null uses the newest version.</param>
    public static byte[] WriteAssignment(PartitionSet assigned, IReadOnlyDictionary<Guid, string> names, byte[]? metadata = null)
    {
        var version = NewestVersion;
        if (metadata is not null)
        {
            OpenReader(metadata, out version);
        }

        using var writer = new WireWriter();
        writer.WriteInt16(version);
        new ConsumerProtocolAssignment
        {
            AssignedPartitions =
            [
                .. ByTopicName(assigned, names)
                    .Select(topic => new ConsumerProtocolAssignment.TopicPartition { Topic = topic.Name, Partitions = topic.Numbers }),
            ],
        }.Write(writer, version);
        return writer.ToArray();
    }

    public static byte[] WriteSubscription(ConsumerMember member, IReadOnlyDictionary<Guid, string> names)
    {
        using var writer = new WireWriter();
        writer.WriteInt16(NewestVersion);
        new ConsumerProtocolSubscription
        {
            Topics = [.. member.Profile.Subscription.Names],
            OwnedPartitions =
            [
                .. ByTopicName(member.Assigned, names)
                    .Select(topic => new ConsumerProtocolSubscription.TopicPartition { Topic = topic.Name, Partitions = topic.Numbers }),
            ],
            GenerationId = member.Epoch,
            RackId = member.Profile.RackId,
        }.Write(writer, NewestVersion);
        return writer.ToArray();
    }

    private static WireReader OpenReader(byte[] blob, out short version)
    {
        version = blob.Length < sizeof(short) ? (short)0 : Math.Clamp(BinaryPrimitives.ReadInt16BigEndian(blob), (short)0, NewestVersion);
        return new WireReader(blob.AsMemory(Math.Min(sizeof(short), blob.Length)));
    }

    /// <summary>Topics that are gone are left out.</summary>
    private static PartitionSet ToPartitionSet(IEnumerable<(string Topic, List<int> Partitions)> topics, ClusterImage image) =>
        PartitionSet.Of(
            topics.SelectMany(
                topic => image.Topic(topic.Topic) is { } known
                    ? topic.Partitions.Select(number => new GroupPartition(known.Id, number))
                    : []));

    private static IEnumerable<(string Name, List<int> Numbers)> ByTopicName(
        PartitionSet partitions, IReadOnlyDictionary<Guid, string> names) =>
        partitions.ByTopic().Where(topic => names.ContainsKey(topic.TopicId)).Select(topic => (names[topic.TopicId], topic.Numbers));
}
