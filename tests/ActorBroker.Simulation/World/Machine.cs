using Akka.Actor;
using Akka.Actor.Internal;
using Akka.Actor.Setup;
using Akka.Configuration;

namespace ActorBroker.Simulation.World;

/// <summary>One process with its actor system. It stops abruptly, without notifying its actors.</summary>
internal sealed class Machine : Setup
{
    /// <summary>The flush time of a healthy disk.</summary>
    public static readonly TimeSpan FlushTimeUsual = TimeSpan.FromMilliseconds(5);

    private static readonly string[] DiskDispatchers =
    [
        "broker.io-dispatcher", "broker.flush-dispatcher", "broker.journal-dispatcher", "broker.metadata-io-dispatcher",
        "broker.disk-probe-dispatcher", "broker.shared-log-dispatcher",
    ];

    /// <summary>Akka passes no setup to schedulers and loggers, so they find their machine here.</summary>
    [ThreadStatic]
    private static Machine? _starting;
    private readonly TaskCompletionSource _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly List<Action> _held = [], _blocked = [];
    private Predicate<string>? _isBlocked;

    private Machine(VirtualWorld world, string name) => (World, Name, Clock) = (world, name, new VirtualClock(this));

    public static Machine Starting => _starting ?? throw new InvalidOperationException("No machine is being started.");

    /// <summary>What the running actor is handling; null outside an actor's turn.</summary>
    public static object? CurrentMessage => InternalCurrentActorCellKeeper.Current?.CurrentMessage;

    public VirtualWorld World { get; }

    public string Name { get; }

    public TimeProvider Clock { get; }

    /// <summary>How far its wall clock is ahead of the simulation's.</summary>
    public TimeSpan ClockStep { get; set; }

    public bool IsUp { get; private set; } = true;

    /// <summary>Completes when the process stops.</summary>
    public Task Ended => _ended.Task;

    /// <summary>Whether the process is frozen while time advances.</summary>
    public bool IsPaused { get; private set; }

    /// <summary>What the disk takes for a flush, at most.</summary>
    public TimeSpan FlushTimeMax { get; set; } = FlushTimeUsual;

    public ActorSystem System { get; private set; } = null!;

    /// <param name="provider">The actor ref provider; <c>local</c> disables remoting.</param>
    /// <param name="setups">Creates additional actor system setups from the machine's clock.</param>
    public static Machine Start(
        VirtualWorld world, string name, string systemName, Config config, string provider, Func<Machine, Setup[]> setups)
    {
        var machine = new Machine(world, name);
        _starting = machine;
        var settings = ConfigurationFactory.ParseString($"akka.actor.provider = \"{provider}\"").WithFallback(Runtime).WithFallback(config);
        RefuseThreads(settings);
        var setup = ActorSystemSetup.Create([BootstrapSetup.Create().WithConfig(settings), machine, .. setups(machine)]);
        machine.System = ActorSystem.Create(systemName, setup);
        _starting = null;
        return machine;
    }

    /// <summary>Stops the process for good.</summary>
    public void Stop()
    {
        IsUp = false;
        _ended.TrySetResult();
    }

    public void Pause() => IsPaused = true;

    /// <summary>Runs, in order, everything that became due during the pause.</summary>
    public void Resume()
    {
        IsPaused = false;
        _held.ForEach(act => World.After(TimeSpan.Zero, this, act));
        _held.Clear();
    }

    /// <summary>Defers an action until <see cref="Resume"/>.</summary>
    public void Hold(Action act) => _held.Add(act);

    /// <summary>Stops the dispatchers with these IDs, as threads stop in a disk call that does not return. Null releases them.</summary>
    public void Block(Predicate<string>? dispatchers)
    {
        _isBlocked = dispatchers;
        _blocked.ForEach(act => World.After(TimeSpan.Zero, this, act));
        _blocked.Clear();
    }

    public void HangDisk(bool onlyFlushes) =>
        Block(id => DiskDispatchers.Contains(id) || (!onlyFlushes && id.EndsWith("partition-dispatcher", StringComparison.Ordinal)));

    public bool IsBlocked(string dispatcher) => _isBlocked?.Invoke(dispatcher) == true;

    /// <summary>Defers an action until the next call of <see cref="Block"/>.</summary>
    public void HoldWhileBlocked(Action act) => _blocked.Add(act);

    private static string NameOf<T>() => $"{typeof(T).FullName}, {typeof(T).Assembly.GetName().Name}";

    /// <summary>Rejects broker dispatchers that <see cref="Runtime"/> does not override, because they would start real threads.</summary>
    private static void RefuseThreads(Config settings)
    {
        var real = settings.GetValue("broker")?.GetObject()?.Items.Keys
            .FirstOrDefault(
                name => name.EndsWith("-dispatcher", StringComparison.Ordinal)
                    && settings.GetString($"broker.{name}.type") != NameOf<VirtualDispatcherConfigurator>());
        if (real is not null)
        {
            throw new InvalidOperationException($"broker.{real} is not simulated: name it in {nameof(Machine)}.{nameof(Runtime)}.");
        }
    }

    private static string Dispatchers(string settings, params string[] paths) =>
        string.Join(
            '\n', paths.Select(
                path => $"{path} {{ type = \"{NameOf<VirtualDispatcherConfigurator>()}\", executor = \"\", throughput = 1{settings} }}"));

    /// <summary>Replaces all of Akka's threads and timers, and supervises the top-level actors as a node does.</summary>
    private static readonly Config Runtime = ConfigurationFactory.ParseString($$"""
        akka {
          actor.ask-timeout = infinite
          scheduler.implementation = "{{NameOf<VirtualScheduler>()}}"
          loggers = ["{{NameOf<TraceLogger>()}}"]
          stdout-logger-class = "{{NameOf<TraceLogger>()}}"
          loglevel = DEBUG
          stdout-loglevel = DEBUG
          log-dead-letters = off
          coordinated-shutdown { run-by-clr-shutdown-hook = off, exit-clr = off }
          persistence.journal-plugin-fallback.circuit-breaker.call-timeout = infinite
          persistence.snapshot-store-plugin-fallback.circuit-breaker.call-timeout = infinite
        }
        {{Storage.NodeGuardianStrategy.Setting}}
        broker.journal.circuit-breaker.call-timeout = infinite
        {{Dispatchers(
            "",
            "akka.actor.default-dispatcher",
            "akka.actor.internal-dispatcher",
            "akka.actor.default-blocking-io-dispatcher",
            "akka.actor.synchronized-dispatcher",
            "akka.actor.task-dispatcher",
            "akka.actor.default-fork-join-dispatcher",
            "akka.io.pinned-dispatcher",
            "akka.persistence.dispatchers.default-plugin-dispatcher",
            "akka.persistence.dispatchers.default-replay-dispatcher",
            "akka.persistence.dispatchers.default-stream-dispatcher",
            "broker.partition-dispatcher",
            "broker.internal-partition-dispatcher",
            "broker.session-dispatcher",
            "broker.peer-link-dispatcher",
            "broker.validation-dispatcher",
            "broker.control-dispatcher")}}
        {{Dispatchers(", waits-for-disk = on", DiskDispatchers)}}
        """);
}
