using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Streams.Running;
using ActorBroker.Streams.State;
using ActorBroker.Streams.Tasks;
using Akka.Streams;

namespace ActorBroker.Streams;

/// <summary>Runs a topology in a unit test, without a broker and with a clock that the test advances. It uses the same operators and
/// serialization as production.</summary>
/// <remarks>Not thread-safe. Each call is synchronous, except that the events for an Akka.Streams flow (a <c>Via</c> operator) stay queued
/// until <see cref="PassFlowsAsync(IMaterializer)"/> is called.</remarks>
public sealed class TopologyDriver
{
    /// <summary>The default of max.message.bytes.</summary>
    private const int RecordBytesMax = ByteSizes.MiB;

    private readonly Topology _topology;
    private readonly int _partitions;
    private readonly Dictionary<TopicPartition, List<InputRecord>> _logs = [];
    private readonly Dictionary<TopicPartition, int> _read = [];
    private readonly Dictionary<(Subtopology Part, int Partition), Run> _tasks = [];
    private readonly Queue<InputRecord> _unprocessed = [];
    private readonly Dictionary<string, (StoreNode Node, StateStore Store)> _globals;

    /// <param name="partitions">The partition count of every topic.</param>
    /// <param name="start">The clock's initial time. Default: 1 January 2000, UTC.</param>
    public TopologyDriver(Topology topology, int partitions = 1, DateTimeOffset? start = null)
    {
        ArgumentNullException.ThrowIfNull(topology);
        ArgumentOutOfRangeException.ThrowIfLessThan(partitions, 1);
        _topology = topology.ForPartitions(_ => partitions);
        (_partitions, Now) = (partitions, start ?? new DateTimeOffset(2000, 1, 1, 0, 0, 0, TimeSpan.Zero));
        _globals = topology.Globals.ToDictionary(
            node => node.Topic, node => (node, new StateStore(node.Name, new MemoryTable(isOrdered: false), isOrdered: false)));
        Start();
    }

    public DateTimeOffset Now { get; private set; }

    /// <summary>Writes a record to a topic that the topology reads, and processes it.</summary>
    /// <param name="timestamp">The event time. Default: <see cref="Now"/>.</param>
    /// <param name="partition">Null to partition by key.</param>
    /// <exception cref="StreamException">An operator failed, and the topology has no dead-letter topic.</exception>
    public void Pipe<TKey, TValue>(string topic, TKey key, TValue value, DateTimeOffset? timestamp = null, int? partition = null)
    {
        var (keyBytes, valueBytes) =
            (_topology.Serdes.Of<TKey>(topic, isKey: true).Write(key), _topology.Serdes.Of<TValue>(topic, isKey: false).Write(value));
        if (_globals.TryGetValue(topic, out var global))
        {
            var record = new InputRecord(
                new TopicPartition(topic, 0), Offset.None, (timestamp ?? Now).ToUnixTimeMilliseconds(), keyBytes, valueBytes, []);
            if (GlobalFeed.Load(_topology, global.Node, global.Store, record, Now) is { } deadLetter)
            {
                Write(deadLetter);
            }

            return;
        }

        if (!_topology.Sources.Exists(source => source.Topic == topic))
        {
            throw new ArgumentException(
                $"Topology {_topology.Name} does not read '{topic}'. It reads: "
                    + $"{string.Join(", ", _topology.Sources.Select(source => source.Topic).Concat(_globals.Keys))}.", nameof(topic));
        }

        if (partition is { } number && (uint)number >= (uint)_partitions)
        {
            throw new ArgumentOutOfRangeException(
                nameof(partition), number, $"The driver's topics have {_partitions} partitions, from 0 on.");
        }

        Write(new OutputRecord(topic, keyBytes, valueBytes, (timestamp ?? Now).ToUnixTimeMilliseconds(), [], partition));
        ProcessPending();
    }

    /// <summary>Advances the clock, and event time with it, as later events in every partition would. A topology that has called
    /// <see cref="Topology.IdleAfter"/> is idle for this long instead.</summary>
    public void Advance(TimeSpan by)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(by, TimeSpan.Zero);
        var before = Now;
        Now += by;

