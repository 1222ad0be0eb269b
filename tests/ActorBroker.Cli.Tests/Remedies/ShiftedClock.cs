namespace ActorBroker.Cli.Tests.Remedies;

/// <summary>The system's clock, plus a shift that a test sets instead of waiting. Its timers use real time.</summary>
internal sealed class ShiftedClock : TimeProvider
{
    private long _elapsedTicks;
    private long _errorTicks;

    /// <summary>Lets time pass.</summary>
    public void Skip(TimeSpan time) => Interlocked.Add(ref _elapsedTicks, time.Ticks);

    /// <summary>Makes only the time of day wrong.</summary>
    public void SetError(TimeSpan error) => Volatile.Write(ref _errorTicks, error.Ticks);

    public override DateTimeOffset GetUtcNow() =>
        base.GetUtcNow().AddTicks(Volatile.Read(ref _elapsedTicks) + Volatile.Read(ref _errorTicks));

    public override long GetTimestamp() =>
        base.GetTimestamp() + (Volatile.Read(ref _elapsedTicks) / TimeSpan.TicksPerSecond * TimestampFrequency);
}
