using System.Text.Json;
using ActorBroker.Log;
using ActorBroker.Streams.Queries;
using ActorBroker.Streams.State;
using ActorBroker.Streams.Tasks;
using ActorBroker.Streams.Topologies;
using ActorBroker.Streams.Windows;

namespace ActorBroker.Streams;

/// <summary>The newest value of each key, kept in a store.</summary>
public sealed class EventTable<TKey, TValue> : IStoreTable
{
    private static readonly bool IsNullable = default(TValue) is null;
    private readonly List<Func<TaskContext, Observer>> _observers = [];
    private bool _isExpiring;

    /// <summary>The store of the replaced versions; null until a stream joins the table.</summary>
    private StoreNode? _versions;

    /// <summary>The longest time for which upstream operators may hold back the events that join the table.</summary>
    private long _eventDelayMs;
    private int _buffers;
    private int _waiting;

    internal EventTable(EventStream<TKey, TValue> changes, StoreNode store, Serde<TValue> value)
    {
        (Changes, Store, Value) = (changes, store, value);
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

    internal TableHistory History { get; private set; } = TableHistory.Default;

    /// <summary>Emits each change as an event with the new value. A deletion has a null value, and is skipped if the type is not
    /// nullable.</summary>
    public EventStream<TKey, TValue> ToStream() => Changes;

    /// <summary>Writes each change to a topic, and a tombstone for each deletion. A compacted topic then holds the table's
    /// content.</summary>
    public Topology To(string topic) => To(topic, new TopicOptions<TKey, TValue>());

    /// <inheritdoc cref="To(string)"/>
    public Topology To(string topic, TopicOptions<TKey, TValue> options)
    {
        var (what, keys, values) = Changes.Topology.AddSink(topic, Changes.Subtopology, Changes.Key, options);
        var (copiesKeys, copiesValues) = (Changes.Key.WritesSameAs(keys), Value.WritesSameAs(values));
        _observers.Add(scope => (byte[] key, byte[]? _, byte[]? value, in Event<TKey, TValue> e) =>
        {
            scope.Operator = what;
            scope.Write(
                topic, copiesKeys ? key : keys.Write(e.Key), copiesValues || value is null ? value : values.Write(e.Value), e.TimestampMs,
                e.Headers);
        });
        return Changes.Topology;
    }

    /// <summary>The rows that match. A row that stops matching is deleted from the result.</summary>
    /// <param name="name">The name of the result's store.</param>
    public EventTable<TKey, TValue> Where(string name, Func<TKey, TValue, bool> predicate) =>
        Map(name, "where", Value, (key, value) => (predicate(key, value), value));

    /// <summary>Maps each row to a new value.</summary>
    /// <param name="name">The name of the result's store.</param>
    /// <param name="select">A null result omits the key.</param>
    public EventTable<TKey, T> Select<T>(string name, Func<TKey, TValue, T> select) =>
        Map(name, "select", Changes.Derived<T>(Changes.Upstream).Value, (key, value) => (true, select(key, value)));

    /// <summary>Orders each key's updates by their timestamps instead of their offsets, and sets how streams join the table. An update
    /// that is older than the current row changes only the history.</summary>
    /// <param name="history">How long a replaced row is kept for older events; without this call, 15 minutes. An event that needs an
    /// expired row goes to the topic TOPOLOGY-TABLE-late.</param>
    /// <param name="grace">How long each event waits, in event time, for rows that are dated before it but written after it.</param>
    /// <exception cref="InvalidOperationException">A stream has already joined the table.</exception>
    public EventTable<TKey, TValue> Versioned(TimeSpan history, TimeSpan grace = default)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(grace, TimeSpan.Zero);
        ArgumentOutOfRangeException.ThrowIfLessThanOrEqual(history, grace);
        RequireNotJoined();
        History = History with { HistoryMs = (long)history.TotalMilliseconds, GraceMs = (long)grace.TotalMilliseconds, IsVersioned = true };
        KeepVersions(0);
        return this;
    }

