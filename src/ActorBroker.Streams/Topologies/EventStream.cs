using ActorBroker.Streams.Processors;
using ActorBroker.Streams.State;
using ActorBroker.Streams.Tasks;
using ActorBroker.Streams.Topologies;
using Akka.Streams.Dsl;

namespace ActorBroker.Streams;

/// <summary>A stream of events in a <see cref="Topology"/>, ordered per key. Only <see cref="KeyBy{T}"/> and <c>Via</c> change keys, and
/// both repartition.</summary>
public sealed class EventStream<TKey, TValue>
{
    private readonly List<Func<TaskContext, Step<TKey, TValue>>> _next = [];

    internal EventStream(Topology topology, Subtopology subtopology, Serde<TKey> key, UpstreamInfo upstream) =>
        (Topology, Subtopology, Key, Upstream) = (topology, subtopology, key, upstream);

    internal Topology Topology { get; }

    internal Subtopology Subtopology { get; }

    internal Serde<TKey> Key { get; }

    /// <summary>The serde that was given for the values' input topic, or null.</summary>
    internal Serde<TValue>? Carried { get; init; }

    /// <summary>The serde of the values in stores and internal topics.</summary>
    internal Serde<TValue> Value => Carried ?? Topology.SerdeOf<TValue>();

    /// <summary>The topics that the events' keys come from, and how long upstream operators may hold back an event.</summary>
    internal UpstreamInfo Upstream { get; }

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
        CombineWith(other);
        var merged = Derived<TValue>(Upstream.With(other.Upstream));
        var name = Topology.AddOperator("merge", Subtopology);
        if (Topology.Stores.Exists(store => store.Subtopology.Merged == Subtopology.Merged))
        {
            Subtopology.RequireCoPartitioning(name);    // one task must own each partition of a table
        }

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
        var (serde, value) = (Topology.SerdeOf<T>(), Value);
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
        var (value, outKey, outValue) = (Value, Topology.SerdeOf<TOutKey>(), Carried as Serde<TOut> ?? Topology.SerdeOf<TOut>());
        var flowOperator = new FlowOperator(what, batchMax, async (records, materializer) =>
        [
            .. await Source.From(records)
                .Select(record => record.ToEvent(Key, value))
                .Via(flow)
                .Select(e => new OutputRecord(topic, outKey.Write(e.Key), outValue.Write(e.Value), e.TimestampMs, e.Headers))
                .RunWith(Sink.Seq<OutputRecord>(), materializer).ConfigureAwait(false),
        ]);
        _next.Add(scope => (in Event<TKey, TValue> e) =>
        {
            scope.Operator = what;
            var (partition, offset) = scope.CurrentRecord;
            var record = new InputRecord(partition, offset, e.TimestampMs, Key.Write(e.Key), value.Write(e.Value), e.Headers);
            scope.FlowEvents.Add(new FlowEvent(flowOperator, record, scope.SentUntilMs));
        });
        return Repartitioned<TOutKey, TOut>(topic, outKey);
    }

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
        Aggregate(name, add, StateSerde<TState>().First(seed, add));

    /// <summary>Groups events into time windows.</summary>
    public WindowedStream<TKey, TValue> Window(TimeWindow window) => new(this, window);

    /// <summary>Groups events into session windows.</summary>
    public SessionStream<TKey, TValue> Window(SessionWindow window) => new(this, window);

    /// <summary>Inner join with the row that the event's key had at the event's time.</summary>
    /// <remarks>See <see cref="EventTable{TKey, TValue}.Versioned"/> and <see cref="EventTable{TKey, TValue}.Backdated"/>.</remarks>
    public EventStream<TKey, TOut> Join<TTable, TOut>(EventTable<TKey, TTable> table, Func<TValue, TTable, TOut> join) =>
        new StreamTableJoin<TKey, TValue, TTable, TOut>(this, table, join!, isLeft: false).Output;

    /// <summary>Left join with the row that the event's key had at the event's time.</summary>
    /// <param name="join">Receives <c>default</c> if the key had no row.</param>
    public EventStream<TKey, TOut> LeftJoin<TTable, TOut>(EventTable<TKey, TTable> table, Func<TValue, TTable?, TOut> join) =>
        new StreamTableJoin<TKey, TValue, TTable, TOut>(this, table, join, isLeft: true).Output;

    /// <summary>Inner join with a global table's current value for any key.</summary>
    /// <param name="key">Selects the key to look up.</param>
    public EventStream<TKey, TOut> Join<TTableKey, TTable, TOut>(
        GlobalTable<TTableKey, TTable> table, Func<Event<TKey, TValue>, TTableKey> key, Func<TValue, TTable, TOut> join) =>
        (table ?? throw new ArgumentNullException(nameof(table))).JoinTo<TKey, TValue, TOut>(this, key, join!, isLeft: false);

    /// <summary>Left join with a global table's current value for any key.</summary>
    /// <param name="key">Selects the key to look up.</param>
    /// <param name="join">Receives <c>default</c> if the table has no value for the key.</param>
    public EventStream<TKey, TOut> LeftJoin<TTableKey, TTable, TOut>(
        GlobalTable<TTableKey, TTable> table, Func<Event<TKey, TValue>, TTableKey> key, Func<TValue, TTable?, TOut> join) =>
        (table ?? throw new ArgumentNullException(nameof(table))).JoinTo(this, key, join, isLeft: true);

    /// <summary>Inner join of two streams: every pair with the same key within the window.</summary>
    /// <param name="name">Names the stores that buffer the events, NAME-left and NAME-right. Late events go to the topic
    /// TOPOLOGY-NAME-late.</param>
    public EventStream<TKey, TOut> Join<TOther, TOut>(
        string name, EventStream<TKey, TOther> other, JoinWindow window, Func<TValue, TOther, TOut> join) =>
        StreamJoin.Add<TKey, TValue, TOther, TOut>(name, this, other, window, (one, another) => join(one!, another!), false, false);

    /// <summary>Left join of two streams. Unmatched events of this stream are emitted when their window closes.</summary>
    /// <param name="join">Receives <c>default</c> if the other stream has no match.</param>
    /// <inheritdoc cref="Join{TOther, TOut}(string, EventStream{TKey, TOther}, JoinWindow, Func{TValue, TOther, TOut})"/>
    public EventStream<TKey, TOut> LeftJoin<TOther, TOut>(
        string name, EventStream<TKey, TOther> other, JoinWindow window, Func<TValue, TOther?, TOut> join) =>
        StreamJoin.Add<TKey, TValue, TOther, TOut>(name, this, other, window, (one, another) => join(one!, another), true, false);

    /// <summary>Outer join of two streams. Unmatched events are emitted when their window closes.</summary>
    /// <param name="join">Receives <c>default</c> for the side that has no match.</param>
    /// <inheritdoc cref="Join{TOther, TOut}(string, EventStream{TKey, TOther}, JoinWindow, Func{TValue, TOther, TOut})"/>
    public EventStream<TKey, TOut> OuterJoin<TOther, TOut>(
        string name, EventStream<TKey, TOther> other, JoinWindow window, Func<TValue?, TOther?, TOut> join) =>
        StreamJoin.Add(name, this, other, window, join, true, true);

    /// <summary>Keeps each key's latest value as a table. A null value deletes the key.</summary>
    /// <param name="name">The name of the table's store.</param>
    public EventTable<TKey, TValue> ToTable(string name)
    {
        var value = Value;
        var store = Topology.AddStore(
            name, Subtopology, "table", $"one {value.Format} for each {Key.Format}", origin: new(false, Upstream.Topics), isTable: true);
        var table = new EventTable<TKey, TValue>(Derived<TValue>(Upstream), store, value);
        AddKeyed(name, scope =>
        {
            var keep = table.Open(scope);
            return (byte[] key, in Event<TKey, TValue> e) => keep(key, value.Write(e.Value), e);
        });
        return table;
    }

    /// <summary>Runs your own logic on each event, with a state and timers for its key.</summary>
    /// <param name="name">Names the stores, NAME and NAME-timers.</param>
    /// <param name="seed">The initial state of each key.</param>
    /// <param name="onEvent">Called for each event that has a key.</param>
    /// <param name="onTimer">Called for each of a key's timers, in time order. An event-time timer fires before the key's events of that
    /// time or later, unless they come through <c>KeyBy</c> from a task that is ahead of others.</param>
    public EventStream<TKey, TOut> Process<TState, TOut>(
        string name, TState seed, Action<ProcessorContext<TKey, TState, TOut>, Event<TKey, TValue>> onEvent,
        Action<ProcessorContext<TKey, TState, TOut>, StreamTimer>? onTimer = null)
    {
        ArgumentNullException.ThrowIfNull(onEvent);
        var state = Topology.SerdeOf<TState>().ForState;
        var node = new ProcessorNode<TKey, TState, TOut>(
            Topology.AddStore(
                name, Subtopology, "process", $"a state as {state.Format} for each {Key.Format}", origin: new(false, Upstream.Topics)),
            onTimer is null ? null : Topology.AddStore($"{name}-timers", Subtopology, "timers", $"timers by {Key.Format}", isOrdered: true),
            Key, state, state.Write(seed), onTimer);
        // Timers fire while time advances, so downstream operators must advance after them.
        var results = new EventStream<TKey, TOut>(Topology, Subtopology, Key, onTimer is null ? Upstream : Upstream.DelayedBy(0));
        AddKeyed(name, scope =>
        {
            var processor = new KeyedProcessor<TKey, TState, TOut>(new(scope, Upstream.DelayMs), node, results.Open(scope))
            {
                FiresByKey = Upstream.DelayMs == 0 && scope.Topology.HasMoves(Subtopology)
                    && !Upstream.Topics.Any(Topology.IsInternalSource),
            };
            return (byte[] key, in Event<TKey, TValue> e) =>
            {
                processor.FireBefore(key, e.TimestampMs);
                processor.Call(key, e.With<TOut>(default!), onEvent, e);
            };
        });
        return results;
    }

    /// <summary>Writes the events to a topic.</summary>
    public Topology To(string topic) => To(topic, new TopicOptions<TKey, TValue>());

    /// <inheritdoc cref="To(string)"/>
    public Topology To(string topic, TopicOptions<TKey, TValue> options)
    {
        var (what, key, value) = Topology.AddSink(topic, Subtopology, Key, options);
        _next.Add(scope => (in Event<TKey, TValue> e) =>
        {
            scope.Operator = what;
            scope.Write(topic, key.Write(e.Key), value.Write(e.Value), e.TimestampMs, e.Headers);
        });
        return Topology;
    }

    /// <summary>The step that processes this stream's events in one task.</summary>
    internal Step<TKey, TValue> Open(TaskContext scope) =>
        scope.GetOrCreate(this, () => Steps.ToAll([.. _next.Select(next => next(scope))]));

    internal void AddNext(Func<TaskContext, Step<TKey, TValue>> open) => _next.Add(open);

    /// <summary>Adds a windowed operator, and routes the events that are too late for it to a separate topic.</summary>
    /// <param name="open">Creates the step that receives each event with its serialized key, and returns whether it was accepted.</param>
    /// <inheritdoc cref="AddKeyed" path="/param"/>
    internal void AddWithLate(
        string name, Func<TaskContext, TimedStep<TKey, TValue>> open, bool skipsNullValues = false,
        Func<TaskContext, Step<TKey, TValue>>? withoutKey = null)
    {
        var (late, value) = (Topology.AddLateTopic(name, Subtopology), Value);
        AddKeyed(name, scope =>
        {
            var take = open(scope);
            return (byte[] key, in Event<TKey, TValue> e) =>
            {
                if (!take(key, e))
                {
                    scope.WriteLate(
                        late, key, value.Write(e.Value), e.TimestampMs, e.Headers, "it arrived after its window and grace period");
                }
            };
        }, skipsNullValues, withoutKey);
    }

    /// <summary>Maps each event's value with access to a store and the serialized key.</summary>
    internal EventStream<TKey, T> SelectWithState<T>(string name, string form, Func<StateStore, byte[], TValue, T> select)
    {
        var (store, made) =
            (Topology.AddStore(name, Subtopology, "remember", form), new EventStream<TKey, T>(Topology, Subtopology, Key, Upstream));
        AddKeyed(name, scope =>
        {
            var (state, next) = (scope.Store(store), made.Open(scope));
            return (byte[] key, in Event<TKey, TValue> e) => next(e.With(select(state, key, e.Value)));
        });
        return made;
    }

    /// <summary>A stream with the same keys. It keeps the serde of its input topic while the values keep their type.</summary>
    internal EventStream<TKey, T> Derived<T>(UpstreamInfo upstream) =>
        new(Topology, Subtopology, Key, upstream) { Carried = Carried as Serde<T> };

    /// <summary>The serde of an aggregate's state.</summary>
    internal Serde<T> StateSerde<T>() => (Carried as Serde<T> ?? Topology.SerdeOf<T>()).ForState;

    /// <summary>Puts both streams into the same tasks, where equal keys must meet.</summary>
    internal void CombineWith<T>(EventStream<TKey, T> other)
    {
        RequireSame(other.Topology);
        if ((Key.IsPerTopic || other.Key.IsPerTopic) && Key.Serializer.GetType() != other.Key.Serializer.GetType())
        {
            throw new ArgumentException(
                $"The keys of {string.Join(", ", Upstream.Topics)} are {Key.Format}, and those of "
                    + $"{string.Join(", ", other.Upstream.Topics)} are {other.Key.Format}, so they would never match: repartition with "
                    + "KeyBy, which writes keys with the serde that topology.Use registered for their type.");
        }

        Subtopology.Merge(other.Subtopology);
    }

    internal void RequireSame(Topology topology)
    {
        if (topology != Topology)
        {
            throw new ArgumentException(
                $"It belongs to topology {topology.Name}, and this stream to {Topology.Name}: only streams of the same topology can be "
                    + "combined.");
        }
    }

    /// <summary>Adds an operator that receives each event with its serialized key.</summary>
    /// <param name="withoutKey">Creates the step for events with a null key; null skips them.</param>
    private void AddKeyed(
        string name, Func<TaskContext, KeyedStep<TKey, TValue>> open, bool skipsNullValues = false,
        Func<TaskContext, Step<TKey, TValue>>? withoutKey = null) => _next.Add(scope =>
    {
        var (take, pass) = (open(scope), withoutKey?.Invoke(scope));
        return (in Event<TKey, TValue> e) =>
        {
            scope.Operator = name;
            if (skipsNullValues && e.Value is null) scope.Skip(SkipReason.NullValue);
            else if (Key.Write(e.Key) is { } key) take(key, e);
            else if (pass is not null) pass(e);
            else scope.Skip(SkipReason.NullKey);
        };
    });

    /// <summary>The stream of a new subtopology that reads a repartition topic written by this one.</summary>
    private EventStream<TOutKey, TOut> Repartitioned<TOutKey, TOut>(string topic, Serde<TOutKey> key)
    {
        var keyed = new EventStream<TOutKey, TOut>(Topology, new Subtopology(), key, UpstreamInfo.Of(topic, Upstream.DelayMs))
        {
            Carried = Carried as Serde<TOut>,
        };
        Topology.AddSource(keyed, topic, Subtopology, key, keyed.Value);
        return keyed;
    }

    private EventTable<TKey, TState> Aggregate<TState>(
        string name, Func<TState, TValue, TState> add, Func<TValue, TState> first, bool isCount = false)
    {
        var serde = StateSerde<TState>();
        var store = Topology.AddStore(
            name, Subtopology, "collect", $"one {serde.Format} for each {Key.Format}", origin: new(isCount, Upstream.Topics),
            isTable: true);
        var table = new EventTable<TKey, TState>(Derived<TState>(Upstream), store, serde);
        AddKeyed(name, scope =>
        {
            var (state, keep) = (scope.Store(store), table.Open(scope));
            return (byte[] key, in Event<TKey, TValue> e) =>
            {
                var before = state.GetRow(key);
                var result = before.Exists ? add(serde.Read(before)!, e.Value) : first(e.Value);
                keep(key, serde.Write(result), e.With(result) with { TimestampMs = Math.Max(e.TimestampMs, before.TimeMs) });
            };
        });
        return table;
    }

    private EventStream<TKey, TOut> Then<TOut>(string what, Action<Step<TKey, TOut>, Event<TKey, TValue>> take)
    {
        var name = Topology.AddOperator(what, Subtopology);
        var made = Derived<TOut>(Upstream);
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

/// <summary>Processes an event whose key is not null.</summary>
internal delegate void KeyedStep<TKey, TValue>(byte[] key, in Event<TKey, TValue> e);
