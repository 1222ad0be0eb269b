namespace ActorBroker.Partitions.States;

/// <summary>What holds after each change of a partition's state. A violation restarts the actor, which recovers as after a crash.</summary>
internal static class StateInvariants
{
    public static void Verify(IPartitionState before, IPartitionState after, int durableTerm)
    {
        Check.That((before, after) switch
        {
            (_, FailedState or StoppedState) or (RecoveringState, FollowerState) => true,
            (RecoveringState or StoppedState, RecoveringState) => true,    // the log is released before it is opened again
            (FollowerState follower, LeaderState leader) => follower.Replica == leader.Replica,
            (LeaderState leader, FollowerState follower) => follower.Replica == leader.Replica,
            _ => false,
        });
        if (after is not IActiveState { Replica: { Raft: { IsBusy: false } raft, Log: var log } })
        {
            return;
        }

        Check.AtMost(raft.Epoch, durableTerm);
        Check.AtMost(log.LastEpoch.Value, raft.Epoch);
        Check.That(raft.End == log.Offsets.End.Value);
        Check.AtMost(raft.Commit, log.Offsets.HighWatermark.Value);
        Check.That(after is not LeaderState || (raft.IsLeader && !raft.HardState.Power.MayLackTail));
    }
}
