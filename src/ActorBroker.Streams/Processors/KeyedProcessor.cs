using ActorBroker.Streams.State;
using ActorBroker.Streams.Tasks;
using ActorBroker.Streams.Windows;

namespace ActorBroker.Streams.Processors;

/// <summary>The state and timers of one <c>Process</c> operator in one task.</summary>
/// <remarks>Layout of the timers' store: (time domain, time, key) → empty.</remarks>
internal sealed class KeyedProcessor<TKey, TState, TOut>
{
    private const int TimerPrefixBytes = 1 + sizeof(long);

    private readonly OperatorClock _clock;
    private readonly TaskContext _scope;
    private readonly ProcessorNode<TKey, TState, TOut> _node;
    private readonly StateStore _states;
    private readonly StateStore? _timers;
    private readonly Step<TKey, TOut> _next;

    /// <summary>The timers of each domain. May have stale entries for timers that were cancelled or undone.</summary>
    private readonly PriorityQueue<byte[], byte[]>[] _due = [new(ByteOrder.Instance), new(ByteOrder.Instance)];

    /// <summary>The event times of each key's timers, if <see cref="FiresByKey"/>. May be stale in the same way.</summary>
    private readonly Dictionary<byte[], SortedSet<long>> _byKey = new(ByteOrder.Instance);
    private (TimeDomain Domain, long AtMs)? _firing;

    public KeyedProcessor(OperatorClock clock, ProcessorNode<TKey, TState, TOut> node, Step<TKey, TOut> next)
    {
        (_clock, _scope, _node, _states, _next) = (clock, clock.Scope, node, clock.Scope.Store(node.States), next);
        if (node.Timers is not null)
        {
            _timers = _scope.Store(node.Timers);
            clock.OnAdvanced(() => Fire(TimeDomain.EventTime, _clock.TimeMs));
            _scope.WallClocks.Add(nowMs => Fire(TimeDomain.WallClock, nowMs));
            StoredTime.Register(_scope, _timers, Load);
        }
    }

    /// <summary>Whether an event fires the earlier timers of its key. Stream time cannot, because it waits for the tasks that may move
    /// records here.</summary>
    public bool FiresByKey { get; init; }

    public long WallNowMs => _scope.WallNowMs;

    public TState NewSeed() => _node.State.Read(_node.Seed);

    /// <summary>Calls the application with a key's state, and stores that state afterwards.</summary>
    public void Call<TArgument>(
        byte[] key, in Event<TKey, TOut> cause, Action<ProcessorContext<TKey, TState, TOut>, TArgument> callback, TArgument argument)
    {
        var before = _states.Get(key) ?? _node.Seed;
        var context = new ProcessorContext<TKey, TState, TOut>(this, key, cause, _node.State.Read(before));
        try
        {
            callback(context, argument);
        }
        finally
        {
            context.End();
        }

        var after = _node.State.Write(context.State) ?? _node.Seed;
        if (!AreEqual(before, after))
        {
            _states.Put(key, AreEqual(after, _node.Seed) ? null : after);
        }
    }

    /// <summary>Call it before an event. A timer that fails here fails that event, and stays set.</summary>
    public void FireBefore(byte[] key, long timeMs)
    {
        while (_byKey.Count > 0 && _byKey.TryGetValue(key, out var times) && times.Min is var atMs && atMs <= timeMs)
        {
            var timer = TimerKey(key, atMs, TimeDomain.EventTime);
            Forget(timer);
            if (_timers!.Get(timer) is not null)
            {
                _timers.Put(timer, null);
                CallTimer(key, TimeDomain.EventTime, atMs, atMs);
            }
        }
    }

    public void Emit(in Event<TKey, TOut> result)
    {
        _next(result);
        _scope.Operator = _states.Name;
    }

