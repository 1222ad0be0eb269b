using System.Text.Json.Serialization;
using ActorBroker.Cluster;
using ActorBroker.Controller.Replication;
using ActorBroker.Raft;
using ActorBroker.Replication;

namespace ActorBroker.Controller;

/// <summary>A message of the metadata log's Raft group.</summary>
/// <param name="ClusterId">Messages from other clusters are ignored.</param>
internal sealed record RaftEnvelope(Guid ClusterId, RaftMessage Message) : IHasBytes
{
    /// <summary>The batches of an <see cref="AppendRequest"/>; empty for other messages.</summary>
    public byte[] Bytes { get; init; } = [];
}

/// <summary>Command to the metadata leader, from any node. Answered by <see cref="CommandResponded"/>.</summary>
/// <param name="Origin">Identifies the sender's process, and with <paramref name="CorrelationId"/> the command.</param>
/// <param name="RetrySince">An earlier attempt may be in the metadata log from this offset on. Null for the first attempt.</param>
internal sealed record ForwardedCommand(
    [property: JsonPropertyName("Call")] long CorrelationId,
    [property: JsonPropertyName("Command")] IControllerCommand Command,
    [property: JsonPropertyName("Origin")] Guid Origin = default,
    [property: JsonPropertyName("RetrySince")] long? RetrySince = null)
    : IPeerMessage;

/// <summary>Carries the reply to a forwarded command.</summary>
/// <param name="Version">Images from this version on show the command's effect.</param>
internal sealed record CommandResponded(
    [property: JsonPropertyName("Call")] long CorrelationId,
    [property: JsonPropertyName("Version")] long Version,
    [property: JsonPropertyName("Reply")] IReply Reply) : IPeerMessage;

/// <summary>Event: this node leads these partitions. Repeated until the image says so.</summary>
/// <param name="Process">The sender's <see cref="ProcessId"/>.</param>
internal sealed record ReportLeaders(
    [property: JsonPropertyName("Leaders")] LeadersElected Leaders,
    [property: JsonPropertyName("Process")] int Process = 0) : IPeerMessage;

/// <summary>Event: the ISRs of partitions that the sender leads. Repeated until the image agrees.</summary>
/// <param name="IsrResetCount">From the image that the report was compared with.</param>
internal sealed record ReportInSync(
    [property: JsonPropertyName("Change")] InSyncChanged Change,
    [property: JsonPropertyName("IsrResetCount")] long IsrResetCount = 0) : IPeerMessage;

/// <summary>Event: a replica has found that its records are gone. Repeated until the image says so.</summary>
/// <param name="Epoch">The partition's leader epoch in the sender's image.</param>
internal sealed record ReportLogLoss(
    [property: JsonPropertyName("Replica")] ReplicaWithLostLog Replica,
    [property: JsonPropertyName("Epoch")] int Epoch) : IPeerMessage;

/// <summary>Event: a partition's Raft group has the members that its reassignment requires. Repeated until the image shows it.</summary>
internal sealed record ReportReassignmentReady([property: JsonPropertyName("Move")] MoveFinished Move) : IPeerMessage;

/// <summary>Event: a node has lost its replica of a partition. Repeated until a reassignment rebuilds it.</summary>
internal sealed record ReportReplicaLost(
    [property: JsonPropertyName("TopicId")] Guid TopicId,
    [property: JsonPropertyName("Partition")] int Partition,
    [property: JsonPropertyName("Node")] int Node) : IPeerMessage;

/// <summary>Command to a partition's leader: transfer leadership to the preferred leader. No reply; the new leader reports its
/// election.</summary>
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
/// <param name="Total">The size of the whole snapshot; 0 if no snapshot ends at the requested offset.</param>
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
    [property: JsonPropertyName("From")] long From) : IPeerMessage;

/// <summary>Response with whole batches from the requested offset on, if there are any.</summary>
/// <param name="LogStart">Earlier records exist only in the snapshot that ends here.</param>
internal sealed record MetadataFetched(
    [property: JsonPropertyName("From")] long From,
    [property: JsonPropertyName("LogStart")] long LogStart,
    [property: JsonPropertyName("Batches")] byte[] Batches) : IPeerMessage
{
    /// <summary>The epoch of the sender's last record before <see cref="From"/>; null if its release does not tell.</summary>
    [JsonPropertyName("EpochBefore")]
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public int? EpochBefore { get; init; }
}
