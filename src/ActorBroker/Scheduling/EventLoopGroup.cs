using System.Net.Sockets;

namespace ActorBroker.Scheduling;

#pragma warning disable RS0030 // implements dispatchers, which the simulation replaces

/// <summary>A process's event loops, and the watchdog thread that relieves a stalled one. They run until the process ends.</summary>
/// <remarks>The watchdog's ticks would cost an idle node more than the loops save, so it runs only under load.</remarks>
internal sealed class EventLoopGroup
{
    private const int TickMs = 4;
    private const int IdleTicksMax = 5;

    /// <summary>So many rounds within the window count as load.</summary>
    private const int LoadRounds = 50;
    private const int LoadWindowMs = 100;

    private readonly EventLoop[] _loops;
    private readonly object _gate = new();
    private bool _isWatching;
    private long _windowEnd;
    private int _windowRounds;
    private uint _added;

    private EventLoopGroup(IEnumerable<Epoll> polls) => _loops = [.. polls.Select(epoll => new EventLoop(epoll, TryBeginRound))];

    /// <summary>Set by the node's program. Null, as in an embedded node: sockets wait through .NET, and actors use the thread
    /// pool.</summary>
    public static EventLoopGroup? Shared { get; set; }

    /// <returns>Null on systems other than 64-bit Linux.</returns>
    public static EventLoopGroup? TryStart(int loops)
    {
        var group = new EventLoopGroup(Enumerable.Range(0, loops).Select(_ => Epoll.TryCreate()).OfType<Epoll>());
        if (group._loops.Length == 0)
        {
            return null;
        }

        foreach (var loop in group._loops)
        {
            new Thread(loop.Run) { IsBackground = true, Name = "event-loop" }.UnsafeStart();
        }

        new Thread(group.Watch) { IsBackground = true, Name = "event-watchdog" }.UnsafeStart();
        return group;
    }

    /// <inheritdoc cref="EventLoop.TryAdd"/>
    public SocketReadiness? TryAdd(Socket socket) => _loops[Interlocked.Increment(ref _added) % _loops.Length].TryAdd(socket);

    /// <returns>Null unless the loops are under load, because they would only pass the mailbox on to the thread pool.</returns>
    public EventLoop? FindLoadedLoop(object mailbox) =>
        Volatile.Read(ref _isWatching) ? _loops[(uint)mailbox.GetHashCode() % _loops.Length] : null;

    private bool TryBeginRound()
    {
        if (Volatile.Read(ref _isWatching))
        {
            return true;
        }

        lock (_gate)
        {
            if (Environment.TickCount64 is var now && now > _windowEnd)
            {
                (_windowEnd, _windowRounds) = (now + LoadWindowMs, 0);
            }

            if (++_windowRounds >= LoadRounds)
            {
                _isWatching = true;
                Monitor.Pulse(_gate);
            }

            return _isWatching;
        }
    }

    private void Watch()
    {
        while (true)
        {
            WaitForLoad();
            for (var idleTicks = 0; idleTicks < IdleTicksMax; idleTicks++)
            {
                Thread.Sleep(TickMs);
                foreach (var loop in _loops)
                {
                    idleTicks = loop.ReplaceThreadIfStalled() ? 0 : idleTicks;
                }
            }
        }
    }

    private void WaitForLoad()
    {
        lock (_gate)
        {
            // A loop enters its round before it reads the flag, so either it sees the flag cleared or this sees its round.
            Interlocked.Exchange(ref _isWatching, false);
            _isWatching = _loops.Any(loop => loop.IsInRound);
            while (!_isWatching)
            {
                Monitor.Wait(_gate);
            }
        }
    }
}