    public void SetTimer(byte[] key, long atMs, TimeDomain domain)
    {
        if (_timers is null)
        {
            throw new InvalidOperationException("the processor sets a timer, but has no callback for it: pass onTimer to Process");
        }

        if (_firing is var (firing, firingAtMs) && firing == domain && atMs <= firingAtMs)
        {
            throw new InvalidOperationException("a timer sets one that is not later than itself, which would never end: set a later time");
        }

        var timer = TimerKey(key, atMs, domain);
        if (_timers.Get(timer) is null)
        {
            _timers.Put(timer, []);
            Remember(timer);
            _scope.HasOverdueTimer |= domain == TimeDomain.EventTime && atMs <= _clock.TimeMs;
        }
    }

    public void CancelTimer(byte[] key, long atMs, TimeDomain domain)
    {
        var timer = TimerKey(key, atMs, domain);
        if (_timers?.Get(timer) is not null)
        {
            _timers.Put(timer, null);
        }
    }

    private void Fire(TimeDomain domain, long nowMs)
    {
        var due = _due[(int)domain];
        while (due.TryPeek(out var timer, out _) && WindowBytes.ReadTime(timer.AsSpan(1)) is var atMs && atMs <= nowMs)
        {
            Forget(due.Dequeue());
            if (_timers!.Get(timer) is null)
            {
                continue;
            }

            _timers.Put(timer, null);
            var (key, timeMs) = (timer[TimerPrefixBytes..], domain == TimeDomain.EventTime ? atMs : Math.Max(0, _scope.NewestMs));
            _scope.Operator = _states.Name;
            _scope.AttemptResult(_states.Name, key, _states.Get(key), timeMs, () => CallTimer(key, domain, atMs, timeMs));
        }
    }

    private void CallTimer(byte[] key, TimeDomain domain, long atMs, long timeMs)
    {
        _firing = (domain, atMs);
        try
        {
            Call(
                key, new Event<TKey, TOut>(_node.Key.Read(key), default!, timeMs), _node.OnTimer!,
                new StreamTimer(DateTimeOffset.FromUnixTimeMilliseconds(atMs), domain));
        }
        finally
        {
            _firing = null;
        }
    }

    private void Remember(byte[] timer)
    {
        _due[timer[0]].Enqueue(timer, timer);
        if (FiresByKey && timer[0] == (byte)TimeDomain.EventTime)
        {
            var key = timer[TimerPrefixBytes..];
            (_byKey.GetValueOrDefault(key) ?? (_byKey[key] = [])).Add(WindowBytes.ReadTime(timer.AsSpan(1)));
        }
    }

    private void Forget(byte[] timer)
    {
        if (FiresByKey && timer[0] == (byte)TimeDomain.EventTime && timer[TimerPrefixBytes..] is var key
            && _byKey.TryGetValue(key, out var times) && times.Remove(WindowBytes.ReadTime(timer.AsSpan(1))) && times.Count == 0)
        {
            _byKey.Remove(key);
        }
    }

    private void Load()
    {
        _byKey.Clear();
        Array.ForEach(_due, due => due.Clear());
        foreach (var (timer, _) in _timers!.All)
        {
            Remember(timer);
        }

        _scope.HasOverdueTimer = true;
    }

    private static byte[] TimerKey(byte[] key, long atMs, TimeDomain domain) => Enum.IsDefined(domain)
        ? [(byte)domain, .. WindowBytes.TimeThenKey(atMs, key)]
        : throw new ArgumentOutOfRangeException(nameof(domain));

    private static bool AreEqual(byte[]? one, byte[]? other) => one is null == other is null && one.AsSpan().SequenceEqual(other);
}

/// <summary>The definition of a <c>Process</c> operator.</summary>
/// <param name="Timers">Null if there is no <paramref name="OnTimer"/>.</param>
/// <param name="Seed">The serialized initial state of each key.</param>
internal sealed record ProcessorNode<TKey, TState, TOut>(
    StoreNode States, StoreNode? Timers, Serde<TKey> Key, Serde<TState> State, byte[]? Seed,
    Action<ProcessorContext<TKey, TState, TOut>, StreamTimer>? OnTimer);
