using System.Collections.Concurrent;
using Akka.Actor;
using Akka.Configuration;
using Akka.Dispatch;
using Akka.Event;
using Microsoft.Extensions.Time.Testing;

namespace ActorBroker.Tests.Support;

/// <summary>Virtual time for actor systems on real threads. It advances in small steps, and only while no actor has work to do.</summary>
/// <remarks>A busy machine therefore slows the clock down with the actors, and causes no election or lost peer.</remarks>
internal sealed class AutoAdvancingTime : IDisposable
{
    /// <summary>Virtual time runs at most twice as fast as real time, so that a test acts within a small part of an election
    /// timeout.</summary>
    private static readonly TimeSpan Step = TimeSpan.FromMilliseconds(10), Pause = TimeSpan.FromMilliseconds(5);

    private static readonly string[] Dispatchers =
    [
        "akka.actor.default-dispatcher", "akka.actor.internal-dispatcher", "broker.control-dispatcher", "broker.io-dispatcher",
        "broker.journal-dispatcher", "broker.partition-dispatcher", "broker.internal-partition-dispatcher",
        "broker.session-dispatcher", "broker.peer-link-dispatcher", "broker.disk-probe-dispatcher", "broker.flush-dispatcher",
    ];

    /// <summary>Hands this instance to the scheduler that is being constructed, because an actor system cannot pass custom arguments to its
    /// scheduler.</summary>
    [ThreadStatic]
    private static AutoAdvancingTime? _starting;
    private readonly FakeTimeProvider _clock = new(TimeProvider.System.GetUtcNow());
    private readonly PeriodicTimer _ticker = new PeriodicTimer(Pause);
    private int _running;

    public AutoAdvancingTime() => _ = Task.Run(AdvanceAsync);

    public TimeProvider Clock => _clock;

    /// <summary>An actor system whose timers run on this time.</summary>
    public ActorSystem CreateSystem(string name, Config config)
    {
        var executors = Dispatchers.Select(
            path => $"{path} {{ type = Dispatcher, executor = \"{typeof(Executors).AssemblyQualifiedName}\" }}");
        var schedulerConfig =
            $"akka.scheduler.implementation = \"{typeof(Scheduler).AssemblyQualifiedName}\"\n{string.Join('\n', executors)}";
        _starting = this;
        return ActorSystem.Create(name, ConfigurationFactory.ParseString(schedulerConfig).WithFallback(config));
    }

    public void Dispose() => _ticker.Dispose();

    private async Task AdvanceAsync()
    {
        while (await _ticker.WaitForNextTickAsync())
        {
            if (Volatile.Read(ref _running) == 0)
            {
                _clock.Advance(Step);
            }
        }
    }

    internal sealed class Executors(Config config, IDispatcherPrerequisites prerequisites)
        : ExecutorServiceConfigurator(config, prerequisites)
    {
        public override ExecutorService Produce(string id) => new Executor(id, ((Scheduler)Prerequisites.Scheduler).Time);
    }

    internal sealed class Scheduler(Config config, ILoggingAdapter log) : SchedulerBase(config, log), IDisposable
    {
        private readonly long _startedAt = _starting!.Clock.GetTimestamp();

        /// <summary>Keeps the timers alive, because a fake timer stops when it is garbage-collected.</summary>
        private readonly ConcurrentBag<ITimer> _timers = [];

        public AutoAdvancingTime Time { get; } = _starting!;

        public override TimeSpan MonotonicClock => Time.Clock.GetElapsedTime(_startedAt);

        public override TimeSpan HighResMonotonicClock => MonotonicClock;

        protected override DateTimeOffset TimeNow => Time.Clock.GetUtcNow();

        public void Dispose() => Array.ForEach([.. _timers], timer => timer.Dispose());

        protected override void InternalScheduleTellOnce(
            TimeSpan delay, ICanTell receiver, object message, IActorRef sender, ICancelable cancelable) =>
            InternalScheduleOnce(delay, () => receiver.Tell(message, sender), cancelable);

        protected override void InternalScheduleTellRepeatedly(
            TimeSpan initialDelay, TimeSpan interval, ICanTell receiver, object message, IActorRef sender, ICancelable cancelable) =>
            InternalScheduleRepeatedly(initialDelay, interval, () => receiver.Tell(message, sender), cancelable);

        protected override void InternalScheduleOnce(TimeSpan delay, Action action, ICancelable cancelable) =>
            InternalScheduleRepeatedly(delay, Timeout.InfiniteTimeSpan, action, cancelable);

        protected override void InternalScheduleOnce(TimeSpan delay, IRunnable action, ICancelable cancelable) =>
            InternalScheduleOnce(delay, action.Run, cancelable);

        protected override void InternalScheduleRepeatedly(
            TimeSpan initialDelay, TimeSpan interval, IRunnable action, ICancelable cancelable) =>
            InternalScheduleRepeatedly(initialDelay, interval, action.Run, cancelable);

        /// <remarks>The first delay is at least one step, because a fake timer that is due at once would run on the caller's
        /// thread.</remarks>
        protected override void InternalScheduleRepeatedly(
            TimeSpan initialDelay, TimeSpan interval, Action action, ICancelable cancelable) =>
            _timers.Add(Time.Clock.CreateTimer(_ => Run(action, cancelable), null, initialDelay > Step ? initialDelay : Step, interval));

        private static void Run(Action action, ICancelable? cancelable)
        {
            if (cancelable is not { IsCancellationRequested: true })
            {
                action();
            }
        }
    }

    private sealed class Executor(string id, AutoAdvancingTime time) : ExecutorService(id)
    {
        public override void Execute(IRunnable run)
        {
            Interlocked.Increment(ref time._running);
            ThreadPool.UnsafeQueueUserWorkItem(Run, run, preferLocal: false);
        }

        public override void Shutdown()
        {
        }

        private void Run(IRunnable run)
        {
            try
            {
                run.Run();
            }
            finally
            {
                Interlocked.Decrement(ref time._running);
            }
        }
    }
}
