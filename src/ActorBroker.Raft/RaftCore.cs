namespace ActorBroker.Raft;

/// <summary>
/// One replica's part in a replicated log: a state machine without clock, network, disk or thread. It takes events as input and lists, in
/// <see cref="Effects"/>, the actions for the caller to perform.
/// </summary>
/// <remarks>
/// Owner: the replica's actor; not thread-safe. The contract, with its reasons, is in README.md. In short: before <see cref="Step"/>,
/// <see cref="Tick"/>, <see cref="Propose"/>, <see cref="Change"/>, <see cref="Stand"/>, <see cref="LeadOn"/>, <see cref="AwaitLeader"/> or <see cref="TransferLeadership"/>
/// all effects are carried out, in order; what a <see cref="PersistHardState"/> says is durable before the next effect is begun. The reports (<see cref="Durable"/>,
/// <see cref="EntriesRead"/>, <see cref="StartedOver"/>, <see cref="StartOverFailed"/>, <see cref="LogStartMoved"/>) may come at any time, also while effects are carried out.
/// </remarks>
public sealed class RaftCore
{
    private readonly RaftState _state;
    private readonly Election _election;
    private readonly FollowerDuties _duties;

    /// <param name="self">Which of the group's replicas this is.</param>
    /// <param name="stored">What the last <see cref="PersistHardState"/> said; of a new replica, <see cref="HardState.New"/>.</param>
    /// <param name="log">The log as it was recovered.</param>
    /// <param name="random">Seeded by the caller; no two replicas of a group with the same seed.</param>
    public RaftCore(ReplicaId self, RaftOptions options, HardState stored, LogState log, Random random)
    {
        _state = new RaftState(self, options, stored, log, random);
        _election = new Election(_state);
        _duties = new FollowerDuties(_state, _election);
    }

    /// <summary>The pending actions, in order. The caller empties it after each call.</summary>
    public RaftEffects Effects => _state.Effects;

    public ReplicaId Self => _state.Self;

    public RaftRole Role => _state.Role;

    public int Epoch => _state.Epoch;

    /// <summary>The leader, or null if unknown.</summary>
    public ReplicaId? Leader => _state.Leader;

    /// <summary>The membership in force, committed or not.</summary>
    public MembershipAt Membership => _state.Memberships.InForce;

    /// <summary>Whether the entry that brought <see cref="Membership"/> is known to be committed.</summary>
    public bool IsMembershipCommitted => Membership.Offset < _state.Log.Commit;

    /// <summary>
    /// Whether this replica, as leader, puts no-ops and membership changes into <see cref="HardState.Controls"/>, where they take no
    /// offset, instead of emitting <see cref="AppendControl"/>. Off by default. It may change at any time and differ between replicas,
    /// once all their callers store and transmit control entries and handle <see cref="FlushLog"/>.
    /// </summary>
    public bool StoresControlInHardState
    {
        get => _state.StoresControlInHardState;
        set => _state.StoresControlInHardState = value;
    }

    /// <summary>
    /// While set, <see cref="Tick"/> starts no election, and a leader without a majority does not step down. Heartbeats continue and the
    /// lease expires as usual. Set it while the peers are likely to be waiting for their disks.
    /// </summary>
    public bool DefersTimeouts { get; set; }

    /// <summary>Whether this replica is the leader and no leadership transfer is in progress.</summary>
    public bool TakesProposals => Role == RaftRole.Leader && Leadership.TakesProposals;

    public long LogStart => OffsetAt(_state.Log.Start);

    /// <summary>Everything before it is committed.</summary>
    public long Commit => OffsetAt(_state.Log.Commit);

    public long LogEnd => OffsetAt(_state.Log.End);

    public long DurableEnd => OffsetAt(_state.Log.Durable);

    /// <summary>
    /// Whether the replica is quiesced: it sends nothing and needs no ticks. Any call may change this, but <see cref="Tick"/> can only set
    /// it.
    /// </summary>
    public bool IsQuiet => _state.IsQuiet;

    /// <summary>What <see cref="PersistHardState"/> would say now. Stored at an orderly end, it spares the next leader a record of its own: the
    /// commit in it is up to date.</summary>
    public HardState HardState => _state.HardState;

    /// <summary>Made when this replica leads for the first time: most of a node's never do.</summary>
    private Leadership Leadership => field ??= new Leadership(_state, _election);

