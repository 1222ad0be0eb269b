using System.Collections.Immutable;
using ActorBroker.Cluster;
using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Partitions;

namespace ActorBroker.Groups;

/// <summary>Command about one consumer group, for the coordinator whose partition of <c>__consumer_offsets</c> holds the group.</summary>
internal interface IGroupCommand
{
    RequestId Id { get; }

    string GroupId { get; }
}

/// <summary>The errors of group commands, named after Kafka's error codes.</summary>
internal enum GroupError
{
    None,
    CoordinatorLoading,
    CoordinatorNotAvailable,

    /// <summary>The group's partition of <c>__consumer_offsets</c> is not led by this node.</summary>
    NotCoordinator,
    InvalidGroupId,
    InvalidSessionTimeout,
    UnknownMember,
    IllegalGeneration,
    InconsistentProtocol,
    MemberIdRequired,
    GroupFull,
    FencedInstance,
    RebalanceInProgress,
    MetadataTooLarge,
    NonEmptyGroup,
    GroupNotFound,
    SubscribedToTopic,
    UnknownPartition,

    /// <summary>The command failed permanently; the node's log has the cause.</summary>
    Failed,

    /// <summary>The transaction of the offset commit is not open for this producer.</summary>
    InvalidTransaction,
    ProducerFenced,
    UnknownTransactionalId,

    /// <summary>The member epoch is wrong, and the member must rejoin. This and the following errors belong to KIP-848.</summary>
    FencedEpoch,

    /// <summary>An offset commit or fetch has a stale member epoch. The member must send a heartbeat first.</summary>
    StaleEpoch,

    /// <summary>A live member has the instance id.</summary>
    UnreleasedInstance,
    UnsupportedAssignor,
    InvalidPattern,
}

/// <summary>Command to <see cref="GroupsActor"/> and its coordinators: delete expired offsets and groups. No reply.</summary>
internal sealed record ExpireOffsets;

/// <summary>Command to <see cref="GroupsActor"/>: start the coordinators of all partitions that this node leads. No reply.</summary>
internal sealed record StartAllCoordinators;

/// <summary>An assignment protocol that a member supports, with the member's metadata for it.</summary>
/// <param name="Metadata">Opaque to the coordinator.</param>
internal sealed record GroupProtocol(string Name, byte[] Metadata);

/// <summary>Command: become, or stay, a member. Answered by <see cref="JoinedGroup"/>, perhaps only when the others have
/// rejoined.</summary>
/// <param name="MemberId">Empty for a new member.</param>
/// <param name="MustKnowMemberId">A new member first gets an id and joins again with it (KIP-394).</param>
/// <param name="CanSkipAssignment">It understands <see cref="JoinedGroup.SkipAssignment"/>.</param>
internal sealed record JoinGroup(
    RequestId Id,
    string GroupId,
    string MemberId,
    string? InstanceId,
    string ClientId,
    string ClientHost,
    string ProtocolType,
    ImmutableArray<GroupProtocol> Protocols,
    TimeSpan SessionTimeout,
    TimeSpan RebalanceTimeout,
    bool MustKnowMemberId,
    bool CanSkipAssignment = false) : IGroupCommand
{
    /// <summary>The client's reason for joining (KIP-800), or null.</summary>
    public string? Reason { get; init; }
}

/// <summary>A member as the leader of its group sees it.</summary>
internal sealed record JoinedMember(string MemberId, string? InstanceId, byte[] Metadata);

/// <summary>Reply to <see cref="JoinGroup"/>.</summary>
/// <param name="Members">All members for the leader, nothing for the others.</param>
/// <param name="SkipAssignment">The leader must not compute a new assignment (KIP-814).</param>
internal sealed record JoinedGroup(
    RequestId Id,
    GroupError Error,
    int Generation,
    string? ProtocolType,
    string? ProtocolName,
    string LeaderId,
    string MemberId,
    ImmutableArray<JoinedMember> Members,
    bool SkipAssignment = false) : IReply
{
    public static JoinedGroup Refused(RequestId id, GroupError error, string memberId) => new(id, error, -1, null, null, "", memberId, []);
}

/// <summary>Command: get this generation's assignment, which the leader submits. Answered by <see cref="SyncedGroup"/>.</summary>
internal sealed record SyncGroup(
    RequestId Id,
    string GroupId,
    int Generation,
    string MemberId,
    string? InstanceId,
    string? ProtocolType,
    string? ProtocolName,
    ImmutableDictionary<string, byte[]> Assignments) : IGroupCommand;

/// <summary>Reply to <see cref="SyncGroup"/>.</summary>
internal sealed record SyncedGroup(RequestId Id, GroupError Error, string? ProtocolType, string? ProtocolName, byte[] Assignment) : IReply
{
    public static SyncedGroup Refused(RequestId id, GroupError error) => new(id, error, null, null, []);
}

/// <summary>Command: a classic member's heartbeat. Answered by <see cref="GroupResponded"/>.</summary>
internal sealed record GroupHeartbeat(RequestId Id, string GroupId, int Generation, string MemberId, string? InstanceId) : IGroupCommand
{
    /// <summary>The client's address and port; null if unknown.</summary>
    public string? ClientHost { get; init; }
}

/// <summary>A reply that has only an error code.</summary>
internal sealed record GroupResponded(RequestId Id, GroupError Error) : IReply;

/// <summary>A member that leaves; a static one may be named by its instance id alone.</summary>
/// <param name="Reason">The client's reason for leaving (KIP-800), or null.</param>
internal sealed record LeavingMember(string MemberId, string? InstanceId, string? Reason = null);

/// <summary>Command: these members leave. Answered by <see cref="LeftGroup"/>.</summary>
internal sealed record LeaveGroup(RequestId Id, string GroupId, ImmutableArray<LeavingMember> Members) : IGroupCommand;

