using System.Text.Json;
using ActorBroker.Log;
using ActorBroker.Streams.Queries;
using ActorBroker.Streams.Tasks;
using ActorBroker.Streams.Topologies;
using ActorBroker.Streams.Windows;

namespace ActorBroker.Streams;

/// <summary>The newest value of each key, kept in a store.</summary>
public sealed class EventTable<TKey, TValue> : IStoreTable
{
    private static readonly bool HasNull = default(TValue) is null;
    private readonly List<Func<TaskContext, Observer>> _observers = [];
    private bool _isExpiring;

    internal EventTable(EventStream<TKey, TValue> changes, StoreNode store)
    {
        (Changes, Store, Value) = (changes, store, changes.Topology.SerdeOf<TValue>());
        changes.Topology.Tables.Add(store.Name, this);
        changes.Topology.Partitioner.Register(store.Topic, changes.Key.SuffixBytes);
    }

    /// <summary>Updates or deletes a key.</summary>
    /// <param name="value">Null to delete the key.</param>
    /// <param name="e">The event with the deserialized value, or with <c>default</c>.</param>
    internal delegate void Change(byte[] key, byte[]? value, in Event<TKey, TValue> e);

    /// <summary>Observes a change to the table.</summary>
    /// <param name="before">The previous value; null if the key is new.</param>
    /// <inheritdoc cref="Change" path="/param"/>
    private delegate void Observer(byte[] key, byte[]? before, byte[]? value, in Event<TKey, TValue> e);

    internal EventStream<TKey, TValue> Changes { get; }

    internal StoreNode Store { get; }

    StoreNode IStoreTable.Store => Store;

    internal Serde<TValue> Value { get; }

    /// <summary>Emits each change as an event with the new value. A deletion has a null value, and is skipped if the type is not
    /// nullable.</summary>
    public EventStream<TKey, TValue> ToStream() => Changes;

    /// <summary>Writes each change to a topic, and a tombstone for each deletion. A compacted topic then holds the table's
    /// content.</summary>
    public Topology To(string topic)
    {
        var topology = Changes.Topology;
        var what = topology.AddSink(topic, Changes.Subtopology, Changes.Key.SuffixBytes);
        _observers.Add(scope => (byte[] key, byte[]? _, byte[]? value, in Event<TKey, TValue> e) =>
        {
            scope.Operator = what;
            scope.Write(topic, key, value, e.TimestampMs, e.Headers);
        });
        return topology;
    }

    /// <summary>Inner join of two tables, updated when either changes.</summary>
    /// <param name="name">The name of the result's store.</param>
    /// <param name="join">A null result omits the key.</param>
    public EventTable<TKey, TOut> Join<TOther, TOut>(string name, EventTable<TKey, TOther> other, Func<TValue, TOther, TOut> join) =>
        Join<TOther, TOut>(name, other, (one, another) => join(one!, another!), static (hasLeft, hasRight) => hasLeft && hasRight);

    /// <summary>Left join of two tables, updated when either changes.</summary>
    /// <param name="name">The name of the result's store.</param>
    /// <param name="join">Receives <c>default</c> if the other table lacks the key. A null result omits the key.</param>
    public EventTable<TKey, TOut> LeftJoin<TOther, TOut>(string name, EventTable<TKey, TOther> other, Func<TValue, TOther?, TOut> join) =>
        Join<TOther, TOut>(name, other, (one, another) => join(one!, another), static (hasLeft, _) => hasLeft);

    /// <summary>Outer join of two tables, updated when either changes.</summary>
    /// <param name="name">The name of the result's store.</param>
    /// <param name="join">Receives <c>default</c> for a table that lacks the key. A null result omits the key.</param>
    public EventTable<TKey, TOut> OuterJoin<TOther, TOut>(string name, EventTable<TKey, TOther> other, Func<TValue?, TOther?, TOut> join) =>
        Join(name, other, join, static (hasLeft, hasRight) => hasLeft || hasRight);

