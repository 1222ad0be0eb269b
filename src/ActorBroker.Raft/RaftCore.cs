namespace ActorBroker.Raft;

/// <summary>Raft for one replica, as a state machine without clock, network, disk or threads. It takes events as input, and queues the
/// actions for the caller to execute in <see cref="Effects"/>. Raft's term is called the epoch, as in Kafka.</summary>
/// <remarks>
/// Owned by the replica's actor; not thread-safe. README.md has the full contract and its reasons. In short, execute all effects in order
/// before calling <see cref="Step"/>, <see cref="Tick"/>, <see cref="Propose"/>, <see cref="Change"/>, <see cref="Stand"/>,
/// <see cref="LeadOn"/>, <see cref="AwaitLeader"/> or <see cref="TransferLeadership"/>. A <see cref="PersistHardState"/> must be durable
/// before the next effect starts. The reports (<see cref="Durable"/>, <see cref="EntriesRead"/>, <see cref="StartedOver"/>,
/// <see cref="StartOverFailed"/>, <see cref="LogStartMoved"/>) may be made at any time, even while effects are being executed.
/// </remarks>
internal sealed class RaftCore
{
    private readonly RaftState _state;
    private readonly Election _election;
    private readonly FollowerReplication _follower;

    /// <param name="self">This replica's ID.</param>
    /// <param name="stored">The state from the last <see cref="PersistHardState"/>, or <see cref="HardState.New"/> for a new
    /// replica.</param>
    /// <param name="log">The recovered log.</param>
    /// <param name="random">Randomizes election timeouts. The replicas of a group must have different seeds.</param>
    public RaftCore(ReplicaId self, RaftOptions options, HardState stored, LogState log, Random random)
    {
        _state = new RaftState(self, options, stored, log, random);
        _election = new Election(_state);
        _follower = new FollowerReplication(_state, _election);
    }

    /// <summary>The pending actions, in order. The caller empties it after each call.</summary>
    public RaftEffects Effects => _state.Effects;

    public ReplicaId Self => _state.Self;

    public RaftRole Role => _state.Role;

    public int Epoch => _state.Epoch;

    /// <summary>The leader, or null if unknown.</summary>
    public ReplicaId? Leader => _state.Leader;

    /// <summary>The membership in effect, whether or not it is committed.</summary>
    public MembershipAt Membership => _state.Memberships.InForce;

    /// <summary>Whether the entry of <see cref="Membership"/> is known to be committed.</summary>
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

    /// <summary>Set it for a while after a start from storage that may be an older copy. This replica's pre-vote then counts only if all
    /// voters grant theirs, so that a more complete log wins. It ends by itself when the replica has caught up or is elected.</summary>
    public bool MayBeRestored
    {
        get => _state.MayBeRestored;
        set => _state.MayBeRestored = value;
    }

    /// <summary>Whether this replica is the leader and no leadership transfer is in progress.</summary>
    public bool TakesProposals => Role == RaftRole.Leader && Leadership.AcceptsProposals;

    public long LogStart => OffsetAt(_state.Log.Start);

    /// <summary>The offset before which all records are committed.</summary>
    public long Commit => OffsetAt(_state.Log.Commit);

    public long LogEnd => OffsetAt(_state.Log.End);

    public long DurableEnd => OffsetAt(_state.Log.Durable);

    /// <summary>
    /// Whether the replica is quiesced: it sends nothing and needs no ticks. Any call may change this, but <see cref="Tick"/> can only set
    /// it.
    /// </summary>
    public bool IsQuiesced => _state.IsQuiesced;

    /// <summary>The current hard state. Its commit hint is up to date, so storing it at a clean shutdown saves the next leader a
    /// no-op.</summary>
    public HardState HardState => _state.HardState;

