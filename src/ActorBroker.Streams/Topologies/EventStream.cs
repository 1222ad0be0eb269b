using ActorBroker.Streams.State;
using ActorBroker.Streams.Tasks;
using ActorBroker.Streams.Windows;
using Akka.Streams.Dsl;

namespace ActorBroker.Streams;

/// <summary>A stream of events in a <see cref="Topology"/>, ordered per key. Only <see cref="KeyBy{T}"/> and <c>Via</c> change keys, and
/// both repartition.</summary>
public sealed class EventStream<TKey, TValue>
{
    private readonly List<Func<TaskContext, Step<TKey, TValue>>> _next = [];

    internal EventStream(Topology topology, Subtopology subtopology, Serde<TKey> key, Lineage lineage) =>
        (Topology, Subtopology, Key, Lineage) = (topology, subtopology, key, lineage);

    internal Topology Topology { get; }

    internal Subtopology Subtopology { get; }

    internal Serde<TKey> Key { get; }

    internal Lineage Lineage { get; }

    /// <summary>Keeps the events that match.</summary>
    public EventStream<TKey, TValue> Where(Func<Event<TKey, TValue>, bool> predicate) => Then<TValue>("where", (next, e) =>
    {
        if (predicate(e))
        {
            next(e);
        }
    });

    /// <summary>Maps each event to a new value.</summary>
    public EventStream<TKey, T> Select<T>(Func<Event<TKey, TValue>, T> select) => Then<T>("select", (next, e) => next(e.With(select(e))));

    /// <summary>Maps each event to any number of values.</summary>
    public EventStream<TKey, T> SelectMany<T>(Func<Event<TKey, TValue>, IEnumerable<T>> select) => Then<T>("select-many", (next, e) =>
    {
        foreach (var value in select(e))
        {
            next(e.With(value));
        }
    });

    /// <summary>Runs a side effect for each event. It can repeat after a failure.</summary>
    public EventStream<TKey, TValue> Peek(Action<Event<TKey, TValue>> look) => Then<TValue>("peek", (next, e) =>
    {
        look(e);
        next(e);
    });

    /// <summary>Splits the stream into matching and other events.</summary>
    public (EventStream<TKey, TValue> Yes, EventStream<TKey, TValue> No) Split(Func<Event<TKey, TValue>, bool> predicate) =>
        (Where(predicate), Where(e => !predicate(e)));

    /// <summary>Merges the events of two streams, in order of arrival.</summary>
    public EventStream<TKey, TValue> Merge(EventStream<TKey, TValue> other)
    {
        ArgumentNullException.ThrowIfNull(other);
        RequireSame(other.Topology);
        Subtopology.Unite(other.Subtopology);
        var merged = new EventStream<TKey, TValue>(Topology, Subtopology, Key, Lineage.With(other.Lineage));
        Topology.AddOperator("merge", Subtopology);
        _next.Add(merged.Open);
        other._next.Add(merged.Open);
        return merged;
    }

    /// <summary>Changes the key, and repartitions through an internal topic. A null key goes to any partition.</summary>
    /// <param name="name">Names the topic TOPOLOGY-NAME-repartition. The default is a number, which can change when the topology
    /// grows.</param>
    public EventStream<T, TValue> KeyBy<T>(Func<Event<TKey, TValue>, T> key, string? name = null)
    {
        var topic = $"{Topology.Name}-{name ?? $"key-{Topology.Sources.Count}"}-repartition";
        var (serde, value) = (Topology.SerdeOf<T>(), Topology.SerdeOf<TValue>());
        var what = Topology.AddOperator($"key by {topic}", Subtopology);
        _next.Add(scope => (in Event<TKey, TValue> e) =>
        {
            scope.Operator = what;
            scope.Send(topic, serde.Write(key(e)), value.Write(e.Value), e.TimestampMs, e.Headers);
        });
        return Repartitioned<T, TValue>(topic, serde);
    }

