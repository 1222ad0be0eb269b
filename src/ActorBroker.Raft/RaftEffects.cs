using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;

namespace ActorBroker.Raft;

/// <summary>Something the caller has to do for the core. Carried out one by one, in order.</summary>
public abstract record RaftEffect;

/// <summary>Make this durable before the next effect is begun.</summary>
public sealed record PersistHardState(HardState State) : RaftEffect;

/// <summary>Send a message that has no records with it.</summary>
public sealed record Send(RaftMessage Message) : RaftEffect;

/// <summary>Send a message together with the bytes that a <see cref="ReadEntries"/> brought.</summary>
public sealed record SendEntries(AppendRequest Message, long ReadId) : RaftEffect;

/// <summary>Read records for a follower, whole batches only, at least one, and call <see cref="RaftCore.EntriesRead"/>, now or later.</summary>
/// <param name="ReadId">Different for every read since the core was made.</param>
/// <param name="EndMax">Do not read beyond: another epoch begins there, or the log ends.</param>
public sealed record ReadEntries(long ReadId, ReplicaId To, long FromOffset, long EndMax, int BytesMax) : RaftEffect;

/// <summary>Append the records just proposed, stamped with these offsets and this epoch; call <see cref="RaftCore.Durable"/> once they are.</summary>
public sealed record AppendProposed(long BaseOffset, long EndOffset, int Epoch) : RaftEffect;

/// <summary>Append one record of the group's own, which users never see; call <see cref="RaftCore.Durable"/> once it is.</summary>
/// <param name="Membership">What the record brings; null for one that only marks the leader's epoch. One that brings a membership is on the disk, with all
/// before it, when it is reported as durable, also where other records are reported earlier.</param>
public sealed record AppendControl(long Offset, int Epoch, Membership? Membership) : RaftEffect;

/// <summary>Append what came with the message just stepped, from this offset on (what is before it is here already); call
/// <see cref="RaftCore.Durable"/> once it is.</summary>
/// <param name="BringsMembership">As with <see cref="AppendControl"/>, on the disk when it is reported as durable.</param>
public sealed record AppendReceived(long FromOffset, long EndOffset, int Epoch, bool BringsMembership = false) : RaftEffect;

/// <summary>
/// A membership entry without an offset follows, and a power failure must not remove the records before it. If unflushed records are
/// reported as durable, flush the log before the next effect is begun. Otherwise there is nothing to do.
/// </summary>
public sealed record FlushLog : RaftEffect;

/// <summary>Cut the log's end off, durably before the next effect is begun: it was never committed. A flush that began earlier must no longer
/// be reported by <see cref="RaftCore.Durable"/>.</summary>
public sealed record TruncateLog(long EndOffset) : RaftEffect;

/// <summary>
/// Discard the whole log and restart it at an offset: fetch what stands for the records before it (a snapshot; nothing when they were
/// deleted), then replace the log, then call <see cref="RaftCore.StartedOver"/>, or <see cref="RaftCore.StartOverFailed"/>. After a crash
/// the log is the old one or the new one, never a part. Flushes that began before are not reported any more.
/// </summary>
/// <param name="Leader">Whom to fetch from.</param>
/// <param name="Epochs">The new log's epoch history.</param>
public sealed record StartOver(ReplicaId Leader, long StartOffset, ImmutableArray<EpochStart> Epochs) : RaftEffect;

/// <summary>Everything before this offset is committed, for ever; but see <see cref="CommitForgotten"/>.</summary>
public sealed record CommitMoved(long Commit) : RaftEffect;

/// <summary>A majority of voters lost power, so committed records may be gone. What was announced as committed
/// counts only before this offset, the log's start, until <see cref="CommitMoved"/> goes on from there; a <see cref="TruncateLog"/> may cut off the rest.</summary>
public sealed record CommitForgotten(long Commit) : RaftEffect;

/// <summary>The leader's log begins here now: what is before it may be deleted here, too. It is committed here.</summary>
public sealed record LeaderStartMoved(long StartOffset) : RaftEffect;

/// <summary>Another role, epoch or leader. Proposals that wait for their commit have failed, or their fate is unknown, once the replica
/// no longer leads in their epoch.</summary>
/// <param name="Leader">The leader, or null if unknown.</param>
public sealed record RoleChanged(RaftRole Role, int Epoch, ReplicaId? Leader) : RaftEffect;

/// <summary>Another membership is in force here, committed or not.</summary>
public sealed record MembershipChanged(MembershipAt InForce) : RaftEffect;

/// <summary>The leadership transfer timed out; the leader accepts proposals again.</summary>
public sealed record TransferAborted(ReplicaId Target) : RaftEffect;

/// <summary>
/// A safety invariant was violated (by a lost disk, altered messages or a bug), and continuing could lose acknowledged records. The replica
/// has stopped; an operator must investigate.
/// </summary>
public sealed record SafetyViolated(string What) : RaftEffect;

/// <summary>The effects that wait to be carried out, first in first out. Owned by the core; emptied by its caller.</summary>
public sealed class RaftEffects
{
    private readonly Queue<RaftEffect> _waiting = new();

    public bool IsEmpty => _waiting.Count == 0;

    public bool TryTake([NotNullWhen(true)] out RaftEffect? effect) => _waiting.TryDequeue(out effect);

    internal void Add(RaftEffect effect) => _waiting.Enqueue(effect);
}
