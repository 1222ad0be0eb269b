namespace ActorBroker.Streams;

/// <summary>Time windows of a fixed size.</summary>
/// <param name="Every">The advance between window starts; zero for sliding windows.</param>
public sealed record TimeWindow(TimeSpan Size, TimeSpan Every)
{
    private static readonly TimeSpan Shortest = TimeSpan.FromMilliseconds(1);

    /// <summary>A sanity limit of 100 years.</summary>
    private static readonly TimeSpan Longest = TimeSpan.FromDays(36_500);

    /// <summary>How long after its end a window still accepts late events.</summary>
    public TimeSpan GracePeriod { get; private init; }

    internal bool IsSliding => Every == TimeSpan.Zero;

    internal long SizeMs => (long)Size.TotalMilliseconds;

    internal long EveryMs => (long)Every.TotalMilliseconds;

    internal long GraceMs => (long)GracePeriod.TotalMilliseconds;

    /// <inheritdoc cref="GracePeriod"/>
    public TimeWindow Grace(TimeSpan period)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(period, TimeSpan.Zero);
        return this with { GracePeriod = period };
    }

    internal static TimeWindow Of(TimeSpan size, TimeSpan every)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(every, Shortest);
        return Checked(size, every);
    }

    internal static TimeWindow Checked(TimeSpan size, TimeSpan every)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(size, Shortest);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(size, Longest);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(every, size);
        return new TimeWindow(size, every);
    }
}

/// <summary>Adjacent windows that do not overlap: each event is in exactly one.</summary>
public static class Tumbling
{
    public static TimeWindow Of(TimeSpan size) => TimeWindow.Of(size, size);
}

/// <summary>Windows that overlap: each event is in several.</summary>
public static class Hopping
{
    public static TimeWindow Of(TimeSpan size, TimeSpan every) => TimeWindow.Of(size, every);
}

/// <summary>One window per event, ending at its timestamp, as in "the last ten minutes". An out-of-order event also updates the windows of
/// the events shortly after it.</summary>
/// <remarks>All events of a window are stored, and each result is recomputed from them. This suits hundreds of events per key and window,
/// not millions.</remarks>
public static class Sliding
{
    /// <param name="size">The length of a window. Both ends are inclusive.</param>
    public static TimeWindow Of(TimeSpan size) => TimeWindow.Checked(size, TimeSpan.Zero);
}

/// <summary>When a window emits its result.</summary>
public enum Emit
{
    /// <summary>After each event, with the result so far.</summary>
    OnUpdate,

    /// <summary>Once, when the window and its grace period have ended.</summary>
    OnClose,
}