    /// <summary>Processes a message. Messages addressed to another replica or from a stale epoch are harmless.</summary>
    public void Step(RaftMessage message)
    {
        Check.That(Effects.IsEmpty);
        Check.That(message.From != Self);
        if (Role == RaftRole.Stopped || message.To != Self)
        {
            return;
        }

        if (message is VoteRequest request)
        {
            _election.OnRequest(request);
            if (Role == RaftRole.Leader && _state.Memberships.Current.Contains(request.From))
            {
                Leadership.Wake();    // a member does not know that it has a leader
            }
        }
        else if (message.Epoch < Epoch && message is not VoteResponse { IsPreVote: true })    // who is behind may still be willing to vote
        {
            _duties.RefuseOld(message);
        }
        else
        {
            if (message.Epoch > Epoch)
            {
                _election.FollowEpoch(message.Epoch);
            }

            StepInEpoch(message);
        }

        _state.FlushHardState();
    }

    /// <summary>Time passes. Called at a steady rate, the same for all replicas of the group; no need to while this one <see cref="IsQuiet"/>.</summary>
    public void Tick()
    {
        Check.That(Effects.IsEmpty);
        if (Role == RaftRole.Stopped || IsQuiet)
        {
            return;
        }

        _state.Now++;
        if (Role == RaftRole.Leader)
        {
            Leadership.Tick(mayStepDown: !DefersTimeouts);
        }
        else if (_election.Tick(mayStand: !DefersTimeouts))
        {
            Leadership.Begin();
        }

        _state.FlushHardState();
    }

    /// <summary>Gives records their offsets and sends them on their way. The bytes stay with the caller, who appends them when
    /// <see cref="AppendProposed"/> says so.</summary>
    public ProposeResult Propose(int recordCount)
    {
        Check.That(Effects.IsEmpty);
        return Role == RaftRole.Leader ? Leadership.Propose(recordCount) : new ProposeResult(ProposeOutcome.NotLeader, -1, Epoch);
    }

    /// <summary>
    /// Sends the commit offset to all followers without waiting for the next heartbeat. No effect unless this replica leads.
    /// </summary>
    public void Announce()
    {
        Check.That(Effects.IsEmpty);
        if (Role == RaftRole.Leader)
        {
            Leadership.Announce();
        }
    }

    /// <summary>
    /// Reports that a node is unreachable, has restarted, or has stopped its replica of this group. Until <see cref="PeerBack"/>, the group
    /// can quiesce without that node, but not with it as leader.
    /// </summary>
    /// <remarks>
    /// If the group can quiesce, notify every replica promptly when a peer's node is lost, and at startup of nodes already lost. README.md
    /// explains what depends on this.
    /// </remarks>
    public void PeerLost(int node) => SetPeer(node, isLost: true);

    /// <summary>A node that was lost can be reached again.</summary>
    public void PeerBack(int node) => SetPeer(node, isLost: false);

    /// <summary>Ends quiescence. A leader contacts all followers; any other replica restarts its election timeout.</summary>
    public void Wake()
    {
        if (Role == RaftRole.Leader)
        {
            Leadership.Wake();
        }

        _state.IsQuiet = false;
    }

    /// <summary>Appends a no-op, by which the caller can commit state that it sends with every request from now on.</summary>
    /// <remarks>Only while it <see cref="TakesProposals"/>.</remarks>
    /// <returns>The entry's index, for <see cref="HasCommitted"/> in the same epoch.</returns>
    public long ProposeNoOp()
    {
        Check.That(Effects.IsEmpty && TakesProposals);
        var index = Leadership.ProposeNoOp();
        _state.FlushHardState();
        return index;
    }

    /// <summary>Whether the entry at a Raft index is committed.</summary>
    public bool HasCommitted(long index) => index < _state.Log.Commit;

    /// <summary>Changes the group by one replica.</summary>
    public ChangeOutcome Change(MembershipChange change)
    {
        Check.That(Effects.IsEmpty);
        if (Role != RaftRole.Leader)
        {
            return ChangeOutcome.NotLeader;
        }

        var outcome = Leadership.Change(change);
        _state.FlushHardState();
        return outcome;
    }

    /// <summary>
    /// Starts an election without waiting for the timeout, as a new group's intended leader does. Harmless if there is a leader, because
    /// the other replicas withhold their votes.
    /// </summary>
    public void Stand()
    {
        Check.That(Effects.IsEmpty);
        if (Role is RaftRole.Follower or RaftRole.Learner && Leader is null && _election.StandNow())
        {
            Leadership.Begin();
        }

        _state.FlushHardState();
    }