    /// <summary>Passes the events through an Akka.Streams flow, and repartitions the output by key, as <see cref="KeyBy{T}"/>
    /// does.</summary>
    /// <param name="name">Names the output topic, TOPOLOGY-NAME-repartition.</param>
    /// <param name="flow">Materialized for each batch of a partition's events, and must complete when its input does. If it fails, the
    /// events are retried one at a time.</param>
    /// <param name="batchMax">The maximum batch size. A slow flow gets smaller batches, so that it finishes well within
    /// <see cref="StreamOptions.TransactionTimeout"/>.</param>
    public EventStream<TOutKey, TOut> Via<TOutKey, TOut, TMat>(
        string name, Flow<Event<TKey, TValue>, Event<TOutKey, TOut>, TMat> flow, int batchMax = 500)
    {
        ArgumentException.ThrowIfNullOrEmpty(name);
        ArgumentNullException.ThrowIfNull(flow);
        ArgumentOutOfRangeException.ThrowIfLessThan(batchMax, 1);
        var (topic, what) = ($"{Topology.Name}-{name}-repartition", Topology.AddOperator($"via {name}", Subtopology));
        var (value, outKey, outValue) = (Topology.SerdeOf<TValue>(), Topology.SerdeOf<TOutKey>(), Topology.SerdeOf<TOut>());
        var flowOperator = new FlowOperator(what, batchMax, async (records, materializer) =>
        [
            .. await Source.From(records)
                .Select(
                    record => new Event<TKey, TValue>(
                        Key.Read(record.Key), value.Read(record.Value), record.TimestampMs) { Headers = record.Headers })
                .Via(flow)
                .Select(e => new OutputRecord(topic, outKey.Write(e.Key), outValue.Write(e.Value), e.TimestampMs, e.Headers))
                .RunWith(Sink.Seq<OutputRecord>(), materializer).ConfigureAwait(false),
        ]);
        _next.Add(scope => (in Event<TKey, TValue> e) =>
        {
            scope.Operator = what;
            var (partition, offset) = scope.CurrentRecord;
            var record = new InputRecord(partition, offset, e.TimestampMs, Key.Write(e.Key), value.Write(e.Value), e.Headers);
            scope.Flowing.Add(new FlowEvent(flowOperator, record, scope.SentUntilMs));
        });
        return Repartitioned<TOutKey, TOut>(topic, outKey);
    }

    /// <summary>Inner join with the table's value for the event's key, at the event's time.</summary>
    public EventStream<TKey, TOut> Join<TTable, TOut>(EventTable<TKey, TTable> table, Func<TValue, TTable, TOut> join) =>
        With<TTable, TOut>(table, "join", (next, e, found) =>
        {
            if (found is not null)
            {
                next(e.With(join(e.Value, table.Value.Read(found))));
            }
        });

    /// <summary>Left join with the table's value for the event's key, at the event's time.</summary>
    /// <param name="join">Receives <c>default</c> if the table has no value for the key.</param>
    public EventStream<TKey, TOut> LeftJoin<TTable, TOut>(EventTable<TKey, TTable> table, Func<TValue, TTable?, TOut> join) =>
        With<TTable, TOut>(
            table, "left join", (next, e, found) => next(e.With(join(e.Value, found is null ? default : table.Value.Read(found)))));

    /// <summary>Inner join with a global table's current value for any key.</summary>
    /// <param name="key">Selects the key to look up.</param>
    public EventStream<TKey, TOut> Join<TTableKey, TTable, TOut>(
        GlobalTable<TTableKey, TTable> table, Func<Event<TKey, TValue>, TTableKey> key, Func<TValue, TTable, TOut> join) =>
        With<TTableKey, TTable, TOut>(table, key, (next, e, found) =>
        {
            if (found is not null)
            {
                next(e.With(join(e.Value, table.Value.Read(found))));
            }
        });

    /// <summary>Left join with a global table's current value for any key.</summary>
    /// <param name="key">Selects the key to look up.</param>
    /// <param name="join">Receives <c>default</c> if the table has no value for the key.</param>
    public EventStream<TKey, TOut> LeftJoin<TTableKey, TTable, TOut>(
        GlobalTable<TTableKey, TTable> table, Func<Event<TKey, TValue>, TTableKey> key, Func<TValue, TTable?, TOut> join) =>
        With<TTableKey, TTable, TOut>(
            table, key, (next, e, found) => next(e.With(join(e.Value, found is null ? default : table.Value.Read(found)))));

