namespace ActorBroker.Raft;

/// <summary>The result of a leadership transfer request.</summary>
internal enum TransferOutcome
{
    /// <summary>Proposals are rejected until the target leads or <see cref="TransferAborted"/> is emitted.</summary>
    Accepted,
    NotLeader,

    /// <summary>The target is this replica, is not a voter, or has not responded within an election timeout.</summary>
    UnfitTarget,

    /// <summary>A leadership transfer is already in progress.</summary>
    Transferring,
}

/// <summary>Leadership transfer: the leader rejects proposals, waits until its whole log is committed and on the target, and sends
/// <see cref="TimeoutNow"/>.</summary>
/// <remarks>Source: Raft dissertation §3.10. The target then knows that its whole log is committed, so it needs no no-op.</remarks>
internal sealed class LeadershipTransfer(RaftState state, Replication replication)
{
    private ReplicaId? _target;
    private long _deadline;
    private bool _isSent;

    public bool IsInProgress => _target is not null;

    /// <summary>Whether a <see cref="TimeoutNow"/> was sent in this epoch. Its target may campaign at any time, and voters ignore leader
    /// stickiness for it, so the lease is invalid.</summary>
    public bool HasSentInEpoch { get; private set; }

    public void BeginEpoch() => (_target, HasSentInEpoch) = (null, false);

    public TransferOutcome Start(ReplicaId target)
    {
        if (_target is not null)
        {
            return TransferOutcome.Transferring;
        }

        var isEligible = replication.Find(target) is { } follower && state.Memberships.Current.IsVoter(target)
            && state.Now - follower.LastContactAt < state.Options.ElectionTicksMin;
        if (!isEligible)
        {
            return TransferOutcome.UnfitTarget;
        }

        (_target, _deadline, _isSent) = (target, state.Now + state.Options.ElectionTicksMin, false);
        SendWhenReady();
        return TransferOutcome.Accepted;
    }

    public void Tick()
    {
        if (_target is { } target && state.Now >= _deadline)
        {
            _target = null;
            state.Emit(new TransferAborted(target));
        }
    }

    /// <summary>Sends <see cref="TimeoutNow"/> once both the target and the commit index have reached the log end.</summary>
    public void SendWhenReady()
    {
        if (_target is { } target && !_isSent && replication.Find(target) is { } follower
            && follower.MatchEnd == state.Log.End && state.Log.Commit == state.Log.End)
        {
            _isSent = true;
            Send(target, state.Log.Commit);
        }
    }

    /// <summary>For a removed leader: sends <see cref="TimeoutNow"/> to the most up-to-date voter, without waiting for it to catch
    /// up.</summary>
    public void TransferToBestVoter()
    {
        var best = replication.Followers.Where(follower => state.Memberships.Current.IsVoter(follower.Id))
            .MaxBy(follower => follower.MatchEnd);
        if (best is not null && best.MatchEnd == state.Log.Commit)
        {
            Send(best.Id, state.Log.Commit);
        }
    }

    private void Send(ReplicaId target, long commit)
    {
        HasSentInEpoch = true;
        state.Send(new TimeoutNow(state.Self, target, state.Epoch, commit));
    }
}
