using ActorBroker.Cluster;
using ActorBroker.Messages;
using ActorBroker.Replication;
using Akka.Actor;

namespace ActorBroker.Partitions;

/// <summary>Routes inbound Raft messages and heartbeats from other nodes.</summary>
/// <remarks>Thread-safe.</remarks>
/// <param name="watch">The node's <see cref="PeerWatchActor"/>.</param>
internal sealed class ReplicaDoor(PublishedImage image, PartitionDirectory partitions, IActorRef watch)
{
    public void Deliver(PeerHeartbeat heartbeat) => watch.Tell(heartbeat, ActorRefs.NoSender);

    /// <summary>A node has closed a connection to this one.</summary>
    public void OnHungUp(int node) => watch.Tell(new PeerHungUp(node), ActorRefs.NoSender);

    /// <summary>Produce path 6/8 (b): sends the message to its partition's <see cref="PartitionActor"/>, or drops it if this node has no
    /// such partition. Next: <see cref="Replicas.Replica.OnPeerMessage"/>.</summary>
    public void Deliver(ReplicaMail mail)
    {
        if (image.Current.Topic(mail.TopicId) is { } topic
            && partitions.Find(new TopicPartition(topic.Name, mail.Partition)) is { } route && route.TopicId == mail.TopicId)
        {
            route.Actor.Tell(mail, ActorRefs.NoSender);
        }
        else
        {
            mail.Records?.Dispose();
        }
    }
}
