namespace ActorBroker.Raft;

/// <summary>A replica's current role. README.md has a diagram under "Roles".</summary>
internal enum RaftRole
{
    /// <summary>Follows a leader, and is not a voter in the latest membership that it knows.</summary>
    Learner,

    /// <summary>A voter that follows a leader, or waits for one.</summary>
    Follower,

    /// <summary>Runs a pre-vote to check whether it could win an election. This changes no replica's state.</summary>
    PreCandidate,

    /// <summary>Has incremented its epoch and requests votes.</summary>
    Candidate,

    /// <summary>The only replica that accepts proposals in its epoch.</summary>
    Leader,

    /// <summary>Has detected a safety violation, and ignores all further input.</summary>
    Stopped,
}
