using ActorBroker.Streams.Windows;

namespace ActorBroker.Streams;

/// <summary>Events grouped by key and session.</summary>
/// <remarks>A session emits once, when it closes; <see cref="Windowed{TKey}.End"/> is its last event's time. With
/// <see cref="Emit.OnUpdate"/>, each event emits a result that replaces the key's earlier results within that span. See
/// <see cref="WindowedStream{TKey, TValue}"/> for late events.</remarks>
public sealed class SessionStream<TKey, TValue>
{
    private readonly EventStream<TKey, TValue> _events;
    private readonly SessionWindow _window;

    internal SessionStream(EventStream<TKey, TValue> events, SessionWindow window)
    {
        ArgumentNullException.ThrowIfNull(window);
        (_events, _window) = (events, window);
    }

    /// <summary>Counts each session's events.</summary>
    /// <inheritdoc cref="Aggregate{TState}(string, TState, Func{TState, TValue, TState}, Func{TState, TState, TState}, Emit)"/>
    public EventStream<Windowed<TKey>, long> Count(string name, Emit emit = Emit.OnClose) =>
        Aggregate(name, static (count, _) => count + 1, static (one, other) => one + other, static _ => 1L, emit, isCount: true);

    /// <summary>Reduces each session's values to one.</summary>
    /// <inheritdoc cref="Aggregate{TState}(string, TState, Func{TState, TValue, TState}, Func{TState, TState, TState}, Emit)"/>
    public EventStream<Windowed<TKey>, TValue> Reduce(string name, Func<TValue, TValue, TValue> reduce, Emit emit = Emit.OnClose) =>
        Aggregate(name, reduce, reduce, static value => value, emit);

    /// <summary>Aggregates each session's events, in order of arrival.</summary>
    /// <param name="name">The store's name, by which it keeps its state when the topology changes.</param>
    /// <param name="seed">The initial state of each session.</param>
    /// <param name="merge">Merges the states of two sessions, the earlier one first, when an out-of-order event closes the gap between
    /// them.</param>
    public EventStream<Windowed<TKey>, TState> Aggregate<TState>(
        string name, TState seed, Func<TState, TValue, TState> add, Func<TState, TState, TState> merge, Emit emit = Emit.OnClose) =>
        Aggregate(name, add, merge, _events.StateSerde<TState>().First(seed, add), emit);

    private EventStream<Windowed<TKey>, TState> Aggregate<TState>(
        string name, Func<TState, TValue, TState> add, Func<TState, TState, TState> merge, Func<TValue, TState> first, Emit emit,
        bool isCount = false)
    {
        var (topology, state) = (_events.Topology, _events.StateSerde<TState>());
        var store = topology.AddStore(
            name, _events.Subtopology, "session", $"sessions, with one {state.Format} for each {_events.Key.Format}",
            isOrdered: true, new(isCount, _events.Upstream.Topics), openMs: _window.GapMs + _window.GraceMs);
        var aggregator = new Aggregator<TValue, TState>(first, add, state);
        // A result that is emitted when its session closes is delayed, so the time of downstream operators must lag by as much.
        var upstream = emit == Emit.OnClose ? _events.Upstream.DelayedBy(_window.GapMs + _window.GraceMs) : _events.Upstream;
        var results = new EventStream<Windowed<TKey>, TState>(topology, _events.Subtopology, topology.SerdeOf<Windowed<TKey>>(), upstream);
        _events.AddWithLate(name, scope =>
        {
            var sessions = new SessionWindowProcessor<TKey, TValue, TState>(
                new(scope, _events.Upstream.DelayMs), scope.Store(store), _window, _events.Key, aggregator, merge,
                results.Open(scope))
            { Emit = emit };
            return sessions.Process;
        });
        return results;
    }
}
