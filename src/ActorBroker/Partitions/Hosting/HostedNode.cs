using ActorBroker.Messages;
using ActorBroker.Partitions.Disk;
using ActorBroker.Partitions.Tiering;
using ActorBroker.Storage;
using ActorBroker.Topics;

namespace ActorBroker.Partitions.Hosting;

/// <summary>The node's settings and resources that the parts of <see cref="PartitionHostActor"/> share.</summary>
internal sealed record HostedNode(
    NodeId Id, TopicSettings Defaults, PartitionSettings Settings, NodeStorage Storage, PartitionDirectory Directory, DiskWorkers Workers,
    TierResources Tiering);