    /// <summary>Lets an event that is older than its key's oldest known row join that row. Use it for a table that begins with a
    /// snapshot or is compacted, where rows are dated later than the events that refer to them.</summary>
    /// <remarks>The table is then read to its end before any event. An event does not wait for a row that is not written yet.</remarks>
    /// <inheritdoc cref="Versioned" path="/exception"/>
    public EventTable<TKey, TValue> Backdated()
    {
        RequireNotJoined();
        History = History with { IsBackdated = true };
        return this;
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
    ///     TOther, TOut})" path="/param[@name!='join']"/>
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
        var regrouped = new EventStream<TGroup, GroupChange>(topology, Changes.Subtopology, topology.SerdeOf<TGroup>(), Changes.Upstream);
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

        if (Store.SourceTopic is not null)
        {
            throw new InvalidOperationException(
                $"Table '{Store.Name}' mirrors its topic: delete keys by producing tombstones to that topic.");
        }

        _isExpiring = true;
        var store = Changes.Topology.AddStore($"{Store.Name}-expiry", Changes.Subtopology, "expire", "times", isOrdered: true);
        _observers.Add(scope =>
        {
            var expiry = new ExpiryProcessor(
                new(scope, Changes.Upstream.DelayMs), scope.Store(store), after,
                (key, timeMs) => Open(scope)(key, null, new Event<TKey, TValue>(Changes.Key.Read(key), default!, timeMs)));
            return (byte[] key, byte[]? _, byte[]? value, in Event<TKey, TValue> _) => expiry.Changed(key, value is not null);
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
    internal Change Open(TaskContext scope) => scope.GetOrCreate(this, () =>
    {
        var (state, next, observers) = (scope.Store(Store), Changes.Open(scope), _observers.ConvertAll(observer => observer(scope)));
        var versions = _versions is null ? null : VersionsIn(scope);
        return new Change((byte[] key, byte[]? value, in Event<TKey, TValue> e) =>
        {
            var current = observers.Count == 0 && versions is null ? default : state.GetRow(key);
            if ((versions is null ? e.TimestampMs : versions.Replace(key, current, value, e.TimestampMs)) is not { } sinceMs)
            {
                return;
            }

            var before = current.Value;
            state.Put(key, Row.Of(value, sinceMs).Stored);
            if (value is not null || IsNullable)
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
    internal Action<InputRecord> OpenSource(TaskContext scope, Serde<TKey> keys, Serde<TValue> values)
    {
        var (applyChange, rows) = (Open(scope), scope.Store(Store));
        var ordersPartitions = !History.IsVersioned && scope.Topology.HasMoves(Store.Subtopology);
        return record =>
        {
            if (record.Key is null)
            {
                scope.Skip(SkipReason.NullKey);
                return;
            }

            // Deserialize before storing, so that a join never finds an unreadable value.
            var (key, value) = (keys.Read(record.Key), record.Value is null ? default! : values.Read(record.Value));
            if (ordersPartitions && !RowOrigins.TryAdvance(rows, record.Key, record.From.Partition, scope.Partition, record.TimestampMs))
            {
                return;
            }

            applyChange(record.Key, record.Value, new Event<TKey, TValue>(key, value, record.TimestampMs) { Headers = record.Headers });
        };
    }

    /// <summary>From now on, keeps the replaced rows for a join.</summary>
    /// <param name="eventDelayMs">How long upstream operators may hold back the join's events.</param>
    internal TableHistory KeepVersions(long eventDelayMs)
    {
        _eventDelayMs = Math.Max(_eventDelayMs, eventDelayMs);
        _versions ??= Changes.Topology.AddStore(
            $"{Topology.ShortName(Store.Name)}-versions", Changes.Subtopology, "keep",
            $"versions as {Value.Format}, by {Changes.Key.Format}", isOrdered: true);
        return History;
    }

    /// <summary>Its clock lags behind those of the joins, so that held events are released before rows expire.</summary>
    internal TableVersions VersionsIn(TaskContext scope) => scope.GetOrCreate(
        _versions!, () => new TableVersions(new(scope, _eventDelayMs + 1), scope.Store(Store), scope.Store(_versions!), History));

    /// <summary>The store name for the held events of another join.</summary>
    internal string NextBufferName() => $"{Topology.ShortName(Store.Name)}-held-{++_buffers}";

    /// <summary>The store name for another join's events that wait for moved rows.</summary>
    internal string NextWaitingName() => $"{Topology.ShortName(Store.Name)}-waiting-{++_waiting}";

    private void RequireNotJoined()
    {
        if (Changes.Topology.TableJoins.Exists(join => join.Table == Store))
        {
            throw new InvalidOperationException($"A stream already joins table '{Store.Name}': call Versioned and Backdated before Join.");
        }
    }

    private EventTable<TKey, T> Map<T>(string name, string what, Serde<T> serde, Func<TKey, TValue, (bool IsIn, T Value)> map)
    {
        var mapped = NewTable(name, what, serde, Changes.Upstream);
        _observers.Add(scope =>
        {
            var (results, applyChange) = (scope.Store(mapped.Store), mapped.Open(scope));
            return (byte[] key, byte[]? _, byte[]? value, in Event<TKey, TValue> e) =>
            {
                scope.Operator = name;
                var (isIn, result) = value is null ? default : map(e.Key, e.Value);
                var bytes = isIn ? serde.Write(result) : null;
                if (bytes is not null || results.Get(key) is not null)
                {
                    applyChange(key, bytes, e.With(isIn ? result : default!));
                }
            };
        });
        return mapped;
    }

    private EventTable<TKey, T> NewTable<T>(string name, string what, Serde<T> serde, UpstreamInfo upstream) => new(
        Changes.Derived<T>(upstream),
        Changes.Topology.AddStore(name, Changes.Subtopology, what, $"one {serde.Format} for each {Changes.Key.Format}", isTable: true),
        serde);

    private EventTable<TKey, TOut> Join<TOtherKey, TOther, TOut>(
        string name, EventTable<TOtherKey, TOther> other, Func<TValue, TOtherKey?> key, Func<TValue, TOther?, TOut> join, bool isLeft)
    {
        ArgumentNullException.ThrowIfNull(other);
        var (topology, subtopology, otherSubtopology) = (Changes.Topology, Changes.Subtopology, other.Changes.Subtopology);
        Changes.RequireSame(other.Changes.Topology);
        var joined = NewTable(name, "join tables", topology.SerdeOf<TOut>(), Changes.Upstream.With(other.Changes.Upstream));
        var subscriptionStore = topology.AddStore(
            $"{name}-asking", otherSubtopology, "by", $"keys as {Changes.Key.Format}, by {other.Changes.Key.Format}", isOrdered: true);
        var (subscriptionTopic, responseTopic) = ($"{topology.Name}-{name}-asks", $"{topology.Name}-{name}-answers");
        topology.Partitioner.Register(subscriptionTopic, other.Changes.Key.SuffixBytes);
        topology.Partitioner.Register(responseTopic, Changes.Key.SuffixBytes);
        var foreignKeyJoin = new ForeignKeyJoin(
            name, subscriptionTopic, responseTopic, value => other.Changes.Key.Write(key(Value.Read(value))!),
            (TaskContext scope, byte[] keyBytes, byte[]? another, in InputRecord cause) =>
        {
            var value = scope.Store(Store).GetRow(keyBytes).Value;
            var isIn = value is not null && (isLeft || another is not null);
            var result = isIn ? join(Value.Read(value), another is null ? default : other.Value.Read(another)) : default;
            var bytes = isIn ? joined.Value.Write(result!) : null;
            if (bytes is not null || scope.Store(joined.Store).Get(keyBytes) is not null)
            {
                joined.Open(scope)(
                    keyBytes, bytes,
                    new Event<TKey, TOut>(Changes.Key.Read(keyBytes), result!, cause.TimestampMs) { Headers = cause.Headers });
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
            return (byte[] keyBytes, byte[]? before, byte[]? value, in Event<TKey, TValue> e) =>
                foreignKeyJoin.Changed(scope, keyBytes, before, value, Cause(keyBytes, e.TimestampMs, e.Headers));
        });
        other._observers.Add(scope =>
        {
            var subscriptions = scope.Store(subscriptionStore);
            return (byte[] keyBytes, byte[]? _, byte[]? value, in Event<TOtherKey, TOther> e) =>
                foreignKeyJoin.OtherChanged(scope, subscriptions, value, Cause(keyBytes, e.TimestampMs, e.Headers));
        });
        return joined;

        static InputRecord Cause(byte[] keyBytes, long timestampMs, IReadOnlyList<RecordHeader> headers) =>
            new(default, Offset.None, timestampMs, keyBytes, null, headers);
    }

    private EventTable<TKey, TOut> Join<TOther, TOut>(
        string name, EventTable<TKey, TOther> other, Func<TValue?, TOther?, TOut> join, Func<bool, bool, bool> isIn)
    {
        ArgumentNullException.ThrowIfNull(other);
        Changes.CombineWith(other.Changes);
        var joined = NewTable(name, "join tables", Changes.Topology.SerdeOf<TOut>(), Changes.Upstream.With(other.Changes.Upstream));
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
            var (here, there, results, applyChange) =
                (scope.Store(Store), scope.Store(other.Store), scope.Store(joined.Store), joined.Open(scope));
            return (key, e) =>
            {
                scope.Operator = name;
                var (one, another) = (here.GetRow(key), there.GetRow(key));
                var isIncluded = isIn(one.Exists, another.Exists);
                var result = isIncluded ? join(Value.Read(one), other.Value.Read(another)) : default;
                var bytes = isIncluded ? joined.Value.Write(result!) : null;
                if (bytes is not null || results.Get(key) is not null)
                {
                    var timeMs = Math.Max(e.TimestampMs, Math.Max(one.TimeMs, another.TimeMs));
                    applyChange(key, bytes, e.With(result!) with { TimestampMs = timeMs });
                }
            };
        }
    }
}
