namespace ActorBroker.Raft;

/// <summary>What became of a proposal.</summary>
public enum ProposeOutcome
{
    Accepted,
    NotLeader,

    /// <summary>A leadership transfer is in progress; retry on the next leader.</summary>
    Transferring,
}

/// <summary>Answers a proposal.</summary>
/// <param name="BaseOffset">Offset of its first record; committed once a <see cref="CommitMoved"/> passes its last, in this epoch.</param>
public readonly record struct ProposeResult(ProposeOutcome Outcome, long BaseOffset, int Epoch);

/// <summary>One leader's time in office, from election to the end of its epoch.</summary>
/// <remarks>Source: Raft §5.4.2, §6.4 and dissertation §4.1, §6.2 (check-quorum).</remarks>
internal sealed class Leadership
{
    private readonly RaftState _state;
    private readonly Election _election;
    private readonly Replication _replication;
    private readonly LeadershipTransfer _transfer;
    private readonly Quietness _quietness;
    private long _awakeSince;
    private long _epochStart;
    private long[] _values = [];

    public Leadership(RaftState state, Election election)
    {
        (_state, _election) = (state, election);
        _replication = new Replication(state);
        _transfer = new LeadershipTransfer(state, _replication);
        _quietness = new Quietness(state, _replication, _transfer);
    }

    public Replication Replication => _replication;

    public bool TakesProposals => !_transfer.IsUnderWay;

    /// <summary>Takes office. Only a tail that is not known to be committed needs an entry of this epoch behind it.</summary>
    public void Begin()
    {
        Check.That(_state.Role == RaftRole.Candidate && _state.MayStand);
        TakeOffice(isFirstLife: true);
        _replication.Heartbeat();
    }

    /// <summary>Takes office in the epoch of the stored vote, without an election.</summary>
    public void Resume()
    {
        var isAlone = _state.Memberships.Current.Voters.Length == 1;
        Check.That(_state.IsUntouched && _state.Vote == _state.Self && _state.IsVoter && _state.StartingOver is null && !_state.Power.MayLackTail);
        Check.That(isAlone || _state.Log.LastEpoch < _state.Epoch);    // whoever has voters beside it has not led yet
        TakeOffice(isFirstLife: !isAlone);
        if (!isAlone && _state.Log.End == 0)
        {
            _replication.AllAreEmpty();
            _state.IsQuiet = _state.Options.QuietTicks > 0;
        }

        if (!_state.IsQuiet)
        {
            _replication.Heartbeat();
        }
    }

    /// <summary>Takes over from a discarded core of this process. Its ticks go on, so responses can still confirm leadership.</summary>
    public void ResumeAfter(long ticks)
    {
        Check.That(_state.IsUntouched && _state.Vote == _state.Self && _state.IsVoter);
        Check.That(_state.StartingOver is null && !_state.Power.MayLackTail);
        _state.Now = ticks + 1;
        TakeOffice(isFirstLife: true);
    }

    private void TakeOffice(bool isFirstLife)
    {
        _awakeSince = _state.Now;
        _epochStart = _state.Log.Epochs.EndOf(_state.Epoch - 1, _state.Log.End).EndOffset;
        _replication.Begin(isFirstLife);
        _transfer.BeginEpoch();
        _quietness.Begin();
        _state.SetRole(RaftRole.Leader, _state.Self);
        if (_state.Memberships.HadNoVoterBut(_state.Self))
        {
            // Nobody was or will be elected without this replica's vote, so nobody has a record that could replace one that is here.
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
        if (mayStepDown && _state.Now - Math.Max(HeardByMajority(), _awakeSince) >= _state.Options.ElectionTicksMin)
        {
            StepDown();
            return;
        }

        _quietness.Tick();
        if ((_state.Now - _awakeSince) % _state.Options.HeartbeatTicks == 0)
        {
            _replication.Heartbeat();
            _quietness.EndWhenAllKnow();
        }
    }

    /// <summary>The group is no longer quiet, or will not be soon.</summary>
    public void Wake()
    {
        _quietness.Begin();
        if (_state.IsQuiet)
        {
            // Nobody knows how long it was: answers to what was sent before count neither for the lease nor against this leader.
            _awakeSince = ++_state.Now;
            _state.IsQuiet = false;
        }
    }

    public void Announce()
    {
        if (!_state.IsQuiet)
        {
            _replication.Heartbeat();
        }
    }

    public ProposeResult Propose(int recordCount)
    {
        Check.That(recordCount > 0);
        if (_transfer.IsUnderWay)
        {
            return new ProposeResult(ProposeOutcome.Transferring, -1, _state.Epoch);
        }

        Wake();
        var baseOffset = _state.Log.OffsetAt(_state.Log.End);
        _state.Log.Append(_state.Epoch, _state.Log.End + recordCount);
        _state.Emit(new AppendProposed(baseOffset, baseOffset + recordCount, _state.Epoch));
        _replication.SendNew();
        return new ProposeResult(ProposeOutcome.Accepted, baseOffset, _state.Epoch);
    }

    public long ProposeNoOp()
    {
        Wake();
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
            return;    // it has left
        }

        if (!_state.IsQuiet)
        {
            _quietness.EndWhenAllKnow();
        }
        else if (!_quietness.IsIdle())
        {
            Wake();
        }
    }

