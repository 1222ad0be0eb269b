using System.Collections.Concurrent;
using System.Net.Sockets;
using Akka.Dispatch;

namespace ActorBroker.Scheduling;

#pragma warning disable RS0030 // implements dispatchers, which the simulation replaces

/// <summary>A thread that waits for sockets, and then runs the mailboxes that their requests reach, without waking another
/// thread.</summary>
/// <remarks>A round runs the mailboxes in FIFO order: all client sessions, then their partitions, then the responses, and the peer links
/// last. Each stage thus finds its code in the cache, and a link sends once per round. A mailbox may block: see
/// <see cref="ReplaceThreadIfStalled"/>.</remarks>
/// <param name="tryBeginRound">Whether the watchdog runs. Otherwise the thread pool gets all mailboxes.</param>
internal sealed class EventLoop(Epoll epoll, Func<bool> tryBeginRound)
{
    private const int EventsPerRound = 64;

    /// <summary>A round may last for so many ticks of the watchdog while its thread is runnable. That thread mostly waits for a core, and
    /// the thread pool would need more CPU time for the same work.</summary>
    private const int RunnableTicksMax = 4;

    /// <summary>One in this many mailboxes goes to the thread pool's shared queue. A pool thread empties its own queue first, so a busy
    /// session could otherwise keep peer links waiting in the shared queue.</summary>
    private const int LocalRunMax = 32;

    [ThreadStatic]
    private static uint _pooled;

    /// <summary>The loop that takes what this thread schedules.</summary>
    [ThreadStatic]
    private static EventLoop? _current;

    [ThreadStatic]
    private static EventLoopGroup? _postsTo;

    /// <summary>The loops that this thread has posted to in <see cref="PostTogether"/>.</summary>
    [ThreadStatic]
    private static List<EventLoop>? _toWake;

    [ThreadStatic]
    private static bool _postsTogether;

    private readonly ConcurrentDictionary<long, SocketReadiness> _sockets = new();
    private readonly ConcurrentQueue<Work> _ready = new();
    private readonly ConcurrentQueue<Work> _last = new();
    private readonly ConcurrentQueue<Work> _posted = new();
    private bool _isWakePending;
    private KernelThread? _thread;
    private int _ticksInRound;
    private IRunnable? _running;
    private long _lastId;

    /// <summary>Odd during a round.</summary>
    private long _round;
    private long _checkedRound;
    private long _stalledRound;

    public bool IsInRound => long.IsOddInteger(Volatile.Read(ref _round));

    /// <summary>Queues a mailbox on this thread's loop, or else on the thread pool.</summary>
    /// <param name="runsLast">After all other work that is ready.</param>
    public static void Schedule(Action<IRunnable> run, IRunnable mailbox, bool runsLast = false)
    {
        // A mailbox that reschedules itself has enough work for a thread of its own.
        if (_current is { } loop && mailbox != loop._running && Volatile.Read(ref loop._stalledRound) != loop._round)
        {
            (runsLast ? loop._last : loop._ready).Enqueue(new Work(run, mailbox));
        }
        else if (_postsTo?.FindLoadedLoop(mailbox) is { } other)
        {
            other.Post(new Work(run, mailbox));
        }
        else
        {
            ThreadPool.UnsafeQueueUserWorkItem(run, mailbox, preferLocal: !runsLast && ++_pooled % LocalRunMax != 0);
        }
    }

    /// <summary>Runs the action after all other work of this thread's round, or at once on another thread.</summary>
    public static void RunAfterRound(Action<IRunnable> run, IRunnable mailbox)
    {
        if (_current is { } loop && Volatile.Read(ref loop._stalledRound) != loop._round) loop._last.Enqueue(new Work(run, mailbox));
        else run(mailbox);
    }

    /// <summary>Wakes each loop only after the action has posted all its mailboxes. A loop that began with the first would often take
    /// this thread's core, and handle each of them in a round of its own.</summary>
    public static void PostTogether<T>(T argument, Action<T> post)
    {
        (_toWake, _postsTogether) = (_toWake ?? [], true);
        try
        {
            post(argument);
        }
        finally
        {
            _postsTogether = false;
            _toWake.ForEach(static loop => loop.Wake());
            _toWake.Clear();
        }
    }

