using ActorBroker.Cluster;
using ActorBroker.Log;
using ActorBroker.Messages;
using Akka.Actor;

namespace ActorBroker.Partitions;

/// <summary>Command: others lead the partitions of these nodes, which people want to be empty, as soon as they can. Not answered.</summary>
/// <param name="Nodes">All of them.</param>
internal sealed record NodesDrained(IReadOnlySet<NodeId> Nodes);

/// <summary>Command to <see cref="PartitionHostActor"/>: this node holds these partitions, with these settings. Those that run are left running.</summary>
/// <param name="WhenDone">Told to its client once the settings are in force here; null: nobody waits.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record HostPartitions(TopicImage Topic, ReplyToClient? WhenDone = null);

/// <summary>A reply that an actor gives in the name of another.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record ReplyToClient(IActorRef Client, IReply Reply);

/// <summary>Command to <see cref="PartitionHostActor"/>, once, before the first <see cref="HostPartitions"/>: delete data of partitions that went to other nodes, or
/// were deleted, while this one was down.</summary>
/// <param name="Image">Up to date.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record SweepFolders(ClusterImage Image);

/// <summary>Event for <see cref="PartitionHostActor"/>, once: the first <see cref="HostPartitions"/> of all topics have been told.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record HostedAtStart;

/// <summary>Command to <see cref="PartitionHostActor"/>: stop the topic's partitions and delete their data. Answered by <see cref="TopicDropped"/>.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record DropTopic(TopicImage Topic);

/// <summary>Command to <see cref="PartitionHostActor"/>: close all partitions cleanly. Answered by <see cref="PartitionsClosed"/>.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record ClosePartitions;

/// <summary>Reply: all partitions are closed.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record PartitionsClosed;

/// <summary>Command to <see cref="PartitionHostActor"/>: how much room has the disk that the data folder is on? Answered by <see cref="DiskMeasured"/>.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record MeasureDisk(RequestId Id) : IPartitionMessage;

/// <summary>Reply: bytes of the disk, and those of them that the node could still write; −1 and −1 where <paramref name="HasFailed"/>.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record DiskMeasured(RequestId Id, long Total, long Usable, bool HasFailed) : IPartitionMessage, IReply;

/// <summary>Event: the partition's disk failed or its files are damaged; it answers with storage errors until it recovers.</summary>
/// <param name="IsReadable">Everything but reading.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record PartitionFenced(TopicPartition Partition, string Reason, bool IsReadable);

/// <summary>Event: this node leads the partition in this epoch.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record LeaderElected(TopicPartition Partition, Guid TopicId, NodeId Leader, LeaderEpoch Epoch)
{
    /// <summary>Null: there is no other replica.</summary>
    internal Succession? Succession { get; init; }
}

/// <summary>Event: the data of a deleted topic is gone from this node.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record TopicDropped(Guid TopicId);
