using Akka.Dispatch;

namespace ActorBroker.Simulation.World;

/// <summary>The deterministic scheduler: one thread, a queue of runnable mailboxes, and a queue of timers. The seed determines which
/// mailbox runs next.</summary>
/// <remarks>The loop is itself a work item of the thread pool, which has one thread. Whatever Akka, the client or .NET gives to the pool
/// (continuations of tasks, mostly) runs between two steps, in an order that depends on nothing else.</remarks>
internal sealed class VirtualWorld(int seed, Trace trace) : IThreadPoolWorkItem
{
    public static readonly DateTimeOffset Epoch = new(2030, 1, 1, 0, 0, 0, TimeSpan.Zero);

    /// <summary>Once in this many steps, time advances although work is pending. This simulates a slow machine, whose timeouts race with
    /// its actors.</summary>
    private const int LagOneIn = 32;
    private static readonly TimeSpan LagMax = TimeSpan.FromMilliseconds(1);

    private readonly PriorityQueue<(Machine? Machine, Action Act), (TimeSpan At, long Number)> _later = new();
    private readonly List<(IRunnable Mailbox, Machine Machine, string Name)> _ready = [];
    private readonly int _seed = seed;
    private long _scheduled;
    private string _last = "";
    private Action? _start;

    public int Seed => _seed;
    private Action? _end;
    private Exception? _failure;
    private string? _firstBug;
    private int _thread;

    public Random Random { get; } = new(seed);

    public Trace Trace => trace;

    /// <summary>Since <see cref="Epoch"/>.</summary>
    public TimeSpan Now { get; private set; }

    public Coverage Coverage { get; } = new();

    /// <summary>The factor by which the workloads' pauses (<see cref="Think"/>) are lengthened.</summary>
    public int Slowdown { get; set; } = 1;

    public long Steps { get; private set; }

    /// <summary>Rewrites a message before delivery. Null drops it.</summary>
    public Func<object, object?> Intercept { get; set; } = message => message;

    /// <summary>Sees every message, with the path of its recipient.</summary>
    public Action<string, object>? Observe { get; set; }

    /// <summary>Sees the bytes that each turn of an actor has allocated, with its path.</summary>
    public Action<string, long>? ObserveAllocation { get; set; }

    /// <summary>Whether the run has ended.</summary>
    public bool IsOver { get; set; }

    /// <summary>Adds an event to the trace.</summary>
    public void AddTrace(string source, string what, object? detail = null) => trace.Add(Now.Ticks, source, what, detail);

    /// <summary>Makes the run fail when it ends. Later bugs often follow from the first, so only that one is reported.</summary>
    public void ReportBug(string what) => _firstBug ??= what;

    /// <param name="machine">The action runs only if this process is still up. Null runs it unconditionally.</param>
    public void After(TimeSpan delay, Machine? machine, Action act) =>
        _later.Enqueue((machine, act), (Now + (delay > TimeSpan.Zero ? delay : TimeSpan.Zero), _scheduled++));

    /// <summary>Completes after this much virtual time.</summary>
    public Task Pause(TimeSpan time)
    {
        var over = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        After(time, null, over.SetResult);
        return over.Task;
    }

    /// <summary>A workload's random pause between two operations.</summary>
    public Task Think(TimeSpan longest) => Pause(UpTo(longest) * Slowdown);

    /// <summary>A random duration from zero to <paramref name="longest"/>.</summary>
    public TimeSpan UpTo(TimeSpan longest) => TimeSpan.FromTicks(Random.NextInt64(longest.Ticks + 1));

    public void Ready(IRunnable mailbox, Machine machine, string name)
    {
        if (Environment.CurrentManagedThreadId != _thread)
        {
            throw new InvalidOperationException($"{name} received a message from outside the simulation thread.");
        }

        _ready.Add((mailbox, machine, name));
    }

    /// <summary>Runs until the scenario has ended.</summary>
    /// <param name="problems">Gets what the scenario throws, and the first bug that a node logs.</param>
    /// <param name="timeout">The wall-clock timeout, after which the code that blocks the only thread is reported.</param>
    public void Run(Func<Task> scenario, ICollection<string> problems, TimeSpan timeout)
    {
        using var ended = new ManualResetEventSlim();
        (_start, _end) = (() => _ = PlayAsync(scenario, problems), ended.Set);
        ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);
        if (!ended.Wait(timeout))
        {
            throw new TimeoutException(
                $"No end after {timeout}, {Steps} steps and {Now} of virtual time. The last to run was {_last}: does it block?");
        }

        if (_failure is not null)
        {
            throw new InvalidOperationException(
                $"The simulation failed after {Steps} steps, at {Now}; the last to run was {_last}.", _failure);
        }
    }

    void IThreadPoolWorkItem.Execute()
    {
        try
        {
            _thread = Environment.CurrentManagedThreadId;
            var start = _start;
            _start = null;
            start?.Invoke();
            while (!IsOver)
            {
                if (ThreadPool.PendingWorkItemCount > 0)
                {
                    ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);
                    return;
                }

                Step();
                if (Timer.ActiveCount > 0)
                {
                    throw new InvalidOperationException(
                        "A timer of the real clock was started: use the TimeProvider, or the actor system's scheduler.");
                }
            }
        }
        catch (Exception failure)
        {
            // Run rethrows this failure on the caller's thread.
            _failure = failure;
        }

        _end!();
    }

    private async Task PlayAsync(Func<Task> scenario, ICollection<string> problems)
    {
        RuntimeState.Reset(_seed);
        try
        {
            await scenario();
        }
        catch (Exception failure)
        {
            // Scenarios catch the errors that they expect, so any other exception is a violation.
            problems.Add(failure.ToString());
        }

        if (_firstBug is not null) problems.Add(_firstBug);
        IsOver = true;
    }

    private void Step()
    {
        Steps++;
        if (_ready.Count > 0 && !(_later.TryPeek(out _, out var next) && next.At - Now <= LagMax && Random.Next(LagOneIn) == 0))
        {
            var chosen = Random.Next(_ready.Count);
            var (mailbox, machine, name) = _ready[chosen];
            _ready[chosen] = _ready[^1];
            _ready.RemoveAt(_ready.Count - 1);
            if (machine.IsPaused)
            {
                machine.Hold(() => Ready(mailbox, machine, name));
            }
            else if (machine.IsUp)
            {
                _last = name;
                AddTrace(machine.Name, name);
                var allocated = GC.GetAllocatedBytesForCurrentThread();
                mailbox.Run();
                ObserveAllocation?.Invoke(name, GC.GetAllocatedBytesForCurrentThread() - allocated);
            }

            return;
        }

        if (!_later.TryDequeue(out var due, out var key))
        {
            throw new InvalidOperationException("The simulation has no pending events.");
        }

        Now = key.At;
        RuntimeState.SetAkkaClock(Now);
        if (due.Machine is { IsPaused: true } paused)
        {
            paused.Hold(due.Act);
        }
        else if (due.Machine is not { IsUp: false })
        {
            due.Act();
        }
    }
}
