using System.Collections.Immutable;

namespace ActorBroker.Raft;

/// <summary>The state that the parts of a <see cref="RaftCore"/> share: epoch, role, log indexes and the effect queue.</summary>
internal sealed class RaftState
{
    private bool _mustPersist;
    private bool _isEpochConfirmed;
    private int _announcedEpoch = -1;
    private ImmutableArray<int> _lostNodes = [];

    public RaftState(ReplicaId self, RaftOptions options, HardState stored, LogState log, Random random)
    {
        options.Verify();
        (Self, Options, Random) = (self, options, random);
        (Epoch, Vote) = (stored.Epoch, stored.Vote);
        var point = stored.PendingReset?.FirstRecord <= log.Start ? stored.PendingReset : null;    // only if the log reset completed
        var controls = point is null ? stored.Controls.Recover(log) : ControlEntries.At(point);
        Log = new RaftLog(log, controls, stored.CommitHint);
        Check.That(Epoch >= 0);
        Check.AtMost(Log.LastEpoch, Epoch);
        Memberships = point is not null
            ? new MembershipHistory([point.Membership, .. stored.Memberships.Where(entry => entry.Offset >= point.StartOffset)], Log)
            : new MembershipHistory(stored.Memberships, Log);
        Matched = Log.Commit;
        Power = log.MayLackTail ? stored.Power with { Cuts = checked(stored.Power.Cuts + 1), MayLackTail = true } : stored.Power;
        Role = PassiveRole;
        // State that the recovered log does not confirm must be durably discarded before its index is reused.
        _mustPersist = stored.PendingReset is not null || Memberships.All.Length != stored.Memberships.Length || log.MayLackTail
            || controls != stored.Controls;
    }

    public ReplicaId Self { get; }

    public RaftOptions Options { get; }

    public Random Random { get; }

    public bool StoresControlInHardState { get; set; }

    /// <summary>See <see cref="RaftCore.MayBeRestored"/>.</summary>
    public bool MayBeRestored { get; set; }

    public RaftEffects Effects { get; } = new();

    public RaftLog Log { get; }

    public MembershipHistory Memberships { get; }

    /// <summary>Ticks since this replica was started.</summary>
    public long Now { get; set; }

    public int Epoch { get; private set; }

    public ReplicaId? Vote { get; private set; }

    public RaftRole Role { get; private set; }

    public ReplicaId? Leader { get; private set; }

    /// <summary>A follower's log is known to match its leader's before this index. Never below the commit index.</summary>
    public long Matched { get; private set; }

    public StartOverPoint? PendingLogReset { get; private set; }

    public PowerLoss Power { get; private set; }

    /// <summary>Whether the replica is quiesced: it counts no ticks and sends nothing. Any change of role, leader or epoch resets
    /// this.</summary>
    public bool IsQuiesced { get; set; }

    /// <summary>Whether the core is newly constructed: no tick has passed, and no message has had an effect.</summary>
    public bool IsUntouched => Now == 0 && _announcedEpoch < 0;

    public bool IsVoter => Memberships.Current.IsVoter(Self);

    /// <summary>The state to persist. The commit hint is capped at the durable end, because after a crash the log may have entries other
    /// than the committed ones beyond it.</summary>
    public HardState HardState =>
        new(Epoch, Vote, Math.Min(Log.Commit, Log.Durable), Memberships.All, PendingLogReset, Power) { Controls = Log.Controls };

    /// <summary>Whether this replica may campaign. A former voter stays eligible until its removal or demotion is known to be committed: it
    /// may hold the only copy of that entry, and then no other replica can win (Raft dissertation §4.2.2). Its own vote does not
    /// count.</summary>
    public bool MayCampaign => IsVoter || Memberships.MayBeVoter(Self, Log.Commit);

    /// <summary>The role of a replica that neither leads nor campaigns.</summary>
    public RaftRole PassiveRole => IsVoter ? RaftRole.Follower : RaftRole.Learner;

    /// <summary>Whether the caller has reported a replica's node as unreachable.</summary>
    public bool IsLost(ReplicaId replica) => _lostNodes.Contains(replica.Node);

    /// <returns>Whether the state changed.</returns>
    public bool SetLost(int node, bool isLost)
    {
        if (_lostNodes.Contains(node) == isLost)
        {
            return false;
        }

        _lostNodes = isLost ? _lostNodes.Add(node) : _lostNodes.Remove(node);
        return true;
    }

    /// <summary>Queues an effect, after any hard state change that must be durable first.</summary>
    public void Emit(RaftEffect effect)
    {
        FlushHardState();
        Effects.Add(effect);
    }

    public void Send(RaftMessage message)
    {
        Check.That(message.From == Self && message.To != Self);
        Check.That(message is not AppendRequest { HasRecords: true });
        Check.That(message.Epoch == Epoch);
        Emit(new Send(message));
    }

    /// <summary>Queues the hard state if it changed since it was queued last.</summary>
    public void FlushHardState()
    {
        if (!_mustPersist)
        {
            return;
        }

        _mustPersist = false;
        Effects.Add(new PersistHardState(HardState));
    }

    /// <summary>Records a loss that only the leader could notice, as if it were a power loss.</summary>
    public void MarkTailLost(int cuts)
    {
        Power = Power with { Cuts = cuts, MayLackTail = true };
        _mustPersist = true;
    }

    /// <summary>Records that this replica has recovered all entries that it may have acknowledged before the power loss. If it has no vote
    /// in this epoch, it records one for the leader, so that it cannot vote twice. That is safe, because any vote that it has forgotten was
    /// either for this leader or for a candidate that lost.</summary>
    public void MarkTailRecovered()
    {
        if (Power.MayLackTail)
        {
            Power = Power with { MayLackTail = false };
            Vote ??= Leader;
            _mustPersist = true;
        }
    }

