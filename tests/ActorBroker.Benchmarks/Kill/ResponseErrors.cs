using ActorBroker.Kafka;

namespace ActorBroker.Benchmarks.Kill;

/// <summary>Classifies response errors in this test, in which no disk fails and no authorization is denied.</summary>
internal static class ResponseErrors
{
    /// <summary>Whether the error is expected while the node starts, so that the client should retry.</summary>
    public static bool IsTransient(short error) => (ErrorCode)error is
        ErrorCode.UnknownTopicOrPartition or ErrorCode.LeaderNotAvailable or ErrorCode.NotLeaderOrFollower or ErrorCode.RequestTimedOut
        or ErrorCode.CoordinatorLoadInProgress or ErrorCode.CoordinatorNotAvailable or ErrorCode.NotCoordinator or ErrorCode.NotController;

    /// <exception cref="IOException">The error is transient, and the client must reconnect.</exception>
    /// <exception cref="GuaranteeViolatedException">The error must never occur in this test.</exception>
    public static void RequireSuccess(short error, string what)
    {
        if (IsTransient(error))
        {
            throw new IOException($"{what}: {(ErrorCode)error}");
        }

        if (error != 0)
        {
            throw new GuaranteeViolatedException($"{what} failed with {(ErrorCode)error}");
        }
    }
}
