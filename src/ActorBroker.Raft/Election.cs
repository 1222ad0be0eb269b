using System.Collections.Immutable;

namespace ActorBroker.Raft;

/// <summary>Leader election: a randomized election timeout, then a pre-vote, then the vote.</summary>
/// <remarks>Source: Raft §5.2, §5.4.1; dissertation §4.2.3 (leader stickiness) and §9.6 (pre-vote).</remarks>
internal sealed class Election
{
    private readonly RaftState _state;
    private ImmutableArray<ReplicaId> _granted = [];
    private ImmutableArray<ReplicaId> _grantedSurely = [];
    private int _elapsedTicks;
    private int _timeout;
    private int _sinceLeader;
    private bool _isTransfer;
    private int _lossEpoch;

    public Election(RaftState state)
    {
        _state = state;
        // A restarted replica does not know when it last had contact with a leader, so it assumes that this was just now. The leader's
        // lease depends on that. Only a replica that has been the sole voter since the group was created can skip the timeout. One that
        // became the sole voter by a membership change may still have a leader that is about to leave.
        ResetTimeout();
        if (state.Epoch == 0)
        {
            _sinceLeader = state.Options.ElectionTicksMin;    // a new replica has never had a leader
        }

        if (state.Memberships.WasAlwaysSoleVoter(state.Self) && (state.Vote is null || state.Vote == state.Self))
        {
            _timeout = 1;
        }
    }

    private bool HasLeaderContact => _state.Role == RaftRole.Leader || _sinceLeader < _state.Options.ElectionTicksMin;

    /// <summary>Records contact with the current leader and resets the election timeout.</summary>
    public void OnLeaderContact()
    {
        _sinceLeader = 0;
        ResetTimeout();
    }

    /// <summary>This replica has stepped down, so leader stickiness no longer withholds its vote.</summary>
    public void SteppedDown()
    {
        _sinceLeader = _state.Options.ElectionTicksMin;
        ResetTimeout();
    }

    /// <returns>Whether this replica is elected.</returns>
    public bool Tick(bool mayCampaign)
    {
        _elapsedTicks++;
        _sinceLeader++;
        return mayCampaign && _elapsedTicks >= _timeout && CampaignNow();
    }

    /// <summary>Starts a pre-vote without waiting for the election timeout.</summary>
    /// <returns>Whether this replica is elected.</returns>
    public bool CampaignNow() => _state.MayCampaign && _state.StartingOver is null && BecomePreCandidate();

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
            _sinceLeader = _state.Options.ElectionTicksMin;
        }

        if (request.IsPreVote)
        {
            Respond(request, request.ForEpoch > _state.Epoch && !HasLeaderContact && IsUpToDate(request));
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
        else if (_state.Options.RetriesSplitVotes && _state.Role == RaftRole.Candidate && request.Epoch == _state.Epoch
            && Outranks(request))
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
        (_granted, _grantedSurely) = ([], []);
        RecordVote(_state.Self, _state.Power.MayLackTail, _state.Power.Epoch);
        if (TallyVotes())
        {
            return true;
        }

        var forEpoch = isPreVote ? _state.Epoch + 1 : _state.Epoch;
        foreach (var voter in _state.Memberships.Current.Voters)
        {
            if (voter != _state.Self && _state.Role is RaftRole.PreCandidate or RaftRole.Candidate)
            {
                _state.Send(
                    new VoteRequest(
                        _state.Self, voter, _state.Epoch, forEpoch, _state.Log.LastEpoch, _state.Log.End, isPreVote, _isTransfer));
            }
        }

        return false;
    }

    private void RecordVote(ReplicaId voter, bool mayLackTail, int lossEpoch)
    {
        _granted = _granted.Add(voter);
        _lossEpoch = Math.Max(_lossEpoch, lossEpoch);
        if (!mayLackTail)
        {
            _grantedSurely = _grantedSurely.Add(voter);
        }
    }

    /// <summary>Advances if the votes suffice: from pre-candidate to candidate, or from candidate to leader.</summary>
    /// <remarks>A majority of voters that still have all entries they acknowledged holds every committed entry. Without such a majority,
    /// all voters must grant their votes, which elects the most up-to-date surviving log.</remarks>
    private bool TallyVotes()
    {
        var voters = _state.Memberships.Current.Voters;
        var isSure = voters.Count(_grantedSurely.Contains) >= Quorum.Of(voters.Length);
        if (!isSure && !voters.All(_granted.Contains))
        {
            return false;
        }

        if (_state.Role != RaftRole.Candidate)
        {
            return BecomeCandidate(isTransfer: false);
        }

        _state.FollowLoss(_lossEpoch);
        if (!isSure)
        {
            _state.LeadAfterLoss();
        }

        _state.RegainTail();
        return true;
    }

    /// <summary>True for exactly one of two rival candidates: the one with the more up-to-date log, or else the lower node ID.</summary>
    private bool Outranks(VoteRequest rival) =>
        (_state.Log.LastEpoch, _state.Log.End, rival.From.Node).CompareTo((rival.LastEpoch, rival.EndOffset, _state.Self.Node)) > 0;

    private bool IsUpToDate(VoteRequest request) =>
        request.LastEpoch > _state.Log.LastEpoch
        || (request.LastEpoch == _state.Log.LastEpoch && request.EndOffset >= _state.Log.End);

    private void Respond(VoteRequest request, bool isGranted) => _state.Send(new VoteResponse(
        _state.Self, request.From, _state.Epoch, request.ForEpoch, request.IsPreVote, isGranted, _state.Power.MayLackTail,
        _state.Power.Epoch));

    private void ResetTimeout()
    {
        _elapsedTicks = 0;
        _timeout = _state.Random.Next(_state.Options.ElectionTicksMin, _state.Options.ElectionTicksMax);
    }
}
