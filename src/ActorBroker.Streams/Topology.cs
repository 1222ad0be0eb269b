using System.Reflection;
using System.Text;
using System.Text.RegularExpressions;
using ActorBroker.Client;
using ActorBroker.Messages;
using ActorBroker.Streams.Queries;
using ActorBroker.Streams.Running;
using ActorBroker.Streams.Tasks;
using ActorBroker.Streams.Topologies;
using Akka.Actor;

namespace ActorBroker.Streams;

/// <summary>Describes a stream application: its sources, operators and sinks.</summary>
/// <remarks>Build it on one thread. It can then be run several times, in one process or many, and the instances share the work.</remarks>
public sealed partial class Topology
{
    /// <summary>The name of the <see cref="System.Diagnostics.ActivitySource"/> for the spans of traced records. Register it with
    /// OpenTelemetry: <c>AddSource(Topology.ActivitySourceName)</c>.</summary>
    public const string ActivitySourceName = "ActorBroker.Streams";

    private static readonly MethodInfo WindowedOf = typeof(Topology)
        .GetMethod(nameof(SerdeOfWindowed), BindingFlags.Instance | BindingFlags.NonPublic)!;
    private readonly Dictionary<Type, object> _serdes = [];
    private readonly HashSet<string> _names = new(StringComparer.Ordinal);
    private readonly Dictionary<string, int> _numbers = new(StringComparer.Ordinal);
    private readonly StringBuilder _text = new();

    /// <param name="name">Names the application and its consumer group, and prefixes its internal topics. Up to 100 letters, digits, '.',
    /// '_' and '-'.</param>
    public Topology(string name)
    {
        if (name is null || !NamePattern().IsMatch(name))
        {
            throw new ArgumentException(
                $"'{name}' is not a valid topology name: use 1 to 100 letters, digits, '.', '_' and '-'.", nameof(name));
        }

        Name = name;
    }

    public string Name { get; }

    internal List<SourceNode> Sources { get; } = [];

    internal List<StoreNode> Stores { get; } = [];

    /// <summary>The stores of the global tables.</summary>
    internal List<StoreNode> Globals { get; } = [];

    /// <summary>The topics for late events and dead letters, which the topology creates itself.</summary>
    internal HashSet<string> InternalSinks { get; } = new(StringComparer.Ordinal);

    /// <summary>The output topics.</summary>
    internal HashSet<string> Sinks { get; } = new(StringComparer.Ordinal);

    /// <summary>The topic with the stores' formats and the claims of instance IDs.</summary>
    internal string MetadataTopic => $"{Name}-topology";

    /// <summary>The topic with the members' reports.</summary>
    internal string MembersTopic => Name + InternalNames.MembersSuffix;

    internal string ChangelogOf(string store) => $"{Name}-{store}-changelog";

    /// <summary>The tables, by store name.</summary>
    internal SortedDictionary<string, IStoreTable> Tables { get; } = new(StringComparer.Ordinal);

    /// <summary>The operators in order of construction, excluding sources and sinks.</summary>
    internal List<(Subtopology Part, string Operator)> Operators { get; } = [];

    /// <summary>The subtopologies that write the <see cref="Sinks"/> and the topics for late events.</summary>
    internal List<(Subtopology Part, string Topic)> Outlets { get; } = [];

    internal KeyPartitioner Partitioner { get; } = new();

    internal bool IsExactlyOnce { get; private set; }

    internal string? DeadLetterTopic { get; private set; }

    /// <inheritdoc cref="IdleAfter"/>
    internal long IdleAfterMs { get; private set; }

    /// <summary>Registers a type's serde for operators added afterwards. The default is the client's serializer, or JSON.</summary>
    public Topology Use<T>(Serde<T> serde)
    {
        _serdes[typeof(T)] = serde;
        return this;
    }

    /// <summary>Writes records that fail to a dead-letter topic, and continues. The headers <c>dead-letter.reason</c>, <c>.origin</c>,
    /// <c>.attempt</c> and <c>.time</c> describe the failure. Without this, the run ends with a <see cref="StreamException"/>.</summary>
    /// <param name="topic">Default: NAME-dead-letters.</param>
    public Topology WithDeadLetters(string? topic = null)
    {
        DeadLetterTopic = topic ?? Name + InternalNames.DeadLettersSuffix;
        InternalSinks.Add(DeadLetterTopic);
        return this;
    }

