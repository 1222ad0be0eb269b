using System.Collections.Immutable;
using System.Text.Json.Serialization;
using ActorBroker.Cluster;
using ActorBroker.Kafka.Sasl;
using ActorBroker.Messages;
using ActorBroker.Security.Sasl;
using ActorBroker.Topics;

namespace ActorBroker.Controller;

/// <summary>Command to the controller. Each reply carries the command's <see cref="RequestId"/>.</summary>
internal interface IControllerCommand
{
    RequestId Id { get; }
}

/// <summary>A command that waits for a metadata leader and is retried across leader changes, until its timeout.</summary>
internal sealed record RetriedCommand(IControllerCommand Command, TimeSpan Timeout);

/// <summary>Why the controller changed nothing.</summary>
internal enum ControllerError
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

    /// <summary>No other node could take the node's replicas.</summary>
    NoOtherNode,
    UnknownPartition,

    /// <summary>The partition has no reassignment in progress.</summary>
    NoMoveUnderWay,

    /// <summary>The partition needs no election.</summary>
    LeaderIsThere,

    /// <summary>No reachable node has the partition's data.</summary>
    NoReplicaLeft,

    /// <summary>The preferred leader is unreachable, lags, or did not take over in time.</summary>
    PreferredLeaderMissing,

    /// <summary>The command applies only to offline nodes.</summary>
    NodeIsOnline,

    /// <summary>The command would lose data, and its sender has not agreed to the loss.</summary>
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
/// <param name="ValidateOnly">Validate the command without changing anything.</param>
internal sealed record CreateTopic(
    [property: JsonPropertyName("Id")] RequestId Id,
    [property: JsonPropertyName("Name")] string Name,
    [property: JsonPropertyName("Partitions")] int Partitions,
    [property: JsonPropertyName("ReplicationFactor")] int ReplicationFactor,
    [property: JsonPropertyName("Assignment")] ImmutableArray<ImmutableArray<NodeId>> Assignment,
    [property: JsonPropertyName("Configs")] ImmutableDictionary<string, string> Configs,
    [property: JsonPropertyName("ValidateOnly")] bool ValidateOnly,
    [property: JsonPropertyName("IsInternal")] bool IsInternal) : IControllerCommand;

/// <summary>Command: delete a topic and its data. Answered by <see cref="TopicGone"/> or <see cref="ControllerRefused"/>.</summary>
internal sealed record DeleteTopic(
    [property: JsonPropertyName("Id")] RequestId Id,
    [property: JsonPropertyName("Name")] string Name) : IControllerCommand
{
    /// <summary>If set, a later topic with the same name is not deleted.</summary>
    [JsonPropertyName("TopicId")]
    [JsonInclude]
    internal Guid? TopicId { get; init; }
}

/// <summary>Command: give a topic more partitions. Answered by <see cref="TopicReady"/> or <see cref="ControllerRefused"/>.</summary>
/// <param name="PartitionsTotal">The new number of all partitions; above the present one.</param>
internal sealed record CreatePartitions(
    [property: JsonPropertyName("Id")] RequestId Id,
    [property: JsonPropertyName("Name")] string Name,
    [property: JsonPropertyName("PartitionsTotal")] int PartitionsTotal,
    [property: JsonPropertyName("Assignment")] ImmutableArray<ImmutableArray<NodeId>> Assignment,
    [property: JsonPropertyName("ValidateOnly")] bool ValidateOnly)
        : IControllerCommand;

/// <summary>Command: change a topic's settings. Answered by <see cref="TopicReady"/> or <see cref="ControllerRefused"/>.</summary>
/// <param name="Name">Empty for the cluster-wide topic defaults. The reply's topic then carries only these settings.</param>
/// <param name="IsWhole">Replace all existing overrides.</param>
internal sealed record ConfigureTopic(
    [property: JsonPropertyName("Id")] RequestId Id,
    [property: JsonPropertyName("Name")] string Name,
    [property: JsonPropertyName("Changes")] ImmutableArray<SettingChange> Changes,
    [property: JsonPropertyName("IsWhole")] bool IsWhole,
    [property: JsonPropertyName("ValidateOnly")] bool ValidateOnly)
    : IControllerCommand;

/// <summary>Command: allocate a producer id. Answered by <see cref="ProducerIdReserved"/>.</summary>
internal sealed record ReserveProducerId([property: JsonPropertyName("Id")] RequestId Id) : IControllerCommand;

