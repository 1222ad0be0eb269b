namespace ActorBroker.Client;

/// <summary>When offsets are committed.</summary>
public sealed record CommitMode
{
    private CommitMode(TimeSpan? interval) => Interval = interval;

    /// <summary>Only explicit commits.</summary>
    public static CommitMode Manual { get; } = new((TimeSpan?)null);

    /// <summary>Null for manual commits.</summary>
    public TimeSpan? Interval { get; }

    /// <summary>Commits at this interval, on revocation and on disposal.</summary>
    public static CommitMode Periodic(TimeSpan interval)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(interval, TimeSpan.FromMilliseconds(1));
        return new CommitMode(interval);
    }
}
