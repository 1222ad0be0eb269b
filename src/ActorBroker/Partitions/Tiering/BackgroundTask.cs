using ActorBroker.Limits;
using Akka.Actor;
using Akka.Event;

namespace ActorBroker.Partitions.Tiering;

/// <summary>One kind of a leader's work on the object store: at most one run at a time, with a backoff after failures.</summary>
/// <remarks>Owner: the partition's actor, which gets a <see cref="TierTick"/> when a run has ended.</remarks>
internal sealed class BackgroundTask<T>(string what, IPartitionView actor)
    where T : class
{
    private static readonly ExponentialBackoff Pauses = new(TimeSpan.FromMilliseconds(250), TimeSpan.FromSeconds(8));

    private Task<(T? Value, Exception? Failure)>? _run;
    private long _failedAt;
    private int _failures;

    public bool IsRunning => _run is not null;

    /// <summary>Why the last run failed; null if it did not.</summary>
    public string? Error { get; private set; }

    public bool MayStart => _run is null && (_failures == 0
        || actor.PartitionContext.Storage.Clock.GetElapsedTime(_failedAt) >= Pauses.Doubled(_failures));

    public void Start(Task<T> work)
    {
        _run = CatchAsync(work);
        _ = _run.PipeTo(actor.ActorContext.Self, success: static _ => TierTick.Instance);
    }

    /// <summary>The work is no longer needed, so its last failure no longer matters.</summary>
    public void Reset() => (Error, _failures) = (null, 0);

    /// <param name="value">Null if the run has failed.</param>
    /// <returns>Whether a run has ended.</returns>
    public bool TryFinish(out T? value)
    {
        value = null;
        if (_run is not { IsCompleted: true })
        {
            return false;
        }

        (value, var failure) = _run.Result;
        (_run, Error, _failures) = (null, failure?.Message, failure is null ? 0 : _failures + 1);
        _failedAt = actor.PartitionContext.Storage.Clock.GetTimestamp();
        if (failure is not null && actor.PartitionContext.Tiering.Warnings.TryPass(out var suppressed))
        {
            actor.Logger.Log(failure is IOException ? LogLevel.WarningLevel : LogLevel.ErrorLevel, failure is IOException ? null : failure,
                "{0}: {1} the object store failed, will retry: {2}{3}", actor.PartitionContext.Name, what, failure.Message,
                LogRateLimiter.SuppressedSuffix(suppressed));
        }

        return true;
    }

    private static async Task<(T?, Exception?)> CatchAsync(Task<T> work)
    {
        try
        {
            return (await work, null);
        }
        catch (Exception failure)
        {
            return (null, failure);
        }
    }
}

/// <summary>Time has passed, or background work of the remote tier has ended.</summary>
internal sealed record TierTick : IDeadLetterSuppression
{
    public static readonly TierTick Instance = new();
}
