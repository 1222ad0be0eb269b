using ActorBroker.Cluster;
using ActorBroker.Membership;
using ActorBroker.Partitions;
using ActorBroker.Storage;
using Akka.Actor;

namespace ActorBroker.Controller;

/// <summary>The other parts of the node that the controller works with.</summary>
/// <param name="Broker">Receives the controller's events.</param>
/// <param name="Partitions">The partition host.</param>
internal sealed record LocalNode(
    IActorRef Broker,
    IActorRef Partitions,
    IActorRef Transport,
    PublishedImage Published,
    PartitionDirectory Directory,
    NodeStorage Storage,
    ReplicaPeers Peers);
