namespace ActorBroker.Raft;

/// <summary>The outcome of a proposal.</summary>
internal enum ProposeOutcome
{
    Accepted,
    NotLeader,

    /// <summary>A leadership transfer is in progress; retry on the next leader.</summary>
    Transferring,
}

/// <summary>The result of a proposal.</summary>
/// <param name="BaseOffset">The offset of its first record. The proposal is committed once a <see cref="CommitMoved"/> in this epoch passes
/// its last record.</param>
internal readonly record struct ProposeResult(ProposeOutcome Outcome, long BaseOffset, int Epoch);

/// <summary>The leader role, from election to stepping down: proposals, the commit rule, membership changes and the lease.</summary>
/// <remarks>Source: Raft §5.4.2, §6.4 and dissertation §4.1, §6.2 (check-quorum).</remarks>
internal sealed class Leadership
{
    private readonly RaftState _state;
    private readonly Election _election;
    private readonly Replication _replication;
    private readonly LeadershipTransfer _transfer;
    private readonly Quiescence _quiescence;
    private long _activeSince;
    private long _epochStart;
    private long[] _voterValues = [];

    public Leadership(RaftState state, Election election)
    {
        (_state, _election) = (state, election);
        _replication = new Replication(state);
        _transfer = new LeadershipTransfer(state, _replication);
        _quiescence = new Quiescence(state, _replication, _transfer);
    }

    public Replication Replication => _replication;

    public bool AcceptsProposals => !_transfer.IsInProgress;

    /// <summary>Becomes leader after an election. A no-op is appended only if the log has entries that are not known to be
    /// committed.</summary>
    public void Begin()
    {
        Check.That(_state.Role == RaftRole.Candidate && _state.MayCampaign);
        BecomeLeader(isNewEpoch: true);
        _replication.Heartbeat();
    }

    /// <summary>Becomes leader in the epoch of the stored vote, without an election.</summary>
    public void Resume()
    {
        var isSoleVoter = _state.Memberships.Current.Voters.Length == 1;

        // Power tracks whether a power failure may have cost the replica unflushed entries.
        Check.That(
            _state.IsUntouched && _state.Vote == _state.Self && _state.IsVoter && _state.PendingLogReset is null
                && !_state.Power.MayLackTail);
        Check.That(isSoleVoter || _state.Log.LastEpoch < _state.Epoch);    // with other voters, it must not have led this epoch before
        BecomeLeader(isNewEpoch: !isSoleVoter);
        if (!isSoleVoter && _state.Log.End == 0)
        {
            _replication.AssumeEmptyLogs();

            _state.IsQuiesced = _state.Options.QuiesceAfterTicks > 0;
        }

        if (!_state.IsQuiesced)
        {
            _replication.Heartbeat();
        }
    }

    /// <summary>Continues the leadership of a <c>RaftCore</c> that this process has discarded. The tick count continues, so responses can
    /// still confirm leadership.</summary>
    public void ResumeAfter(long ticks)
    {
        Check.That(_state.IsUntouched && _state.Vote == _state.Self && _state.IsVoter);
        Check.That(_state.PendingLogReset is null && !_state.Power.MayLackTail);
        _state.Now = ticks + 1;
        BecomeLeader(isNewEpoch: true);
    }

    private void BecomeLeader(bool isNewEpoch)
    {
        _activeSince = _state.Now;
        _epochStart = _state.Log.Epochs.EndOf(_state.Epoch - 1, _state.Log.End).EndOffset;
        _replication.Begin(isNewEpoch);
        _transfer.BeginEpoch();
        _quiescence.ResetIdleTime();
        _state.SetRole(RaftRole.Leader, _state.Self);
        if (_state.Memberships.WasAlwaysSoleVoter(_state.Self))
        {
            // No leader was or will be elected without this replica's vote, so no other log has an entry that could overwrite one of these.
            _state.CommitTo(_state.Log.Durable);
        }

        AdvanceCommit();    // a sole voter that resumed may have records of this epoch
        if (_state.Log.Commit < _state.Log.End)
        {
            AppendControl(null);
            AdvanceCommit();
        }
    }

