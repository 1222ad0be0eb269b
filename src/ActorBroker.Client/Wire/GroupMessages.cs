using System.Collections.Immutable;
using ActorBroker.Log;
using ActorBroker.Messages;

namespace ActorBroker.Client.Wire;

/// <summary>Request: join or rejoin a group. The reply, <see cref="GroupJoined"/>, may wait until the other members have
/// rejoined.</summary>
/// <param name="MemberId">"" for a new member.</param>
/// <param name="InstanceId">The static member's ID (KIP-345), or empty.</param>
/// <param name="Protocols">The assignors in order of preference. Their metadata is in Kafka's consumer protocol, so a group can mix native
/// and Kafka clients.</param>
internal sealed record JoinGroup(
    string GroupId,
    string MemberId,
    string InstanceId,
    string ClientId,
    ImmutableArray<OfferedAssignor> Protocols,
    int SessionTimeoutMs,
    int RebalanceTimeoutMs) : ISessionRequest;

internal sealed record OfferedAssignor(string Name, ReadOnlyMemory<byte> Metadata);

/// <summary>Reply: the new generation, or an error. After an error, <paramref name="MemberId"/> is the ID to rejoin with, if any.</summary>
/// <param name="Members">All members for the leader, nothing for the others.</param>
internal sealed record GroupJoined(
    SessionError Error, int Generation, string ProtocolName, string LeaderId, string MemberId, ImmutableArray<GroupJoinedMember> Members)
        : ISessionReply;

internal sealed record GroupJoinedMember(string MemberId, string InstanceId, ReadOnlyMemory<byte> Metadata);

/// <summary>Request: get a generation's assignment. The leader also submits all assignments. The reply is
/// <see cref="GroupSynced"/>.</summary>
internal sealed record SyncGroup(
    string GroupId, int Generation, string MemberId, string InstanceId, string ProtocolName, ImmutableArray<GroupAssignment> Assignments)
        : ISessionRequest;

internal sealed record GroupAssignment(string MemberId, ReadOnlyMemory<byte> Assignment);

/// <summary>Reply: this member's assignment, in Kafka's consumer protocol.</summary>
internal sealed record GroupSynced(SessionError Error, string ProtocolName, ReadOnlyMemory<byte> Assignment) : ISessionReply;

/// <summary>Request: a KIP-848 heartbeat, always with the member's full state. The reply is <see cref="ConsumerHeartbeatReply"/>.</summary>
/// <param name="Epoch">The member epoch: 0 to join, −1 to leave, −2 for a static member that leaves temporarily.</param>
/// <param name="Assignor">Null for the broker's default.</param>
/// <param name="Owned">The partitions that the member owns.</param>
internal sealed record ConsumerHeartbeat(
    string GroupId,
    string MemberId,
    int Epoch,
    string InstanceId,
    string ClientId,
    int RebalanceTimeoutMs,
    ImmutableArray<string> Topics,
    string? Assignor,
    ImmutableArray<(Guid TopicId, int Partition)> Owned) : ISessionRequest;

/// <summary>Reply: the member's epoch and target assignment.</summary>
/// <param name="Message">The broker's error message, or empty.</param>
/// <param name="Interval">Until the next heartbeat.</param>
/// <param name="Assigned">Null if unchanged.</param>
internal sealed record ConsumerHeartbeatReply(
    SessionError Error, string Message, int Epoch, TimeSpan Interval, ImmutableArray<(Guid TopicId, int Partition)>? Assigned)
        : ISessionReply
{
    /// <summary>Completes when the connection that carried the heartbeat closes; null if unknown.</summary>
    public Task? ConnectionEnded { get; init; }
}

/// <summary>Request: a classic heartbeat. The reply is <see cref="GroupReply"/>.</summary>
internal sealed record HeartbeatGroup(string GroupId, int Generation, string MemberId, string InstanceId) : ISessionRequest;

/// <summary>Request: leave the group. The reply is <see cref="GroupReply"/>.</summary>
internal sealed record LeaveGroup(string GroupId, string MemberId, string InstanceId) : ISessionRequest;

/// <summary>A reply with only an error code.</summary>
internal sealed record GroupReply(SessionError Error) : ISessionReply;

/// <summary>Request: commit offsets. The reply is <see cref="GroupOffsetsCommitted"/>.</summary>
/// <param name="Generation">−1: not a member.</param>
internal sealed record CommitGroupOffsets(
    string GroupId, int Generation, string MemberId, string InstanceId, ImmutableArray<GroupOffset> Offsets) : ISessionRequest;

/// <summary>An offset to commit: that of the next record to read.</summary>
/// <param name="Offset"><see cref="Offset.None"/> means that the group has no committed offset for the partition.</param>
internal sealed record GroupOffset(TopicPartition Partition, Offset Offset, LeaderEpoch Epoch, string Metadata)
{
    /// <summary>The topic that was read. Empty means the one that has the name now.</summary>
    public Guid TopicId { get; init; }
}

/// <summary>Reply: one outcome per partition, in request order.</summary>
internal sealed record GroupOffsetsCommitted(ImmutableArray<SessionError> Outcomes) : ISessionReply;