    /// <summary>Foreign-key join of two tables, updated when either changes.</summary>
    /// <param name="name">Names the result's store and the join's internal topics.</param>
    /// <param name="key">Extracts the foreign key, or null if the value has none.</param>
    /// <param name="join">A null result omits the key.</param>
    public EventTable<TKey, TOut> Join<TOtherKey, TOther, TOut>(
        string name, EventTable<TOtherKey, TOther> other, Func<TValue, TOtherKey?> key, Func<TValue, TOther, TOut> join) =>
        Join<TOtherKey, TOther, TOut>(name, other, key, (one, another) => join(one, another!), isLeft: false);

    /// <summary>Left foreign-key join of two tables, which keeps all keys of this table.</summary>
    /// <param name="join">Receives <c>default</c> if the other table lacks the foreign key. A null result omits the key.</param>
    /// <inheritdoc cref="Join{TOtherKey, TOther, TOut}(string, EventTable{TOtherKey, TOther}, Func{TValue, TOtherKey}, Func{TValue,
    ///     TOther, TOut})" path="/param"/>
    public EventTable<TKey, TOut> LeftJoin<TOtherKey, TOther, TOut>(
        string name, EventTable<TOtherKey, TOther> other, Func<TValue, TOtherKey?> key, Func<TValue, TOther?, TOut> join) =>
        Join(name, other, key, join, isLeft: true);

    /// <summary>Regroups the table's values by another key, through an internal topic.</summary>
    /// <param name="group">Selects the group of a key and value, or null for none. Must be deterministic.</param>
    /// <param name="name">Names the topic TOPOLOGY-NAME-repartition. The default is a number, which can change when the topology
    /// grows.</param>
    public GroupedTable<TGroup, TValue> GroupBy<TGroup>(Func<TKey, TValue, TGroup?> group, string? name = null)
    {
        var topology = Changes.Topology;
        var what = topology.AddOperator($"group {Store.Name}", Changes.Subtopology);
        var regrouped = new EventStream<TGroup, GroupChange>(topology, Changes.Subtopology, topology.SerdeOf<TGroup>(), Changes.Lineage);
        _observers.Add(scope =>
        {
            var next = regrouped.Open(scope);
            return (byte[] row, byte[]? before, byte[]? value, in Event<TKey, TValue> e) =>
            {
                scope.Operator = what;
                var (from, to) = (GroupOf(e.Key, before), GroupOf(e.Key, value));
                var stays = from is not null && to is not null && from.AsSpan().SequenceEqual(to);
                if (from is not null && !stays)
                {
                    next(new(regrouped.Key.Read(from), new GroupChange(row, null), e.TimestampMs) { Headers = e.Headers });
                }

                if (to is not null)
                {
                    next(new(regrouped.Key.Read(to), new GroupChange(row, value), e.TimestampMs) { Headers = e.Headers });
                }
            };
        });
        return new GroupedTable<TGroup, TValue>(regrouped.KeyBy(change => change.Key, name), Value);

        byte[]? GroupOf(TKey key, byte[]? value) => value is null ? null : regrouped.Key.Write(group(key, Value.Read(value))!);
    }

    /// <summary>Deletes keys that have not changed for at least this long, in event time.</summary>
    /// <exception cref="InvalidOperationException">The table mirrors a source topic, or already expires its keys.</exception>
    public EventTable<TKey, TValue> Expire(TimeSpan after)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(after, TimeSpan.FromMilliseconds(1));
        if (_isExpiring)
        {
            throw new InvalidOperationException($"Expire was already called for table '{Store.Name}'.");
        }

        if (Store.IsSource)
        {
            throw new InvalidOperationException(
                $"Table '{Store.Name}' mirrors its topic: delete keys by producing tombstones to that topic.");
        }