    /// <summary>
    /// Leads in the epoch of the stored <see cref="HardState"/>, without an election. To be called at once after the core is made, or not
    /// at all; the stored vote is this replica's own.
    /// </summary>
    /// <remarks>
    /// Safe in two cases, where no other replica can lead this epoch and none of its records is missing here: the leader that a new group
    /// was created with (<see cref="HardState.Appointed"/>), at its very first start and never again; and a sole voter that led when it was
    /// closed in an orderly way, all durable, and finds its log as it left it.
    /// </remarks>
    public void LeadOn()
    {
        Check.That(Effects.IsEmpty);
        Leadership.Resume();
        _state.FlushHardState();
    }

    /// <summary>
    /// Waits for the leader that a new group was created with, as long as it takes and without ticks where groups may quiesce. To be called
    /// at once after the core is made, or not at all, by the followers created with <see cref="HardState.Appointed"/> at their very first
    /// start.
    /// </summary>
    public void AwaitLeader()
    {
        Check.That(Effects.IsEmpty);
        Check.That(_state.IsUntouched && _state.Log.End == 0 && _state.Vote is not null && _state.Vote != Self);
        _state.Rest(_state.Vote);
        _state.IsQuiet = _state.Options.QuietTicks > 0 && !_state.IsLost(_state.Vote.Value);
    }

    /// <summary>The ticks that this core has counted, for <see cref="ResumeLeading"/>.</summary>
    public long Ticks => _state.Now;

    /// <summary>
    /// Continues the leadership of a core that this process has discarded, or begins that of an appointed leader. Call it right after
    /// construction. The epoch and the log must be unchanged. It sends no heartbeat: call <see cref="Announce"/> or <see cref="Quiesce"/>.
    /// </summary>
    /// <param name="ticks">The discarded core's <see cref="Ticks"/>, so that late responses to it confirm no newer read.</param>
    public void ResumeLeading(long ticks)
    {
        Check.That(Effects.IsEmpty);
        Leadership.ResumeAfter(ticks);
        _state.FlushHardState();
    }

    /// <summary>Continues as the follower that a discarded core was. Call it right after construction.</summary>
    /// <param name="leader">The leader of the stored epoch, or null if unknown.</param>
    /// <param name="isQuiet">That core was quiesced, and the leader's node has not been lost since.</param>
    /// <param name="hearsLeader">False to vote without waiting for an election timeout, which voids the leader's lease.</param>
    public void ResumeFollowing(ReplicaId? leader, bool isQuiet, bool hearsLeader)
    {
        Check.That(Effects.IsEmpty && _state.IsUntouched && leader != Self);
        _state.Rest(leader);
        _state.IsQuiet = isQuiet && leader is { } known && !_state.IsLost(known);
        if (!hearsLeader)
        {
            _election.SteppedDown();
        }
    }

    /// <summary>Leader: sends the last heartbeat now, so that a group whose replicas are in sync quiesces after one round trip.</summary>
    public void Quiesce()
    {
        Check.That(Effects.IsEmpty);
        if (Role == RaftRole.Leader)
        {
            Leadership.Wake();
            Leadership.Replication.EndSoon();
            Leadership.Announce();
        }
    }

    /// <summary>
    /// Steps down and campaigns at once, so that the group continues in an epoch of at least <paramref name="epochMin"/>.
    /// No effect unless this replica leads an earlier epoch and takes proposals.
    /// </summary>
    public void RaiseEpoch(int epochMin)
    {
        Check.That(Effects.IsEmpty);
        if (TakesProposals && Epoch < epochMin)
        {
            _election.FollowEpoch(Math.Max(epochMin - 1, Epoch + 1));
            if (_election.StandNow())
            {
                Leadership.Begin();
            }

            _state.FlushHardState();
        }
    }

    /// <summary>Transfers leadership to a voter: drains pending records, then has the voter start an election.</summary>
    public TransferOutcome TransferLeadership(ReplicaId target)
    {
        Check.That(Effects.IsEmpty);
        return Role == RaftRole.Leader ? Leadership.Transfer(target) : TransferOutcome.NotLeader;
    }

    /// <summary>Report: what is in the log now before <paramref name="end"/> survives a crash.</summary>
    public void Durable(long end)
    {
        if (Role == RaftRole.Stopped || end <= DurableEnd)
        {
            return;
        }

        _state.Log.DurableTo(_state.Log.Controls.RecordIndexAt(end));
        if (Role == RaftRole.Leader)
        {
            Leadership.AdvanceCommit();
        }
        else
        {
            _duties.OnDurable();
        }

        _state.FlushHardState();
    }

    /// <summary>Report: answers <see cref="ReadEntries"/>, once.</summary>
    /// <param name="readId">As asked.</param>
    /// <param name="end">What was read ends here, at most at the asked maximum; where it was to begin, when nothing could be read.</param>
    /// <returns>
    /// True when a <see cref="SendEntries"/> with this id is among the effects now, which takes the bytes along. False when they are no
    /// longer needed.
    /// </returns>
    public bool EntriesRead(long readId, long end, int bytes) =>
        Role == RaftRole.Leader && Leadership.Replication.OnEntriesRead(readId, end, bytes);