    /// <summary>This replica's own log, or another's, is durable further on.</summary>
    public void AdvanceCommit()
    {
        var end = ReachedByMajority();
        var isOwn = _state.Log.Epochs.EpochBefore(end) == _state.Epoch;
        if (end > _state.Log.Commit && isOwn)
        {
            _state.CommitTo(end);
        }

        if (!_state.IsVoter && _state.Memberships.InForce.Offset < _state.Log.Commit)
        {
            // Removed, and that is committed. The others hear of it, and one of them need not wait for silence.
            _replication.Heartbeat();
            _transfer.LeaveToAnyone();
            StepDown();
            return;
        }

        _transfer.SendWhenReady();
    }

    public ChangeOutcome Change(MembershipChange change)
    {
        Wake();
        if (_transfer.IsUnderWay)
        {
            return ChangeOutcome.Transferring;
        }

        if (_state.Memberships.InForce.Offset >= _state.Log.Commit)
        {
            return ChangeOutcome.ChangePending;
        }

        // Else a change of an earlier leader, unknown here, could still make a majority that shares nobody with this one's.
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
        Wake();
        return _transfer.Start(target);
    }

    /// <summary>For how many ticks no other leader can have been elected; 0 when that is not known, or when an earlier leader may have committed
    /// more than is known here.</summary>
    public long LeaseTicks()
    {
        if (_state.IsQuiet || _transfer.HasSentInEpoch || _state.Log.Commit < _epochStart)
        {
            return 0;
        }

        var answered = Quorum.Reached(OfVoters(static follower => follower.AnsweredAt, _state.Now));
        return answered < _awakeSince ? 0 : Math.Max(0, answered + _state.Options.ElectionTicksMin - _state.Options.LeaseMarginTicks - _state.Now);
    }

    /// <summary>A majority has answered what was sent after this tick. One that resumed its office cannot tell, see <see cref="Replication.Begin"/>, and says yes.</summary>
    public bool HasLedSince(long tick) =>
        !_replication.IsFirstLife || Quorum.Reached(OfVoters(static follower => follower.AnsweredAt, long.MaxValue)) > tick;

    /// <summary>Everything before it is durable on so many voters.</summary>
    public long EndHeldBy(int voters)
    {
        var ends = Ends();
        return voters > ends.Length ? 0 : Quorum.ReachedBy(ends, voters);
    }

    private void StepDown()
    {
        _election.SteppedDown();
        _state.Rest(leader: null);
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

    /// <summary>Near the end, and past the record by which it knows that it is a member.</summary>
    private bool IsCaughtUp(ReplicaId learner) =>
        _replication.Find(learner) is { State: ProgressState.Replicate } follower
        && _state.Now - follower.HeardAt < _state.Options.ElectionTicksMin
        && follower.MatchEnd > _state.Memberships.InForce.Offset
        && _state.Log.End - follower.MatchEnd <= _state.Options.CatchUpRecordsMax;

    private long HeardByMajority() => Quorum.Reached(OfVoters(static follower => follower.HeardAt, _state.Now));

    private long ReachedByMajority() => Quorum.Reached(Ends());

    private Span<long> Ends() =>
        OfVoters(static follower => follower.MatchEnd, _state.Log.Durable);

    /// <summary>One value for each voter, in a buffer that the next call uses again.</summary>
    private Span<long> OfVoters(Func<FollowerProgress, long> value, long own)
    {
        var voters = _state.Memberships.Current.Voters;
        if (_values.Length < voters.Length)
        {
            _values = new long[voters.Length];
        }

        for (var i = 0; i < voters.Length; i++)
        {
            var follower = voters[i] == _state.Self ? null : _replication.Find(voters[i]);
            Check.That(follower is not null || voters[i] == _state.Self);
            _values[i] = follower is null ? own : value(follower);
        }

        return _values.AsSpan(0, voters.Length);
    }
}