    /// <summary>Counts each key's events.</summary>
    /// <inheritdoc cref="Aggregate{TState}(string, TState, Func{TState, TValue, TState})"/>
    public EventTable<TKey, long> Count(string name) => Aggregate(name, static (count, _) => count + 1, static _ => 1L, isCount: true);

    /// <summary>Reduces each key's values to one.</summary>
    /// <inheritdoc cref="Aggregate{TState}(string, TState, Func{TState, TValue, TState})"/>
    public EventTable<TKey, TValue> Reduce(string name, Func<TValue, TValue, TValue> reduce) =>
        Aggregate(name, reduce, static value => value);

    /// <summary>Aggregates each key's events, in order.</summary>
    /// <param name="name">The store's name, by which it keeps its state when the topology changes.</param>
    /// <param name="seed">The initial state of each key.</param>
    /// <param name="add">A null result deletes the key.</param>
    public EventTable<TKey, TState> Aggregate<TState>(string name, TState seed, Func<TState, TValue, TState> add) =>
        Aggregate(name, add, Topology.SerdeOf<TState>().First(seed, add));

    /// <summary>Groups events into time windows.</summary>
    public WindowedStream<TKey, TValue> Window(TimeWindow window) => new(this, window);

    /// <summary>Groups events into session windows.</summary>
    public SessionStream<TKey, TValue> Window(SessionWindow window) => new(this, window);

    /// <summary>Inner join of two streams: every pair with the same key within the window.</summary>
    /// <param name="name">Names the stores that buffer the events, NAME-left and NAME-right. Late events go to the topic
    /// TOPOLOGY-NAME-late.</param>
    public EventStream<TKey, TOut> Join<TOther, TOut>(
        string name, EventStream<TKey, TOther> other, JoinWindow window, Func<TValue, TOther, TOut> join) =>
        Join<TOther, TOut>(name, other, window, (one, another) => join(one!, another!), false, false);

    /// <summary>Left join of two streams. Unmatched events of this stream are emitted when their window closes.</summary>
    /// <param name="join">Receives <c>default</c> if the other stream has no match.</param>
    /// <inheritdoc cref="Join{TOther, TOut}(string, EventStream{TKey, TOther}, JoinWindow, Func{TValue, TOther, TOut})"/>
    public EventStream<TKey, TOut> LeftJoin<TOther, TOut>(
        string name, EventStream<TKey, TOther> other, JoinWindow window, Func<TValue, TOther?, TOut> join) =>
        Join<TOther, TOut>(name, other, window, (one, another) => join(one!, another), true, false);

    /// <summary>Outer join of two streams. Unmatched events are emitted when their window closes.</summary>
    /// <param name="join">Receives <c>default</c> for the side that has no match.</param>
    /// <inheritdoc cref="Join{TOther, TOut}(string, EventStream{TKey, TOther}, JoinWindow, Func{TValue, TOther, TOut})"/>
    public EventStream<TKey, TOut> OuterJoin<TOther, TOut>(
        string name, EventStream<TKey, TOther> other, JoinWindow window, Func<TValue?, TOther?, TOut> join) =>
        Join(name, other, window, join, true, true);

    /// <summary>Writes the events to a topic.</summary>
    public Topology To(string topic)
    {
        var (key, value) = (Key, Topology.SerdeOf<TValue>());
        var what = Topology.AddSink(topic, Subtopology, key.SuffixBytes);
        _next.Add(scope => (in Event<TKey, TValue> e) =>
        {
            scope.Operator = what;
            scope.Write(topic, key.Write(e.Key), value.Write(e.Value), e.TimestampMs, e.Headers);
        });
        return Topology;
    }

    /// <summary>The step that processes this stream's events in one task.</summary>
    internal Step<TKey, TValue> Open(TaskContext scope) => scope.Once(this, () => Steps.ToAll([.. _next.Select(next => next(scope))]));

