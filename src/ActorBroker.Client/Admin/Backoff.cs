namespace ActorBroker.Client;

/// <summary>Exponential backoff between attempts, within a time budget.</summary>
/// <param name="budget">The total time for all attempts, or <see cref="Timeout.InfiniteTimeSpan"/>.</param>
internal sealed class Backoff(TimeProvider clock, TimeSpan budget)
{
    private static readonly ExponentialBackoff Pauses = new(TimeSpan.FromMilliseconds(20), TimeSpan.FromSeconds(1));
    private readonly long _started = clock.GetTimestamp();
    private TimeSpan _next = Pauses.Min;

    /// <summary>False when the budget is used up and the caller should give up.</summary>
    public async Task<bool> WaitAsync(CancellationToken cancellationToken)
    {
        if (budget != Timeout.InfiniteTimeSpan && clock.GetElapsedTime(_started) + _next > budget) return false;
        await Task.Delay(_next, clock, cancellationToken);
        _next = Pauses.After(_next);
        return true;
    }
}
