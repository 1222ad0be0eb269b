namespace ActorBroker.Streams;

/// <summary>Windows of time that all have the same size.</summary>
/// <param name="Every">The advance between window starts; zero for sliding windows.</param>
public sealed record TimeWindow(TimeSpan Size, TimeSpan Every)
{
    private static readonly TimeSpan Shortest = TimeSpan.FromMilliseconds(1);

    /// <summary>Nobody waits for the result of a longer one.</summary>
    private static readonly TimeSpan Longest = TimeSpan.FromDays(36_500);

    /// <summary>How long after its end a window takes events that come late.</summary>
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

/// <summary>Windows that follow each other: each event is in one.</summary>
public static class Tumbling
{
    public static TimeWindow Of(TimeSpan size) => TimeWindow.Of(size, size);
}

/// <summary>Windows that overlap: each event is in several.</summary>
public static class Hopping
{
    public static TimeWindow Of(TimeSpan size, TimeSpan every) => TimeWindow.Of(size, every);
}

/// <summary>One window for each event, which ends with it: "in the last ten minutes", at any time. An event that comes late changes the windows of those that happened soon after it.</summary>
/// <remarks>All events of a window are kept, and its result is made anew from them: for keys with some hundred events in a window, and not for millions.</remarks>
public static class Sliding
{
    /// <param name="size">From the first event of a window to the last one, both of which are in it.</param>
    public static TimeWindow Of(TimeSpan size) => TimeWindow.Checked(size, TimeSpan.Zero);
}

/// <summary>When a window emits its result.</summary>
public enum Emit
{
    /// <summary>With each event: the result so far.</summary>
    OnUpdate,

    /// <summary>Once, when its time and its grace period are over.</summary>
    OnClose,
}
