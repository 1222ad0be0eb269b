namespace ActorBroker.MultiNode.Roles;

/// <summary>A wall clock that a test can step, as on a machine that lost its time server.</summary>
/// <remarks>Thread-safe.</remarks>
internal sealed class SteppedClock : TimeProvider
{
    private long _stepTicks;

    /// <summary>The offset from real time.</summary>
    public TimeSpan Step
    {
        get => TimeSpan.FromTicks(Volatile.Read(ref _stepTicks));
        set => Volatile.Write(ref _stepTicks, value.Ticks);
    }

    public override DateTimeOffset GetUtcNow() => base.GetUtcNow() + Step;

    /// <summary>Constant, because durations use the real clock; see <see cref="BrokerNodeOptions.Clock"/>.</summary>
    public override long GetTimestamp() => 0;
}
