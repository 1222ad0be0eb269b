using System.Collections.Immutable;
using ActorBroker.Cluster;
using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Partitions;

namespace ActorBroker.Groups;

/// <summary>Command about one consumer group, for the coordinator whose partition of <c>__consumer_offsets</c> holds the group.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public interface IGroupCommand
{
    RequestId Id { get; }

    string GroupId { get; }
}

/// <summary>Why a group command did nothing. Named as the protocol names them.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public enum GroupError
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

    /// <summary>The coordinator cannot carry it out, now or later: its log says why.</summary>
    Failed,

    /// <summary>The transaction that positions were to be committed in is not open, or not for this producer.</summary>
    InvalidTransaction,
    ProducerFenced,
    UnknownTransactionalId,

    /// <summary>From here on of the new consumer protocol: the member is in another epoch, and has to join again.</summary>
    FencedEpoch,

    /// <summary>The member commits or asks in an epoch that is not its own any more: it has to say again that it is alive first.</summary>
    StaleEpoch,

    /// <summary>A live member has the instance id.</summary>
    UnreleasedInstance,
    UnsupportedAssignor,
    InvalidPattern,
}

/// <summary>Command to <see cref="GroupsActor"/> and its coordinators: forget positions, and groups, whose time is over. Not answered.</summary>
internal sealed record ExpireOffsets;

/// <summary>Command to <see cref="GroupsActor"/>: coordinate all groups that this node is to, also those of which nobody is heard. Not answered.</summary>
internal sealed record CoordinateAll;

/// <summary>A way to share out partitions that a member knows, with what it says about itself under it.</summary>
/// <param name="Metadata">Opaque to the coordinator.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record GroupProtocol(string Name, byte[] Metadata);

/// <summary>Command: become, or stay, a member. Answered by <see cref="JoinedGroup"/>, perhaps only when the others have rejoined.</summary>
/// <param name="MemberId">Empty for a new member.</param>
/// <param name="MustKnowMemberId">A new member first gets an id and joins again with it (KIP-394).</param>
/// <param name="CanSkipAssignment">It understands <see cref="JoinedGroup.SkipAssignment"/>.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record JoinGroup(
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
    /// <summary>Why, in the client's words (KIP-800); null: it does not say.</summary>
    public string? Reason { get; init; }
}

/// <summary>A member as the leader of its group sees it.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record JoinedMember(string MemberId, string? InstanceId, byte[] Metadata);

/// <summary>Reply to <see cref="JoinGroup"/>.</summary>
/// <param name="Members">All members for the leader, nothing for the others.</param>
/// <param name="SkipAssignment">The assignment stays: the leader has none to hand in (KIP-814).</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record JoinedGroup(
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

/// <summary>Command: hand in (leader) and get the assignment of this generation. Answered by <see cref="SyncedGroup"/>.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record SyncGroup(
    RequestId Id,
    string GroupId,
    int Generation,
    string MemberId,
    string? InstanceId,
    string? ProtocolType,
    string? ProtocolName,
    ImmutableDictionary<string, byte[]> Assignments) : IGroupCommand;

/// <summary>Reply to <see cref="SyncGroup"/>.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record SyncedGroup(RequestId Id, GroupError Error, string? ProtocolType, string? ProtocolName, byte[] Assignment) : IReply
{
    public static SyncedGroup Refused(RequestId id, GroupError error) => new(id, error, null, null, []);
}

/// <summary>Command: I am alive. Answered by <see cref="GroupAnswered"/>.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record GroupHeartbeat(RequestId Id, string GroupId, int Generation, string MemberId, string? InstanceId) : IGroupCommand
{
    /// <summary>Address and port that it comes from; null: not known.</summary>
    public string? ClientHost { get; init; }
}

/// <summary>Reply where there is nothing to tell but success or not.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record GroupAnswered(RequestId Id, GroupError Error) : IReply;

/// <summary>A member that leaves; a static one may be named by its instance id alone.</summary>
/// <param name="Reason">Why, in the client's words (KIP-800); null: it does not say.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record LeavingMember(string MemberId, string? InstanceId, string? Reason = null);

/// <summary>Command: these members leave. Answered by <see cref="LeftGroup"/>.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record LeaveGroup(RequestId Id, string GroupId, ImmutableArray<LeavingMember> Members) : IGroupCommand;

/// <summary>Reply to <see cref="LeaveGroup"/>: one outcome a member, in the order of the command.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record LeftGroup(RequestId Id, GroupError Error, ImmutableArray<GroupError> Members) : IReply;

