using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Streams.State;
using Akka.Streams;

namespace ActorBroker.Streams.Tasks;

/// <summary>One subtopology on one partition, as a state machine without clock, disk or network. Its inputs are records and time; its
/// outputs are records and store changes.</summary>
/// <remarks>Not thread-safe. The test driver, the simulation and production all use this class.</remarks>
internal sealed class StreamTask
{
    /// <summary>Limits future timestamps, so that one producer's wrong clock cannot make all other events late.</summary>
    private const long AheadMaxMs = 24 * 60 * 60 * 1000;

    private readonly Func<long> _wallNow;
    private readonly TaskContext _scope;
    private readonly Dictionary<string, (Action<InputRecord> Take, Sender Self, bool IsOwn)> _sources;
    private readonly Dictionary<string, SenderTimes> _senders = [];
    private (InputRecord Record, Exception Cause)? _rejected;
    private long _aheadFromMs = long.MinValue;

    /// <param name="tables">Returns the committed state of a store.</param>
    /// <param name="globals">Returns a global table, which all tasks share and none writes.</param>
    /// <param name="wallNow">The wall clock in Unix milliseconds, for dead-letter headers and to detect future timestamps.</param>
    public StreamTask(
        Topology topology, Subtopology subtopology, int partition, Func<StoreNode, IStateTable> tables, Func<StoreNode, StateStore> globals,
        Func<long> wallNow)
    {
        (Partition, _wallNow, _scope) = (partition, wallNow, new TaskContext(topology, partition, tables, globals, wallNow));
        IdleAfterMs = topology.IdleAfterMs;
        Subtopology = subtopology;
        _sources = topology.Sources.Where(source => source.Subtopology.Root == subtopology).ToDictionary(
            source => source.Topic,
            source => (source.Open(_scope), topology.SenderOf(new TopicPartition(source.Topic, partition)), source.WrittenBy is not null));
    }

    public Subtopology Subtopology { get; }

    public int Partition { get; }

    /// <summary>Checks the partitioning of records from external topics.</summary>
    public required KeyCheck Keys { private get; init; }

    /// <inheritdoc cref="Topology.IdleAfter"/>
    public long IdleAfterMs { get; }

    /// <summary>Restore these before the first record, and then call <see cref="Begin"/>.</summary>
    public IReadOnlyDictionary<StoreNode, StateStore> Stores => _scope.Stores;

    /// <summary>The timestamp of its newest event in Unix milliseconds; <see cref="long.MinValue"/> if there was none.</summary>
    public long NewestMs => _scope.NewestMs;

    /// <summary>The watermark of each repartition topic. Empty unless <see cref="WaitForSenders"/> was called.</summary>
    public IReadOnlyDictionary<string, SenderTimes> Senders => _senders;

    /// <summary>Whether any operator reacts to the passage of time.</summary>
    public bool HasClocks => _scope.Clocks.Count > 0;

    /// <summary>The current operator and record, for diagnostics. Any thread may read it, but may see inconsistent values.</summary>
    public (string Operator, TopicPartition Partition, Offset Offset) Location =>
        (_scope.Operator, _scope.CurrentRecord.Partition, _scope.CurrentRecord.Offset);

    /// <summary>A progress counter that increases while its operators return. Any thread may read it.</summary>
    public long StepCount => _scope.StepCount;

    /// <summary>The records to produce, in order. The caller removes those that it has sent.</summary>
    public List<OutputRecord> Output => _scope.Output;

    /// <summary>Whether events are queued for <see cref="PassFlowsAsync"/>.</summary>
    public bool HasFlowEvents => FlowCount > 0;

    public int FlowCount => _scope.Flowing.Count;

    /// <summary>Whether a full batch of events is queued for a flow.</summary>
    public bool HasFlowBatch => _scope.Flowing is [.., var last] && _scope.Flowing.Count >= last.Flow.BatchMax;

    /// <summary>The number of store changes since the last commit.</summary>
    public int ChangeCount
    {
        get
        {
            var count = 0;
            foreach (var store in _scope.Stores.Values)
            {
                count += store.Changes.Count;
            }

            return count;
        }
    }

    /// <summary>From <see cref="Begin"/> on, holds back stream time for lagging senders. The caller must keep <see cref="Senders"/> up to
    /// date.</summary>
    public void WaitForSenders()
    {
        foreach (var (topic, source) in _sources)
        {
            if (source.IsOwn)
            {
                _senders[topic] = new SenderTimes();
            }
        }
    }