/// <summary>Command: start or cancel partition reassignments. Answered by <see cref="MovesPlanned"/> once they are accepted; they then run
/// in batches.</summary>
internal sealed record MovePartitions(
    [property: JsonPropertyName("Id")] RequestId Id,
    [property: JsonPropertyName("Targets")] ImmutableArray<PartitionTarget> Targets) : IControllerCommand;

/// <summary>The target replicas of a partition.</summary>
/// <param name="Replicas">The target nodes; empty cancels the reassignment in progress.</param>
internal sealed record PartitionTarget(
    [property: JsonPropertyName("Partition")] TopicPartition Partition,
    [property: JsonPropertyName("Replicas")] ImmutableArray<NodeId> Replicas);

/// <summary>Command: drain a node, or (<paramref name="IsDraining"/> false) return it to service. Answered by <see cref="NodeChanged"/>
/// once the status is stored, or by <see cref="ControllerRefused"/>.</summary>
internal sealed record DrainNode(
    [property: JsonPropertyName("Id")] RequestId Id,
    [property: JsonPropertyName("Node")] NodeId Node,
    [property: JsonPropertyName("IsDraining")] bool IsDraining) : IControllerCommand;

/// <summary>Command: throttle a node's reassignment traffic. Answered by <see cref="NodeChanged"/> or
/// <see cref="ControllerRefused"/>.</summary>
internal sealed record ThrottleNode(
    [property: JsonPropertyName("Id")] RequestId Id,
    [property: JsonPropertyName("Node")] NodeId Node,
    [property: JsonPropertyName("Changes")] ImmutableArray<RateChange> Changes) : IControllerCommand;

/// <summary>Command: change a client quota. Answered by <see cref="QuotaChanged"/> or <see cref="ControllerRefused"/>.</summary>
/// <param name="Changes">New limits by <see cref="QuotaKey"/>; null removes a limit.</param>
internal sealed record ChangeQuota(
    [property: JsonPropertyName("Id")] RequestId Id,
    [property: JsonPropertyName("Entity")] QuotaEntity Entity,
    [property: JsonPropertyName("Changes")] ImmutableDictionary<string, double?> Changes,
    [property: JsonPropertyName("ValidateOnly")] bool ValidateOnly)
    : IControllerCommand;

/// <summary>Command: change SCRAM credentials atomically. Answered by <see cref="SecurityChanged"/> or
/// <see cref="ControllerRefused"/>.</summary>
internal sealed record ChangeUsers(
    [property: JsonPropertyName("Id")] RequestId Id,
    [property: JsonPropertyName("Changes")] ImmutableArray<PasswordChange> Changes) : IControllerCommand;

/// <summary>A user's password for one mechanism.</summary>
/// <param name="Credential">Null deletes it. Deleting the last credential deletes the user.</param>
internal sealed record PasswordChange(
    [property: JsonPropertyName("User")] string User,
    [property: JsonPropertyName("Mechanism")] ScramMechanism Mechanism,
    [property: JsonPropertyName("Credential")] ScramCredential? Credential);

/// <summary>Command: change ACLs atomically. Answered by <see cref="SecurityChanged"/> or <see cref="ControllerRefused"/>.</summary>
internal sealed record ChangeAccess(
    [property: JsonPropertyName("Id")] RequestId Id,
    [property: JsonPropertyName("Added")] ImmutableArray<AccessRule> Added,
    [property: JsonPropertyName("Removed")] ImmutableArray<AccessRule> Removed) : IControllerCommand;

/// <summary>Command to any node's controller: preferred leader election. Answered by <see cref="MovesPlanned"/> when every election has
/// succeeded or failed.</summary>
internal sealed record ElectPreferred(RequestId Id, ImmutableArray<TopicPartition> Partitions);

/// <summary>Command: unclean leader election, which may lose records. Answered by <see cref="MovesPlanned"/> once the decision is
/// stored.</summary>
internal sealed record ElectRemaining(
    [property: JsonPropertyName("Id")] RequestId Id,
    [property: JsonPropertyName("Partitions")] ImmutableArray<TopicPartition> Partitions) : IControllerCommand;

