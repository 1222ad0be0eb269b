
namespace ActorBroker.Client;

/// <summary>Classifies broker errors.</summary>
internal static class SessionErrors
{
    /// <summary>Whether the same request may succeed later, possibly on another broker.</summary>
    /// <remarks>UnknownMember, IllegalGeneration and RebalanceInProgress are not retriable, but a consumer recovers from them by
    /// rejoining.</remarks>
    public static bool IsRetriable(SessionError error) => error switch
    {
        SessionError.Overloaded or SessionError.TimedOut or SessionError.ShuttingDown => true,
        SessionError.UnknownTopicOrPartition => true,    // the topic may be new, and that node's metadata stale
        SessionError.NotLeader or SessionError.LeaderNotAvailable => true,
        SessionError.FencedLeaderEpoch or SessionError.UnknownLeaderEpoch => true,
        SessionError.StorageFailed or SessionError.TooFewInSync => true,
        SessionError.CoordinatorLoading or SessionError.CoordinatorNotAvailable or SessionError.NotCoordinator => true,
        SessionError.UnstableOffsets or SessionError.ConcurrentTransactions => true,
        _ => false,
    };

    /// <summary>Whether to refresh the metadata before retrying.</summary>
    public static bool NeedsNewView(SessionError error) => error is SessionError.UnknownTopicOrPartition or SessionError.NotLeader
        or SessionError.LeaderNotAvailable or SessionError.FencedLeaderEpoch or SessionError.UnknownLeaderEpoch
        or SessionError.StorageFailed;

    /// <summary>Maps an error to its specific exception type.</summary>
    internal static BrokerException ToException(SessionError error, string message) => error switch
    {
        SessionError.TopicExists => new TopicExistsException(message),
        SessionError.UnknownTopicOrPartition => new UnknownTopicOrPartitionException(message),
        SessionError.OffsetOutOfRange => new OffsetOutOfRangeException(message),
        SessionError.TimedOut => new BrokerTimeoutException(message),
        SessionError.ProducerFenced => new ProducerFencedException(message),
        _ when IsGroupError(error) => new GroupException(error, message),
        _ => new BrokerException(error, message),
    };

    /// <summary>Describes why a consumer could not join or commit. Joining and committing both create a missing group, so "not found" alone
    /// would mislead: the name may belong to a share group.</summary>
    internal static string ForConsumer(SessionError error) =>
        error is SessionError.GroupNotFound or SessionError.InconsistentProtocol
            ? $"{error}. If the name belongs to a share group, use another group id"
            : $"{error}";

    private static bool IsGroupError(SessionError error) =>
        error is >= SessionError.CoordinatorLoading and <= SessionError.UnreleasedInstance;
}