    public void Tick(bool mayStepDown)
    {
        _transfer.Tick();
        if (mayStepDown && _state.Now - Math.Max(LastMajorityContact(), _activeSince) >= _state.Options.ElectionTicksMin)
        {
            StepDown();
            return;
        }

        _quiescence.Tick();
        var isHeartbeatDue = (_state.Now - _activeSince) % _state.Options.HeartbeatTicks == 0;
        _replication.Tick(isHeartbeatDue);
        if (isHeartbeatDue)
        {
            _quiescence.TryQuiesce();
        }
    }

    /// <summary>Ends quiescence, or restarts the idle time that leads to it.</summary>
    public void Activate()
    {
        _quiescence.ResetIdleTime();
        if (_state.IsQuiesced)
        {
            // No ticks were counted while quiesced. Responses to earlier requests must not extend the lease, and check-quorum
            // starts from now.
            _activeSince = ++_state.Now;
            _state.IsQuiesced = false;
        }
    }

    /// <summary>Sends the commit index to the followers now, unless the group is quiesced.</summary>
    public void Announce()
    {
        if (!_state.IsQuiesced)
        {
            _replication.Heartbeat();
        }
    }

    public ProposeResult Propose(int recordCount)
    {
        Check.That(recordCount > 0);
        if (_transfer.IsInProgress)
        {
            return new ProposeResult(ProposeOutcome.Transferring, -1, _state.Epoch);
        }

        Activate();
        var baseOffset = _state.Log.OffsetAt(_state.Log.End);
        _state.Log.Append(_state.Epoch, _state.Log.End + recordCount);
        _state.Emit(new AppendProposed(baseOffset, baseOffset + recordCount, _state.Epoch));
        _replication.SendNew();
        return new ProposeResult(ProposeOutcome.Accepted, baseOffset, _state.Epoch);
    }

    public long ProposeNoOp()
    {
        Activate();
        var index = _state.Log.End;
        AppendControl(null);
        _replication.SendNew();
        AdvanceCommit();
        return index;
    }

    public void OnResponse(AppendResponse response)
    {
        _replication.OnResponse(response);
        AdvanceCommit();
        if (_state.Role != RaftRole.Leader)
        {
            return;    // the leader's own removal was committed
        }

        if (!_state.IsQuiesced)
        {
            _quiescence.TryQuiesce();
        }
        else if (!_quiescence.IsIdle())
        {
            Activate();
        }
    }

    /// <summary>Produce path 7/8 (b): advances the commit index to what a majority holds durably, provided that the last such
    /// entry is of the current epoch (§5.4.2). The broker's <c>ReplicatedLog</c> turns the resulting <see cref="CommitMoved"/> into the
    /// high watermark. Next: <c>PendingAcks.Release</c>, which <c>LeaderState</c> calls after the event that advanced the commit index has
    /// been processed.</summary>
    public void AdvanceCommit()
    {
        var end = ReachedByMajority();
        var isCurrentEpoch = _state.Log.Epochs.EpochBefore(end) == _state.Epoch;
        if (end > _state.Log.Commit && isCurrentEpoch)
        {
            _state.CommitTo(end);
        }

        if (!_state.IsVoter && _state.Memberships.InForce.Offset < _state.Log.Commit)
        {
            // The leader's removal is committed. Announce the commit, and let a voter campaign without waiting for an election timeout.
            _replication.Heartbeat();
            _transfer.TransferToBestVoter();
            StepDown();
            return;
        }

        _transfer.SendWhenReady();
    }

    public ChangeOutcome Change(MembershipChange change)
    {
        Activate();
        if (_transfer.IsInProgress)
        {
            return ChangeOutcome.Transferring;
        }

        if (_state.Memberships.InForce.Offset >= _state.Log.Commit)
        {
            return ChangeOutcome.ChangePending;
        }

        // Commit an entry of this epoch first. Otherwise an earlier leader's change, unknown here, could yield a membership whose majority
        // does not overlap a majority of the membership proposed here.
        if (_state.Log.Commit <= _epochStart)
        {
            if (_state.Log.End == _epochStart)
            {
                AppendControl(null);
                _replication.SendNew();
                AdvanceCommit();
            }

            return ChangeOutcome.EpochNotCommitted;
        }

        if (_state.Memberships.Current.With(change, out var refusal) is not { } membership)
        {
            return refusal;
        }

        if (change.Kind == ChangeKind.Promote && !IsCaughtUp(change.Replica))
        {
            return ChangeOutcome.NotCaughtUp;
        }

        AppendControl(membership);
        _replication.FollowMembership();
        _replication.SendNew();
        AdvanceCommit();
        return ChangeOutcome.Accepted;
    }

