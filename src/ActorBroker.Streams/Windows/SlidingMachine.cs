using ActorBroker.Streams.State;
using ActorBroker.Streams.Tasks;
using static ActorBroker.Streams.Windows.WindowBytes;

namespace ActorBroker.Streams.Windows;

/// <summary>The sliding windows of one operator in one task. Each window ends at an event.</summary>
/// <remarks>An event is marked if its window has emitted its result, or never will. Results are recomputed from a window's events: storing
/// them would cost each event one write for every window that contains it.</remarks>
internal sealed class SlidingMachine<TKey, TValue, TState>
{
    private readonly TaskContext _scope;
    private readonly OperatorClock _clock;
    private readonly StateStore _store;
    private readonly TimeWindow _window;
    private readonly Emit _emit;
    private readonly Serde<TKey> _key;
    private readonly EventBuffer<TValue> _events;
    private readonly Aggregator<TValue, TState> _aggregator;
    private readonly Step<Windowed<TKey>, TState> _next;

    /// <summary>The events that can still be part of a window.</summary>
    private readonly PriorityQueue<byte[], long> _times = new();

    /// <summary>The events whose windows have not emitted their results yet; only for <see cref="Emit.OnClose"/>.</summary>
    private readonly PriorityQueue<byte[], long> _open = new();

    public SlidingMachine(
        OperatorClock clock,
        StateStore store,
        TimeWindow window,
        Emit emit,
        Serde<TKey> key,
        Serde<TValue> value,
        Aggregator<TValue, TState> aggregator,
        Step<Windowed<TKey>, TState> next)
    {
        (_clock, _scope) = (clock, clock.Scope);
        (_store, _window, _emit, _key, _events, _aggregator, _next) =
            (store, window, emit, key, new EventBuffer<TValue>(store, value, markBit: 2), aggregator, next);
        clock.OnAdvanced(Close);
        StoredTime.Keep(_scope, store, Load);
    }

    /// <returns>False if the event's own window has closed and no open window contains it.</returns>
    public bool Process(byte[] key, in Event<TKey, TValue> e)
    {
        var isLate = IsClosed(e.TimestampMs);
        if (isLate && !_events.Range(key, e.TimestampMs, e.TimestampMs + _window.SizeMs)
            .Exists(entry => !IsClosed(Split(entry.Key).TimeMs)))
        {
            return false;
        }

        Keep(_events.Add(key, e.TimestampMs, e.Value, isLate), e.TimestampMs, isLate);
        if (_emit == Emit.OnUpdate)
        {
            // Update its own window, and those of later events that arrived before it.
            foreach (var end in _events.Range(key, e.TimestampMs, e.TimestampMs + _window.SizeMs).Select(entry => Split(entry.Key).TimeMs)
                .Distinct())
            {
                if (!IsClosed(end))
                {
                    _next(
                        new Event<Windowed<TKey>, TState>(
                            new Windowed<TKey>(e.Key, end - _window.SizeMs, end), ResultOf(key, end), end)
                        { Headers = e.Headers });
                }
            }
        }

        return true;
    }

    private void Close()
    {
        while (_open.TryPeek(out var at, out var end) && IsClosed(end))
        {
            _open.Dequeue();
            if (_store.Get(at) is not { } kept || _events.IsMarked(kept))
            {
                continue;    // the event failed and was undone, and another may have reused its store key
            }

            _events.Mark(at, kept);
            _scope.Operator = _store.Name;
            var key = Split(at).Key;
            _scope.AttemptResult(_store.Name, key, kept[1..], end, () =>
                _next(
                    new Event<Windowed<TKey>, TState>(
                        new Windowed<TKey>(_key.Read(key), end - _window.SizeMs, end), ResultOf(key, end), end)));
        }

        while (_times.TryPeek(out var at, out var time) && IsOver(time))
        {
            _times.Dequeue();
            if (_store.Get(at) is not null)
            {
                _store.Put(at, null);
            }
        }
    }

    private TState ResultOf(byte[] key, long endMs)
    {
        var (result, isFirst) = (default(TState)!, true);
        foreach (var (_, kept) in _events.Range(key, endMs - _window.SizeMs, endMs))
        {
            var value = _events.ValueOf(kept);
            (result, isFirst) = (isFirst ? _aggregator.First(value) : _aggregator.Add(result, value), false);
        }

        return result;
    }

    /// <summary>Whether the window that ends at this time has closed.</summary>
    private bool IsClosed(long endMs) => endMs + _window.GraceMs < _clock.TimeMs;

    /// <summary>Whether no open or future window can contain an event of this time.</summary>
    private bool IsOver(long timeMs) => IsClosed(timeMs + _window.SizeMs);

    private void Load()
    {
        _times.Clear();
        _open.Clear();
        foreach (var (at, kept) in _store.All)
        {
            Keep(at, Split(at).TimeMs, _events.IsMarked(kept));
        }
    }

    private void Keep(byte[] at, long timeMs, bool isEmitted)
    {
        _times.Enqueue(at, timeMs);
        if (_emit == Emit.OnClose && !isEmitted && !IsRepeated(at))
        {
            _open.Enqueue(at, timeMs);
        }
    }
}
