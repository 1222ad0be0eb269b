using System.Text.Json.Serialization;
using ActorBroker.Cluster;
using ActorBroker.Raft;
using ActorBroker.Replication;

namespace ActorBroker.Controller;

/// <summary>A message of the metadata log's Raft group.</summary>
/// <param name="ClusterId">Nodes of another cluster are not listened to.</param>
internal sealed record RaftEnvelope(Guid ClusterId, RaftMessage Message) : IHasBytes
{
    /// <summary>The batches of an <see cref="AppendRequest"/>; empty for everything else.</summary>
    public byte[] Bytes { get; init; } = [];
}

/// <summary>Command to the metadata leader, from any node. Answered by <see cref="CommandAnswered"/>.</summary>
/// <param name="Origin">Identifies the sender's process, and with <paramref name="Call"/> the command. Empty up to release 1.0.0.</param>
/// <param name="RetrySince">An earlier attempt may be in the metadata log from this offset on. Null for the first attempt.</param>
internal sealed record ForwardedCommand(
    [property: JsonPropertyName("Call")] long Call,
    [property: JsonPropertyName("Command")] IControllerCommand Command,
    [property: JsonPropertyName("Origin")] Guid Origin = default,
    [property: JsonPropertyName("RetrySince")] long? RetrySince = null)
    : IPeerMessage;

/// <summary>Reply: the command's own reply.</summary>
/// <param name="Version">Whoever has an image up to here sees what the command did.</param>
internal sealed record CommandAnswered(
    [property: JsonPropertyName("Call")] long Call,
    [property: JsonPropertyName("Version")] long Version,
    [property: JsonPropertyName("Reply")] IReply Reply) : IPeerMessage;

/// <summary>Event: this node leads these partitions. Repeated until the image says so.</summary>
/// <param name="Process">The sender's <see cref="ProcessId"/>; 0 up to release 1.1.0.</param>
internal sealed record ReportLeaders(
    [property: JsonPropertyName("Leaders")] LeadersElected Leaders,
    [property: JsonPropertyName("Process")] int Process = 0) : IPeerMessage;

/// <summary>Event: these followers of partitions that this node leads lag, and no others. Repeated until the image says so.</summary>
/// <param name="IsrResetCount">Of the image that the report was compared with.</param>
internal sealed record ReportInSync(
    [property: JsonPropertyName("Change")] InSyncChanged Change,
    [property: JsonPropertyName("IsrResetCount")] long IsrResetCount = 0) : IPeerMessage;

/// <summary>Event: a replica has found that its records are gone. Repeated until the image says so.</summary>
/// <param name="Epoch">The partition's, in the sender's image.</param>
internal sealed record ReportReplicaEmptied(
    [property: JsonPropertyName("Replica")] EmptiedReplica Replica,
    [property: JsonPropertyName("Epoch")] int Epoch) : IPeerMessage;

/// <summary>Event: the group of a partition has the members that its move wants. Repeated until the image says so.</summary>
internal sealed record ReportMoveReady([property: JsonPropertyName("Move")] MoveFinished Move) : IPeerMessage;

/// <summary>Event: a node has lost its replica of a partition. Repeated until a move brings it anew.</summary>
internal sealed record ReportReplicaLost(
    [property: JsonPropertyName("TopicId")] Guid TopicId,
    [property: JsonPropertyName("Partition")] int Partition,
    [property: JsonPropertyName("Node")] int Node) : IPeerMessage;

/// <summary>Command: if you lead this partition, let this node lead it, which is its preferred leader. Not answered: who leads is reported.</summary>
internal sealed record PreferLeader(
    [property: JsonPropertyName("TopicId")] Guid TopicId,
    [property: JsonPropertyName("Partition")] int Partition,
    [property: JsonPropertyName("Node")] int Node) : IPeerMessage;

/// <summary>Command: a part of the metadata snapshot. Answered by <see cref="SnapshotPart"/>.</summary>
internal sealed record FetchSnapshotPart(
    [property: JsonPropertyName("ClusterId")] Guid ClusterId,
    [property: JsonPropertyName("EndOffset")] long EndOffset,
    [property: JsonPropertyName("Position")] int Position) : IPeerMessage;

/// <summary>Reply: a part of the snapshot.</summary>
/// <param name="Total">Bytes of the whole snapshot; 0: there is none that ends where it was asked for.</param>
internal sealed record SnapshotPart(
    [property: JsonPropertyName("EndOffset")] long EndOffset,
    [property: JsonPropertyName("Position")] int Position,
    [property: JsonPropertyName("Total")] int Total) : IHasBytes
{
    [JsonPropertyName("Bytes")]
    public byte[] Bytes { get; init; } = [];
}

/// <summary>Request of a <see cref="MetadataObserver"/> for committed records. Answered by <see cref="MetadataFetched"/>.</summary>
internal sealed record FetchMetadata(
    [property: JsonPropertyName("ClusterId")] Guid ClusterId,
    [property: JsonPropertyName("From")] long From) : IPeerMessage
{
    /// <summary>The first <see cref="MetadataState.EventsVersion"/> whose nodes read this request.</summary>
    public const int Since = 8;
}

/// <summary>Response with whole batches from the requested offset on, if there are any.</summary>
/// <param name="LogStart">Earlier records exist only in the snapshot that ends here.</param>
internal sealed record MetadataFetched(
    [property: JsonPropertyName("From")] long From,
    [property: JsonPropertyName("LogStart")] long LogStart,
    [property: JsonPropertyName("Batches")] byte[] Batches) : IPeerMessage;
