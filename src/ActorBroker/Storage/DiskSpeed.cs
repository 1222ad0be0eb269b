namespace ActorBroker.Storage;

/// <summary>Collects how long replicas wait for this node's disk, and publishes whether it is slow.</summary>
/// <remarks>Any thread. Replicas measure, and <c>DiskSpeedActor</c> compares the results with those of the other nodes.</remarks>
internal sealed class DiskSpeed
{
    private const long NoSample = -1;

    private long _writeTicks = NoSample;
    private long _flushTicks = NoSample;
    private string? _problem;
    private string? _hang;

    /// <summary>Why this node gives up its leaderships; null while its disk is as fast as the others.</summary>
    public string? Problem
    {
        get => Volatile.Read(ref _problem);
        set => Volatile.Write(ref _problem, value);
    }

    /// <summary>Names the disk while it does not respond at all; otherwise null.</summary>
    public string? Hang
    {
        get => Volatile.Read(ref _hang);
        set => Volatile.Write(ref _hang, value);
    }

    public void OnWrite(TimeSpan duration) => UpdateMax(ref _writeTicks, duration.Ticks);

    /// <summary>Only for a flush that an acknowledgement waits for.</summary>
    public void OnFlush(TimeSpan duration) => UpdateMax(ref _flushTicks, duration.Ticks);

    /// <summary>The longest write and flush since the last call; null where there was none.</summary>
    public (TimeSpan? Write, TimeSpan? Flush) TakeLongest() => (Take(ref _writeTicks), Take(ref _flushTicks));

    private static void UpdateMax(ref long longest, long ticks)
    {
        for (var seen = Volatile.Read(ref longest); ticks > seen; seen = Volatile.Read(ref longest))
        {
            Interlocked.CompareExchange(ref longest, ticks, seen);
        }
    }

    private static TimeSpan? Take(ref long longest) =>
        Interlocked.Exchange(ref longest, NoSample) is var ticks and not NoSample ? TimeSpan.FromTicks(ticks) : null;
}