    public TransferOutcome Transfer(ReplicaId target)
    {
        Activate();
        return _transfer.Start(target);
    }

    /// <summary>The number of ticks during which no other leader can be elected. 0 if that is unknown, or if an earlier leader may have
    /// committed more than this one knows.</summary>
    public long LeaseTicks()
    {
        if (_state.IsQuiesced || _transfer.HasSentInEpoch || _state.Log.Commit < _epochStart)
        {
            return 0;
        }

        var confirmedAt = Quorum.Reached(ValuesOfVoters(static follower => follower.ConfirmedAt, _state.Now));
        return confirmedAt < _activeSince
            ? 0
            : Math.Max(0, confirmedAt + _state.Options.ElectionTicksMin - _state.Options.LeaseMarginTicks - _state.Now);
    }

    /// <summary>Whether a majority has responded to requests sent after this tick. Always true for a leader that resumed its epoch after a
    /// restart, which cannot tell; see <see cref="Replication.Begin"/>.</summary>
    public bool HasLedSince(long tick) =>
        !_replication.IsNewEpoch || Quorum.Reached(ValuesOfVoters(static follower => follower.ConfirmedAt, long.MaxValue)) > tick;

    /// <summary>The index before which all entries are durable on the given number of voters.</summary>
    public long EndHeldBy(int voters)
    {
        var ends = VoterMatchEnds();
        return voters > ends.Length ? 0 : Quorum.ReachedBy(ends, voters);
    }

    private void StepDown()
    {
        _election.SteppedDown();
        _state.BecomeFollower(leader: null);
    }

    private void AppendControl(Membership? membership)
    {
        var index = _state.Log.End;
        if (membership is not null)
        {
            if (_state.StoresControlInHardState)
            {
                _state.Emit(new FlushLog());
            }

            _state.ChangeMembership(new MembershipAt(index, _state.Epoch, membership));
        }

        _state.Log.Append(_state.Epoch, index + 1);
        if (_state.StoresControlInHardState)
        {
            _state.MarkControl(index);
            _state.FlushHardState();
        }
        else
        {
            _state.Emit(new AppendControl(_state.Log.OffsetAt(index), _state.Epoch, membership));
        }
    }

    /// <summary>Whether the learner is responsive, is near the log end, and has the membership entry that makes it a member.</summary>
    private bool IsCaughtUp(ReplicaId learner) =>
        _replication.Find(learner) is { State: ProgressState.Replicate, HasReliableVote: true } follower
        && _state.Now - follower.LastContactAt < _state.Options.ElectionTicksMin
        && follower.MatchEnd > _state.Memberships.InForce.Offset
        && _state.Log.End - follower.MatchEnd <= _state.Options.CatchUpRecordsMax;

    private long LastMajorityContact() => Quorum.Reached(ValuesOfVoters(static follower => follower.LastContactAt, _state.Now));

    private long ReachedByMajority() => Quorum.Reached(VoterMatchEnds());

    private Span<long> VoterMatchEnds() =>
        ValuesOfVoters(static follower => follower.MatchEnd, _state.Log.Durable);

    /// <summary>One value for each voter, in a buffer that the next call reuses.</summary>
    private Span<long> ValuesOfVoters(Func<FollowerProgress, long> value, long own)
    {
        var voters = _state.Memberships.Current.Voters;
        if (_voterValues.Length < voters.Length)
        {
            _voterValues = new long[voters.Length];
        }

        for (var i = 0; i < voters.Length; i++)
        {
            var follower = voters[i] == _state.Self ? null : _replication.Find(voters[i]);
            Check.That(follower is not null || voters[i] == _state.Self);
            _voterValues[i] = follower is null ? own : value(follower);
        }

        return _voterValues.AsSpan(0, voters.Length);
    }
}