    /// <summary>Records that committed entries may have been lost when the leader of the given epoch was elected. Resets the commit index,
    /// so that this replica can truncate entries that the leader lacks.</summary>
    public void FollowAfterDataLoss(int epoch)
    {
        if (epoch <= Power.Epoch)
        {
            return;
        }

        Power = Power with { Epoch = epoch };
        _mustPersist = true;
        if (Log.Commit > Log.Start)
        {
            Log.ForgetCommit();
            Matched = Log.Start;
            Emit(new CommitForgotten(Log.OffsetAt(Log.Start)));
        }
    }

    /// <summary>Records that this replica was elected although committed entries may be lost. Its log is the most up-to-date one, and is
    /// kept.</summary>
    public void LeadAfterDataLoss()
    {
        Power = Power with { Epoch = Epoch };
        _mustPersist = true;
    }

    /// <summary>Adopts a later epoch, as a follower or learner with no known leader.</summary>
    public void FollowEpoch(int epoch)
    {
        Check.That(epoch > Epoch);
        EnterEpoch(epoch, vote: null);
        BecomeFollower(leader: null);
    }

    /// <summary>Records that the other voters may have gone through later epochs without this replica.</summary>
    public void DoubtEpoch() => _isEpochConfirmed = false;

    /// <summary>Increments the epoch and votes for itself.</summary>
    public void BecomeCandidate()
    {
        Check.That(MayCampaign);
        var skipped = _isEpochConfirmed || Epoch == 0 || Options.SkippedEpochsMax == 0 ? 0 : 1 + Random.Next(Options.SkippedEpochsMax);
        EnterEpoch(checked(Epoch + 1 + skipped), Self);
        SetRole(RaftRole.Candidate, null);
    }

    public void VoteFor(ReplicaId candidate)
    {
        Check.That(Vote is null || Vote == candidate);
        if (Vote != candidate)
        {
            Vote = candidate;
            _mustPersist = true;
        }
    }

    /// <summary>Becomes a follower, or a learner if this replica is not a voter.</summary>
    public void BecomeFollower(ReplicaId? leader) => SetRole(PassiveRole, leader);

    public void SetRole(RaftRole role, ReplicaId? leader)
    {
        Check.That(Role != RaftRole.Stopped);
        if (Role == role && Leader == leader && _announcedEpoch == Epoch)
        {
            return;
        }

        (Role, Leader, _announcedEpoch, IsQuiesced) = (role, leader, Epoch, false);
        _isEpochConfirmed |= leader is not null;
        Emit(new RoleChanged(role, Epoch, leader));
    }

    public void MatchedTo(long end)
    {
        Check.AtMost(end, Log.End);
        Matched = Math.Max(Matched, end);
    }

    public void CommitTo(long end)
    {
        if (end <= Log.Commit)
        {
            return;
        }

        var (before, offset) = (Log.OffsetAt(Log.Commit), Log.OffsetAt(end));
        Log.CommitTo(end);
        Matched = Math.Max(Matched, end);
        if (offset > before)
        {
            Emit(new CommitMoved(offset));
        }
    }

    /// <summary>See <see cref="RaftLog.MarkControl"/>. If the entry is a membership change, call <c>ChangeMembership</c> first.</summary>
    public void MarkControl(long index)
    {
        Log.MarkControl(index);
        _mustPersist = true;
    }

    /// <summary>Puts a membership into effect. It is persisted before its entry is appended.</summary>
    public void ChangeMembership(MembershipAt entry)
    {
        Memberships.Append(entry);
        AfterMembershipChange();
    }

    public void TruncateTo(long end)
    {
        Check.That(Matched <= end);
        if (Log.OffsetAt(end) < Log.OffsetAt(Log.End))
        {
            // Truncate the records first. If a crash kept them without the control entries between them, their indexes would change.
            Emit(new TruncateLog(Log.OffsetAt(end)));
        }

        var controls = Log.Controls;
        Log.TruncateTo(end);
        _mustPersist |= Log.Controls != controls;
        if (Memberships.TruncateTo(end))
        {
            AfterMembershipChange();
        }
    }

    public void BeginLogReset(StartOverPoint point)
    {
        Check.That(PendingLogReset is null);
        Check.That(point.StartOffset > Log.Commit);
        PendingLogReset = point;
        _mustPersist = true;
    }

    public void AbortLogReset()
    {
        PendingLogReset = null;
        _mustPersist = true;
    }

    public void FinishLogReset(IEnumerable<EpochStart> epochs)
    {
        Check.That(PendingLogReset is not null);
        var point = PendingLogReset;
        Log.ResetTo(point, epochs);
        Memberships.Replace(point.Membership);
        PendingLogReset = null;
        Matched = point.StartOffset;
        AfterMembershipChange();
        Emit(new CommitMoved(point.FirstRecord));
    }

    /// <summary>Stops permanently, after observing something that is impossible while all replicas follow the protocol.</summary>
    public void StopOnViolation(string what)
    {
        SetRole(RaftRole.Stopped, null);
        Emit(new SafetyViolated($"replica {Self} in epoch {Epoch}, log {Log.Start}..{Log.End} committed to {Log.Commit}: {what}"));
    }

    private void EnterEpoch(int epoch, ReplicaId? vote)
    {
        (Epoch, Vote, IsQuiesced) = (epoch, vote, false);
        _isEpochConfirmed = true;
        Matched = Log.Commit;
        _mustPersist = true;
    }

    private void AfterMembershipChange()
    {
        _mustPersist = true;
        Emit(new MembershipChanged(Memberships.InForce));
        if (Role is RaftRole.Follower or RaftRole.Learner)
        {
            BecomeFollower(Leader);
        }
    }
}
