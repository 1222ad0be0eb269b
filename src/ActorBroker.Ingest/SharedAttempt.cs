namespace ActorBroker.Ingest;

/// <summary>Lets all requests share one run of a slow step, such as the registration of a schema.</summary>
/// <remarks>Thread-safe.</remarks>
internal sealed class SharedAttempt(Func<Task> run, TimeProvider clock)
{
    private Attempt? _latest;

    /// <summary>Returns the latest run, or starts another if that one has ended and is older than <paramref name="ageMax"/>.</summary>
    public Task Current(TimeSpan ageMax)
    {
        var latest = Volatile.Read(ref _latest);
        if (latest is null || (latest.Run.Value.IsCompleted && clock.GetElapsedTime(latest.StartedAt) >= ageMax))
        {
            Interlocked.CompareExchange(ref _latest, new(new(RunAsync), clock.GetTimestamp()), latest);
        }

        return _latest!.Run.Value;
    }

    /// <summary>Returns at once, because other requests block on the <see cref="Lazy{T}"/> until then.</summary>
    private async Task RunAsync()
    {
        await Task.Yield();
        await run().ConfigureAwait(false);
    }

    private sealed record Attempt(Lazy<Task> Run, long StartedAt);
}
