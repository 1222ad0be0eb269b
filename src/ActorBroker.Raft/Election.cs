using System.Collections.Immutable;

namespace ActorBroker.Raft;

/// <summary>Leader election: a randomized election timeout, then a pre-vote, then the vote.</summary>
/// <remarks>Source: Raft §5.2, §5.4.1; dissertation §4.2.3 (leader stickiness) and §9.6 (pre-vote).</remarks>
internal sealed class Election
{
    private readonly RaftState _state;
    private ImmutableArray<ReplicaId> _granted = [];
    // The granted votes of voters that cannot have lost acknowledged entries to a power failure (see PowerLoss).
    private ImmutableArray<ReplicaId> _reliableVotes = [];
    private int _elapsedTicks;
    private int _timeout;
    private int _ticksSinceLeaderContact;
    private bool _isTransfer;
    private int _lossEpoch;

    /// <summary>Set from the report that the leader is down until the next leader or election timeout.</summary>
    private Failover? _failover;

    public Election(RaftState state)
    {
        _state = state;
        // A restarted replica does not know when it last had contact with a leader, so it assumes that this was just now. The leader's
        // lease depends on that. Only a replica that has been the sole voter since the group was created can skip the timeout. A replica
        // that became the sole voter by a membership change may still have a leader, which leads until its own removal is committed.
        ResetTimeout();
        if (state.Epoch == 0)
        {
            _ticksSinceLeaderContact = state.Options.ElectionTicksMin;    // a new replica has never had a leader
        }

        if (state.Memberships.WasAlwaysSoleVoter(state.Self) && (state.Vote is null || state.Vote == state.Self))
        {
            _timeout = 1;
        }
    }

    private bool HasLeaderContact => _state.Role == RaftRole.Leader || _ticksSinceLeaderContact < _state.Options.ElectionTicksMin;

    /// <summary>Records contact with the current leader and resets the election timeout.</summary>
    public void OnLeaderContact()
    {
        (_ticksSinceLeaderContact, _failover) = (0, null);
        ResetTimeout();
    }

    /// <summary>Ends leader stickiness, and starts a pre-vote.</summary>
    /// <returns>Whether this replica is elected.</returns>
    public bool OnLeaderDown(int tieBreaker)
    {
        _ticksSinceLeaderContact = _state.Options.ElectionTicksMin;
        _failover = new Failover(_state, tieBreaker);
        _state.BecomeFollower(leader: null);
        return CampaignNow();
    }

    /// <summary>This replica has stepped down, so leader stickiness no longer withholds its vote.</summary>
    public void SteppedDown()
    {
        _ticksSinceLeaderContact = _state.Options.ElectionTicksMin;
        ResetTimeout();
    }

    /// <returns>Whether this replica is elected.</returns>
    public bool Tick(bool mayCampaign)
    {
        _elapsedTicks++;
        _ticksSinceLeaderContact++;
        if (_elapsedTicks >= _timeout)
        {
            _failover = null;    // the highest-ranked replica may be unable to win
            if (_state.Role == RaftRole.PreCandidate)
            {
                _state.DoubtEpoch();
            }

            return mayCampaign && CampaignNow();
        }

        if (_failover is not null && _state.Role == RaftRole.PreCandidate && _elapsedTicks % _state.Options.HeartbeatTicks == 0)
        {
            SendRequests(isPreVote: true);    // a voter may have lost the leader since it refused
        }

        return false;
    }

    /// <summary>Starts a pre-vote without waiting for the election timeout.</summary>
    /// <returns>Whether this replica is elected.</returns>
    public bool CampaignNow() => _state.MayCampaign && _state.PendingLogReset is null && BecomePreCandidate();

    /// <summary>Starts an election at once and without a pre-vote, as requested by <see cref="TimeoutNow"/>.</summary>
    /// <returns>Whether this replica is elected.</returns>
    public bool CampaignForTransfer() => BecomeCandidate(isTransfer: true);