        _isExpiring = true;
        var store = Changes.Topology.AddStore($"{Store.Name}-expiry", Changes.Subtopology, "expire", "times", isOrdered: true);
        _observers.Add(scope =>
        {
            var machine = new ExpiryMachine(
                new(scope, Changes.Lineage.HeldMs), scope.Store(store), after,
                (key, timeMs) => Open(scope)(key, null, new Event<TKey, TValue>(Changes.Key.Read(key), default!, timeMs)));
            return (byte[] key, byte[]? _, byte[]? value, in Event<TKey, TValue> _) => machine.Changed(key, value is not null);
        });
        return this;
    }

    byte[]? IStoreTable.KeyOf(string text)
    {
        if (text is TKey same)
        {
            return Changes.Key.Write(same);
        }

        foreach (var json in (ReadOnlySpan<string>)[text, JsonSerializer.Serialize(text)])
        {
            try
            {
                return JsonSerializer.Deserialize<TKey>(json, SerdeOptions.Json) is { } key ? Changes.Key.Write(key) : null;
            }
            catch (JsonException)
            {
                // Retry with the text in quotes.
            }
        }

        return null;
    }

    void IStoreTable.Write(Utf8JsonWriter to, byte[]? key, byte[] value)
    {
        if (key is null)
        {
            JsonSerializer.Serialize(to, Value.Read(value), SerdeOptions.Json);
            return;
        }

        to.WriteStartObject();
        to.WritePropertyName("key");
        JsonSerializer.Serialize(to, Changes.Key.Read(key), SerdeOptions.Json);
        to.WritePropertyName("value");
        JsonSerializer.Serialize(to, Value.Read(value), SerdeOptions.Json);
        to.WriteEndObject();
    }

    /// <summary>The function that stores a new value in one task, and notifies the table's observers.</summary>
    internal Change Open(TaskContext scope) => scope.Once(this, () =>
    {
        var (state, next, observers) = (scope.Store(Store), Changes.Open(scope), _observers.ConvertAll(observer => observer(scope)));
        return new Change((byte[] key, byte[]? value, in Event<TKey, TValue> e) =>
        {
            var before = observers.Count == 0 ? null : state.Get(key);
            state.Put(key, value);
            if (value is not null || HasNull)
            {
                next(e);
            }

            foreach (var observer in observers)
            {
                observer(key, before, value, e);
            }
        });
    });

    /// <summary>The handler for the records of the table's source topic.</summary>
    internal Action<InputRecord> OpenSource(TaskContext scope)
    {
        var keep = Open(scope);
        return record =>
        {
            if (record.Key is null)
            {
                throw new InvalidOperationException("the record has no key, and a table needs one");
            }

            // Deserialize before storing, so that a join never finds an unreadable value.
            var (key, value) = (Changes.Key.Read(record.Key), record.Value is null ? default! : Value.Read(record.Value));
            keep(record.Key, record.Value, new Event<TKey, TValue>(key, value, record.TimestampMs) { Headers = record.Headers });
        };
    }

    private EventTable<TKey, TOut> Join<TOtherKey, TOther, TOut>(
        string name, EventTable<TOtherKey, TOther> other, Func<TValue, TOtherKey?> key, Func<TValue, TOther?, TOut> join, bool isLeft)
    {
        ArgumentNullException.ThrowIfNull(other);
        var (topology, subtopology, otherSubtopology) = (Changes.Topology, Changes.Subtopology, other.Changes.Subtopology);
        Changes.RequireSame(other.Changes.Topology);
        var joined = new EventTable<TKey, TOut>(
            new EventStream<TKey, TOut>(topology, subtopology, Changes.Key, Changes.Lineage.With(other.Changes.Lineage)),
            topology.AddStore(name, subtopology, "join tables", $"one {topology.SerdeOf<TOut>().Format} for each {Changes.Key.Format}"));
        var subscriptionStore = topology.AddStore(
            $"{name}-asking", otherSubtopology, "by", $"keys as {Changes.Key.Format}, by {other.Changes.Key.Format}", isOrdered: true);
        var (subscriptionTopic, responseTopic) = ($"{topology.Name}-{name}-asks", $"{topology.Name}-{name}-answers");
        topology.Partitioner.Register(subscriptionTopic, other.Changes.Key.SuffixBytes);
        topology.Partitioner.Register(responseTopic, Changes.Key.SuffixBytes);
        var foreignKeyJoin = new ForeignKeyJoin(
            name, subscriptionTopic, responseTopic, value => other.Changes.Key.Write(key(Value.Read(value))!),
            (TaskContext scope, byte[] at, byte[]? another, in InputRecord cause) =>
        {
            var value = scope.Store(Store).Get(at);
            var isIn = value is not null && (isLeft || another is not null);
            var result = isIn ? join(Value.Read(value), another is null ? default : other.Value.Read(another)) : default;
            var bytes = isIn ? joined.Value.Write(result!) : null;
            if (bytes is not null || scope.Store(joined.Store).Get(at) is not null)
            {
                joined.Open(scope)(
                    at, bytes, new Event<TKey, TOut>(Changes.Key.Read(at), result!, cause.TimestampMs) { Headers = cause.Headers });
            }
        });
        topology.AddInternalSource(
            subscriptionTopic, otherSubtopology, subtopology,
            scope => foreignKeyJoin.OpenSubscriptions(scope, scope.Store(other.Store), scope.Store(subscriptionStore)));
        topology.AddInternalSource(
            responseTopic, subtopology, otherSubtopology, scope => foreignKeyJoin.OpenResponses(scope, scope.Store(Store)));
        _observers.Add(scope =>
        {
            _ = joined.Open(scope);
            return (byte[] at, byte[]? before, byte[]? value, in Event<TKey, TValue> e) =>
                foreignKeyJoin.Changed(scope, at, before, value, Cause(at, e.TimestampMs, e.Headers));
        });
        other._observers.Add(scope =>
        {
            var subscriptions = scope.Store(subscriptionStore);
            return (byte[] at, byte[]? _, byte[]? value, in Event<TOtherKey, TOther> e) =>
                foreignKeyJoin.OtherChanged(scope, subscriptions, value, Cause(at, e.TimestampMs, e.Headers));
        });
        return joined;

        static InputRecord Cause(byte[] at, long timestampMs, IReadOnlyList<RecordHeader> headers) =>
            new(default, Offset.None, timestampMs, at, null, headers);
    }

    private EventTable<TKey, TOut> Join<TOther, TOut>(
        string name, EventTable<TKey, TOther> other, Func<TValue?, TOther?, TOut> join, Func<bool, bool, bool> isIn)
    {
        ArgumentNullException.ThrowIfNull(other);
        var topology = Changes.Topology;
        Changes.RequireSame(other.Changes.Topology);
        Changes.Subtopology.Unite(other.Changes.Subtopology);
        var joined = new EventTable<TKey, TOut>(
            new EventStream<TKey, TOut>(topology, Changes.Subtopology, Changes.Key, Changes.Lineage.With(other.Changes.Lineage)),
            topology.AddStore(
                name, Changes.Subtopology, "join tables", $"one {topology.SerdeOf<TOut>().Format} for each {Changes.Key.Format}"));
        _observers.Add(scope =>
        {
            var rejoin = Rejoining(scope);
            return (byte[] key, byte[]? _, byte[]? _, in Event<TKey, TValue> e) => rejoin(key, e.With<TOut>(default!));
        });
        other._observers.Add(scope =>
        {
            var rejoin = Rejoining(scope);
            return (byte[] key, byte[]? _, byte[]? _, in Event<TKey, TOther> e) => rejoin(key, e.With<TOut>(default!));
        });
        return joined;

        Action<byte[], Event<TKey, TOut>> Rejoining(TaskContext scope)
        {
            var (here, there, results, keep) =
                (scope.Store(Store), scope.Store(other.Store), scope.Store(joined.Store), joined.Open(scope));
            return (key, e) =>
            {
                scope.Operator = name;
                var (one, another) = (here.Get(key), there.Get(key));
                var isIncluded = isIn(one is not null, another is not null);
                var result = isIncluded
                    ? join(one is null ? default : Value.Read(one), another is null ? default : other.Value.Read(another))
                    : default;
                var bytes = isIncluded ? joined.Value.Write(result!) : null;
                if (bytes is not null || results.Get(key) is not null)
                {
                    keep(key, bytes, e.With(result!));
                }
            };
        }
    }
}
