namespace ActorBroker.Raft;

/// <summary>Decides when a leader quiesces its group. A quiesced group needs no messages or ticks. README.md has the safety
/// argument.</summary>
internal sealed class Quiescence(RaftState state, Replication replication, LeadershipTransfer transfer)
{
    private long _busyAt;

    /// <summary>Restarts the idle time, and cancels any attempt to quiesce.</summary>
    public void ResetIdleTime()
    {
        _busyAt = state.Now;
        replication.CancelQuiescing();
    }

    /// <summary>After enough idle ticks, marks heartbeats as final, which asks the followers to quiesce.</summary>
    public void Tick()
    {
        if (state.Options.QuiesceAfterTicks == 0)
        {
            return;
        }

        if (!IsIdle())
        {
            ResetIdleTime();
        }
        else if (state.Now - _busyAt >= state.Options.QuiesceAfterTicks)
        {
            replication.BeginQuiescing();
        }
    }

    /// <summary>Quiesces the leader once every reachable follower has quiesced.</summary>
    public void TryQuiesce()
    {
        if (!replication.IsQuiescing || !IsIdle())
        {
            return;
        }

        foreach (var follower in replication.Followers)
        {
            // "Lost" means that the caller has reported the follower's node as unreachable.
            if (!follower.IsQuiesced && !state.IsLost(follower.Id))
            {
                return;
            }
        }

        state.IsQuiesced = true;
    }

    /// <summary>Whether the whole log is committed and is durable on every reachable member, and a majority is reachable.</summary>
    public bool IsIdle()
    {
        var (log, membership) = (state.Log, state.Memberships.Current);
        if (log.Commit < log.End || log.Durable < log.End || transfer.IsInProgress)
        {
            return false;
        }

        var reachableVoters = state.IsVoter ? 1 : 0;
        foreach (var follower in replication.Followers)
        {
            if (state.IsLost(follower.Id))
            {
                continue;
            }

            if (follower.State != ProgressState.Replicate || follower.MatchEnd < log.End)
            {
                return false;
            }

            reachableVoters += membership.IsVoter(follower.Id) ? 1 : 0;
        }

        return reachableVoters >= Quorum.Of(membership.Voters.Length);
    }
}
