using ActorBroker.Kafka;
using ActorBroker.Messages;

namespace ActorBroker.Sessions.Handlers.Records;

/// <summary>Why a partition is not served by this node, or not now.</summary>
internal enum RouteGap
{
    /// <summary>The local replica has failed after a storage error.</summary>
    Fenced,

    /// <summary>The partition has no leader: it is starting, or its node is down.</summary>
    NotLed,

    /// <summary>Another node leads the partition.</summary>
    Elsewhere,

    /// <summary>The partition is not in the metadata.</summary>
    Unknown,
}

/// <summary>Explains why this node has no usable route to a partition's leader.</summary>
internal static class MissingRoute
{
    public static RouteGap Gap(NodeServices node, TopicPartition partition)
    {
        var image = node.Metadata.Current;
        return node.Partitions.FindLeader(partition) is { Fenced: not null } ? RouteGap.Fenced
            : image.Partition(partition) is not { } known ? RouteGap.Unknown
            : image.LeaderOf(known) == NodeId.None ? RouteGap.NotLed
            : RouteGap.Elsewhere;
    }

    /// <summary>The error for a Kafka client. NOT_LEADER_OR_FOLLOWER also covers a missing leader, since it triggers a metadata
    /// refresh.</summary>
    public static ErrorCode ErrorFor(NodeServices node, TopicPartition partition) => Gap(node, partition) switch
    {
        RouteGap.Fenced => ErrorCode.KafkaStorageError.OrElsewhere(node, partition),
        RouteGap.NotLed or RouteGap.Elsewhere => ErrorCode.NotLeaderOrFollower,
        RouteGap.Unknown => ErrorCode.UnknownTopicOrPartition,
    };

    /// <summary>Turns a storage error of a replicated partition into NOT_LEADER_OR_FOLLOWER, because it will fail over. kafka-python up to
    /// 2.0 does not know KAFKA_STORAGE_ERROR, and would give up.</summary>
    public static ErrorCode OrElsewhere(this ErrorCode error, NodeServices node, TopicPartition partition) =>
        error == ErrorCode.KafkaStorageError && node.Metadata.Current.Partition(partition) is { Replicas.Length: > 1 }
            ? ErrorCode.NotLeaderOrFollower
            : error;
}