/// <summary>Command: decommission an offline node; it is removed once its replicas are reassigned. Answered by <see cref="NodeChanged"/>
/// once the decision is stored, or by <see cref="ControllerRefused"/>.</summary>
/// <param name="MayLoseData">Partitions without a majority continue from one surviving replica, or restart empty.</param>
internal sealed record RemoveNode(
    [property: JsonPropertyName("Id")] RequestId Id,
    [property: JsonPropertyName("Node")] NodeId Node,
    [property: JsonPropertyName("MayLoseData")] bool MayLoseData) : IControllerCommand;

/// <summary>Command: describe the metadata quorum. The leader replies with <see cref="QuorumDescribed"/>.</summary>
internal sealed record DescribeQuorum([property: JsonPropertyName("Id")] RequestId Id) : IControllerCommand;

/// <summary>Reply to reassignments or elections. <paramref name="Refusals"/> has one element per target, null if it was accepted.</summary>
internal sealed record MovesPlanned(
    [property: JsonPropertyName("Id")] RequestId Id,
    [property: JsonPropertyName("Refusals")] ImmutableArray<MoveRefusal?> Refusals) : IReply;

/// <summary>Why a reassignment or an election was refused.</summary>
internal sealed record MoveRefusal(
    [property: JsonPropertyName("Error")] ControllerError Error,
    [property: JsonPropertyName("Message")] string Message);

/// <summary>Reply: the node's new status is stored.</summary>
/// <param name="Loss">Describes the partitions that lose their majority with the node; null if none.</param>
internal sealed record NodeChanged(
    [property: JsonPropertyName("Id")] RequestId Id,
    [property: JsonPropertyName("Node")] NodeId Node,
    [property: JsonPropertyName("Status")] NodeStatus Status,
    [property: JsonPropertyName("Loss")] string? Loss = null) : IReply;

/// <summary>Reply: the quota is stored; with <c>ValidateOnly</c>, it would be.</summary>
internal sealed record QuotaChanged([property: JsonPropertyName("Id")] RequestId Id) : IReply;

/// <summary>Reply: the change to users or ACLs is stored.</summary>
internal sealed record SecurityChanged([property: JsonPropertyName("Id")] RequestId Id) : IReply;

/// <summary>Reply: the metadata log's replicas.</summary>
/// <param name="Epoch">The leader's epoch.</param>
/// <param name="HighWatermark">The end of the committed records.</param>
/// <param name="Observers">Nodes that follow without a vote.</param>
internal sealed record QuorumDescribed(
    [property: JsonPropertyName("Id")] RequestId Id,
    [property: JsonPropertyName("Leader")] NodeId Leader,
    [property: JsonPropertyName("Epoch")] int Epoch,
    [property: JsonPropertyName("HighWatermark")] long HighWatermark,
    [property: JsonPropertyName("Voters")] ImmutableArray<QuorumReplica> Voters,
    [property: JsonPropertyName("Observers")] ImmutableArray<QuorumReplica> Observers) : IReply;

/// <summary>A replica of the metadata log.</summary>
/// <param name="LogEnd">Where its log ends, as far as the leader knows.</param>
internal sealed record QuorumReplica(
    [property: JsonPropertyName("Node")] NodeId Node,
    [property: JsonPropertyName("LogEnd")] long LogEnd)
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

/// <summary>Reply: the topic after the change. With <c>ValidateOnly</c>, the topic as it would be.</summary>
internal sealed record TopicReady(
    [property: JsonPropertyName("Id")] RequestId Id,
    [property: JsonPropertyName("Topic")] TopicImage Topic) : IReply;

/// <summary>Reply: the topic and its data are gone.</summary>
internal sealed record TopicGone(
    [property: JsonPropertyName("Id")] RequestId Id,
    [property: JsonPropertyName("Name")] string Name,
    [property: JsonPropertyName("TopicId")] Guid TopicId) : IReply;

/// <summary>Reply: a producer id that is never allocated twice.</summary>
internal sealed record ProducerIdReserved(
    [property: JsonPropertyName("Id")] RequestId Id,
    [property: JsonPropertyName("ProducerId")] long ProducerId) : IReply;

/// <summary>Reply: the command has failed. Nothing was changed, except that with <see cref="ControllerError.NotAvailable"/> or
/// <c>TimedOut</c> the outcome may be unknown.</summary>
internal sealed record ControllerRefused(
    [property: JsonPropertyName("Id")] RequestId Id,
    [property: JsonPropertyName("Error")] ControllerError Error,
    [property: JsonPropertyName("Message")] string Message) : IReply;
