using ActorBroker.Kafka;
using ActorBroker.Messages;
using ActorBroker.Workarounds;

namespace ActorBroker.Sessions.Handlers.Records;

/// <summary>Why a partition is not served by this node, or not now.</summary>
internal enum RouteMissReason
{
    /// <summary>The local replica has failed after a storage error.</summary>
    StorageError,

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
    public static RouteMissReason ReasonFor(NodeServices node, TopicPartition partition)
    {
        var image = node.Metadata.Current;
        return node.Partitions.FindLeader(partition) is { IsOffline: true } ? RouteMissReason.StorageError
            : image.Partition(partition) is not { } known ? RouteMissReason.Unknown
            : image.LeaderOf(known) == NodeId.None ? RouteMissReason.NotLed
            : RouteMissReason.Elsewhere;
    }

    /// <summary>The error for a Kafka client. NOT_LEADER_OR_FOLLOWER also covers a missing leader, since it triggers a metadata
    /// refresh.</summary>
    public static ErrorCode ErrorFor(NodeServices node, TopicPartition partition) => ReasonFor(node, partition) switch
    {
        RouteMissReason.StorageError => ErrorCode.KafkaStorageError.OrNotLeader(node, partition),
        RouteMissReason.NotLed or RouteMissReason.Elsewhere => ErrorCode.NotLeaderOrFollower,
        RouteMissReason.Unknown => ErrorCode.UnknownTopicOrPartition,
    };

    /// <summary>Turns a storage error of a replicated partition into NOT_LEADER_OR_FOLLOWER, because another replica will become the
    /// leader.</summary>
    public static ErrorCode OrNotLeader(this ErrorCode error, NodeServices node, TopicPartition partition) =>
        error == ErrorCode.KafkaStorageError && node.Metadata.Current.Partition(partition) is { } known
            ? ClientWorkarounds.StorageError(known.Replicas.Length)
            : error;
}
