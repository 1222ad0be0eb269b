using ActorBroker.Cluster;
using ActorBroker.Log;
using ActorBroker.Messages;
using Akka.Actor;

namespace ActorBroker.Partitions;

/// <summary>Command: move leadership off these drained nodes as soon as possible. No reply.</summary>
/// <param name="Nodes">All drained nodes.</param>
internal sealed record NodesDrained(IReadOnlySet<NodeId> Nodes);

/// <summary>Command to <see cref="PartitionHostActor"/>: host this node's partitions of the topic, with these settings. Running partitions
/// keep running.</summary>
/// <param name="WhenDone">An optional reply to send once the settings are in force here.</param>
internal sealed record HostPartitions(TopicImage Topic, ReplyToClient? WhenDone = null);

/// <summary>A reply that one actor sends on behalf of another.</summary>
internal sealed record ReplyToClient(IActorRef Client, IReply Reply);

/// <summary>Command to <see cref="PartitionHostActor"/>, once, before the first <see cref="HostPartitions"/>: delete data of partitions
/// that went to other nodes, or were deleted, while this one was down.</summary>
/// <param name="Image">Must be up to date.</param>
internal sealed record SweepFolders(ClusterImage Image);

/// <summary>Event for <see cref="PartitionHostActor"/>, once: the initial <see cref="HostPartitions"/> of every topic has been
/// sent.</summary>
internal sealed record HostedAtStart;

/// <summary>Command to <see cref="PartitionHostActor"/>: stop the topic's partitions and delete their data. Answered by
/// <see cref="TopicDropped"/>.</summary>
internal sealed record DropTopic(TopicImage Topic);

/// <summary>Command to <see cref="PartitionHostActor"/>: close all partitions cleanly. Answered by
/// <see cref="PartitionsClosed"/>.</summary>
internal sealed record ClosePartitions;

/// <summary>Reply: all partitions are closed.</summary>
internal sealed record PartitionsClosed;

/// <summary>Command to <see cref="PartitionHostActor"/>: measure the data directory's disk. Answered by
/// <see cref="DiskMeasured"/>.</summary>
internal sealed record MeasureDisk(RequestId Id) : IPartitionMessage;

/// <summary>Reply: the disk's total and usable bytes; both −1 if <paramref name="HasFailed"/>.</summary>
internal sealed record DiskMeasured(RequestId Id, long Total, long Usable, bool HasFailed) : IPartitionMessage, IReply;

/// <summary>Event: the partition's disk failed or its files are damaged; it answers with storage errors until it recovers.</summary>
/// <param name="IsReadable">Reads are still served.</param>
internal sealed record PartitionFenced(TopicPartition Partition, string Reason, bool IsReadable);

/// <summary>Event: this node leads the partition in this epoch.</summary>
internal sealed record LeaderElected(TopicPartition Partition, Guid TopicId, NodeId Leader, LeaderEpoch Epoch)
{
    /// <summary>Null if the partition has a single replica.</summary>
    internal ElectionContext? ElectionContext { get; init; }
}

/// <summary>Event: the data of a deleted topic is gone from this node.</summary>
internal sealed record TopicDropped(Guid TopicId);
