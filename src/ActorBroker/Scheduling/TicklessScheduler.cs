using System.Diagnostics;
using Akka.Actor;
using Akka.Configuration;
using Akka.Dispatch;
using Akka.Event;

namespace ActorBroker.Scheduling;

#pragma warning disable RS0030 // implements the scheduler, which the simulation replaces

/// <summary>Runs timers on one thread that sleeps until the next is due. Named in reference.conf.</summary>
/// <remarks>Akka's scheduler wakes the thread pool on every tick, which is most of an idle node's CPU time. As there, timers are rounded
/// up to <c>akka.scheduler.tick-duration</c>, and an interval counts from the previous run.</remarks>
internal sealed class TicklessScheduler : SchedulerBase, IDateTimeOffsetNowTimeProvider, IDisposable
{
    private const int PurgeCountMin = 256;

    private readonly object _gate = new();
    private readonly long _tickTicks;
    private PriorityQueue<Entry, (long Due, long Number)> _timers = new();
    private int _purgeCount = PurgeCountMin;
    private long _scheduled;
    private bool _isStopped;

    public TicklessScheduler(Config config, ILoggingAdapter log)
        : base(config, log)
    {
        _tickTicks = Math.Max(config.GetTimeSpan("akka.scheduler.tick-duration").Ticks, TimeSpan.TicksPerMillisecond);
        new Thread(RunTimers) { IsBackground = true, Name = "scheduler" }.UnsafeStart();
    }

    public override TimeSpan MonotonicClock => HighResMonotonicClock;

    public override TimeSpan HighResMonotonicClock => Stopwatch.GetElapsedTime(0);

    protected override DateTimeOffset TimeNow => DateTimeOffset.UtcNow;

    /// <summary>Pending single actions run now, because Akka shuts its dispatchers down with them.</summary>
    public void Dispose()
    {
        Entry[] pending;
        lock (_gate)
        {
            pending = [.. _timers.UnorderedItems.Select(timer => timer.Element).Where(timer => timer.RunsAtShutdown)];
            _timers.Clear();
            _isStopped = true;
            Monitor.Pulse(_gate);
        }

        Array.ForEach(pending, Run);
    }

    protected override void InternalScheduleTellOnce(
        TimeSpan delay, ICanTell receiver, object message, IActorRef sender, ICancelable cancelable) =>
        Add(delay, new Entry(() => receiver.Tell(message, sender), cancelable));

    protected override void InternalScheduleTellRepeatedly(
        TimeSpan initialDelay, TimeSpan interval, ICanTell receiver, object message, IActorRef sender, ICancelable cancelable) =>
        Add(initialDelay, new Entry(() => receiver.Tell(message, sender), cancelable, interval));

    protected override void InternalScheduleOnce(TimeSpan delay, Action action, ICancelable cancelable) =>
        Add(delay, new Entry(action, cancelable, RunsAtShutdown: true));

    protected override void InternalScheduleOnce(TimeSpan delay, IRunnable action, ICancelable cancelable) =>
        InternalScheduleOnce(delay, action.Run, cancelable);

    protected override void InternalScheduleRepeatedly(TimeSpan initialDelay, TimeSpan interval, Action action, ICancelable cancelable) =>
        Add(initialDelay, new Entry(action, cancelable, interval));

    protected override void InternalScheduleRepeatedly(
        TimeSpan initialDelay, TimeSpan interval, IRunnable action, ICancelable cancelable) =>
        InternalScheduleRepeatedly(initialDelay, interval, action.Run, cancelable);

    private void Add(TimeSpan delay, Entry timer)
    {
        var due = (((HighResMonotonicClock.Ticks + Math.Min(delay.Ticks, long.MaxValue / 2)) / _tickTicks) + 1) * _tickTicks;
        lock (_gate)
        {
            if (_isStopped)
            {
                throw new SchedulerException("the actor system has terminated");
            }

            if (_timers.Count >= _purgeCount)
            {
                _timers = new(_timers.UnorderedItems.Where(each => !each.Element.IsCancelled));
                _purgeCount = Math.Max(PurgeCountMin, 2 * _timers.Count);
            }

            if (!_timers.TryPeek(out _, out var next) || due < next.Due)
            {
                Monitor.Pulse(_gate);
            }

            _timers.Enqueue(timer, (due, _scheduled++));
        }
    }

    private void RunTimers()
    {
        while (WaitForNext() is { } timer)
        {
            Run(timer);
        }
    }

    private Entry? WaitForNext()
    {
        lock (_gate)
        {
            while (!_isStopped)
            {
                var ticksLeft = _timers.TryPeek(out var timer, out var next) ? next.Due - HighResMonotonicClock.Ticks : long.MaxValue;
                if (ticksLeft <= 0 || timer is { IsCancelled: true })
                {
                    return _timers.Dequeue();
                }

                Monitor.Wait(_gate, int.CreateSaturating((ticksLeft / TimeSpan.TicksPerMillisecond) + 1));
            }

            return null;
        }
    }

    private void Run(Entry timer)
    {
        if (timer.IsCancelled)
        {
            return;
        }

        try
        {
            timer.Action();
            if (timer.Interval is { } interval)
            {
                Add(interval, timer);
            }
        }
        catch (SchedulerException)
        {
            // The actor system has terminated meanwhile.
        }
        catch (Exception cause) when (cause is not OutOfMemoryException)
        {
            Log.Error(cause, "A timer failed and will not run again");
        }
    }

    private sealed record Entry(Action Action, ICancelable? Cancelable, TimeSpan? Interval = null, bool RunsAtShutdown = false)
    {
        public bool IsCancelled => Cancelable is { IsCancellationRequested: true };
    }
}
