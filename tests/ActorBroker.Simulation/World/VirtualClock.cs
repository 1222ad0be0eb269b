namespace ActorBroker.Simulation.World;

/// <summary>Virtual time as a <see cref="TimeProvider"/>.</summary>
internal sealed class VirtualClock(Machine machine) : TimeProvider
{
    public override long TimestampFrequency => TimeSpan.TicksPerSecond;

    public override TimeZoneInfo LocalTimeZone => TimeZoneInfo.Utc;

    public override DateTimeOffset GetUtcNow() => VirtualWorld.Epoch + machine.World.Now + machine.ClockStep;

    public override long GetTimestamp() => machine.World.Now.Ticks;

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        var timer = new VirtualTimer(machine, () => callback(state));
        timer.Change(dueTime, period);
        return timer;
    }

    private sealed class VirtualTimer(Machine machine, Action act) : ITimer
    {
        private int _changes;
        private bool _isDisposed;

        public bool Change(TimeSpan dueTime, TimeSpan period)
        {
            var change = ++_changes;
            if (!_isDisposed && dueTime != Timeout.InfiniteTimeSpan)
            {
                machine.World.After(dueTime, machine, () =>
                {
                    if (change == _changes)
                    {
                        Change(period > TimeSpan.Zero ? period : Timeout.InfiniteTimeSpan, period);
                        act();
                    }
                });
            }

            return !_isDisposed;
        }

        public void Dispose()
        {
            _changes++;
            _isDisposed = true;
        }

        public ValueTask DisposeAsync()
        {
            Dispose();
            return default;
        }
    }
}