/// <summary>A position that a consumer keeps.</summary>
/// <param name="Epoch">Of the record before it; <see cref="LeaderEpoch.None"/>: unknown.</param>
/// <param name="CommittedAt">Milliseconds since 1970, UTC.</param>
/// <param name="ExpiresAt">In the same, where the client has said how long to keep it; −1: the broker decides.</param>
/// <param name="TopicId">Of the topic that it was committed for: one that is made anew under the same name is another. The coordinator sets
/// it.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record CommittedOffset(
    Offset Offset, LeaderEpoch Epoch, string Metadata, long CommittedAt, long ExpiresAt = -1, Guid TopicId = default)
{
    /// <param name="topic">The one that has the name now; null: none has.</param>
    public bool BelongsTo(TopicImage? topic) => topic?.Id == TopicId;

    /// <summary>A version of the metadata that had the topic; 0 in records of earlier releases.</summary>
    internal long MetadataVersion { get; init; }

    /// <summary>The image is too old to tell that the topic was deleted, as on a new coordinator whose metadata lags.</summary>
    internal bool IsAheadOf(ClusterImage image) => MetadataVersion > image.Version;
}

/// <summary>Command: keep these positions. Answered by <see cref="OffsetsCommitted"/> once they are stored.</summary>
/// <param name="Generation">−1: not a member (a consumer without a group protocol, or a tool).</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record CommitOffsets(
    RequestId Id,
    string GroupId,
    int Generation,
    string MemberId,
    string? InstanceId,
    ImmutableArray<(TopicPartition Partition, CommittedOffset Offset)> Offsets) : IGroupCommand
{
    /// <summary>They count when it is committed; null: at once.</summary>
    public BatchTransaction? Transaction { get; init; }

    /// <summary>Producers that know only the older form of transactions do not say for which member they commit. Their transactional id keeps others out.</summary>
    public bool IsOfOlderProducer => Transaction is not null && this is { Generation: < 0, MemberId: "", InstanceId: null };
}

/// <summary>Reply to <see cref="CommitOffsets"/>: one outcome a partition, in the order of the command.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record OffsetsCommitted(RequestId Id, ImmutableArray<GroupError> Outcomes) : IReply;

/// <summary>Command: tell the group's positions. Answered by <see cref="OffsetsFetched"/>.</summary>
/// <param name="Partitions">Null: all there are.</param>
/// <param name="MemberId">Empty: not a member, or one that does not say who it is.</param>
/// <param name="MemberEpoch">Of a member of the new protocol; −1: it does not say.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record FetchOffsets(
    RequestId Id, string GroupId, ImmutableArray<TopicPartition>? Partitions, string MemberId = "", int MemberEpoch = -1) : IGroupCommand
{
    /// <summary>Positions that a transaction is about to change are refused, and not told as they were before (KIP-447).</summary>
    public bool IsStable { get; init; }
}

/// <summary>Reply to <see cref="FetchOffsets"/>; a partition without a position has a null one.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record OffsetsFetched(RequestId Id, GroupError Error, ImmutableArray<(TopicPartition Partition, CommittedOffset? Offset)> Offsets) : IReply
{
    /// <summary>A transaction is about to change them.</summary>
    public ImmutableHashSet<TopicPartition> Unstable { get; init; } = [];
}

/// <summary>Command: forget positions of partitions that nobody is subscribed to. Answered by <see cref="OffsetsCommitted"/>.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record DeleteOffsets(RequestId Id, string GroupId, ImmutableArray<TopicPartition> Partitions) : IGroupCommand;

/// <summary>Command: forget a group without members. Answered by <see cref="GroupAnswered"/>.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record DeleteGroup(RequestId Id, string GroupId) : IGroupCommand;

/// <summary>Command: tell all about a group. Answered by <see cref="GroupDescribed"/>.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record DescribeGroup(RequestId Id, string GroupId) : IGroupCommand;

/// <summary>A member as tools see it.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record DescribedMember(string MemberId, string? InstanceId, string ClientId, string ClientHost, byte[] Metadata, byte[] Assignment);

/// <summary>Reply to <see cref="DescribeGroup"/>; an unknown group is described as dead.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record GroupDescribed(
    RequestId Id, GroupError Error, string State, string ProtocolType, string ProtocolName, ImmutableArray<DescribedMember> Members) : IReply;

/// <summary>Command to <see cref="GroupsActor"/>: tell which groups there are. Answered by <see cref="GroupsListed"/>.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record ListGroups(RequestId Id);

/// <summary>A group in a list.</summary>
/// <param name="IsClassic">False for one of the new consumer protocol.</param>
public sealed record ListedGroup(string GroupId, string ProtocolType, string State, bool IsClassic = true);

/// <summary>Reply to <see cref="ListGroups"/>.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record GroupsListed(RequestId Id, GroupError Error, ImmutableArray<ListedGroup> Groups) : IReply;
