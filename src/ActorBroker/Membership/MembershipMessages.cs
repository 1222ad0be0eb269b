using System.Text.Json.Serialization;
using ActorBroker.Cluster;
using ActorBroker.Replication;
using Akka.Actor;

namespace ActorBroker.Membership;

/// <summary>Command: register a new or restarted node. Answered by <see cref="NodeAccepted"/>, <see cref="NodeRejected"/> or
/// <see cref="RegistrationRedirected"/>, or not at all.</summary>
/// <param name="ClusterId">The cluster that the node's data folder belongs to; empty: none yet.</param>
/// <param name="Incarnation">The incarnation of the metadata replica in that folder. It increases when the node restarts with an empty
/// disk, which makes the node a new replica.</param>
/// <param name="EventsVersion">The node's metadata version.</param>
/// <param name="IsRunning">True if the sender is already registered, and only checks that no other process has taken over its node ID. Such
/// a request is answered only if the check fails.</param>
internal sealed record RegisterNode(
    [property: JsonPropertyName("Node")] int Node,
    [property: JsonPropertyName("FolderId")] Guid FolderId,
    [property: JsonPropertyName("ClusterId")] Guid ClusterId,
    [property: JsonPropertyName("Incarnation")] int Incarnation,
    [property: JsonPropertyName("Host")] string Host,
    [property: JsonPropertyName("Port")] int Port,
    [property: JsonPropertyName("Rack")] string? Rack,
    [property: JsonPropertyName("AkkaAddress")] string AkkaAddress,
    [property: JsonPropertyName("Listeners")] ListenerAddress[]? Listeners = null,
    [property: JsonPropertyName("EventsVersion")] int EventsVersion = 0,
    [property: JsonPropertyName("IsRunning")] bool IsRunning = false) : IPeerMessage
{
    /// <summary>The sender's <see cref="ProcessId"/>.</summary>
    [JsonPropertyName("Process")]
    public int Process { get; init; }

    /// <summary>The folder has lost the term and vote of its metadata replica, which therefore needs a new incarnation.</summary>
    [JsonPropertyName("HasLostState")]
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool HasLostState { get; init; }

    /// <summary>The sender's values of the <see cref="AgreedSettings"/>.</summary>
    [JsonPropertyName("Settings")]
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public Dictionary<string, string>? Settings { get; init; }

    /// <summary>Where its metadata log ended when the process started; 0 if that is unknown.</summary>
    [JsonPropertyName("MetadataEnd")]
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public long MetadataEnd { get; init; }

    /// <summary>Its partitions may hold producer IDs below this one, even if the metadata has gone back in time.</summary>
    [JsonPropertyName("ProducerIdsEnd")]
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public long ProducerIdsEnd { get; init; }
}

/// <summary>Reply of the metadata leader: the node is registered.</summary>
/// <param name="Membership">The metadata log's Raft membership, for a node that starts to replicate it.</param>
/// <param name="Version">The image version that the node must reach before it serves clients.</param>
/// <param name="FolderId">Copied from the request.</param>
internal sealed record NodeAccepted(
    [property: JsonPropertyName("ClusterId")] Guid ClusterId,
    [property: JsonPropertyName("Incarnation")] int Incarnation,
    [property: JsonPropertyName("Membership")] StoredMembership Membership,
    [property: JsonPropertyName("Version")] long Version,
    [property: JsonPropertyName("FolderId")] Guid FolderId = default) : IPeerMessage
{
    /// <summary>The process whose <see cref="RegisterNode.HasLostState"/> was honored; otherwise 0.</summary>
    [JsonPropertyName("RenewedFor")]
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public int LostStateProcess { get; init; }
}

/// <summary>Reply: the node cannot join this cluster, and stops.</summary>
/// <param name="FolderId">Copied from the request.</param>
/// <param name="IsRunning">Copied from the request.</param>
internal sealed record NodeRejected(
    [property: JsonPropertyName("Reason")] string Reason,
    [property: JsonPropertyName("FolderId")] Guid FolderId = default,
    [property: JsonPropertyName("IsRunning")] bool IsRunning = false) : IPeerMessage
{
    /// <summary>If set, the node does not stop. It gives up the metadata replica of this incarnation, which a later one has replaced, and
    /// registers again with <see cref="RegisterNode.HasLostState"/>.</summary>
    [JsonPropertyName("ReplacedIncarnation")]
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public int? ReplacedIncarnation { get; init; }
}

/// <summary>Reply of a node that does not lead, or whose Akka cluster lacks the sender.</summary>
/// <param name="HasMetadata">Whether it belongs to a bootstrapped cluster.</param>
internal sealed record RegistrationRedirected([property: JsonPropertyName("HasMetadata")] bool HasMetadata) : IPeerMessage
{
    /// <summary>The responder is in an Akka cluster that does not list the sender.</summary>
    [JsonPropertyName("IsNotMember")]
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsNotMember { get; init; }
}

/// <summary>Command: a node requests a controlled shutdown. Repeated until <see cref="LeaveProgress"/> allows it.</summary>
/// <param name="IsGone">It is stopping now.</param>
internal sealed record LeaveNode(
    [property: JsonPropertyName("Node")] int Node,
    [property: JsonPropertyName("IsGone")] bool IsGone) : IPeerMessage;

/// <summary>Reply: whether the node may stop.</summary>
/// <param name="PartitionsAlone">The number of partitions whose only replica is on the node.</param>
internal sealed record LeaveProgress(
    [property: JsonPropertyName("PartitionsAlone")] int PartitionsAlone,
    [property: JsonPropertyName("MayGo")] bool MayGo) : IPeerMessage;

/// <summary>Probe from a node without a metadata leader to a node outside its Akka cluster. Answered by <see cref="ClusterFound"/>, or not
/// at all.</summary>
internal sealed record FindCluster([property: JsonPropertyName("ClusterId")] Guid ClusterId) : IPeerMessage;

/// <summary>Event: a node of this cluster has probed this one, which has not joined an Akka cluster yet.</summary>
internal sealed record PeerDiscovered(Address Address);

/// <summary>Event: this member is in another Akka cluster, which does not list this node.</summary>
internal sealed record ClusterSplit(Address Member);

/// <summary>Reply to <c>FindCluster</c>: the sender of the probe should join the responder's Akka cluster. The responder knows a metadata
/// leader, or is isolated too and has the lower address.</summary>
internal sealed record ClusterFound([property: JsonPropertyName("ClusterId")] Guid ClusterId) : IPeerMessage;

/// <summary>Command to the controller: begin the controlled shutdown. Answered by <see cref="ClusterLeft"/>.</summary>
internal sealed record LeaveCluster;

/// <summary>Reply: the controlled shutdown has completed or timed out.</summary>
internal sealed record ClusterLeft;
