using System.Collections.Immutable;
using System.Text.Json.Serialization;
using ActorBroker.Cluster;
using ActorBroker.Kafka.Sasl;
using ActorBroker.Messages;
using ActorBroker.Security.Login;
using ActorBroker.Topics;

namespace ActorBroker.Controller;

/// <summary>Command to the controller. Each names its answers; each answer carries the command's <see cref="RequestId"/>.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public interface IControllerCommand
{
    RequestId Id { get; }
}

/// <summary>A command that waits for a metadata leader and is retried across leader changes, until its timeout.</summary>
internal sealed record RetriedCommand(IControllerCommand Command, TimeSpan Timeout);

/// <summary>Why the controller changed nothing.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public enum ControllerError
{
    TopicExists,
    UnknownTopic,
    InvalidTopicName,
    InvalidPartitions,
    InvalidReplicationFactor,
    InvalidAssignment,
    InvalidConfig,
    StorageFailed,

    /// <summary>No metadata leader is known, or it has no majority: try again.</summary>
    NotAvailable,
    UnknownNode,

    /// <summary>There is no other node that could take what a node has.</summary>
    NoOtherNode,
    UnknownPartition,

    /// <summary>The partition is where it shall be, and does not move.</summary>
    NoMoveUnderWay,

    /// <summary>The partition needs no election.</summary>
    LeaderIsThere,

    /// <summary>Nobody who can be reached has anything of the partition.</summary>
    NoReplicaLeft,

    /// <summary>The preferred leader cannot be reached, or lags, or has not taken the partition in time.</summary>
    PreferredLeaderMissing,

    /// <summary>What was asked for is for nodes that are gone.</summary>
    NodeIsOnline,

    /// <summary>The command did not say that this is accepted.</summary>
    DataWouldBeLost,
    InvalidQuota,
    InvalidUser,
    UnknownUser,
    InvalidRule,

    /// <summary>The command was retried until its timeout. It may have been executed.</summary>
    TimedOut,
}

/// <summary>Command: create a topic. Answered by <see cref="TopicReady"/> or <see cref="ControllerRefused"/>.</summary>
/// <param name="Partitions">Number of partitions; −1: the node's default.</param>
/// <param name="ReplicationFactor">−1: the node's default.</param>
/// <param name="Assignment">Node ids per partition; empty: the controller chooses.</param>
/// <param name="ValidateOnly">Say what would happen, change nothing.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record CreateTopic(
    RequestId Id,
    string Name,
    int Partitions,
    int ReplicationFactor,
    ImmutableArray<ImmutableArray<NodeId>> Assignment,
    ImmutableDictionary<string, string> Configs,
    bool ValidateOnly,
    bool IsInternal) : IControllerCommand;

/// <summary>Command: delete a topic and its data. Answered by <see cref="TopicGone"/> or <see cref="ControllerRefused"/>.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record DeleteTopic(RequestId Id, string Name) : IControllerCommand
{
    /// <summary>If set, a later topic with the same name is not deleted.</summary>
    [JsonPropertyName("TopicId")]
    [JsonInclude]
    internal Guid? TopicId { get; init; }
}

/// <summary>Command: give a topic more partitions. Answered by <see cref="TopicReady"/> or <see cref="ControllerRefused"/>.</summary>
/// <param name="PartitionsTotal">The new number of all partitions; above the present one.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record CreatePartitions(
    RequestId Id, string Name, int PartitionsTotal, ImmutableArray<ImmutableArray<NodeId>> Assignment, bool ValidateOnly) : IControllerCommand;

/// <summary>Command: change a topic's settings. Answered by <see cref="TopicReady"/> or <see cref="ControllerRefused"/>.</summary>
/// <param name="Name">Empty: change what all topics have that were given nothing else; then the reply's topic has no more than these settings.</param>
/// <param name="IsWhole">What was given before is forgotten first.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record ConfigureTopic(RequestId Id, string Name, ImmutableArray<SettingChange> Changes, bool IsWhole, bool ValidateOnly) : IControllerCommand;

/// <summary>Command: hand out a producer id. Answered by <see cref="ProducerIdReserved"/>.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record ReserveProducerId(RequestId Id) : IControllerCommand;

/// <summary>Command: move partitions to other nodes, or end their moves. Answered by <see cref="MovesPlanned"/> as soon as that is decided;
/// the moves themselves take their time, one batch after the other.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record MovePartitions(RequestId Id, ImmutableArray<PartitionTarget> Targets) : IControllerCommand;

/// <summary>Where a partition shall be.</summary>
/// <param name="Replicas">One node, as partitions have one replica; empty: end the move that is under way.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record PartitionTarget(TopicPartition Partition, ImmutableArray<NodeId> Replicas);

/// <summary>Command: a node hands over all that it has and gets nothing more, or (<paramref name="IsDraining"/> false) is used again.
/// Answered by <see cref="NodeChanged"/> when that is decided, or by <see cref="ControllerRefused"/>.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record DrainNode(RequestId Id, NodeId Node, bool IsDraining) : IControllerCommand;

