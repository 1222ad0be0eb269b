using ActorBroker.Cluster;
using ActorBroker.Messages;
using ActorBroker.Partitions;
using ActorBroker.Storage;
using Akka.Actor;

namespace ActorBroker.Holds;

/// <summary>The node services with which the sinks' holds are read. Thread-safe.</summary>
/// <param name="Partitions">The <see cref="PartitionHostActor"/>.</param>
internal sealed record HoldContext(
    NodeId Node, NodeStorage Storage, IClusterMetadata Metadata, PartitionDirectory Directory, IActorRef Partitions, IActorRef Transport);
