namespace ActorBroker.Raft;

/// <summary>The leader's view of a follower, for operators and replica placement.</summary>
/// <param name="DurableEnd">The follower's log is durable and matches the leader's below this offset.</param>
/// <param name="SilentTicks">Ticks since the follower's last message.</param>
internal readonly record struct FollowerStatus(ReplicaId Id, ProgressState State, long DurableEnd, long SilentTicks);

/// <summary>The leader's replication mode for a follower.</summary>
internal enum ProgressState
{
    /// <summary>The leader searches for the point where the logs match, with one empty append at a time.</summary>
    Probe,

    /// <summary>The leader sends records, with several appends in flight.</summary>
    Replicate,

    /// <summary>The follower must reset its log because the leader no longer has the records that it needs.</summary>
    Install,
}
