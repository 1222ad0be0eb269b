using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;

namespace ActorBroker.Raft;

/// <summary>An action that the caller must execute for the core. Effects are executed one at a time, in order.</summary>
internal closed record RaftEffect;

/// <summary>Make this state durable before the next effect starts.</summary>
internal sealed record PersistHardState(HardState State) : RaftEffect;

/// <summary>Send a message that carries no records.</summary>
internal sealed record Send(RaftMessage Message) : RaftEffect;

/// <summary>Send a message together with the bytes read for a <see cref="ReadEntries"/>.</summary>
internal sealed record SendEntries(AppendRequest Message, long ReadId) : RaftEffect;

/// <summary>Read records for a follower, whole batches only, at least one, and call <see cref="RaftCore.EntriesRead"/>, now or
/// later.</summary>
/// <param name="ReadId">Unique among the reads of this core.</param>
/// <param name="EndMax">The limit of the read: the start of the next epoch, or the log end.</param>
internal sealed record ReadEntries(long ReadId, ReplicaId To, long FromOffset, long EndMax, int BytesMax) : RaftEffect;

/// <summary>Append the records just proposed, with these offsets and this epoch. Call <see cref="RaftCore.Durable"/> once they are
/// durable.</summary>
internal sealed record AppendProposed(long BaseOffset, long EndOffset, int Epoch) : RaftEffect;

/// <summary>Append a control record, which clients never see. Call <see cref="RaftCore.Durable"/> once it is durable.</summary>
/// <param name="Membership">The new membership, or null for a no-op. A membership record and all records before it must be flushed before
/// it is reported as durable, even if other records are reported unflushed.</param>
internal sealed record AppendControl(long Offset, int Epoch, Membership? Membership) : RaftEffect;

/// <summary>Append the records of the message just passed to <see cref="RaftCore.Step"/>, from this offset on; the log already has the
/// earlier ones. Call <see cref="RaftCore.Durable"/> once they are durable.</summary>
/// <param name="BringsMembership">The entries include a membership, so flush before reporting them, as for
/// <see cref="AppendControl"/>.</param>
internal sealed record AppendReceived(long FromOffset, long EndOffset, int Epoch, bool BringsMembership = false) : RaftEffect;

/// <summary>
/// A membership change is about to be stored in the hard state instead of the log, and a power failure must not remove the records that
/// precede it. If unflushed records are reported as durable, flush the log before the next effect is begun. Otherwise there is
/// nothing to do.
/// </summary>
internal sealed record FlushLog : RaftEffect;

/// <summary>Truncate an uncommitted suffix of the log, durably, before the next effect starts. A flush that began earlier must not be
/// reported to <see cref="RaftCore.Durable"/>.</summary>
internal sealed record TruncateLog(long EndOffset) : RaftEffect;

/// <summary>Reset the log to an offset. Fetch the snapshot of the earlier records (none if they were deleted), replace the log, and call
/// <see cref="RaftCore.StartedOver"/> or <see cref="RaftCore.StartOverFailed"/>. The replacement must be atomic: a crash leaves either the
/// old log or the new one. A flush that began earlier must not be reported.</summary>
/// <param name="Leader">The replica to fetch the snapshot from.</param>
/// <param name="Epochs">The new log's epoch history.</param>
internal sealed record StartOver(ReplicaId Leader, long StartOffset, ImmutableArray<EpochStart> Epochs) : RaftEffect;

/// <summary>All records before this offset are committed. Only <see cref="CommitForgotten"/> can revoke that.</summary>
internal sealed record CommitMoved(long Commit) : RaftEffect;

/// <summary>A majority of voters lost power, so committed records may be lost. Earlier commits hold only before this offset, the log start,
/// until <see cref="CommitMoved"/> advances again. A <see cref="TruncateLog"/> may remove the later records.</summary>
internal sealed record CommitForgotten(long Commit) : RaftEffect;

/// <summary>The leader's log start has advanced. The earlier records are committed on this replica, which may delete them too.</summary>
internal sealed record LeaderStartMoved(long StartOffset) : RaftEffect;

/// <summary>The role, epoch or leader has changed. Once the replica no longer leads the epoch of an uncommitted proposal, that proposal has
/// failed or its outcome is unknown.</summary>
/// <param name="Leader">The leader, or null if unknown.</param>
internal sealed record RoleChanged(RaftRole Role, int Epoch, ReplicaId? Leader) : RaftEffect;

/// <summary>A different membership is now in effect on this replica, whether or not it is committed.</summary>
internal sealed record MembershipChanged(MembershipAt InForce) : RaftEffect;

/// <summary>The leadership transfer timed out; the leader accepts proposals again.</summary>
internal sealed record TransferAborted(ReplicaId Target) : RaftEffect;

/// <summary>
/// A safety invariant was violated (by a lost disk, altered messages or a bug), and continuing could lose acknowledged records. The replica
/// has stopped; an operator must investigate.
/// </summary>
internal sealed record SafetyViolated(string What) : RaftEffect;

/// <summary>The queue of pending effects. The core fills it, and the caller empties it.</summary>
internal sealed class RaftEffects
{
    private readonly Queue<RaftEffect> _pending = new();

    public bool IsEmpty => _pending.Count == 0;

    public bool TryTake([NotNullWhen(true)] out RaftEffect? effect) => _pending.TryDequeue(out effect);

    internal void Add(RaftEffect effect) => _pending.Enqueue(effect);
}
