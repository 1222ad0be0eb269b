using System.IO.Hashing;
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
    /// <summary>The name of the <see cref="System.Diagnostics.ActivitySource"/> for the spans of traced records, and of the
    /// topologies' <see cref="System.Diagnostics.Metrics.Meter"/>. Pass it to <c>AddSource</c> and <c>AddMeter</c>.</summary>
    public const string ActivitySourceName = "ActorBroker.Streams";

    private const string ReadOnce = "a topic is read once: keep its stream or table in a variable";

    private readonly HashSet<string> _names = new(StringComparer.Ordinal);
    private readonly Dictionary<string, int> _numbers = new(StringComparer.Ordinal);
    private readonly StringBuilder _text = new();
    private bool? _isExactlyOnce;
    private bool _assumesCoPartitioned;

    /// <param name="name">Names the application and its consumer group, and prefixes its internal topics. Up to 100 letters, digits, '.',
    /// '_' and '-'.</param>
    public Topology(string name)
    {
        if (name is null || !NamePattern().IsMatch(name))
        {
            throw new ArgumentException(
                $"'{name}' is not a valid topology name: use 1 to 100 letters, digits, '.', '_' and '-'.", nameof(name));
        }

        (Name, Serdes) = (name, new TopicSerdes(name));
    }

    public string Name { get; }

    internal List<SourceNode> Sources { get; private set; } = [];

    internal List<StoreNode> Stores { get; private set; } = [];

    /// <summary>The stores that exist only where records are moved; see <see cref="ForPartitions"/>.</summary>
    internal List<StoreNode> StoresForMoves { get; } = [];

    internal List<TableJoinNode> TableJoins { get; } = [];

    internal TopicSerdes Serdes { get; }

    /// <summary>The stores of the global tables.</summary>
    internal List<StoreNode> Globals { get; } = [];

    /// <summary>The topics for late events and dead letters, which the topology creates itself.</summary>
    internal HashSet<string> InternalSinks { get; } = new(StringComparer.Ordinal);

    /// <summary>The output topics.</summary>
    internal HashSet<string> Sinks { get; } = new(StringComparer.Ordinal);

    /// <summary>The topic that records the stores' formats, and which process has most recently claimed each instance ID.</summary>
    internal string MetadataTopic => Name + InternalNames.TopologySuffix;

    /// <summary>The topic on which each running instance reports its partitions and stores.</summary>
    internal string MembersTopic => Name + InternalNames.MembersSuffix;

    internal string ChangelogOf(string store) => $"{Name}-{store}-changelog";

    /// <summary>The tables, by store name.</summary>
    internal SortedDictionary<string, IStoreTable> Tables { get; } = new(StringComparer.Ordinal);

    /// <summary>The operators in order of construction, excluding sources and sinks.</summary>
    internal List<(Subtopology Part, string Operator)> Operators { get; } = [];

    /// <summary>The subtopologies that write the <see cref="Sinks"/> and the topics for late events.</summary>
    internal List<(Subtopology Part, string Topic)> Outlets { get; } = [];

    internal KeyPartitioner Partitioner { get; } = new();

    internal bool IsExactlyOnce => _isExactlyOnce ?? Stores.Count > 0;

    /// <inheritdoc cref="StartNewStoresEmpty"/>
    internal bool StartsNewStoresEmpty { get; private set; }

    internal string? DeadLetterTopic { get; private set; }

    /// <summary>See <see cref="IdleAfter"/>; null if it was not called.</summary>
    internal long? IdleAfterMs { get; private set; }

    /// <summary>Whether only events advance event time. A task then waits for a stalled input for as long as it takes.</summary>
    internal bool IsTimedByEvents => IdleAfterMs is null or long.MaxValue;

    /// <summary>Registers a type's serde for operators added afterwards. The default is the client's serializer, or JSON.</summary>
    public Topology Use<T>(Serde<T> serde)
    {
        ArgumentNullException.ThrowIfNull(serde);
        Serdes.Use(serde);
        return this;
    }

    /// <summary>Takes the serdes of the types that a provider handles, such as a schema registry client. Call it before adding
    /// operators.</summary>
    public Topology Use(ISerializerProvider serializers)
    {
        ArgumentNullException.ThrowIfNull(serializers);
        Serdes.Use(serializers);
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

    /// <summary>Commits output, state and offsets in one transaction. This is the default for a topology with state. External side
    /// effects can repeat.</summary>
    public Topology ExactlyOnce()
    {
        _isExactlyOnce = true;
        return this;
    }

    /// <summary>Uses no transactions, so results are visible before the commit. After a failure, they can repeat, and state can count an
    /// event twice. This is the default for a topology without state.</summary>
    public Topology AtLeastOnce()
    {
        _isExactlyOnce = false;
        return this;
    }

    /// <summary>Processes each record in the partition where it is, instead of moving it to its key's partition. Results are wrong unless
    /// each key has one partition number in all inputs, and queries for a key need murmur2.</summary>
    public Topology AssumeCoPartitioned()
    {
        _assumesCoPartitioned = true;
        return this;
    }

    /// <summary>Accepts a new or renamed store in a topology that has run before. The store lacks the events that were read until
    /// then.</summary>
    public Topology StartNewStoresEmpty()
    {
        StartsNewStoresEmpty = true;
        return this;
    }

    /// <summary>Lets the wall clock advance the event time of a partition that has been idle for this long, so that its last windows
    /// close. Events that a paused producer sends afterwards can then be late. By default, only events advance event time.</summary>
    /// <param name="quiet">Zero or more, or <see cref="Timeout.InfiniteTimeSpan"/> for never.</param>
    public Topology IdleAfter(TimeSpan quiet)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(quiet, Timeout.InfiniteTimeSpan);
        IdleAfterMs = quiet == Timeout.InfiniteTimeSpan ? long.MaxValue : (long)quiet.TotalMilliseconds;
        return this;
    }

    /// <summary>Reads a topic as a stream.</summary>
    public EventStream<TKey, TValue> Stream<TKey, TValue>(string topic) => Stream<TKey, TValue>([topic]);

    /// <inheritdoc cref="Stream{TKey, TValue}(string)"/>
    public EventStream<TKey, TValue> Stream<TKey, TValue>(string topic, TopicOptions<TKey, TValue> options) => Stream([topic], options);

    /// <summary>Reads several topics as one stream. Before a stateful operator, they need the same number of partitions, or
    /// <c>KeyBy</c>.</summary>
    public EventStream<TKey, TValue> Stream<TKey, TValue>(IEnumerable<string> topics, TopicOptions<TKey, TValue>? options = null)
    {
        ArgumentNullException.ThrowIfNull(topics);
        string[] names = [.. topics];
        if (names.Length == 0)
        {
            throw new ArgumentException("A stream needs at least one topic.", nameof(topics));
        }

        var upstream = names.Select(topic => UpstreamInfo.Of(topic)).Aggregate((all, one) => all.With(one));
        var stream = new EventStream<TKey, TValue>(this, new Subtopology(), Serdes.Carried(options?.Key), upstream)
        {
            Carried = options?.Value is { } given ? Serdes.Carried(given) : null,
        };
        foreach (var topic in names)
        {
            var (key, value) = AddTopic(topic, options);
            AddSource(stream, topic, null, key, value, ExtractorOf(options, key, value));
        }

        return stream;
    }

    /// <summary>Reads a topic as a table of each key's latest value. A tombstone deletes the key. The table has its own changelog, so
    /// it keeps rows that retention removes from the topic.</summary>
    public EventTable<TKey, TValue> Table<TKey, TValue>(string topic) => Table(topic, new TopicOptions<TKey, TValue>());

    /// <inheritdoc cref="Table{TKey, TValue}(string)"/>
    public EventTable<TKey, TValue> Table<TKey, TValue>(string topic, TopicOptions<TKey, TValue> options)
    {
        ReserveName(topic, ReadOnce);
        var (subtopology, (key, value)) = (new Subtopology(), AddTopic(topic, options));
        var store = new StoreNode(topic, subtopology, ChangelogOf(ShortName(topic)), IsSource: false, Accepts: value.IsReadable)
        {
            IsTable = true,
            SourceTopic = topic,
        };
        Stores.Add(store);
        var changes = new EventStream<TKey, TValue>(this, subtopology, Serdes.Carried(options?.Key), UpstreamInfo.Of(topic))
        {
            Carried = options?.Value is { } given ? Serdes.Carried(given) : null,
        };
        var table = new EventTable<TKey, TValue>(changes, store, changes.Value);
        var eventTime = ExtractorOf(options, key, value);
        Sources.Add(new SourceNode(topic, subtopology, scope => table.OpenSource(scope, key, value)) { EventTime = eventTime });
        AddOperator($"table {topic} ({TypeNames<TKey, TValue>()})");
        return table;
    }

    /// <summary>Loads a whole compacted topic into every instance's memory before processing starts, for lookups by any key.</summary>
    public GlobalTable<TKey, TValue> GlobalTable<TKey, TValue>(string topic) => GlobalTable(topic, new TopicOptions<TKey, TValue>());

    /// <inheritdoc cref="GlobalTable{TKey, TValue}(string)"/>
    public GlobalTable<TKey, TValue> GlobalTable<TKey, TValue>(string topic, TopicOptions<TKey, TValue> options)
    {
        RequireNoTimestamp(options, "A global table has no event time");
        ReserveName(topic, ReadOnce);
        var (key, value) = AddTopic(topic, options);
        var store = new StoreNode(topic, new Subtopology(), topic, IsSource: true, Accepts: value.IsReadable);
        Globals.Add(store);
        AddOperator($"global table {topic} ({TypeNames<TKey, TValue>()})");
        return new GlobalTable<TKey, TValue>(this, store, key, value);
    }

    /// <summary>Runs one instance until cancelled. Instances share the partitions, so run several to use more cores.</summary>
    /// <param name="system">The actor system whose client is configured with the brokers' addresses.</param>
    /// <param name="ct">Stops the instance after committing its work.</param>
    /// <exception cref="StreamException">A record failed and dead letters are off, or an operator timed out.</exception>
    /// <exception cref="BrokerException">A topic is missing, input has expired unread, or a broker returned a non-retriable
    /// error.</exception>
    /// <exception cref="InvalidOperationException">The topics or the existing state do not fit the topology.</exception>
    public Task RunAsync(ActorSystem system, StreamOptions? options = null, CancellationToken ct = default)
    {
        ArgumentNullException.ThrowIfNull(system);
        options ??= new StreamOptions();
        options.Validate();
        return StreamRunner.RunAsync(this, system, options, ct);
    }

    /// <summary>The operators, one per line, in order of construction.</summary>
    public override string ToString() => _text.ToString();

    /// <summary>All topics that it writes, including changelogs.</summary>
    internal IEnumerable<string> Written =>
        Sinks.Concat(InternalSinks).Concat(Sources.Where(source => source.WrittenBy is not null).Select(source => source.Topic))
        .Concat(Stores.Select(store => store.Topic));

    /// <summary>The topology that runs on inputs with these partition counts. Each input of a subtopology with state gains a topic
    /// through which misplaced records reach their key's task, unless it has only one partition.</summary>
    internal Topology ForPartitions(Func<string, int> countOf)
    {
        var inputs = Sources.FindAll(source => !_assumesCoPartitioned && source.WrittenBy is null && countOf(source.Topic) > 1
            && Stores.Exists(store => store.Subtopology.Merged == source.Subtopology.Merged));
        if (inputs.Count == 0)
        {
            return this;
        }

        inputs.ForEach(input => input.Subtopology.RequireCoPartitioning($"table {input.Topic}"));
        var copy = (Topology)MemberwiseClone();
        copy.Sources = [.. Sources, .. inputs.Select(input =>
            new SourceNode($"{Name}-{ShortName(input.Topic)}-moved-repartition", input.Subtopology, input.Open, input.Subtopology)
            {
                MovedFrom = (input.Topic, countOf(input.Topic)),
            })];
        copy.Stores = [.. Stores, .. StoresForMoves.Where(store => copy.HasMoves(store.Subtopology))];
        return copy;
    }

    internal bool HasMoves(Subtopology subtopology) =>
        Sources.Exists(source => source.MovedFrom is not null && source.Subtopology.Merged == subtopology.Merged);

    internal void AddSource<TKey, TValue>(
        EventStream<TKey, TValue> stream, string topic, Subtopology? writtenBy, Serde<TKey> key, Serde<TValue> value,
        Func<InputRecord, long>? eventTime = null)
    {
        ReserveName(topic, ReadOnce);
        Partitioner.Register(topic, key.SuffixBytes);
        Sources.Add(new SourceNode(topic, stream.Subtopology, Open, writtenBy, stream.Upstream.DelayMs) { EventTime = eventTime });
        AddOperator($"stream {topic} ({TypeNames<TKey, TValue>()})");

        Action<InputRecord> Open(TaskContext scope)
        {
            var next = stream.Open(scope);
            return record => next(record.ToEvent(key, value));
        }
    }

    internal bool IsInternalSource(string topic) => Sources.Exists(source => source.Topic == topic && source.WrittenBy is not null);

    /// <returns>The topic for an operator's late events.</returns>
    internal string AddLateTopic(string name, Subtopology subtopology)
    {
        var topic = $"{Name}-{name}-late";
        InternalSinks.Add(topic);
        Outlets.Add((subtopology, topic));
        return topic;
    }

    /// <summary>A topic's name, shortened if necessary so that the names of stores can be derived from it.</summary>
    internal static string ShortName(string name) =>
        name.Length <= 80 ? name : $"{name[..60]}-{XxHash64.HashToUInt64(Encoding.UTF8.GetBytes(name)):x16}";

    /// <summary>The identity of the task that reads a partition, by which downstream tasks track its stream time.</summary>
    internal Sender SenderOf(TopicPartition partition)
    {
        var source = Sources.FindIndex(source => source.Topic == partition.Topic);
        var subtopology = Sources[source].Subtopology.Merged;
        return new Sender(
            subtopology.CoPartitionedFor is null ? source : Sources.FindIndex(source => source.Subtopology.Merged == subtopology),
            partition.Partition);
    }

    /// <param name="keys">The serde of the keys so far. The output keeps it, unless it was meant for one input topic.</param>
    /// <returns>The operator's name for error messages, and the topic's serdes.</returns>
    internal (string Name, Serde<TKey> Key, Serde<TValue> Value) AddSink<TKey, TValue>(
        string topic, Subtopology subtopology, Serde<TKey> keys, TopicOptions<TKey, TValue>? options)
    {
        TopicNameRule.Require(topic);
        RequireNoTimestamp(options, "An output keeps its events' timestamps");
        var (key, value) = AddTopic(topic, (options ?? new()) with { Key = options?.Key ?? (keys.IsPerTopic ? null : keys) });
        Sinks.Add(topic);
        Outlets.Add((subtopology, topic));
        Partitioner.Register(topic, key.SuffixBytes);
        return (AddOperator($"to {topic}"), key, value);
    }

    /// <summary>Adds an internal topic through which one subtopology sends records to another.</summary>
    internal void AddInternalSource(
        string topic, Subtopology subtopology, Subtopology writtenBy, Func<TaskContext, Action<InputRecord>> open)
    {
        ReserveName(topic, "each internal topic needs a unique name");
        Sources.Add(new SourceNode(topic, subtopology, open, writtenBy));
    }

    /// <param name="form">A description of the store's format, which must not change between runs; see <see cref="StoreNode"/>.</param>
    internal StoreNode AddStore(
        string name, Subtopology subtopology, string what, string form, bool isOrdered = false, StoreOrigin? origin = null,
        bool isTable = false, long? openMs = null)
    {
        if (!NamePattern().IsMatch(name))
        {
            throw new ArgumentException(
                $"'{name}' is not a valid store name: use 1 to 100 letters, digits, '.', '_' and '-'.", nameof(name));
        }

        ReserveName(name, "each store needs a unique name");
        var store = new StoreNode(name, subtopology, ChangelogOf(name), IsSource: false, form, IsOrdered: isOrdered)
        {
            Origin = origin,
            IsTable = isTable,
            OpenMs = openMs,
        };
        Stores.Add(store);
        subtopology.RequireCoPartitioning(name);
        AddOperator($"{what} {name}", subtopology);
        return store;
    }

    internal Serde<T> SerdeOf<T>() => Serdes.Of<T>();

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

    private (Serde<TKey> Key, Serde<TValue> Value) AddTopic<TKey, TValue>(string topic, TopicOptions<TKey, TValue>? options) =>
        (Serdes.Add(topic, isKey: true, options?.Key), Serdes.Add(topic, isKey: false, options?.Value));

    private static Func<InputRecord, long>? ExtractorOf<TKey, TValue>(
        TopicOptions<TKey, TValue>? options, Serde<TKey> key, Serde<TValue> value) =>
        options?.Timestamp is not { } extract ? null : record =>
            extract(record.ToEvent(key, value)) is var time && time >= DateTimeOffset.UnixEpoch
            ? time.ToUnixTimeMilliseconds()
            : throw new InvalidOperationException($"the timestamp extractor returned {time:O}, and a record cannot be dated before 1970");

    private static void RequireNoTimestamp<TKey, TValue>(TopicOptions<TKey, TValue>? options, string reason)
    {
        if (options?.Timestamp is not null)
        {
            throw new ArgumentException($"{reason}: remove {nameof(options.Timestamp)} from its options.", nameof(options));
        }
    }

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
