namespace ActorBroker.Client.Wire;

/// <summary>The routing and retry rules for the requests of producers and consumers.</summary>
internal static class RequestRules
{
    /// <summary>Whether the broker may hold the request until its timeout, so that a slow response is no sign of failure.</summary>
    public static bool MayBeHeld(ISessionRequest request) => request is JoinGroup or SyncGroup;

    /// <summary>The group whose coordinator must receive the request; null if any node will do.</summary>
    public static string? GroupOf(ISessionRequest request) => request switch
    {
        JoinGroup m => m.GroupId,
        SyncGroup m => m.GroupId,
        HeartbeatGroup m => m.GroupId,
        ConsumerHeartbeat m => m.GroupId,
        LeaveGroup m => m.GroupId,
        CommitGroupOffsets m => m.GroupId,
        _ => null,
    };

    /// <summary>The reply's error, if it applies to the whole request.</summary>
    public static SessionError ErrorOf(ISessionReply reply) => reply switch
    {
        GroupJoined joined => joined.Error,
        GroupSynced synced => synced.Error,
        GroupReply done => done.Error,
        ConsumerHeartbeatReply heartbeat => heartbeat.Error,
        GroupOffsetsCommitted { Outcomes: [var first, ..] } => first,   // all depend on the same coordinator
        _ => SessionError.None,
    };

    /// <summary>Whether the error is unrelated to the request's content, so that the same request may be retried.</summary>
    public static bool IsRetriable(SessionError error) => error
        is SessionError.Overloaded or SessionError.ShuttingDown or SessionError.TimedOut
        or SessionError.CoordinatorLoading or SessionError.CoordinatorNotAvailable or SessionError.NotCoordinator
        or SessionError.NotLeader or SessionError.LeaderNotAvailable;
}
