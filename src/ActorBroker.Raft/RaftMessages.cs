using System.Collections.Immutable;

namespace ActorBroker.Raft;

/// <summary>A message between replicas. It may be lost, duplicated, delayed or reordered, but must not be altered.</summary>
/// <remarks>Log positions in messages are Raft indexes. They equal offsets only in a log without <see cref="ControlEntries"/>.</remarks>
/// <param name="Epoch">The sender's current epoch (term, in the paper).</param>
internal closed record RaftMessage(ReplicaId From, ReplicaId To, int Epoch);

/// <summary>RequestVote in the paper: a candidate requests a vote or a pre-vote. The reply is a <see cref="VoteResponse"/>, which denies
/// the vote while the receiver is in contact with its leader.</summary>
/// <param name="ForEpoch">The epoch that the candidate wants to lead: its current one, or the next one for a pre-vote.</param>
/// <param name="LastEpoch">The epoch of the candidate's last entry.</param>
/// <param name="EndOffset">The candidate's log end.</param>
/// <param name="IsTransfer">The election is part of a leadership transfer, so a live leader is no reason to refuse the vote.</param>
internal sealed record VoteRequest(
    ReplicaId From, ReplicaId To, int Epoch, int ForEpoch, int LastEpoch, long EndOffset, bool IsPreVote, bool IsTransfer)
    : RaftMessage(From, To, Epoch);

/// <summary>The response to a <see cref="VoteRequest"/>.</summary>
/// <param name="MayLackTail">The voter lost power and may have had a more up-to-date log, so its vote counts only if all voters grant
/// theirs.</param>
/// <param name="LossEpoch">The sender's <see cref="PowerLoss.Epoch"/>.</param>
internal sealed record VoteResponse(
    ReplicaId From, ReplicaId To, int Epoch, int ForEpoch, bool IsPreVote, bool IsGranted, bool MayLackTail = false, int LossEpoch = 0)
    : RaftMessage(From, To, Epoch);

/// <summary>AppendEntries in the paper. Without entries it is a heartbeat, which also checks that the logs match before
/// <paramref name="FromOffset"/>. The follower sends an <see cref="AppendResponse"/> once the entries are durable.</summary>
/// <param name="FromOffset">The index of the first entry, where the leader expects the follower's log to end.</param>
/// <param name="PrevEpoch">Epoch of the leader's record before <paramref name="FromOffset"/>.</param>
/// <param name="EndOffset">The exclusive end of the entries. The caller transports the bytes of the records among them.</param>
/// <param name="EntriesEpoch">The epoch of the entries, which is the same for all.</param>
/// <param name="Memberships">The membership changes among the entries.</param>
/// <param name="Commit">The leader's commit index, exclusive.</param>
/// <param name="LogStart">The leader's log start. The follower may delete earlier entries.</param>
/// <param name="SentAt">The leader's tick, which the response echoes.</param>
/// <param name="RegainedAfter">
/// The receiver's power-loss count, once it has recovered all records that it may have acknowledged before; otherwise 0.
/// A negative value tells the receiver that it has lost acknowledged records without noticing, and is its new count, negated.
/// </param>
/// <param name="LossEpoch">The leader's <see cref="PowerLoss.Epoch"/>.</param>
/// <param name="IsLast">This may be the final heartbeat, because the group is quiescing.</param>
internal sealed record AppendRequest(
    ReplicaId From, ReplicaId To, int Epoch, long FromOffset, int PrevEpoch, long EndOffset, int EntriesEpoch,
    ImmutableArray<MembershipAt> Memberships, long Commit, long LogStart, long SentAt, int RegainedAfter = 0, int LossEpoch = 0,
    bool IsLast = false)
    : RaftMessage(From, To, Epoch)
{
    public bool HasEntries => EndOffset > FromOffset;

    /// <summary>The indexes of this request's entries that take no offset, ascending.</summary>
    public ImmutableArray<long> Controls { get; init; } = [];

    /// <summary>The number of earlier entries that take no offset. Without <see cref="HasEntries"/>, 0 may mean unknown.</summary>
    public long ControlsBefore { get; init; }

    /// <summary>Whether the bytes of [<see cref="RecordsFrom"/>, <see cref="RecordsEnd"/>) travel with this request.</summary>
    public bool HasRecords => RecordsEnd > RecordsFrom;

    /// <summary>The offset of the first record.</summary>
    public long RecordsFrom => FromOffset - ControlsBefore;

    /// <summary>The offset after the last record.</summary>
    public long RecordsEnd => EndOffset - ControlsBefore - Controls.Length;

    /// <summary>A transport hint: the message does not depend on records in flight, so it need not queue behind them.</summary>
    public bool MayOvertake { get; init; }
}

/// <summary>The counterpart of InstallSnapshot in the paper: the leader has deleted the entries that the follower needs next, so the
/// follower must reset its log. The reply is an <see cref="AppendResponse"/>.</summary>
/// <param name="StartOffset">The leader's log start, where the new log begins. All earlier entries are committed.</param>
/// <param name="Epochs">The known epoch history before <paramref name="StartOffset"/>. It covers at least the last entry.</param>
/// <param name="LossEpoch">The leader's <see cref="PowerLoss.Epoch"/>.</param>
internal sealed record InstallRequest(
    ReplicaId From, ReplicaId To, int Epoch, long StartOffset, ImmutableArray<EpochStart> Epochs, MembershipAt Membership, long SentAt,
    int LossEpoch = 0)
    : RaftMessage(From, To, Epoch)
{
    /// <summary>The number of entries before the start that take no offset.</summary>
    public long ControlsBefore { get; init; }
}

/// <summary>The response to an <see cref="AppendRequest"/> or <see cref="InstallRequest"/>.</summary>
/// <param name="RequestOffset">The request's <see cref="AppendRequest.FromOffset"/> or <see cref="InstallRequest.StartOffset"/>.</param>
/// <param name="EndOffset">If matched, the follower's log is durable and matches the leader's before this index. If diverged, the logs
/// cannot match beyond it.</param>
/// <param name="HintEpoch">If diverged, the epoch of the entry before <paramref name="EndOffset"/>.</param>
/// <param name="SentAt">The tick of the latest request received in this epoch; −1 in response to a request from a stale epoch.</param>
/// <param name="PowerCuts">The sender's <see cref="PowerLoss.Cuts"/>. A response from before its latest power loss is invalid.</param>
/// <param name="IsQuiesced">The sender is quiesced and expects no more heartbeats.</param>
internal sealed record AppendResponse(
    ReplicaId From, ReplicaId To, int Epoch, AppendOutcome Outcome, long RequestOffset, long EndOffset, int HintEpoch, long SentAt,
    int PowerCuts = 0,
    bool IsQuiesced = false)
    : RaftMessage(From, To, Epoch);

internal enum AppendOutcome
{
    /// <summary>The logs match up to the request's offset.</summary>
    Matched,

    /// <summary>The logs conflict at the request's offset, or the follower's log is too short.</summary>
    Diverged,

    /// <summary>The follower is alive but is resetting its log and accepts no records yet.</summary>
    StartingOver,

    /// <summary>The request is from a stale epoch.</summary>
    OldEpoch,
}

/// <summary>Leadership transfer: the receiver must start an election immediately.</summary>
/// <param name="Commit">The receiver's whole log is committed, and this is its end.</param>
internal sealed record TimeoutNow(ReplicaId From, ReplicaId To, int Epoch, long Commit) : RaftMessage(From, To, Epoch);
