namespace ActorBroker.Log;

/// <summary>A <see cref="TimeProvider"/> that distinguishes the time for new timestamps from the time by which data may be
/// deleted.</summary>
internal interface IRetentionClock
{
    /// <summary>Reads both times at once. Any thread; allocates nothing.</summary>
    RetentionTime GetRetentionTime();
}

/// <summary>The times that retention, compaction and expiry use, in milliseconds since 1970.</summary>
/// <param name="NowMs">The best estimate of the time of day. New timestamps get it.</param>
/// <param name="DeletionMs">A time that has certainly passed, at most <paramref name="NowMs"/>. Every deletion measures age
/// with it.</param>
/// <param name="FileTimeMinMs">A lower bound for file modification times. The machine's clock was behind until then, so a file with an
/// earlier time may have been written this late.</param>
internal readonly record struct RetentionTime(long NowMs, long DeletionMs, long FileTimeMinMs)
{
    /// <summary>A timestamp that is further ahead is wrong. It is the default of <c>message.timestamp.after.max.ms</c>.</summary>
    public const long AheadMaxMs = TimeSpan.MillisecondsPerHour;

    /// <summary>Reads a clock. One that is no <see cref="IRetentionClock"/> is trusted.</summary>
    public static RetentionTime Of(TimeProvider clock)
    {
        ArgumentNullException.ThrowIfNull(clock);
        if (clock is IRetentionClock guarded) return guarded.GetRetentionTime();
        var nowMs = clock.GetUtcNow().ToUnixTimeMilliseconds();
        return new RetentionTime(nowMs, nowMs, 0);
    }

    /// <summary>Whether a timestamp is too far ahead to tell the age of its record.</summary>
    public bool IsFuture(long timestampMs) => timestampMs > NowMs + AheadMaxMs;
}