/// <summary>Reply to <see cref="LeaveGroup"/>: one result per member, in the order of the command.</summary>
internal sealed record LeftGroup(RequestId Id, GroupError Error, ImmutableArray<GroupError> Members) : IReply;

/// <summary>A group's committed offset for one partition.</summary>
/// <param name="Epoch">The leader epoch of the last consumed record, or <see cref="LeaderEpoch.None"/>.</param>
/// <param name="CommittedAt">Milliseconds since 1970, UTC.</param>
/// <param name="ExpiresAt">The expiry time, in the same unit; −1 for the broker's retention.</param>
/// <param name="TopicId">Set by the coordinator, so that the offset does not apply to a recreated topic.</param>
internal sealed record CommittedOffset(
    Offset Offset, LeaderEpoch Epoch, string Metadata, long CommittedAt, long ExpiresAt = -1, Guid TopicId = default)
{
    /// <param name="topic">The current topic with that name, or null.</param>
    public bool BelongsTo(TopicImage? topic) => topic?.Id == TopicId;

    /// <summary>The version of the cluster metadata at the commit, in which the topic existed; 0 in records of earlier releases.</summary>
    internal long MetadataVersion { get; init; }

    /// <summary>Whether the image is older than the commit, as on a new coordinator whose metadata lags. A topic that is missing from such
    /// an image may still exist.</summary>
    internal bool IsAheadOf(ClusterImage image) => MetadataVersion > image.Version;
}

/// <summary>Command: commit these offsets. Answered by <see cref="OffsetsCommitted"/> once they are stored.</summary>
/// <param name="Generation">−1: not a member (a consumer without a group protocol, or a tool).</param>
internal sealed record CommitOffsets(
    RequestId Id,
    string GroupId,
    int Generation,
    string MemberId,
    string? InstanceId,
    ImmutableArray<(TopicPartition Partition, CommittedOffset Offset)> Offsets) : IGroupCommand
{
    /// <summary>The transaction whose commit applies the offsets; null applies them at once.</summary>
    public BatchTransaction? Transaction { get; init; }

    /// <summary>The error for a member whose group does not exist, which depends on the request's version.</summary>
    internal GroupError UnknownGroupError { get; init; } = GroupError.IllegalGeneration;

    /// <summary>Producers from before KIP-447 send no member information, and are fenced only by their transactional ID.</summary>
    public bool IsOfOlderProducer => Transaction is not null && this is { Generation: < 0, MemberId: "", InstanceId: null };
}

/// <summary>Reply to <see cref="CommitOffsets"/>: one result per partition, in the order of the command.</summary>
internal sealed record OffsetsCommitted(RequestId Id, ImmutableArray<GroupError> Outcomes) : IReply;

/// <summary>Command: fetch the group's committed offsets. Answered by <see cref="OffsetsFetched"/>.</summary>
/// <param name="Partitions">Null for all partitions.</param>
/// <param name="MemberId">Empty if the request has no member ID.</param>
/// <param name="MemberEpoch">The epoch of a KIP-848 member, or −1.</param>
internal sealed record FetchOffsets(
    RequestId Id, string GroupId, ImmutableArray<TopicPartition>? Partitions, string MemberId = "", int MemberEpoch = -1) : IGroupCommand
{
    /// <summary>Reports offsets with a pending transactional commit as unstable (KIP-447).</summary>
    public bool IsStable { get; init; }
}

/// <summary>Reply to <see cref="FetchOffsets"/>. The offset is null for a partition without a committed offset.</summary>
internal sealed record OffsetsFetched(
    RequestId Id, GroupError Error, ImmutableArray<(TopicPartition Partition, CommittedOffset? Offset)> Offsets) : IReply
{
    /// <summary>The partitions with a pending transactional commit.</summary>
    public ImmutableHashSet<TopicPartition> Unstable { get; init; } = [];
}

/// <summary>Command: delete the committed offsets of partitions that no member is subscribed to. Answered by
/// <see cref="OffsetsCommitted"/>.</summary>
internal sealed record DeleteOffsets(RequestId Id, string GroupId, ImmutableArray<TopicPartition> Partitions) : IGroupCommand;

/// <summary>Command: delete an empty group. Answered by <see cref="GroupResponded"/>.</summary>
internal sealed record DeleteGroup(RequestId Id, string GroupId) : IGroupCommand;

/// <summary>Command: describe a group. Answered by <see cref="GroupDescribed"/>.</summary>
internal sealed record DescribeGroup(RequestId Id, string GroupId) : IGroupCommand;

/// <summary>A member as tools see it.</summary>
internal sealed record DescribedMember(
    string MemberId, string? InstanceId, string ClientId, string ClientHost, byte[] Metadata, byte[] Assignment);

/// <summary>Reply to <see cref="DescribeGroup"/>; an unknown group is described as dead.</summary>
internal sealed record GroupDescribed(
    RequestId Id, GroupError Error, string State, string ProtocolType, string ProtocolName, ImmutableArray<DescribedMember> Members)
        : IReply;

/// <summary>Command to <see cref="GroupsActor"/>: list the groups on this node. Answered by <see cref="GroupsListed"/>.</summary>
internal sealed record ListGroups(RequestId Id);

/// <summary>A group in a list.</summary>
/// <param name="IsClassic">False for a group that does not use the classic rebalance protocol.</param>
public sealed record ListedGroup(string GroupId, string ProtocolType, string State, bool IsClassic = true);

/// <summary>Reply to <see cref="ListGroups"/>.</summary>
internal sealed record GroupsListed(RequestId Id, GroupError Error, ImmutableArray<ListedGroup> Groups) : IReply;
