namespace ActorBroker.Client.Tests.Support;

/// <summary>The system's clock, except that the time of day moves only when a test advances it.</summary>
internal sealed class ManualWallClock : TimeProvider
{
    private long _ticks = DateTimeOffset.UtcNow.UtcTicks;

    public override DateTimeOffset GetUtcNow() => new(Interlocked.Read(ref _ticks), TimeSpan.Zero);

    public void Advance(TimeSpan time) => Interlocked.Add(ref _ticks, time.Ticks);
}
