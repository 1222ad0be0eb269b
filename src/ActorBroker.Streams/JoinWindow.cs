namespace ActorBroker.Streams;

/// <summary>The time window of a stream-stream join.</summary>
/// <param name="Size">Maximum time between two joined events, in either order.</param>
public sealed record JoinWindow(TimeSpan Size)
{
    /// <summary>Extra time to wait for late events.</summary>
    public TimeSpan GracePeriod { get; private init; }

    internal long WithinMs => (long)Size.TotalMilliseconds;

    internal long GraceMs => (long)GracePeriod.TotalMilliseconds;

    /// <inheritdoc cref="GracePeriod"/>
    public JoinWindow Grace(TimeSpan period)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(period, TimeSpan.Zero);
        return this with { GracePeriod = period };
    }
}

/// <summary>Creates join windows.</summary>
public static class Within
{
    /// <inheritdoc cref="JoinWindow(TimeSpan)" path="/param"/>
    public static JoinWindow Of(TimeSpan size)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(size, TimeSpan.Zero);
        return new JoinWindow(size);
    }
}