/// <summary>Command: limit how fast partitions move from and to a node. Answered by <see cref="NodeChanged"/> or <see cref="ControllerRefused"/>.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record ThrottleNode(RequestId Id, NodeId Node, ImmutableArray<RateChange> Changes) : IControllerCommand;

/// <summary>Command: change what a client may do. Answered by <see cref="QuotaChanged"/> or <see cref="ControllerRefused"/>.</summary>
/// <param name="Changes">New limits by <see cref="QuotaKey"/>; null takes one away.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record ChangeQuota(RequestId Id, QuotaEntity Entity, ImmutableDictionary<string, double?> Changes, bool ValidateOnly) : IControllerCommand;

/// <summary>Command: change how users log in. Answered by <see cref="SecurityChanged"/> when all of it is stored, or by <see cref="ControllerRefused"/> when nothing is.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record ChangeUsers(RequestId Id, ImmutableArray<PasswordChange> Changes) : IControllerCommand;

/// <summary>A user's password for one mechanism.</summary>
/// <param name="Credential">Null: it is taken away, and the user with the last one.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record PasswordChange(string User, ScramMechanism Mechanism, ScramCredential? Credential);

/// <summary>Command: change who may do what. Answered by <see cref="SecurityChanged"/> when all of it is stored, or by <see cref="ControllerRefused"/> when nothing is.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record ChangeAccess(RequestId Id, ImmutableArray<AccessRule> Added, ImmutableArray<AccessRule> Removed) : IControllerCommand;

/// <summary>Command to any node's controller: have these partitions led by their preferred leaders. Answered by <see cref="MovesPlanned"/> when they are, or will not be.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record ElectPreferred(RequestId Id, ImmutableArray<TopicPartition> Partitions);

/// <summary>Command: have these partitions, which wait for replicas that do not come back, go on with what is left of them; records may be lost. Answered by
/// <see cref="MovesPlanned"/> when that is decided.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record ElectRemaining(RequestId Id, ImmutableArray<TopicPartition> Partitions) : IControllerCommand;

/// <summary>Command: forget a node that does not come back, when others have its replicas. Answered by <see cref="NodeChanged"/> when that is decided, or by
/// <see cref="ControllerRefused"/>.</summary>
/// <param name="MayLoseData">Partitions that cannot be led without it go on with what one other node has, or begin anew.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record RemoveNode(RequestId Id, NodeId Node, bool MayLoseData) : IControllerCommand;

/// <summary>Command: who keeps the metadata log? Answered by <see cref="QuorumDescribed"/>, by its leader.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record DescribeQuorum(RequestId Id) : IControllerCommand;

/// <summary>Reply: which targets or elections were taken. <paramref name="Refusals"/> has one place for each target, null where it was taken.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record MovesPlanned(RequestId Id, ImmutableArray<MoveRefusal?> Refusals) : IReply;

/// <summary>Why a partition will not move.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record MoveRefusal(ControllerError Error, string Message);

/// <summary>Reply: the node's new status is stored.</summary>
/// <param name="Loss">What becomes of partitions that cannot be led without it; null: there are none.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record NodeChanged(RequestId Id, NodeId Node, NodeStatus Status, string? Loss = null) : IReply;

/// <summary>Reply: the quota is stored; with <c>ValidateOnly</c>, it would be.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record QuotaChanged(RequestId Id) : IReply;

/// <summary>Reply: users or rules are stored as they shall be.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record SecurityChanged(RequestId Id) : IReply;

/// <summary>Reply: the metadata log's replicas.</summary>
/// <param name="Epoch">Of its leader.</param>
/// <param name="HighWatermark">Committed before here.</param>
/// <param name="Observers">Nodes that follow without a vote.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record QuorumDescribed(
    RequestId Id, NodeId Leader, int Epoch, long HighWatermark, ImmutableArray<QuorumReplica> Voters, ImmutableArray<QuorumReplica> Observers) : IReply;

/// <summary>A replica of the metadata log.</summary>
/// <param name="LogEnd">Where its log ends, as far as the leader knows.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record QuorumReplica(NodeId Node, long LogEnd)
{
    /// <summary>The time since its last response to the leader; null if unknown.</summary>
    [JsonPropertyName("SinceResponse")]
    [JsonInclude]
    internal TimeSpan? SinceResponse { get; init; }

    /// <summary>The time since it last had the leader's whole log; null if unknown.</summary>
    [JsonPropertyName("SinceCaughtUp")]
    [JsonInclude]
    internal TimeSpan? SinceCaughtUp { get; init; }
}

/// <summary>Reply: the topic is as asked for. With <c>ValidateOnly</c> it is what would have been made.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record TopicReady(RequestId Id, TopicImage Topic) : IReply;

/// <summary>Reply: the topic and its data are gone.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record TopicGone(RequestId Id, string Name, Guid TopicId) : IReply;

/// <summary>Reply: this id was never handed out before and never will be again.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record ProducerIdReserved(RequestId Id, long ProducerId) : IReply;

/// <summary>Reply: nothing was changed; with <see cref="ControllerError.NotAvailable"/> that is not always known.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record ControllerRefused(RequestId Id, ControllerError Error, string Message) : IReply;