        // Subtopologies are in the order of construction, so each one has its upstream results before its own time advances.
        foreach (var subtopology in _tasks.GroupBy(run => run.Key.Part, run => run.Value))
        {
            foreach (var run in subtopology)
            {
                run.Clock.Idle(run.Task, Now.ToUnixTimeMilliseconds(), idleAfterMs: 0);
                run.Task.FireTimers(includesWallClock: true);
                Commit(run.Task);
            }

            ProcessPending(activeAt: before);
        }
    }

    /// <summary>Runs the events queued before each <c>Via</c> through its flow, as a commit does, and processes the output.</summary>
    /// <exception cref="StreamException">A flow or an operator failed, and the topology has no dead-letter topic.</exception>
    public Task PassFlowsAsync(IMaterializer materializer) => PassFlowsAsync(materializer, CancellationToken.None);

    /// <inheritdoc cref="PassFlowsAsync(IMaterializer)"/>
    /// <param name="ct">Stops waiting for the flows. The driver cannot be used afterwards.</param>
    public async Task PassFlowsAsync(IMaterializer materializer, CancellationToken ct)
    {
        while (_tasks.Values.FirstOrDefault(run => run.Task.HasFlowEvents) is { Task: var task })
        {
            await task.PassFlowsAsync(materializer).WaitAsync(ct).ConfigureAwait(false);
            Commit(task);
            ProcessPending();
        }
    }

    /// <summary>Returns the events written to a topic since the last call, partition by partition.</summary>
    public IReadOnlyList<Event<TKey, TValue>> Read<TKey, TValue>(string topic)
    {
        if (!_topology.Written.Contains(topic))
        {
            throw new ArgumentException(
                $"Topology {_topology.Name} does not write '{topic}'. It writes: {string.Join(", ", _topology.Written)}.", nameof(topic));
        }

        var (keys, values) = (_topology.Serdes.Of<TKey>(topic, isKey: true), _topology.Serdes.Of<TValue>(topic, isKey: false));
        var found = new List<Event<TKey, TValue>>();
        foreach (var (partition, log) in _logs.Where(log => log.Key.Topic == topic).OrderBy(log => log.Key.Partition))
        {
            found.AddRange(log.Skip(_read.GetValueOrDefault(partition)).Select(record => record.ToEvent(keys, values)));
            _read[partition] = log.Count;
        }

        return found;
    }

    /// <summary>Simulates a failover: restores all state from the topics.</summary>
    /// <exception cref="InvalidOperationException">Events are still queued for a flow.</exception>
    public void Restart()
    {
        if (_tasks.Values.Any(run => run.Task.HasFlowEvents))
        {
            throw new InvalidOperationException($"Events are queued before a Via: call {nameof(PassFlowsAsync)} first.");
        }

        _tasks.Clear();
        Start();
        foreach (var (node, store, partition) in _tasks.SelectMany(
            run => run.Value.Task.Stores, (run, store) => (store.Key, store.Value, run.Key.Partition)))
        {
            foreach (var record in _logs.GetValueOrDefault(new TopicPartition(node.Topic, partition)) ?? [])
            {
                node.Load(store, record.Key, record.Value, record.TimestampMs);
            }

            store.Commit(null);
        }

        foreach (var run in _tasks.Values)
        {
            run.Begin(Now);
        }
    }

    private void Start()
    {
        foreach (var subtopology in _topology.Sources.Where(source => source.MovedFrom is null).Select(source => source.Subtopology.Merged)
            .Reverse().Distinct().Reverse())
        {
            for (var partition = 0; partition < _partitions; partition++)
            {
                var run = new Run(
                    new StreamTask(
                        _topology, subtopology, partition, node => new MemoryTable(node.IsOrdered), node => _globals[node.Topic].Store,
                        () => Now.ToUnixTimeMilliseconds()));
                _tasks.Add((subtopology, partition), run);
                run.Begin(Now);
            }
        }
    }

    /// <param name="activeAt">When the records count as received; by default now.</param>
    private void ProcessPending(DateTimeOffset? activeAt = null)
    {
        while (_unprocessed.TryDequeue(out var record))
        {
            var run =
                _tasks[(_topology.Sources.First(source => source.Topic == record.From.Topic).Subtopology.Merged, record.From.Partition)];
            try
            {
                record = run.Task.WithEventTime(record);
                run.Task.Process(record);
                if (Written(run.Task).Select(SizeOf).DefaultIfEmpty().Max() is > RecordBytesMax and var bytes)
                {
                    run.Task.Rollback();
                    run.Task.Reject(
                        record, new InvalidOperationException(
                            $"a result or a state has {bytes} bytes, and a record can have {RecordBytesMax} (max.message.bytes)"));
                    run.Task.Process(record);
                }

                Commit(run.Task);
                run.Task.CatchUpWithTables();
                run.Task.FireTimers(includesWallClock: true);
            }
            catch (StreamException)
            {
                _unprocessed.Clear();
                throw;
            }

            run.Clock.MarkActive(run.Task, (activeAt ?? Now).ToUnixTimeMilliseconds());
            Commit(run.Task);
        }
    }

    private void Commit(StreamTask task)
    {
        foreach (var record in Written(task).ToArray())
        {
            Write(record);
        }

        task.Output.Clear();
        task.Commit(_ => null);
    }

    private static IEnumerable<OutputRecord> Written(StreamTask task) =>
        task.Output.Concat(task.TakeChanges().Select(change => change.Change));

    private static int SizeOf(OutputRecord record) => (record.Key?.Length ?? 0) + (record.Value?.Length ?? 0);

    private void Write(in OutputRecord record)
    {
        var to = new TopicPartition(record.Topic, record.Partition ?? _topology.Partitioner.Choose(record.Topic, record.Key, _partitions));
        if (!_logs.TryGetValue(to, out var log))
        {
            _logs.Add(to, log = []);
        }

        var arrived = new InputRecord(to, new Offset(log.Count), record.TimestampMs, record.Key, record.Value, record.Headers);
        log.Add(arrived);
        if (_topology.Sources.Exists(source => source.Topic == to.Topic))
        {
            _unprocessed.Enqueue(arrived);
        }
    }

    private sealed record Run(StreamTask Task)
    {
        public IdleClock Clock { get; } = new();

        public void Begin(DateTimeOffset now)
        {
            Task.Begin();
            Clock.MarkActive(Task, now.ToUnixTimeMilliseconds());
        }
    }
}
