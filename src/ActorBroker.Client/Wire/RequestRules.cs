namespace ActorBroker.Client.Wire;

/// <summary>The routing and retry rules for the metadata and group requests of producers and consumers.</summary>
internal static class RequestRules
{
    /// <summary>Whether the broker may hold the request until its timeout, so that a slow response is no sign of failure.</summary>
    public static bool IsLongPoll(ISessionRequest request) => request is JoinGroup or SyncGroup;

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
        RequestRefused refused => refused.Error,
        GroupJoined joined => joined.Error,
        GroupSynced synced => synced.Error,
        GroupReply done => done.Error,
        ConsumerHeartbeatReply heartbeat => heartbeat.Error,
        GroupOffsetsCommitted { Outcomes: [var first, ..] } => first,    // a coordinator error applies to every offset
        _ => SessionError.None,
    };

    /// <summary>Whether the request may be resent unchanged. A retriable error that concerns one partition or a transaction goes to the
    /// caller instead, which first refreshes its metadata or waits.</summary>
    public static bool IsRetriable(SessionError error) => SessionErrors.IsRetriable(error) && !ConcernsPartitionOrTransaction(error);

    private static bool ConcernsPartitionOrTransaction(SessionError error) => error
        is SessionError.UnknownTopicOrPartition or SessionError.FencedLeaderEpoch or SessionError.UnknownLeaderEpoch
        or SessionError.StorageFailed or SessionError.TooFewInSync
        or SessionError.UnstableOffsets or SessionError.ConcurrentTransactions;
}