    /// <summary>Created when this replica first becomes leader, which most replicas on a node never do.</summary>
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
                Leadership.Activate();    // a member is unaware of its leader
            }
        }
        // A voter in an earlier epoch can still grant a pre-vote.
        else if (message.Epoch < Epoch && message is not VoteResponse { IsPreVote: true })
        {
            _follower.RejectStale(message);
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

    /// <summary>Advances time. Call it at a steady rate, the same on all replicas of the group. Not needed while
    /// <see cref="IsQuiesced"/>.</summary>
    public void Tick()
    {
        Check.That(Effects.IsEmpty);
        if (Role == RaftRole.Stopped || IsQuiesced)
        {
            return;
        }

        _state.Now++;
        if (Role == RaftRole.Leader)
        {
            Leadership.Tick(mayStepDown: !DefersTimeouts);
        }
        else if (_election.Tick(mayCampaign: !DefersTimeouts))
        {
            Leadership.Begin();
        }

        _state.FlushHardState();
    }

    /// <summary>Assigns offsets to records and starts replicating them. The caller keeps the bytes, and appends them on
    /// <see cref="AppendProposed"/>.</summary>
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

    /// <summary>Reports that a lost node is reachable again.</summary>
    public void PeerBack(int node) => SetPeer(node, isLost: false);

    /// <summary>Reports that a node's process seems to have ended. A replica that follows a leader on that node forgets it, no longer
    /// withholds its vote, and starts a pre-vote. No effect on any other replica.</summary>
    /// <remarks>A false report is safe, and deposes the leader only if a majority gets one. It voids the leader's lease, so a caller that
    /// makes these reports cannot use <see cref="LeaseTicks"/>.</remarks>
    /// <param name="tieBreaker">The same on all replicas of the group. It chooses among candidates with equal logs, so different values
    /// for different groups spread their leaders over the nodes.</param>
    public void PeerDown(int node, int tieBreaker)
    {
        Check.That(Effects.IsEmpty);
        if (Role is RaftRole.Follower or RaftRole.Learner && Leader?.Node == node && _election.OnLeaderDown(tieBreaker))
        {
            Leadership.Begin();
        }

        _state.FlushHardState();
    }

    /// <summary>Ends quiescence. A leader contacts all followers; any other replica restarts its election timeout.</summary>
    public void Wake()
    {
        if (Role == RaftRole.Leader)
        {
            Leadership.Activate();
        }

        _state.IsQuiesced = false;
    }

    /// <summary>Appends a no-op. If the caller attaches some state to every append request from now on, the commit of the no-op proves that
    /// a majority has received that state.</summary>
    /// <remarks>Call it only while <see cref="TakesProposals"/> is true.</remarks>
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

    /// <summary>Proposes a single-server membership change.</summary>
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
        if (Role is RaftRole.Follower or RaftRole.Learner && Leader is null && _election.CampaignNow())
        {
            Leadership.Begin();
        }

        _state.FlushHardState();
    }

    /// <summary>Campaigns at once and without a pre-vote, as the target of a leadership transfer does.</summary>
    /// <remarks>Only for a replica that led the current epoch before it restarted. Its followers still regard it as their leader, and would
    /// withhold their votes in an ordinary election until they time out. Bypassing that wait is safe, because the only lease that it voids
    /// is this replica's own.</remarks>
    public void CampaignAsFormerLeader()
    {
        Check.That(Effects.IsEmpty);
        if (Role == RaftRole.Follower && Leader is null && _state.PendingLogReset is null && _election.CampaignForTransfer())
        {
            Leadership.Begin();
        }

        _state.FlushHardState();
    }

    /// <summary>Becomes leader in the epoch of the stored <see cref="HardState"/>, without an election. Call it only right after
    /// construction, and only if the stored vote is for this replica.</summary>
    /// <remarks>Safe only if no other replica can lead this epoch and this log has all of the epoch's records. That holds in two cases: for
    /// the appointed leader of a new group (<see cref="HardState.Appointed"/>), on its very first start only; and for a sole voter that was
    /// leader at a clean shutdown, with everything durable, and whose log is unchanged since.</remarks>
    public void LeadOn()
    {
        Check.That(Effects.IsEmpty);
        Leadership.Resume();
        _state.FlushHardState();
    }

    /// <summary>Follows the appointed leader of a new group. If quiescence is enabled, the replica waits for it indefinitely and needs no
    /// ticks. Call it only right after construction, on the very first start of a follower created with
    /// <see cref="HardState.Appointed"/>.</summary>
    public void AwaitLeader()
    {
        Check.That(Effects.IsEmpty);
        Check.That(_state.IsUntouched && _state.Log.End == 0 && _state.Vote is not null && _state.Vote != Self);
        _state.BecomeFollower(_state.Vote);

        _state.IsQuiesced = _state.Options.QuiesceAfterTicks > 0 && !_state.IsLost(_state.Vote.Value);
    }

    /// <summary>The ticks that this core has counted, for <see cref="ResumeLeading"/>.</summary>
    public long Ticks => _state.Now;

    /// <summary>
    /// Continues the leadership of a core that this process has discarded, or begins that of an appointed leader. Call it right after
    /// construction. The epoch and the log must be unchanged. It sends no heartbeat: call <see cref="Announce"/> or <see cref="Quiesce"/>.
    /// </summary>
    /// <param name="ticks">The discarded core's <see cref="Ticks"/>, so that a late response to that core is not mistaken for a newer
    /// confirmation of leadership.</param>
    public void ResumeLeading(long ticks)
    {
        Check.That(Effects.IsEmpty);
        Leadership.ResumeAfter(ticks);
        _state.FlushHardState();
    }

    /// <summary>Restores the follower role of a discarded core. Call it right after construction.</summary>
    /// <param name="leader">The leader of the stored epoch, or null if unknown.</param>
    /// <param name="isQuiet">That core was quiesced, and the leader's node has not been lost since.</param>
    /// <param name="hearsLeader">False to vote without waiting for an election timeout, which voids the leader's lease.</param>
    public void ResumeFollowing(ReplicaId? leader, bool isQuiet, bool hearsLeader)
    {
        Check.That(Effects.IsEmpty && _state.IsUntouched && leader != Self);
        _state.BecomeFollower(leader);
        _state.IsQuiesced = isQuiet && leader is { } known && !_state.IsLost(known);
        if (!hearsLeader)
        {
            _election.SteppedDown();
        }
    }

    /// <summary>Leader: asks the followers to quiesce now, without waiting for the idle time, so that a group whose replicas are in sync
    /// quiesces after one round trip.</summary>
    public void Quiesce()
    {
        Check.That(Effects.IsEmpty);
        if (Role == RaftRole.Leader)
        {
            Leadership.Activate();
            Leadership.Replication.BeginQuiescing();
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
            if (_election.CampaignNow())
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

    /// <summary>Report: the records now in the log before <paramref name="end"/> will survive a crash.</summary>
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
            _follower.OnDurable();
        }

        _state.FlushHardState();
    }

    /// <summary>Report: completes a <see cref="ReadEntries"/>. Call it once for each read.</summary>
    /// <param name="readId">The ID from the effect.</param>
    /// <param name="end">The end offset of the records read, at most the requested maximum. Pass the start offset if nothing could be
    /// read.</param>
    /// <returns>True if a <see cref="SendEntries"/> with this ID was queued, which needs the bytes. False if they are no longer
    /// needed.</returns>
    public bool EntriesRead(long readId, long end, int bytes) =>
        Role == RaftRole.Leader && Leadership.Replication.OnEntriesRead(readId, end, bytes);

    /// <summary>Report: the log was durably reset to this offset, as requested by <see cref="StartOver"/>.</summary>
    public void StartedOver(long startOffset)
    {
        if (Role != RaftRole.Stopped)
        {
            _follower.OnLogReset(startOffset);
            _state.FlushHardState();
        }
    }

    /// <summary>Report: the reset requested by <see cref="StartOver"/> failed, and the old log is unchanged. The leader will
    /// retry.</summary>
    public void StartOverFailed(long startOffset)
    {
        if (Role != RaftRole.Stopped)
        {
            _follower.OnLogResetFailed(startOffset);
            _state.FlushHardState();
        }
    }

    /// <summary>Report: the records before this offset were removed by retention, deletion or a snapshot. The offset must not exceed the
    /// commit offset, and the caller must still be able to recover the epoch of the preceding record.</summary>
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
            Leadership.Activate();    // so that the followers learn the new log start
        }
    }

    /// <summary>The remaining leader lease: the number of ticks for which this leader may serve reads of committed records without
    /// contacting a quorum, or 0. Valid while clock drift stays within <see cref="RaftOptions.LeaseMarginTicks"/>.</summary>
    public long LeaseTicks => Role == RaftRole.Leader ? Leadership.LeaseTicks() : 0;

    /// <summary>Leader: returns the current tick, to be passed to <see cref="HasLedSince"/> as the mark. Ends quiescence so that followers
    /// respond.</summary>
    public long MarkLeadership()
    {
        Wake();    // also while the final heartbeat is in flight, whose responses would not confirm the mark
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
    /// <returns>0 if this replica is not the leader, or the group has fewer voters.</returns>
    public long EndHeldBy(int voters) => Role == RaftRole.Leader ? OffsetAt(Leadership.EndHeldBy(voters)) : 0;

    /// <summary>
    /// Leader: the other voters and the learners; empty when this replica does not lead. While quiesced, only lost peers count as silent.
    /// </summary>
    public IReadOnlyList<FollowerStatus> Followers => Role != RaftRole.Leader ? [] : [.. Leadership.Replication.Followers.Select(
        follower => new FollowerStatus(
            follower.Id, follower.State, OffsetAt(follower.MatchEnd),
            IsQuiesced && !_state.IsLost(follower.Id) ? 0 : _state.Now - follower.LastContactAt))];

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
        Exception missingCase;    // assigned only if the switch is exhaustive
        switch (message)
        {
            case AppendRequest append:
                _follower.OnAppend(append);
                return;
            case InstallRequest install:
                _follower.OnInstall(install);
                return;
            case AppendResponse response when Role == RaftRole.Leader:
                Leadership.OnResponse(response);
                return;
            case VoteResponse response when _election.OnResponse(response):
                Leadership.Begin();
                return;
            case TimeoutNow now when Role == RaftRole.Follower && Leader == now.From:
                OnTimeoutNow(now);
                return;
            case AppendResponse or VoteResponse or TimeoutNow:
                return;    // stale, or a vote that decides nothing
            case VoteRequest:
                throw new InvariantException("a vote request is answered before its epoch is followed");
            case null:
                missingCase = new ArgumentNullException(nameof(message));
                break;
        }

        throw missingCase;
    }

    private void OnTimeoutNow(TimeoutNow now)
    {
        if (_state.PendingLogReset is not null)
        {
            return;
        }

        if (now.Commit == _state.Log.End && _state.Matched == _state.Log.End)
        {
            _state.CommitTo(now.Commit);
        }

        if (_election.CampaignForTransfer())
        {
            Leadership.Begin();
        }
    }
}
