using System.Collections.Concurrent;
using ActorBroker.Client.Wire;

namespace ActorBroker.Client;

/// <summary>One call of the admin client: repeats its operation after retriable errors, and chooses the exception if it gives up.</summary>
/// <remarks>The whole operation is repeated, including its lookup of the leader, controller or coordinator. It may not be safe to repeat,
/// so the exception tells the caller whether it may have taken effect.</remarks>
/// <param name="failure">The start of the error message.</param>
/// <param name="isChange">Whether the operation changes cluster state.</param>
/// <param name="enclosing">The call whose operation makes this call, or null.</param>
internal sealed class AdminCall(AdminOptions options, BrokerRouter router, string failure, bool isChange, AdminCall? enclosing)
    : RetryingCall(options.Clock, options.Backoff, router)
{
    /// <summary>How long a failover may take to appear in the metadata. Even a fail-fast call waits this long for an unreachable broker's
    /// successor.</summary>
    private static readonly TimeSpan FailoverTime = TimeSpan.FromSeconds(10);

    /// <summary>The connections that the current attempt has used.</summary>
    private readonly ConcurrentQueue<KafkaConnection> _used = new();
    private BrokerException? _lastError;
    private volatile bool _wasSent;

    /// <summary>Whether reconnecting cannot help, as after an authentication failure.</summary>
    public static bool IsPermanent(BrokerException error) => error.InnerException is ConnectionLostException { IsPermanent: true };

    /// <summary>Records that the call has sent a request. The call can then no longer fail with <see cref="BrokerUnavailableException"/> at
    /// its timeout, because that exception promises that the call had no effect.</summary>
    public void MarkSent(KafkaConnection broker)
    {
        _wasSent = true;
        _used.Enqueue(broker);
        enclosing?.MarkSent(broker);
    }

    protected override void OnRetriableError(BrokerException error)
    {
        _lastError = error;
        while (_used.TryDequeue(out var broker))
        {
            broker.CloseIfMisrouted(error.Error);
        }
    }

    protected override bool ShouldRetry(BrokerException error) => error.Error switch
    {
        _ when IsTargetUnreachable(error) && Elapsed < FailoverTime => true,
        // A connection failure.
        SessionError.None =>
            error.IsRetriable && (options.WaitsForBrokers || error.Reason == KafkaConnection.Starting) && !IsPermanent(error),
        // Retried once, because the topic may be so new that the broker does not know it yet.
        SessionError.UnknownTopicOrPartition => _lastError is null && options.WaitsForBrokers,
        SessionError.TimedOut => !isChange,
        _ => error.IsRetriable,
    };

    protected override BrokerException? Translate(Exception error) => error switch
    {
        BrokerException { Error: SessionError.None, IsRetriable: true } lost when isChange && _wasSent => OutcomeUnknown(lost),
        ArgumentOutOfRangeException or InvalidOperationException or KeyNotFoundException =>
            new BrokerException(SessionError.None, false, $"{failure}: the broker's response leaves something out.", error),
        _ => null,
    };

    protected override ClientClosedException ClosedError() => new($"{failure}: the client has ended.");

    protected override BrokerException DeadlineError(TimeSpan timeout)
    {
        if (isChange && _wasSent)
        {
            return OutcomeUnknown(_lastError);
        }

        if (!_wasSent && _lastError is BrokerUnavailableException unavailable)
        {
            return new BrokerUnavailableException(unavailable.Message, unavailable)
            {
                Reason = unavailable.Reason,
                WasNeverAvailable = unavailable.WasNeverAvailable,
            };
        }

        return TimedOut($"{failure} within {timeout.TotalSeconds} s{(_lastError is null ? "" : ": ")}{_lastError?.Message}", _lastError);
    }

    /// <summary>Whether the request was routed to a broker that is unreachable, and so was never sent.</summary>
    private static bool IsTargetUnreachable(BrokerException error) =>
        error is { Error: SessionError.None, InnerException: ConnectionLostException { IsPermanent: false }, WasNotSent: true }
            and not BrokerUnavailableException;

    private static BrokerTimeoutException TimedOut(string message, BrokerException? cause) =>
        new(message, cause is null or { Error: SessionError.None } ? SessionError.TimedOut : cause.Error, cause);

    private BrokerTimeoutException OutcomeUnknown(BrokerException? cause) => TimedOut(
        cause switch
        {
            null => $"{failure}, or only the response was lost: check whether it was done",
            // The broker's message has the remedy.
            { Error: not SessionError.None, Reason: not "" } => $"{failure}, or that is not known yet: {cause.Reason}",
            _ => $"{failure}, or only the response was lost: check whether it was done. {cause.Message}",
        },
        cause);
}