    /// <summary>Adds a windowed operator, and routes the events that are too late for it to a separate topic.</summary>
    /// <param name="open">Creates the step that receives each event with its serialized key, and returns whether it was accepted.</param>
    internal void AddWithLate(string name, Func<TaskContext, TimedStep<TKey, TValue>> open)
    {
        var (late, value) = ($"{Topology.Name}-{name}-late", Topology.SerdeOf<TValue>());
        Topology.InternalSinks.Add(late);
        Topology.Outlets.Add((Subtopology, late));
        _next.Add(scope =>
        {
            var take = open(scope);
            return (in Event<TKey, TValue> e) =>
            {
                scope.Operator = name;
                var key = KeyOf(e);
                if (!take(key, e))
                {
                    scope.Write(
                        late, key, value.Write(e.Value), e.TimestampMs,
                        scope.WithReason(e.Headers, "it arrived after its window and grace period"));
                }
            };
        });
    }

    /// <summary>Maps each event's value with access to a store and the serialized key.</summary>
    internal EventStream<TKey, T> SelectWithState<T>(string name, string form, Func<StateStore, byte[], TValue, T> select)
    {
        var (store, made) =
            (Topology.AddStore(name, Subtopology, "remember", form), new EventStream<TKey, T>(Topology, Subtopology, Key, Lineage));
        _next.Add(scope =>
        {
            var (state, next) = (scope.Store(store), made.Open(scope));
            return (in Event<TKey, TValue> e) => next(e.With(select(state, KeyOf(e), e.Value)));
        });
        return made;
    }

    /// <summary>The stream of a new subtopology that reads a repartition topic written by this one.</summary>
    private EventStream<TOutKey, TOut> Repartitioned<TOutKey, TOut>(string topic, Serde<TOutKey> key)
    {
        var keyed = new EventStream<TOutKey, TOut>(Topology, new Subtopology(), key, Lineage.Of(topic, Lineage.HeldMs));
        Topology.AddSource(keyed, topic, Subtopology);
        return keyed;
    }

    private byte[] KeyOf(in Event<TKey, TValue> e) => Key.Write(e.Key)
        ?? throw new InvalidOperationException("the event has no key: set one with KeyBy, or filter the event out with Where");

    internal void RequireSame(Topology topology)
    {
        if (topology != Topology)
        {
            throw new ArgumentException(
                $"It belongs to topology {topology.Name}, and this stream to {Topology.Name}: only streams of the same topology can be "
                    + "combined.");
        }
    }

    private EventStream<TKey, TOut> Join<TOther, TOut>(
        string name, EventStream<TKey, TOther> other, JoinWindow window, Func<TValue?, TOther?, TOut> join, bool emitsUnmatched,
        bool emitsOthersUnmatched)
    {
        ArgumentNullException.ThrowIfNull(other);
        ArgumentNullException.ThrowIfNull(window);
        RequireSame(other.Topology);
        Subtopology.Unite(other.Subtopology);
        var (left, right) =
            (Topology.AddStore(
                $"{name}-left", Subtopology, "join", $"events as {Topology.SerdeOf<TValue>().Format}, by {Key.Format}", isOrdered: true),
            Topology.AddStore(
                $"{name}-right", Subtopology, "join", $"events as {Topology.SerdeOf<TOther>().Format}, by {Key.Format}", isOrdered: true));
        var both = Lineage.With(other.Lineage);
        var joined = new EventStream<TKey, TOut>(
            Topology, Subtopology, Key, emitsUnmatched ? both.Held(window.WithinMs + window.GraceMs) : both);
        AddWithLate(name, scope =>
        {
            var (one, another) = Machines(scope);
            return (byte[] key, in Event<TKey, TValue> e) => one.Process(key, e, another);
        });
        other.AddWithLate(name, scope =>
        {
            var (one, another) = Machines(scope);
            return (byte[] key, in Event<TKey, TOther> e) => another.Process(key, e, one);
        });
        return joined;

        Tuple<JoinMachine<TKey, TValue, TOther, TOut>, JoinMachine<TKey, TOther, TValue, TOut>> Machines(TaskContext scope) =>
            scope.Once(left, () => Tuple.Create(
            new JoinMachine<TKey, TValue, TOther, TOut>(
                new(scope, both.HeldMs), scope.Store(left), window, Key, Topology.SerdeOf<TValue>(), join, emitsUnmatched,
                joined.Open(scope)),
            new JoinMachine<TKey, TOther, TValue, TOut>(
                new(scope, both.HeldMs), scope.Store(right), window, Key, Topology.SerdeOf<TOther>(), (another, one) => join(one, another),
                emitsOthersUnmatched, joined.Open(scope))));
    }

