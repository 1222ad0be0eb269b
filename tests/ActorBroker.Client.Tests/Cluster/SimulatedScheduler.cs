using Akka.Actor;
using Akka.Configuration;
using Akka.Event;
using Akka.TestKit;

namespace ActorBroker.Client.Tests.Cluster;

/// <summary>The test kit's scheduler, whose time passes by <see cref="TestScheduler.Advance"/> alone; here, its monotonic clock as
/// well.</summary>
public sealed class SimulatedScheduler : TestScheduler, IScheduler
{
    private readonly DateTimeOffset _start;

    public SimulatedScheduler(Config config, ILoggingAdapter log)
        : base(config, log) => _start = Now;

    /// <summary>Since the system was made.</summary>
    public TimeSpan Elapsed => Now - _start;

    TimeSpan ITimeProvider.MonotonicClock => Elapsed;

    TimeSpan ITimeProvider.HighResMonotonicClock => Elapsed;
}