    /// <summary>Commits output, state and offsets in one transaction. All instances must use it, and consumers need
    /// <see cref="IsolationLevel.ReadCommitted"/>. External side effects can repeat.</summary>
    public Topology ExactlyOnce()
    {
        IsExactlyOnce = true;
        return this;
    }

    /// <summary>Sets how long a partition must be idle before the wall clock advances its event time. The default is zero; raise it for
    /// backfills.</summary>
    /// <param name="quiet">Zero or more. With <see cref="Timeout.InfiniteTimeSpan"/>, the last windows stay open indefinitely.</param>
    public Topology IdleAfter(TimeSpan quiet)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(quiet, Timeout.InfiniteTimeSpan);
        IdleAfterMs = quiet == Timeout.InfiniteTimeSpan ? long.MaxValue : (long)quiet.TotalMilliseconds;
        return this;
    }

    /// <summary>Reads a topic as a stream. The topic must be partitioned by key.</summary>
    public EventStream<TKey, TValue> Stream<TKey, TValue>(string topic)
    {
        var stream = new EventStream<TKey, TValue>(this, new Subtopology(), SerdeOf<TKey>(), Lineage.Of(topic));
        AddSource(stream, topic, null);
        return stream;
    }

    /// <summary>Reads a compacted or small topic as a table of each key's latest value. A tombstone deletes the key.</summary>
    public EventTable<TKey, TValue> Table<TKey, TValue>(string topic)
    {
        ReserveName(topic, "a topic is read once: keep its stream or table in a variable");
        var subtopology = new Subtopology();
        var store = new StoreNode(topic, subtopology, topic, IsSource: true, Accepts: SerdeOf<TValue>().IsReadable);
        Stores.Add(store);
        var changes = new EventStream<TKey, TValue>(this, subtopology, SerdeOf<TKey>(), Lineage.Of(topic));
        var table = new EventTable<TKey, TValue>(changes, store);
        Sources.Add(new SourceNode(topic, subtopology, table.OpenSource));
        AddOperator($"table {topic} ({TypeNames<TKey, TValue>()})");
        return table;
    }

    /// <summary>Loads a whole topic into every instance's memory before processing starts, for lookups by any key.</summary>
    public GlobalTable<TKey, TValue> GlobalTable<TKey, TValue>(string topic)
    {
        ReserveName(topic, "a topic is read once: keep its stream or table in a variable");
        var store = new StoreNode(topic, new Subtopology(), topic, IsSource: true, Accepts: SerdeOf<TValue>().IsReadable);
        Globals.Add(store);
        AddOperator($"global table {topic} ({TypeNames<TKey, TValue>()})");
        return new GlobalTable<TKey, TValue>(this, store);
    }

    /// <summary>Runs one instance until cancelled. Instances share the partitions, so run several to use more cores.</summary>
    /// <param name="system">The actor system whose client is configured with the brokers' addresses.</param>
    /// <param name="ct">Stops the instance after committing its work.</param>
    /// <exception cref="StreamException">A record failed and dead letters are off, or an operator timed out.</exception>
    /// <exception cref="BrokerException">A topic is missing, or a broker returned a non-retriable error.</exception>
    /// <exception cref="InvalidOperationException">Topics that are joined have different numbers of partitions.</exception>
    public Task RunAsync(ActorSystem system, StreamOptions? options = null, CancellationToken ct = default)
    {
        ArgumentNullException.ThrowIfNull(system);
        options ??= new StreamOptions();
        ArgumentOutOfRangeException.ThrowIfLessThanOrEqual(options.OperatorTimeout, TimeSpan.Zero);
        return StreamRunner.RunAsync(this, system, options, ct);
    }

    /// <summary>The operators, one per line, in order of construction.</summary>
    public override string ToString() => _text.ToString();

    /// <summary>All topics that it writes, including changelogs.</summary>
    internal IEnumerable<string> Written =>
        Sinks.Concat(InternalSinks).Concat(Sources.Where(source => source.WrittenBy is not null).Select(source => source.Topic))
        .Concat(Stores.Where(store => !store.IsSource).Select(store => store.Topic));

    internal void AddSource<TKey, TValue>(EventStream<TKey, TValue> stream, string topic, Subtopology? writtenBy)
    {
        ReserveName(topic, "a topic is read once: keep its stream or table in a variable");
        var (key, value) = (stream.Key, SerdeOf<TValue>());
        Partitioner.Register(topic, key.SuffixBytes);
        Sources.Add(new SourceNode(topic, stream.Subtopology, scope =>
        {
            var next = stream.Open(scope);
            return record => next(
                new Event<TKey, TValue>(key.Read(record.Key), value.Read(record.Value), record.TimestampMs) { Headers = record.Headers });
        }, writtenBy, stream.Lineage.HeldMs));
        AddOperator($"stream {topic} ({TypeNames<TKey, TValue>()})");
    }

    /// <summary>The task that reads a partition.</summary>
    internal Sender SenderOf(TopicPartition partition)
    {
        var source = Sources.FindIndex(source => source.Topic == partition.Topic);
        var subtopology = Sources[source].Subtopology.Root;
        return new Sender(
            subtopology.CoPartitionedFor is null ? source : Sources.FindIndex(source => source.Subtopology.Root == subtopology),
            partition.Partition);
    }

    /// <param name="suffixBytes">See <see cref="KeyPartitioner.Register"/>.</param>
    /// <returns>The operator's name, for error messages.</returns>
    internal string AddSink(string topic, Subtopology subtopology, int suffixBytes)
    {
        TopicNameRule.Require(topic);
        Sinks.Add(topic);
        Outlets.Add((subtopology, topic));
        Partitioner.Register(topic, suffixBytes);
        return AddOperator($"to {topic}");
    }

    /// <summary>Adds an internal topic through which one subtopology sends records to another.</summary>
    internal void AddInternalSource(
        string topic, Subtopology subtopology, Subtopology writtenBy, Func<TaskContext, Action<InputRecord>> open)
    {
        ReserveName(topic, "each internal topic needs a unique name");
        Sources.Add(new SourceNode(topic, subtopology, open, writtenBy));
    }

    /// <param name="form">See <see cref="StoreNode"/>.</param>
    internal StoreNode AddStore(
        string name, Subtopology subtopology, string what, string form, bool isOrdered = false, StoreOrigin? origin = null)
    {
        if (!NamePattern().IsMatch(name))
        {
            throw new ArgumentException(
                $"'{name}' is not a valid store name: use 1 to 100 letters, digits, '.', '_' and '-'.", nameof(name));
        }

        ReserveName(name, "each store needs a unique name");
        var store = new StoreNode(name, subtopology, ChangelogOf(name), IsSource: false, form, IsOrdered: isOrdered) { Origin = origin };
        Stores.Add(store);
        subtopology.RequireCoPartitioning(name);
        AddOperator($"{what} {name}", subtopology);
        return store;
    }

    internal Serde<T> SerdeOf<T>()
    {
        if (!_serdes.TryGetValue(typeof(T), out var serde))
        {
            var isWindowed = typeof(T) is { IsGenericType: true } type && type.GetGenericTypeDefinition() == typeof(Windowed<>);
            serde = isWindowed ? WindowedOf.MakeGenericMethod(typeof(T).GenericTypeArguments).Invoke(this, null)! : Serde<T>.Default();
            _serdes.Add(typeof(T), serde);
        }

        return (Serde<T>)serde;
    }

    /// <summary>Registers an operator and returns its name for error messages: the second <c>where</c> is <c>where 2</c>.</summary>
    /// <param name="subtopology">Its subtopology; null for a source or sink.</param>
    internal string AddOperator(string what, Subtopology? subtopology = null)
    {
        if (subtopology is not null)
        {
            var number = _numbers[what] = _numbers.GetValueOrDefault(what) + 1;
            what = number == 1 ? what : $"{what} {number}";
            Operators.Add((subtopology, what));
        }

        _text.Append(what).Append('\n');
        return what;
    }

    private Serde<Windowed<TKey>> SerdeOfWindowed<TKey>() => WindowedSerde<TKey>.Of(SerdeOf<TKey>());

    private static string TypeNames<TKey, TValue>() => $"{typeof(TKey).Name}, {typeof(TValue).Name}";

    private void ReserveName(string name, string rule)
    {
        TopicNameRule.Require(name);
        if (!_names.Add(name))
        {
            throw new ArgumentException($"There is a '{name}' in topology {Name} already: {rule}.");
        }
    }

    [GeneratedRegex(@"^[a-zA-Z0-9._-]{1,100}\z")]
    private static partial Regex NamePattern();
}
