namespace ActorBroker;

/// <summary>A delay that begins at <paramref name="Min"/> and doubles up to <paramref name="Max"/>.</summary>
internal readonly record struct ExponentialBackoff(TimeSpan Min, TimeSpan Max)
{
    /// <summary>The delay that follows another one.</summary>
    /// <param name="delay">Zero if there was none.</param>
    public TimeSpan After(TimeSpan delay) => delay <= TimeSpan.Zero ? Min : delay < Max / 2 ? delay * 2 : Max;

    /// <summary><see cref="Min"/>, doubled this many times.</summary>
    public TimeSpan Doubled(int times) => TimeSpan.FromTicks((long)Math.Min(Math.ScaleB(Min.Ticks, times), Max.Ticks));
}