    public void OnRequest(VoteRequest request)
    {
        Check.That(request.ForEpoch == (request.IsPreVote ? request.Epoch + 1 : request.Epoch));
        if (_state.Leader == request.From && (_state.IsQuiesced ? request.ForEpoch : request.Epoch) > _state.Epoch)
        {
            // The leader has stepped down. A quiesced replica expects no heartbeats, so it would not notice otherwise.
            _state.IsQuiesced = false;
            _ticksSinceLeaderContact = _state.Options.ElectionTicksMin;
        }

        if (request.IsPreVote)
        {
            OnPreVoteRequest(request);
            return;
        }

        if (HasLeaderContact && !request.IsTransfer)
        {
            // Do not even adopt the epoch: a replica that returns from a network partition must not depose a working leader.
            Respond(request, isGranted: false);
            return;
        }

        if (request.Epoch > _state.Epoch)
        {
            FollowEpoch(request.Epoch);
        }

        var canVote = (_state.Vote is null || _state.Vote == request.From)
            && _state.Leader is null && _state.Role is RaftRole.Follower or RaftRole.Learner or RaftRole.PreCandidate;
        var isGranted = request.Epoch == _state.Epoch && canVote && IsUpToDate(request);
        if (isGranted)
        {
            _state.VoteFor(request.From);
            _state.BecomeFollower(leader: null);
            ResetTimeout();
        }
        else if ((_state.Options.RetriesSplitVotes || _failover is not null) && _state.Role == RaftRole.Candidate
            && request.Epoch == _state.Epoch && Outranks(request))
        {
            _timeout = Math.Min(_timeout, _elapsedTicks + _state.Options.HeartbeatTicks);
        }

        Respond(request, isGranted);
    }

    /// <returns>Whether this replica is elected.</returns>
    public bool OnResponse(VoteResponse response)
    {
        var isAwaited = response.IsPreVote
            ? _state.Role == RaftRole.PreCandidate && response.ForEpoch == _state.Epoch + 1
            : _state.Role == RaftRole.Candidate && response.ForEpoch == _state.Epoch;
        if (!isAwaited || !response.IsGranted || !_state.Memberships.Current.IsVoter(response.From))
        {
            return false;
        }

        RecordVote(response.From, response.MayLackTail, response.LossEpoch);
        return TallyVotes();
    }

    /// <summary>Adopts a later epoch, and steps down if this replica was the leader.</summary>
    public void FollowEpoch(int epoch)
    {
        var wasLeader = _state.Role == RaftRole.Leader;
        _state.FollowEpoch(epoch);
        if (wasLeader)
        {
            SteppedDown();
        }
    }

    /// <summary>All followers learn at the same moment that their leader is down, and would split the vote if they granted each other's
    /// pre-votes. So of two such pre-candidates only the higher-ranked one continues.</summary>
    private void OnPreVoteRequest(VoteRequest request)
    {
        // Stickiness protects the leader, so it is no reason to refuse that leader once it has stepped down.
        var isGranted = request.ForEpoch > _state.Epoch && (!HasLeaderContact || request.From == _state.Leader) && IsUpToDate(request);
        if (_failover is null || _state.Role != RaftRole.PreCandidate || request.Epoch != _state.Epoch
            || !_state.Memberships.Current.IsVoter(request.From))
        {
            Respond(request, isGranted);
        }
        else if (_failover.Outranks(request))
        {
            Respond(request, isGranted: false);
            if (_failover.TryRepeatTo(request.From))
            {
                SendRequest(request.From, isPreVote: true);    // the rival may have refused the first while it still had a leader
            }
        }
        else
        {
            _state.BecomeFollower(leader: null);
            Respond(request, isGranted);
        }
    }

    private bool BecomePreCandidate()
    {
        _state.SetRole(RaftRole.PreCandidate, null);
        return RequestVotes(isPreVote: true, isTransfer: false);
    }

    private bool BecomeCandidate(bool isTransfer)
    {
        _state.BecomeCandidate();
        return RequestVotes(isPreVote: false, isTransfer);
    }

