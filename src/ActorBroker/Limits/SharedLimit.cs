using Akka.Actor;

namespace ActorBroker.Limits;

/// <summary>Sent to an actor when its <see cref="LimitTurn"/> comes. The free memory is reserved for it until it ends the turn.</summary>
internal sealed record MemoryAvailable
{
    public static readonly MemoryAvailable Instance = new();
}

/// <summary>A memory limit that all clients of a node share. When it is exhausted, actors wait in FIFO order.</summary>
/// <remarks>Thread-safe. Costs one atomic addition while the queue is empty.</remarks>
/// <param name="max">Bytes.</param>
/// <param name="room">So many bytes must be free before a turn is given; not above <paramref name="max"/>.</param>
/// <param name="mayExceed">Grants turns at once, one at a time, and lets the holder exceed the limit. This prevents deadlock among actors
/// that hold part of their memory while they wait for the rest.</param>
/// <param name="reserve">Bytes beyond <paramref name="max"/> for clients that hold none; see <see cref="TryTakeReserved"/>.</param>
internal sealed class SharedLimit(long max, long room, bool mayExceed = false, long reserve = 0)
{
    private readonly Lock _lock = new();
    private readonly LinkedList<LimitTurn> _queue = [];
    private LimitTurn? _on;
    private int _waiting;
    private long _used;

    public long Max { get; } = max;

    /// <summary>The bytes in use. <see cref="Take"/> can push this above <see cref="Max"/>.</summary>
    public long Used => Interlocked.Read(ref _used);

    /// <summary>Actors that wait for room, or have their turn.</summary>
    public int Waiting => Volatile.Read(ref _waiting);

    public bool IsFull => Used >= Max;

    /// <summary>Acquires bytes, even beyond the limit.</summary>
    public void Take(long bytes) => Interlocked.Add(ref _used, bytes);

    /// <summary>Acquires bytes if they are available and no other actor is ahead in the queue.</summary>
    public bool TryTake(long bytes, LimitTurn turn)
    {
        if (turn.IsOn && mayExceed)
        {
            Take(bytes);
            return true;
        }

        return TakeUpTo(bytes, bytes, turn) > 0 || bytes == 0;
    }

    /// <summary>Takes as much as there is room for.</summary>
    /// <param name="least">Fewer are not taken.</param>
    /// <returns>Bytes that were taken: 0, or <paramref name="least"/> to <paramref name="wanted"/>. All that is wanted when nothing else is
    /// taken.</returns>
    public long TakeUpTo(long wanted, long least, LimitTurn turn)
    {
        Check.That(least <= wanted);
        if (Volatile.Read(ref _waiting) > 0 && !turn.IsOn)
        {
            return 0;
        }

        var used = Interlocked.Read(ref _used);
        while (true)
        {
            var bytes = used == 0 ? wanted : Math.Min(wanted, Max - used);
            if (bytes < least)
            {
                return 0;
            }

            var found = Interlocked.CompareExchange(ref _used, used + bytes, used);
            if (found == used)
            {
                return bytes;
            }

            used = found;
        }
    }

    /// <summary>Bypasses the queue, and uses the reserve if needed. For the first small allocation of a client that holds
    /// nothing.</summary>
    public bool TryTakeReserved(long bytes)
    {
        var used = Interlocked.Read(ref _used);
        while (used + bytes <= Max + reserve)
        {
            var found = Interlocked.CompareExchange(ref _used, used + bytes, used);
            if (found == used)
            {
                return true;
            }

            used = found;
        }

        return false;
    }

    public void Give(long bytes)
    {
        Check.That(Interlocked.Add(ref _used, -bytes) >= 0);
        if (Volatile.Read(ref _waiting) > 0)
        {
            CallNext();
        }
    }

    /// <summary>Puts an actor at the end of the queue.</summary>
    internal void Queue(LimitTurn turn)
    {
        lock (_lock)
        {
            turn.Place = _queue.AddLast(turn);
            Interlocked.Increment(ref _waiting);    // before checking for free bytes; Give uses the opposite order
        }

        CallNext();
    }

    /// <summary>Takes an actor out of the queue, or ends its turn.</summary>
    internal void End(LimitTurn turn)
    {
        lock (_lock)
        {
            if (turn.Place is { } place)
            {
                _queue.Remove(place);
                turn.Place = null;
            }
            else if (_on == turn)
            {
                _on = null;
            }
            else
            {
                return;
            }

            Interlocked.Decrement(ref _waiting);
        }

        CallNext();
    }

    internal bool IsOn(LimitTurn turn) => Volatile.Read(ref _on) == turn;

    private void CallNext()
    {
        IActorRef owner;
        lock (_lock)
        {
            if (_on is not null || _queue.First is not { } first || !(mayExceed || Max - Used >= room || Used == 0))
            {
                return;
            }

            _queue.RemoveFirst();
            first.Value.Place = null;
            _on = first.Value;
            owner = _on.Owner;
        }

        owner.Tell(MemoryAvailable.Instance, ActorRefs.NoSender);
    }
}
