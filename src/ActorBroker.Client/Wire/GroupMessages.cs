using System.Collections.Immutable;
using ActorBroker.Log;
using ActorBroker.Messages;

namespace ActorBroker.Client.Wire;

/// <summary>Request: become, or stay, a member of a group. Answered by <see cref="GroupJoined"/>, perhaps only when the others have rejoined.</summary>
/// <param name="MemberId">"" for a new member.</param>
/// <param name="InstanceId">Of a static member (KIP-345); "" for the others.</param>
/// <param name="Protocols">Ways to share out partitions, the preferred first; metadata as Kafka's consumer protocol has it, so that
/// native and Kafka clients may be members of one group.</param>
internal sealed record JoinGroup(
    string GroupId,
    string MemberId,
    string InstanceId,
    string ClientId,
    ImmutableArray<OfferedAssignor> Protocols,
    int SessionTimeoutMs,
    int RebalanceTimeoutMs) : ISessionRequest;

internal sealed record OfferedAssignor(string Name, ReadOnlyMemory<byte> Metadata);

/// <summary>Reply: a member of this generation, or why not (then <paramref name="MemberId"/> is the one to come back with, if any).</summary>
/// <param name="Members">All members for the leader, nothing for the others.</param>
internal sealed record GroupJoined(
    SessionError Error, int Generation, string ProtocolName, string LeaderId, string MemberId, ImmutableArray<GroupJoinedMember> Members) : ISessionReply;

internal sealed record GroupJoinedMember(string MemberId, string InstanceId, ReadOnlyMemory<byte> Metadata);

/// <summary>Request: hand in (leader) and get the assignment of a generation. Answered by <see cref="GroupSynced"/>.</summary>
internal sealed record SyncGroup(
    string GroupId, int Generation, string MemberId, string InstanceId, string ProtocolName, ImmutableArray<GroupAssignment> Assignments) : ISessionRequest;

internal sealed record GroupAssignment(string MemberId, ReadOnlyMemory<byte> Assignment);

/// <summary>Reply: what this member is to read, in the form of Kafka's consumer protocol.</summary>
internal sealed record GroupSynced(SessionError Error, string ProtocolName, ReadOnlyMemory<byte> Assignment) : ISessionReply;

/// <summary>Request: all that a member says in the new protocol (KIP-848), each time. Answered by <see cref="ConsumerHeartbeatAnswered"/>.</summary>
/// <param name="Epoch">That the member has reached; 0: it joins; −1: it leaves; −2: it is static, and comes back.</param>
/// <param name="Assignor">Null: the broker's usual one.</param>
/// <param name="Owned">What it has now.</param>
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

/// <summary>Reply: the member's epoch now, and what it is to have.</summary>
/// <param name="Message">The broker's own words; "" for none.</param>
/// <param name="Interval">Until the next heartbeat.</param>
/// <param name="Assigned">Null: as before.</param>
internal sealed record ConsumerHeartbeatAnswered(
    SessionError Error, string Message, int Epoch, TimeSpan Interval, ImmutableArray<(Guid TopicId, int Partition)>? Assigned) : ISessionReply
{
    /// <summary>Done when the connection that it came through has ended; null: nobody tells.</summary>
    public Task? ConnectionEnded { get; init; }
}

/// <summary>Request: I am alive. Answered by <see cref="GroupReply"/>.</summary>
internal sealed record HeartbeatGroup(string GroupId, int Generation, string MemberId, string InstanceId) : ISessionRequest;

/// <summary>Request: I leave. Answered by <see cref="GroupReply"/>.</summary>
internal sealed record LeaveGroup(string GroupId, string MemberId, string InstanceId) : ISessionRequest;

/// <summary>Reply where there is nothing to tell but success or not.</summary>
internal sealed record GroupReply(SessionError Error) : ISessionReply;

/// <summary>Request: keep these positions. Answered by <see cref="GroupOffsetsCommitted"/> once they are stored.</summary>
/// <param name="Generation">−1: not a member.</param>
internal sealed record CommitGroupOffsets(
    string GroupId, int Generation, string MemberId, string InstanceId, ImmutableArray<GroupOffset> Offsets) : ISessionRequest;

/// <summary>A position: the offset of the next record to read.</summary>
/// <param name="Offset"><see cref="Offset.None"/>: none is kept.</param>
internal sealed record GroupOffset(TopicPartition Partition, Offset Offset, LeaderEpoch Epoch, string Metadata);

/// <summary>Reply: one outcome a partition, in the order of the request.</summary>
internal sealed record GroupOffsetsCommitted(ImmutableArray<SessionError> Outcomes) : ISessionReply;