    private bool RequestVotes(bool isPreVote, bool isTransfer)
    {
        ResetTimeout();
        _isTransfer = isTransfer;
        (_granted, _reliableVotes) = ([], []);
        RecordVote(_state.Self, IsUnreliable(isPreVote), _state.Power.Epoch);
        if (TallyVotes())
        {
            return true;
        }

        SendRequests(isPreVote);
        return false;
    }

    private void SendRequests(bool isPreVote)
    {
        foreach (var voter in _state.Memberships.Current.Voters)
        {
            if (voter != _state.Self && _state.Role is RaftRole.PreCandidate or RaftRole.Candidate)
            {
                SendRequest(voter, isPreVote);
            }
        }
    }

    private void SendRequest(ReplicaId voter, bool isPreVote) => _state.Send(new VoteRequest(
        _state.Self, voter, _state.Epoch, isPreVote ? _state.Epoch + 1 : _state.Epoch, _state.Log.LastEpoch, _state.Log.End, isPreVote,
        _isTransfer));

    private bool IsUnreliable(bool isPreVote) => _state.Power.MayLackTail || (isPreVote && _state.MayBeRestored);

    private void RecordVote(ReplicaId voter, bool mayLackTail, int lossEpoch)
    {
        _granted = _granted.Add(voter);
        _lossEpoch = Math.Max(_lossEpoch, lossEpoch);
        if (!mayLackTail)
        {
            _reliableVotes = _reliableVotes.Add(voter);
        }
    }

    /// <summary>Advances if the votes suffice: from pre-candidate to candidate, or from candidate to leader.</summary>
    /// <remarks>A majority of voters that still have all entries they acknowledged holds every committed entry. Without such a majority,
    /// all voters must grant their votes, which elects the most up-to-date surviving log. A voter that its node has replaced never votes
    /// again, and has acknowledged nothing since its successor was added, so the others decide in its place.</remarks>
    private bool TallyVotes()
    {
        var (voters, surviving) = (_state.Memberships.Current.Voters, _state.Memberships.Current.SurvivingVoters());
        var haveAllGranted = surviving.All(_granted.Contains) && IsMajority(_granted, voters);
        var hasReliableMajority = IsMajority(_reliableVotes, voters) || (haveAllGranted && IsMajority(_reliableVotes, surviving));
        if (!hasReliableMajority && !haveAllGranted)
        {
            return false;
        }

        if (_state.Role != RaftRole.Candidate)
        {
            return BecomeCandidate(isTransfer: false);
        }

        _state.FollowAfterDataLoss(_lossEpoch);
        if (!hasReliableMajority)
        {
            _state.LeadAfterDataLoss();
        }

        _state.MarkTailRecovered();
        (_failover, _state.MayBeRestored) = (null, false);
        return true;
    }

    private static bool IsMajority(ImmutableArray<ReplicaId> votes, ImmutableArray<ReplicaId> voters) =>
        voters.Count(votes.Contains) >= Quorum.Of(voters.Length);

    /// <summary>True for exactly one of two rival candidates: the one with the more up-to-date log, or else the lower node ID.</summary>
    private bool Outranks(VoteRequest rival) =>
        (_state.Log.LastEpoch, _state.Log.End, rival.From.Node).CompareTo((rival.LastEpoch, rival.EndOffset, _state.Self.Node)) > 0;

    private bool IsUpToDate(VoteRequest request) =>
        request.LastEpoch > _state.Log.LastEpoch
        || (request.LastEpoch == _state.Log.LastEpoch && request.EndOffset >= _state.Log.End);

    private void Respond(VoteRequest request, bool isGranted) => _state.Send(new VoteResponse(
        _state.Self, request.From, _state.Epoch, request.ForEpoch, request.IsPreVote, isGranted, IsUnreliable(request.IsPreVote),
        _state.Power.Epoch));

    private void ResetTimeout()
    {
        _elapsedTicks = 0;
        _timeout = _state.Random.Next(_state.Options.ElectionTicksMin, _state.Options.ElectionTicksMax);
    }
}