    /// <summary>Report: the log was reset at this offset, durably, as <see cref="StartOver"/> asked.</summary>
    public void StartedOver(long startOffset)
    {
        if (Role != RaftRole.Stopped)
        {
            _duties.OnStartedOver(startOffset);
            _state.FlushHardState();
        }
    }

    /// <summary>Report: what <see cref="StartOver"/> asked could not be done, and the old log is as it was. The leader will ask again.</summary>
    public void StartOverFailed(long startOffset)
    {
        if (Role != RaftRole.Stopped)
        {
            _duties.OnStartOverFailed(startOffset);
            _state.FlushHardState();
        }
    }

    /// <summary>Report: records before this offset are gone (retention, deletion, a snapshot that stands for them). Not beyond the commit.
    /// The caller's recovery still knows the epoch of the record before it.</summary>
    public void LogStartMoved(long start)
    {
        if (Role == RaftRole.Stopped || start <= LogStart)
        {
            return;
        }

        _state.Log.StartMovedTo(_state.Log.Controls.FirstIndexAt(start));
        _state.Memberships.DropBefore(_state.Log.Start);
        if (Role == RaftRole.Leader)
        {
            Leadership.Replication.OnStartMoved();
            Leadership.Wake();    // the others may delete, too
        }
    }

    /// <summary>
    /// For how many ticks from now this leader may serve reads of what is committed without contacting a quorum; 0 when it may not. Holds
    /// while no replica's clock drifts by more than the margin of the options.
    /// </summary>
    public long LeaseTicks => Role == RaftRole.Leader ? Leadership.LeaseTicks() : 0;

    /// <summary>Leader: a mark for <see cref="HasLedSince"/>. Ends quiescence so that followers respond.</summary>
    public long MarkLeadership()
    {
        if (IsQuiet)
        {
            Wake();
        }

        return _state.Now;
    }

    /// <summary>
    /// Leader: whether a majority confirmed its leadership after the mark. This proves without clocks that no other leader had taken over
    /// by then, however long this replica was paused.
    /// </summary>
    public bool HasLedSince(long mark) => Role == RaftRole.Leader && Leadership.HasLedSince(mark);

    /// <summary>
    /// Leader: the offset below which records are durable on the given number of voters, for writes that need more than a majority.
    /// </summary>
    /// <returns>0 when this replica does not lead, or there are not so many voters.</returns>
    public long EndHeldBy(int voters) => Role == RaftRole.Leader ? OffsetAt(Leadership.EndHeldBy(voters)) : 0;

    /// <summary>
    /// Leader: the other voters and the learners; empty when this replica does not lead. While quiesced, only lost peers count as silent.
    /// </summary>
    public IReadOnlyList<FollowerStatus> Followers => Role != RaftRole.Leader ? [] : [.. Leadership.Replication.Followers.Select(
        follower => new FollowerStatus(
            follower.Id, follower.State, OffsetAt(follower.MatchEnd),
            IsQuiet && !_state.IsLost(follower.Id) ? 0 : _state.Now - follower.HeardAt))];

    private long OffsetAt(long index) => _state.Log.OffsetAt(index);

    private void SetPeer(int node, bool isLost)
    {
        Check.That(Effects.IsEmpty);
        if (_state.SetLost(node, isLost) && (Role == RaftRole.Leader || Leader?.Node == node))
        {
            Wake();
        }
    }

    private void StepInEpoch(RaftMessage message)
    {
        switch (message)
        {
            case AppendRequest append:
                _duties.OnAppend(append);
                break;
            case InstallRequest install:
                _duties.OnInstall(install);
                break;
            case AppendResponse response when Role == RaftRole.Leader:
                Leadership.OnResponse(response);
                break;
            case VoteResponse response when _election.OnResponse(response):
                Leadership.Begin();
                break;
            case TimeoutNow now when Role == RaftRole.Follower && Leader == now.From:
                OnTimeoutNow(now);
                break;
            default:
                break;    // an answer that came too late
        }
    }

    private void OnTimeoutNow(TimeoutNow now)
    {
        if (_state.StartingOver is not null)
        {
            return;
        }

        if (now.Commit == _state.Log.End && _state.Matched == _state.Log.End)
        {
            _state.CommitTo(now.Commit);
        }

        if (_election.StandForTransfer())
        {
            Leadership.Begin();
        }
    }
}
