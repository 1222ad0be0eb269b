namespace ActorBroker.Client;

/// <summary>Exponential backoff: starts at <paramref name="Min"/> and doubles up to <paramref name="Max"/>.</summary>
public sealed record BackoffSettings(TimeSpan Min, TimeSpan Max)
{
    /// <summary>The next pause.</summary>
    /// <param name="previous">Zero when there was none.</param>
    public TimeSpan After(TimeSpan previous) => new ExponentialBackoff(Min, Max).After(previous);
}
