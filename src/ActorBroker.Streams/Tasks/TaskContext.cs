using ActorBroker.Client;
using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Streams.State;

namespace ActorBroker.Streams.Tasks;

/// <summary>The context that a task's operators share: its stores, its stream time and its output.</summary>
/// <remarks>Owner: the <see cref="StreamTask"/>. Not thread-safe.</remarks>
/// <param name="tables">Returns the committed state of a store.</param>
/// <param name="globals">Returns a global table, which all tasks share and none writes.</param>
/// <param name="wallNow">The wall clock in Unix milliseconds, for dead-letter headers.</param>
internal sealed class TaskContext(
    Topology topology, int partition, Func<StoreNode, IStateTable> tables, Func<StoreNode, StateStore> globals, Func<long> wallNow)
{
    /// <summary>One in this many repartitioned events carries the task's stream time. It is a prime, so that cyclic keys spread these
    /// events evenly over the partitions.</summary>
    private const int TimeHeaderEvery = 13;

    private readonly Dictionary<object, object> _opened = [];
    private (int Written, int Flowing, long TimeMs) _before;
    private int _sent;
    private RecordTrace? _trace;

    /// <summary>Set while stream time advances: the previous time, and the upstream delay of the operator that is closing its
    /// windows. The upstream delay is the time for which earlier operators may hold back an event. Operators further downstream have a
    /// larger delay, and still see the previous time.</summary>
    private (long FromMs, long HeldMs)? _advance;

    public List<OutputRecord> Output { get; } = [];

    /// <summary>The events queued for Akka.Streams flows, in order.</summary>
    public List<FlowEvent> FlowEvents { get; } = [];

    public Dictionary<StoreNode, StateStore> Stores { get; } = [];

    /// <summary>Called in this order when time advances; see <see cref="OperatorClock"/>.</summary>
    public List<(long HeldMs, Action Close)> Clocks { get; } = [];

    /// <summary>Called with the wall clock in Unix milliseconds, to fire timers.</summary>
    public List<Action<long>> WallClocks { get; } = [];

    /// <summary>Whether stream time closes windows or fires timers.</summary>
    public bool HasTimedResults { get; set; }

    /// <summary>Whether <see cref="Clocks"/> must be called although time has not advanced.</summary>
    public bool HasOverdueTimer { get; set; }

    /// <summary>Whether a joined table has unprocessed rows, which are therefore dated after the current event.</summary>
    public bool HasLaterRows { get; set; }

    /// <summary>Whether this task has received every row that other tasks had to move here before the current event was written.</summary>
    public bool AreRowsMovedIn { get; set; } = true;

    /// <summary>Called before each record, to release the events that have waited for <see cref="AreRowsMovedIn"/>.</summary>
    public List<Action> Releases { get; } = [];

    /// <summary>The topology as it runs; see <see cref="Topology.ForPartitions"/>.</summary>
    public Topology Topology => topology;

    public int Partition => partition;

    public long WallNowMs => wallNow();

    /// <summary>Logs a probable mistake.</summary>
    public Action<string> Warn { get; set; } = _ => { };

    /// <summary>Called before a commit, to write in-memory state to the stores.</summary>
    public List<Action> PreCommitHooks { get; } = [];

    /// <summary>Called to rebuild in-memory state from the stores, after restoration and after a rollback.</summary>
    public List<Action> Loaders { get; } = [];

    /// <summary>The stream time that closes windows, in Unix milliseconds: the newest timestamp so far, or less while upstream tasks lag
    /// (<see cref="RepartitionWatermark"/>).</summary>
    public long TimeMs { get; set; } = long.MinValue;

    /// <summary>The stream time, or a millisecond less while upstream tasks may still send events of that time.</summary>
    public long CompleteMs { get; set; } = long.MinValue;

    /// <summary>The newest timestamp so far, in Unix milliseconds. <see cref="Topology.IdleAfter"/> lets the clock advance it.</summary>
    public long NewestMs { get; set; } = long.MinValue;

    /// <summary>This task's identity as seen by downstream tasks.</summary>
    public Sender Self { get; set; }

    /// <summary>The operator that is processing the current event.</summary>
    public string Operator
    {
        get;
        set
        {
            field = value;
            _trace?.Enter(value);
        }
    } = "";

    /// <summary>The origin of the current event. A result triggered by time has its store's name and no offset.</summary>
    public (TopicPartition Partition, Offset Offset) CurrentRecord { get; set; }

    /// <summary>Increases with each record, and each result triggered by time.</summary>
    public long StepCount { get; private set; }

    /// <summary>The stream time up to which the task has emitted all its output.</summary>
    public long SentUntilMs => _advance?.FromMs ?? TimeMs;

    /// <summary><see cref="TimeMs"/>, or the previous time if an advance in progress has not yet reached the operators with this
    /// delay.</summary>
    public long TimeFor(long upstreamDelayMs) => _advance is { } advance && upstreamDelayMs > advance.HeldMs ? advance.FromMs : TimeMs;

    /// <summary>Advances stream time, and lets each operator close the windows that have ended.</summary>
    public void AdvanceTo(long timeMs)
    {
        var from = TimeMs;
        (TimeMs, HasOverdueTimer) = (timeMs, false);
        try
        {
            foreach (var (upstreamDelayMs, close) in Clocks)
            {
                _advance = (from, upstreamDelayMs);
                close();
            }
        }
        finally
        {
            _advance = null;
        }
    }

    public StateStore Store(StoreNode node)
    {
        if (!Stores.TryGetValue(node, out var store))
        {
            Stores.Add(node, store = new StateStore(node.Name, tables(node), node.IsOrdered));
        }

        return store;
    }

    /// <summary>A global table, which must not be modified.</summary>
    public StateStore Global(StoreNode node) => globals(node);

    /// <summary>Creates an object once per task, however many paths in the topology lead to it.</summary>
    public T GetOrCreate<T>(object of, Func<T> make)
        where T : class
    {
        if (!_opened.TryGetValue(of, out var made))
        {
            _opened.Add(of, made = make());
        }

        return (T)made;
    }

    public void Write(string topic, byte[]? key, byte[]? value, long timestampMs, IReadOnlyList<RecordHeader> headers) =>
        Output.Add(new OutputRecord(topic, key, value, timestampMs, _trace?.Propagate(headers) ?? headers));

    /// <summary>Writes an event that the current operator can no longer accept.</summary>
    public void WriteLate(string topic, byte[]? key, byte[]? value, long timestampMs, IReadOnlyList<RecordHeader> headers, string reason)
    {
        TopologyMeter.CountLate(topology, Operator);
        Write(topic, key, value, timestampMs, WithReason(headers, reason));
    }

    /// <summary>Counts an event that the current operator ignores.</summary>
    /// <param name="reason">A <see cref="SkipReason"/>.</param>
    public void Skip(string reason) => TopologyMeter.CountSkipped(topology, Operator, reason);

    /// <summary>Sends a record to another subtopology through an internal topic.</summary>
    public void Send(string topic, byte[]? key, byte[]? value, long timestampMs, IReadOnlyList<RecordHeader> headers) =>
        Send(new OutputRecord(topic, key, value, timestampMs, _trace?.Propagate(headers) ?? headers), SentUntilMs);

    /// <param name="timeMs">The stream time up to which the task had emitted all output before this record.</param>
    public void Send(in OutputRecord record, long timeMs) =>
        Output.Add(_sent++ % TimeHeaderEvery == 0 ? record with { Headers = Self.AddHeader(record.Headers, timeMs) } : record);

    /// <summary>Sets a savepoint before a record is processed or time advances.</summary>
    public void Begin()
    {
        StepCount++;
        _before = (Output.Count, FlowEvents.Count, TimeMs);
        foreach (var store in Stores.Values)
        {
            store.BeginRecord();
        }
    }

    /// <summary>Runs operators on a record. If one fails, the record's effects are undone and it becomes a dead letter.</summary>
    /// <exception cref="StreamException">The topology has no dead-letter topic. Everything since <see cref="Begin"/> is undone, so windows
    /// that closed are open again for the next run.</exception>
    public void Attempt(in InputRecord record, Action<InputRecord> work)
    {
        StepCount++;
        CurrentRecord = (record.From, record.Offset);
        var (written, flowing) = (Output.Count, FlowEvents.Count);
        if (topology.DeadLetterTopic is not null)
        {
            foreach (var store in Stores.Values)
            {
                store.BeginRecord();
            }
        }

        try
        {
            if (RecordTrace.Begin(record, topology.Name) is { } trace)
            {
                WorkTraced(record, work, trace);
            }
            else
            {
                work(record);
            }
        }
        catch (Exception cause) when (cause is not (OutOfMemoryException or SerializerFailedException))
        {
            TopologyMeter.CountFailed(topology, Operator);
            foreach (var store in Stores.Values)
            {
                store.UndoRecord();
            }

            if (topology.DeadLetterTopic is not { } deadLetters)
            {
                (written, flowing, TimeMs) = _before;
                TruncateOutput(written, flowing);
                Loaders.ForEach(load => load());
                throw new StreamException(Operator, record.From, record.Offset, cause);
            }

            TruncateOutput(written, flowing);
            Write(deadLetters, record.Key, record.Value, record.TimestampMs, WithReason(record.Headers, cause.Message, cause));
        }
    }

    private void WorkTraced(in InputRecord record, Action<InputRecord> work, RecordTrace trace)
    {
        _trace = trace;
        try
        {
            work(record);
        }
        catch (Exception cause)
        {
            trace.Fail(cause);
            throw;
        }
        finally
        {
            _trace = null;
            trace.Dispose();
        }
    }

    private void TruncateOutput(int written, int flowing)
    {
        Output.RemoveRange(written, Output.Count - written);
        FlowEvents.RemoveRange(flowing, FlowEvents.Count - flowing);
    }

    /// <summary>Runs the downstream operators on a result that was triggered by time instead of a record.</summary>
    public void AttemptResult(string store, byte[]? key, byte[]? value, long timestampMs, Action work) =>
        Attempt(new InputRecord(new TopicPartition(store, partition), Offset.None, timestampMs, key, value, []), _ => work());

    /// <summary>The headers of a failed or late event, plus headers with the reason and its origin.</summary>
    public IReadOnlyList<RecordHeader> WithReason(IReadOnlyList<RecordHeader> headers, string reason, Exception? cause = null) =>
        DeadLetter.HeadersFor(
        headers,
        $"{Operator}: {reason}",
        CurrentRecord.Offset == Offset.None ? $"{CurrentRecord.Partition}" : $"{CurrentRecord.Partition}@{CurrentRecord.Offset}",
        DateTimeOffset.FromUnixTimeMilliseconds(wallNow()),
        cause);
}