    /// <summary>Sends whatever the running mailbox schedules from now on to the thread pool. Call it when that work is large enough to gain
    /// from other cores.</summary>
    public static void Offload() => _current = null;

    /// <summary>Sends whatever this thread schedules from now on to the group's loops, as long as they are under load. It is for threads
    /// that wait for the disk, whose results a loop handles in one round.</summary>
    public static void PostFromThisThread(EventLoopGroup? group) => _postsTo = group;

    /// <returns>Null: the system refuses.</returns>
    public SocketReadiness? TryAdd(Socket socket)
    {
        var id = Interlocked.Increment(ref _lastId);
        var readiness = _sockets[id] = new SocketReadiness(() => _sockets.TryRemove(id, out _));
        if (epoll.TryAdd(socket, id))
        {
            return readiness;
        }

        readiness.Dispose();
        return null;
    }

    /// <summary>The loop's thread. Never returns.</summary>
    public void Run()
    {
        var events = new byte[EventsPerRound * Epoll.EventBytesMax];
        var context = ExecutionContext.Capture()!;
        _thread = KernelThread.FindCurrent();
        while (true)
        {
            RunRound(events, context);
        }
    }

    /// <summary>Called on each tick of the watchdog. While one round lasts from tick to tick and its thread is blocked, the thread
    /// pool gets the loop's queued mailboxes and new requests.</summary>
    /// <returns>Whether the loop has worked since the last tick.</returns>
    public bool ReplaceThreadIfStalled()
    {
        var round = Volatile.Read(ref _round);
        if (round != _checkedRound)
        {
            (_checkedRound, _ticksInRound) = (round, 0);
            return true;
        }

        if (long.IsEvenInteger(round))
        {
            return false;
        }

        if (_stalledRound != round && ++_ticksInRound < RunnableTicksMax && _thread is { IsRunnable: true })
        {
            return true;
        }

        Volatile.Write(ref _stalledRound, round);
        while (Volatile.Read(ref _round) == round && TryTake(out var work))
        {
            ThreadPool.UnsafeQueueUserWorkItem(work.Run, work.Mailbox, preferLocal: false);
        }

        Span<byte> events = stackalloc byte[16 * EventsPerRound * Epoll.EventBytesMax];
        Signal(events, epoll.Wait(events, timeoutMs: 0));
        return true;
    }

    private void RunRound(byte[] events, ExecutionContext context)
    {
        var count = epoll.Wait(events, Timeout.Infinite);
        Interlocked.Increment(ref _round);
        _current = tryBeginRound() ? this : null;
        Signal(events, count);
        while (TryTake(out var work))
        {
            (_current, _running) = (this, work.Mailbox);
            work.Run(work.Mailbox);
            ExecutionContext.Restore(context);    // as the thread pool does, so that no actor inherits another's trace
        }

        _running = null;
        Interlocked.Increment(ref _round);
    }

    private void Post(Work work)
    {
        _posted.Enqueue(work);
        if (!_postsTogether) Wake();
        else if (!_toWake!.Contains(this)) _toWake.Add(this);
    }

    private void Wake()
    {
        if (!Interlocked.Exchange(ref _isWakePending, true))
        {
            epoll.Wake();
        }
    }

    private void SchedulePosted()
    {
        Interlocked.Exchange(ref _isWakePending, false);
        while (_posted.TryDequeue(out var work))
        {
            Schedule(work.Run, work.Mailbox);
        }
    }

    private bool TryTake(out Work work) => _ready.TryDequeue(out work) || _last.TryDequeue(out work);

    private void Signal(ReadOnlySpan<byte> events, int count)
    {
        for (var i = 0; i < count; i++)
        {
            var (id, isClosed) = Epoll.EventAt(events, i);
            if (id == Epoll.WakeId)
            {
                SchedulePosted();
            }
            else if (_sockets.TryGetValue(id, out var socket))
            {
                socket.Signal(isClosed);
            }
        }
    }

    private readonly record struct Work(Action<IRunnable> Run, IRunnable Mailbox);
}
