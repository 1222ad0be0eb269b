using ActorBroker.Cluster;
using ActorBroker.Groups;
using ActorBroker.Limits;
using ActorBroker.Membership;
using ActorBroker.Messages;
using ActorBroker.Partitions;
using ActorBroker.Storage.Disposal;
using ActorBroker.Topics;
using Akka.Actor;

namespace ActorBroker.Shares;

/// <summary>The node services that the share actors use.</summary>
internal sealed record ShareServices(
    NodeId Node,
    GroupSettings Settings,
    TopicSettings TopicDefaults,
    IClusterMetadata Metadata,
    PartitionDirectory Directory,
    TimeProvider Clock,
    IActorRef Groups,
    IActorRef Transport,
    IActorRef DeadLetters,
    RecordDisposal Disposal)
{
    public SharedLimit CacheMemory { get; } = new(Settings.Shares.CacheBytesMax, room: 1);

    /// <summary>Monotonic milliseconds.</summary>
    public long Now => (long)Clock.GetElapsedTime(0, Clock.GetTimestamp()).TotalMilliseconds;

    public DateTimeOffset WallTime => Clock.GetUtcNow();

    /// <summary>Converts <see cref="Now"/> to milliseconds since 1970.</summary>
    public long WallOffset => WallTime.ToUnixTimeMilliseconds() - Now;

    /// <returns>False if there is no such node.</returns>
    public bool TrySend(NodeId node, IShareRpc rpc)
    {
        var exists = node != NodeId.None;
        if (exists)
        {
            Transport.Tell(new SendToNode(node, rpc));
        }

        return exists;
    }

    /// <summary>The partition's route, if this node leads it and can read it.</summary>
    public PartitionRoute? FindLeader(Guid topicId, int partition) => Metadata.Current.Topic(topicId) is { } topic
        && Directory.FindLeader(new TopicPartition(topic.Name, partition)) is { ServesReaders: true } route && route.TopicId == topicId
            ? route
            : null;
}