    private EventTable<TKey, TState> Aggregate<TState>(
        string name, Func<TState, TValue, TState> add, Func<TValue, TState> first, bool isCount = false)
    {
        var store = Topology.AddStore(
            name, Subtopology, "collect", $"one {Topology.SerdeOf<TState>().Format} for each {Key.Format}",
            origin: new(isCount, Lineage.Topics));
        var table = new EventTable<TKey, TState>(new EventStream<TKey, TState>(Topology, Subtopology, Key, Lineage), store);
        _next.Add(scope =>
        {
            var (state, keep) = (scope.Store(store), table.Open(scope));
            return (in Event<TKey, TValue> e) =>
            {
                scope.Operator = name;
                var key = KeyOf(e);
                var result = state.Get(key) is { } before ? add(table.Value.Read(before), e.Value) : first(e.Value);
                keep(key, table.Value.Write(result), e.With(result));
            };
        });
        return table;
    }

    private EventStream<TKey, TOut> With<TTableKey, TTable, TOut>(
        GlobalTable<TTableKey, TTable> table, Func<Event<TKey, TValue>, TTableKey> key, EventStep<TKey, TOut, TValue, byte[]?> join)
    {
        ArgumentNullException.ThrowIfNull(table);
        RequireSame(table.Topology);
        var name = Topology.AddOperator($"look up {table.Store.Name}", Subtopology);
        var joined = new EventStream<TKey, TOut>(Topology, Subtopology, Key, Lineage);
        _next.Add(scope =>
        {
            var (all, next) = (scope.Global(table.Store), joined.Open(scope));
            return (in Event<TKey, TValue> e) =>
            {
                scope.Operator = name;
                join(next, e, table.Key.Write(key(e)) is { } wanted ? all.Get(wanted) : null);
            };
        });
        return joined;
    }

    private EventStream<TKey, TOut> With<TTable, TOut>(
        EventTable<TKey, TTable> table, string what, EventStep<TKey, TOut, TValue, byte[]?> join)
    {
        ArgumentNullException.ThrowIfNull(table);
        RequireSame(table.Changes.Topology);
        Subtopology.Unite(table.Changes.Subtopology);
        var name = Topology.AddOperator($"{what} {table.Store.Name}", Subtopology);
        Subtopology.RequireCoPartitioning(name);
        var joined = new EventStream<TKey, TOut>(Topology, Subtopology, Key, Lineage);
        _next.Add(scope =>
        {
            var (state, next) = (scope.Store(table.Store), joined.Open(scope));
            return (in Event<TKey, TValue> e) =>
            {
                scope.Operator = name;
                join(next, e, Key.Write(e.Key) is { } key ? state.Get(key) : null);
            };
        });
        return joined;
    }

    private EventStream<TKey, TOut> Then<TOut>(string what, Action<Step<TKey, TOut>, Event<TKey, TValue>> take)
    {
        var name = Topology.AddOperator(what, Subtopology);
        var made = new EventStream<TKey, TOut>(Topology, Subtopology, Key, Lineage);
        _next.Add(scope =>
        {
            var next = made.Open(scope);
            return (in Event<TKey, TValue> e) =>
            {
                scope.Operator = name;
                take(next, e);
            };
        });
        return made;
    }
}

/// <summary>Processes an event in a windowed operator.</summary>
/// <returns>False if the event is too late.</returns>
internal delegate bool TimedStep<TKey, TValue>(byte[] key, in Event<TKey, TValue> e);

/// <summary>Processes an event together with the result of a lookup.</summary>
internal delegate void EventStep<TKey, TOut, TValue, in TFound>(Step<TKey, TOut> next, Event<TKey, TValue> e, TFound found);