    public void Begin()
    {
        (_scope.TimeMs, _scope.NewestMs) = (long.MinValue, long.MinValue);
        foreach (var senders in _senders.Values)
        {
            senders.Reset();
        }

        foreach (var load in _scope.Loaders)
        {
            load();
        }

        _scope.NewestMs = Math.Max(_scope.NewestMs, _scope.TimeMs);
    }

    /// <exception cref="StreamException">An operator failed, and the topology has no dead-letter topic. The record's effects are
    /// undone.</exception>
    public void Process(InputRecord record)
    {
        _scope.Begin();
        _scope.Operator = record.From.Topic;
        var source = _sources[record.From.Topic];
        _scope.Self = source.Self;
        if (source.IsOwn && Sender.RemoveHeader(ref record) is var (sender, time)
            && _senders.TryGetValue(record.From.Topic, out var senders))
        {
            senders.Observe(sender, time);
        }

        if (_rejected is var (rejected, cause) && (rejected.From, rejected.Offset) == (record.From, record.Offset))
        {
            Fail(record, cause);
            return;
        }

        if (!source.IsOwn && Keys.FindProblem(record) is { } misplaced)
        {
            Fail(record, misplaced);
            return;
        }

        var isAhead = IsAhead(record.TimestampMs);
        if (isAhead && HasClocks)
        {
            _scope.Attempt(record, static ahead => throw new InvalidOperationException(
                $"its time, {ahead.TimestampMs} ms after 1970, is more than a day ahead: all windows would close"));
            return;
        }

        if (!isAhead)
        {
            AdvanceTo(record.TimestampMs);
        }

        _scope.Operator = record.From.Topic;
        _scope.Attempt(record, source.Take);
    }

    /// <summary>Marks a record whose output cannot be produced, so that it fails with this cause when it is reprocessed.</summary>
    public void Reject(in InputRecord record, Exception cause) => _rejected = (record, cause);

    /// <summary>Advances stream time without a record.</summary>
    /// <exception cref="StreamException">As for <see cref="Process"/>, when a window emits its result.</exception>
    public void AdvanceTime(long timeMs)
    {
        _scope.Begin();
        AdvanceTo(timeMs);
    }

    /// <summary>Runs the queued events through their flows, and adds the results to <see cref="Output"/>. Call before a commit.</summary>
    /// <inheritdoc cref="FlowOperator.PassAsync" path="/exception"/>
    public async Task PassFlowsAsync(IMaterializer materializer)
    {
        var batches = _scope.Flowing.GroupBy(each => each.Flow).SelectMany(events => events.Chunk(events.Key.BatchMax)).ToArray();
        _scope.Flowing.Clear();
        foreach (var batch in batches)
        {
            await batch[0].Flow.PassAsync(_scope, batch, materializer).ConfigureAwait(false);
        }
    }

    private void Fail(in InputRecord record, Exception cause) => _scope.Attempt(record, _ => throw cause);

    /// <summary>Reads the clock only if the cached limit is exceeded, because that can cost as much as processing a record.</summary>
    private bool IsAhead(long timeMs)
    {
        if (timeMs > _aheadFromMs)
        {
            _aheadFromMs = _wallNow() + AheadMaxMs;
        }

        return timeMs > _aheadFromMs;
    }

    private void AdvanceTo(long newestMs)
    {
        var time = _scope.NewestMs = Math.Max(_scope.NewestMs, newestMs);
        foreach (var senders in _senders.Values)
        {
            time = Math.Min(time, senders.LimitMs);
        }

        if (time > _scope.TimeMs)
        {
            _scope.AdvanceTo(time);
        }
    }

    /// <summary>The changelog records for the store changes since the last commit. Send them before <see cref="Commit"/>.</summary>
    public IEnumerable<(StoreNode Of, OutputRecord Change)> TakeChanges()
    {
        foreach (var save in _scope.Savers)
        {
            save();
        }

        return _scope.Stores.Where(each => !each.Key.IsSource)
            .SelectMany(
                each => each.Value.Changes, (each, change) =>
                    (each.Key, new OutputRecord(each.Key.Topic, change.Key, change.Value, Math.Max(0, NewestMs), [], Partition)));
    }

    /// <param name="next">Returns the offset at which a store's restoration would continue; null if it is unchanged.</param>
    public void Commit(Func<StoreNode, Offset?> next)
    {
        _rejected = null;
        foreach (var (node, store) in _scope.Stores)
        {
            store.Commit(next(node));
        }
    }

    /// <summary>Discards all output and changes since the last commit.</summary>
    public void Rollback()
    {
        _scope.Output.Clear();
        _scope.Flowing.Clear();
        foreach (var store in _scope.Stores.Values)
        {
            store.Rollback();
        }

        Begin();
    }
}
