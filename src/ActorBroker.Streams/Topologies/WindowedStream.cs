using ActorBroker.Streams.Tasks;
using ActorBroker.Streams.Windows;

namespace ActorBroker.Streams;

/// <summary>Events grouped by key and event-time window.</summary>
/// <remarks>A partition's stream time is its newest timestamp, so a window closes when a later event arrives. An event that arrives after
/// its window has closed goes to the topic TOPOLOGY-STORE-late, with its key, value and timestamp.</remarks>
public sealed class WindowedStream<TKey, TValue>
{
    private readonly EventStream<TKey, TValue> _events;
    private readonly TimeWindow _window;

    internal WindowedStream(EventStream<TKey, TValue> events, TimeWindow window)
    {
        ArgumentNullException.ThrowIfNull(window);
        (_events, _window) = (events, window);
    }

    /// <summary>Counts the events of each key and window.</summary>
    /// <inheritdoc cref="Aggregate{TState}(string, TState, Func{TState, TValue, TState}, Emit)"/>
    public EventStream<Windowed<TKey>, long> Count(string name, Emit emit = Emit.OnUpdate) =>
        Aggregate(name, static (count, _) => count + 1, static _ => 1L, emit, isCount: true);

    /// <summary>Reduces the values of each key and window to one.</summary>
    /// <inheritdoc cref="Aggregate{TState}(string, TState, Func{TState, TValue, TState}, Emit)"/>
    public EventStream<Windowed<TKey>, TValue> Reduce(string name, Func<TValue, TValue, TValue> reduce, Emit emit = Emit.OnUpdate) =>
        Aggregate(name, reduce, static value => value, emit);

    /// <summary>Aggregates the events of each key and window.</summary>
    /// <param name="name">The store's name, by which it keeps its state when the topology changes.</param>
    /// <param name="seed">The initial state of each window.</param>
    public EventStream<Windowed<TKey>, TState> Aggregate<TState>(
        string name, TState seed, Func<TState, TValue, TState> add, Emit emit = Emit.OnUpdate) =>
        Aggregate(name, add, _events.StateSerde<TState>().First(seed, add), emit);

    private EventStream<Windowed<TKey>, TState> Aggregate<TState>(
        string name, Func<TState, TValue, TState> add, Func<TValue, TState> first, Emit emit, bool isCount = false)
    {
        var (topology, state) = (_events.Topology, _events.StateSerde<TState>());
        var what = _window.IsSliding ? $"events of the last {_window.Size} as {_events.Value.Format}, by {_events.Key.Format}"
            : $"windows of {_window.Size} every {_window.Every}, with one {state.Format} for each "
                + $"{_events.Key.Format}";
        var store = topology.AddStore(
            name, _events.Subtopology, "window", what, isOrdered: true, new(isCount, _events.Upstream.Topics), openMs: _window.GraceMs);
        var aggregator = new Aggregator<TValue, TState>(first, add, state);
        // A result that is emitted when its window closes is delayed, so the time of downstream operators must lag by as much.
        var upstream = emit == Emit.OnClose
            ? _events.Upstream.DelayedBy((_window.IsSliding ? 0 : _window.SizeMs) + _window.GraceMs)
            : _events.Upstream;
        var results = new EventStream<Windowed<TKey>, TState>(topology, _events.Subtopology, topology.SerdeOf<Windowed<TKey>>(), upstream);
        _events.AddWithLate(name, scope =>
        {
            var clock = new OperatorClock(scope, _events.Upstream.DelayMs);
            if (_window.IsSliding)
            {
                return new SlidingWindowProcessor<TKey, TValue, TState>(
                    clock, scope.Store(store), _window, emit, _events.Key, _events.Value, aggregator,
                    results.Open(scope)).Process;
            }

            return new WindowProcessor<TKey, TValue, TState>(
                clock, scope.Store(store), _window, emit, _events.Key, aggregator, results.Open(scope)).Process;
        });
        return results;
    }
}
