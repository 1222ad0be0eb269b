using ActorBroker.Cluster;
using ActorBroker.Messages;
using ActorBroker.Replication;
using Akka.Actor;

namespace ActorBroker.Partitions;

/// <summary>Routes inbound Raft messages and heartbeats from other nodes.</summary>
/// <remarks>Thread-safe.</remarks>
/// <param name="watch">The node's <see cref="PeerLivenessActor"/>.</param>
internal sealed class InboundReplicaRouter(PublishedImage image, PartitionDirectory partitions, IActorRef watch)
{
    /// <summary>Sends the message to its partition, which it activates, or drops it if this node has no such partition.</summary>
    public static void Deliver(IReplicaRpc message, ClusterImage image, PartitionDirectory partitions)
    {
        if (image.Topic(message.TopicId) is { } topic
            && partitions.FindAny(new TopicPartition(topic.Name, message.Partition)) is { } route && route.TopicId == message.TopicId)
        {
            route.Actor.Tell(message, ActorRefs.NoSender);
        }
    }

    public void Deliver(PeerHeartbeat heartbeat) => watch.Tell(heartbeat, ActorRefs.NoSender);

    /// <summary>A node has closed a connection to this one.</summary>
    public void OnDisconnected(int node) => watch.Tell(new PeerDisconnected(node), ActorRefs.NoSender);

    /// <summary>Produce path 6/8 (b): sends the message to its partition's <see cref="PartitionActor"/>, or drops it if this node has no
    /// such partition. Records activate a passivated replica. Next: <see cref="States.FollowerState.OnPeerMessage"/>.</summary>
    public void Deliver(ReplicaEnvelope envelope)
    {
        if (image.Current.Topic(envelope.TopicId) is { } topic
            && partitions.FindAny(new TopicPartition(topic.Name, envelope.Partition)) is { } route && route.TopicId == envelope.TopicId)
        {
            route.Actor.Tell(envelope, ActorRefs.NoSender);
        }
        else
        {
            envelope.Records?.Dispose();
        }
    }
}
