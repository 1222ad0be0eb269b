using ActorBroker.Client;
using ActorBroker.Messages;

namespace ActorBroker.Administration;

/// <summary>How far a group has read one partition. The tool, the console and <c>doctor</c> all count with it.</summary>
/// <param name="Committed">Null if the group has no commit there.</param>
/// <param name="Start">The log start offset; null if it is unknown, as is <paramref name="End"/>.</param>
internal readonly record struct PartitionProgress(TopicPartition Partition, long? Committed, long? Start, long? End)
{
    /// <summary>Kafka's lag, the distance from the committed offset to the end. Null without a commit.</summary>
    public long? Lag => DistanceFrom(Committed);

    /// <summary>The offsets that still exist and that no commit has passed. Null if that is unknown.</summary>
    public long? Unread => DistanceFrom(Committed is null || Start > Committed ? Start : Committed);

    /// <summary>The partitions that count for a consumer group: also the others of each topic, because it may have stopped before it
    /// committed there.</summary>
    /// <param name="read">The partitions in which it has a commit or a member.</param>
    /// <param name="partitionCountOf">0 for a topic that does not exist.</param>
    public static IEnumerable<TopicPartition> WithWholeTopics(IEnumerable<TopicPartition> read, Func<string, int> partitionCountOf) =>
        read.GroupBy(partition => partition.Topic).SelectMany(
            topic => Enumerable.Range(0, partitionCountOf(topic.Key)).Select(number => new TopicPartition(topic.Key, number)).Union(topic));

    /// <returns>Null if it is unknown for any partition.</returns>
    public static long? UnreadOf(IEnumerable<PartitionProgress> partitions) =>
        partitions.Aggregate((long?)0, (sum, each) => sum + each.Unread);

    /// <summary>The replicas whose offsets count, among those that the nodes have reported.</summary>
    public static IEnumerable<(TopicPartition Partition, ReplicaMetrics Metrics)> LeadersOf(IEnumerable<NodeMetrics> nodes) =>
        from topic in nodes.SelectMany(node => node.Topics)
        from replica in topic.Replicas
        where replica is { IsLeader: true, HighWatermark: >= 0 }
        select (new TopicPartition(topic.Name, replica.Partition), replica);

    private long? DistanceFrom(long? offset) => End - offset is { } distance ? Math.Max(0, distance) : null;
}
