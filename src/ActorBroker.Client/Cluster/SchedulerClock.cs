using Akka.Actor;
using Akka.Event;

namespace ActorBroker.Client.Cluster;

/// <summary>Timestamps and one-shot timers from an actor system's scheduler. Requests then keep the same time as the actors that send them,
/// even if an application's test has stopped the clock that dates its records.</summary>
/// <param name="runner">Receives <see cref="TimerTick"/>, so that no callback delays the scheduler's thread.</param>
internal sealed class SchedulerClock(IScheduler scheduler, IActorRef runner) : TimeProvider
{
    public override long TimestampFrequency => TimeSpan.TicksPerSecond;

    public override long GetTimestamp() => scheduler.MonotonicClock.Ticks;

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
        new OneShotTimer(scheduler.ScheduleTellOnceCancelable(dueTime, runner, new TimerTick(callback, state), ActorRefs.NoSender));

    internal sealed record TimerTick(TimerCallback Callback, object? State) : IClusterMessage, IDeadLetterSuppression;

    private sealed class OneShotTimer(ICancelable scheduled) : ITimer
    {
        public bool Change(TimeSpan dueTime, TimeSpan period) => throw new NotSupportedException("The timer cannot be rescheduled.");

        public void Dispose() => scheduled.Cancel();

        public ValueTask DisposeAsync()
        {
            Dispose();
            return default;
        }
    }
}
