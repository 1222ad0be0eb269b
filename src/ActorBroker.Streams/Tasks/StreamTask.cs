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
    private readonly TaskContext _context;
    private readonly Dictionary<string, Source> _sources;
    private readonly Dictionary<string, Func<InputRecord, long>> _extractors;
    private readonly Dictionary<string, RepartitionWatermark> _senders = [];
    private (InputRecord Record, Exception Cause)? _rejected;
    private long _futureLimitMs = long.MinValue;

    /// <summary>The newest timestamp of the tables that are read ahead.</summary>
    private long _tablesMs = long.MinValue;

    /// <param name="tables">Returns the committed state of a store.</param>
    /// <param name="globals">Returns a global table, which all tasks share and none writes.</param>
    /// <param name="wallNow">The wall clock in Unix milliseconds, for dead-letter headers and to detect future timestamps.</param>
    public StreamTask(
        Topology topology, Subtopology subtopology, int partition, Func<StoreNode, IStateTable> tables, Func<StoreNode, StateStore> globals,
        Func<long> wallNow)
    {
        (Partition, _wallNow, _context) = (partition, wallNow, new TaskContext(topology, partition, tables, globals, wallNow));
        (IdleAfterMs, IsTimedByEvents) = (topology.IdleAfterMs, topology.IsTimedByEvents);
        Subtopology = subtopology;
        var sources = topology.Sources.FindAll(source => source.Subtopology.Merged == subtopology);
        var leads = TableJoinNode.LeadsOf(topology, subtopology);
        _sources = sources.ToDictionary(source => source.Topic, source =>
        {
            var input = source.MovedFrom?.Topic ?? source.Topic;
            var (leadMs, moved) = (leads.GetValueOrDefault(input), sources.Find(each => each.MovedFrom?.Topic == input));
            var isTable = topology.Stores.Exists(store => store.SourceTopic == input);
            return new Source(
                source.Open(_context), topology.SenderOf(new TopicPartition(source.Topic, partition)), source.WrittenBy is not null, leadMs,
                leadMs == 0 || (source.MovedFrom is null && !(isTable && IsTimedByEvents)),
                moved is null ? null : new RecordMover(topology, moved));
        });
        _extractors = sources.Where(source => source.EventTime is not null).ToDictionary(each => each.Topic, each => each.EventTime!);
    }

    public Subtopology Subtopology { get; }

    public int Partition { get; }

    /// <inheritdoc cref="TaskContext.AreRowsMovedIn"/>
    public bool AreRowsMovedIn { get => _context.AreRowsMovedIn; set => _context.AreRowsMovedIn = value; }

    /// <inheritdoc cref="TaskContext.Warn"/>
    public Action<string> Warn { get => _context.Warn; init => _context.Warn = value; }

    /// <inheritdoc cref="TaskContext.HasLaterRows"/>
    public bool HasLaterRows { get => _context.HasLaterRows; set => _context.HasLaterRows = value; }

    public bool HasWallClocks => _context.WallClocks.Count > 0;

    /// <inheritdoc cref="Topology.IdleAfterMs"/>
    public long? IdleAfterMs { get; }

    /// <inheritdoc cref="Topology.IsTimedByEvents"/>
    public bool IsTimedByEvents { get; }

    public TaskTime Time => new(_context.TimeMs, _context.NewestMs, _context.HasTimedResults);

    /// <summary>Restore these before the first record, and then call <see cref="Begin"/>.</summary>
    public IReadOnlyDictionary<StoreNode, StateStore> Stores => _context.Stores;

    /// <summary>The timestamp of its newest event in Unix milliseconds; <see cref="long.MinValue"/> if there was none.</summary>
    public long NewestMs => _context.NewestMs;

    /// <summary>The watermark of each repartition topic. Empty unless <see cref="WaitForSenders"/> was called.</summary>
    public IReadOnlyDictionary<string, RepartitionWatermark> Senders => _senders;

    /// <summary>Whether any operator or downstream task reacts to the passage of time.</summary>
    public bool HasClocks => _context.Clocks.Count > 0 || _senders.Count > 0;

    /// <summary>The current operator and record, for diagnostics. Any thread may read it, but may see inconsistent values.</summary>
    public (string Operator, TopicPartition Partition, Offset Offset) Location =>
        (_context.Operator, _context.CurrentRecord.Partition, _context.CurrentRecord.Offset);

    /// <summary>A progress counter that increases while its operators return. Any thread may read it.</summary>
    public long StepCount => _context.StepCount;

    /// <summary>The records to produce, in order. The caller removes those that it has sent.</summary>
    public List<OutputRecord> Output => _context.Output;

    /// <summary>Whether events are queued for <see cref="PassFlowsAsync"/>.</summary>
    public bool HasFlowEvents => FlowCount > 0;

    public int FlowCount => _context.FlowEvents.Count;

    /// <summary>Whether a full batch of events is queued for a flow.</summary>
    public bool HasFlowBatch => _context.FlowEvents is [.., var last] && _context.FlowEvents.Count >= last.Flow.BatchMax;

    /// <summary>The number of store changes since the last commit.</summary>
    public int ChangeCount
    {
        get
        {
            var count = 0;
            foreach (var store in _context.Stores.Values)
            {
                count += store.Changes.Count;
            }

            return count;
        }
    }

    /// <summary>From <see cref="Begin"/> on, holds back stream time for lagging senders: the upstream tasks that write to its repartition
    /// topics. The caller must keep <see cref="Senders"/> up to date.</summary>
    public void WaitForSenders()
    {
        foreach (var (topic, source) in _sources)
        {
            if (source.IsOwn)
            {
                _senders[topic] = new RepartitionWatermark();
            }
        }
    }

    /// <summary>How far ahead of the task's other topics this one is read, in milliseconds of event time.</summary>
    public long LeadOf(string topic) => _sources[topic].LeadMs;

    /// <summary>Whether the topic carries the records that other tasks have moved here.</summary>
    public bool IsMoved(string topic) => _sources[topic] is { IsOwn: true, Mover: not null };

    /// <summary>Applies the topic's timestamp extractor. Call it before the records of several topics are put in time order.</summary>
    public InputRecord WithEventTime(in InputRecord record)
    {
        if (_extractors.Count == 0 || record.Value is null || !_extractors.TryGetValue(record.From.Topic, out var extract))
        {
            return record;
        }

        try
        {
            return record with { TimestampMs = extract(record) };
        }
        catch (Exception cause) when (cause is not (OutOfMemoryException or SerializerFailedException))
        {
            return record with { Failure = cause };
        }
    }

    public void Begin()
    {
        _context.TimeMs = _context.CompleteMs = _context.NewestMs = _tablesMs = long.MinValue;
        foreach (var senders in _senders.Values)
        {
            senders.Reset();
        }

        foreach (var load in _context.Loaders)
        {
            load();
        }

        _context.NewestMs = Math.Max(_context.NewestMs, _context.TimeMs);
    }

    /// <exception cref="StreamException">An operator failed, and the topology has no dead-letter topic. The record's effects are
    /// undone.</exception>
    public void Process(InputRecord record)
    {
        _context.Begin();
        _context.Operator = record.From.Topic;
        var source = _sources[record.From.Topic];
        _context.Self = source.Self;
        if (source.IsOwn && Sender.RemoveHeader(ref record) is var (sender, time)
            && _senders.TryGetValue(record.From.Topic, out var senders))
        {
            senders.Observe(sender, time);
        }

        var rejection = _rejected is var (rejected, cause) && (rejected.From, rejected.Offset) == (record.From, record.Offset)
            ? cause
            : null;
        if (source is { IsOwn: true, Mover: { } mover })
        {
            record = mover.Original(record);
            _context.Operator = record.From.Topic;
        }

        if ((rejection ?? record.Failure) is { } problem)
        {
            Fail(record, problem);
            return;
        }

        var isAhead = IsTooFarInFuture(record.TimestampMs);
        if (isAhead && _context.HasTimedResults)
        {
            _context.Attempt(record, static ahead => throw new InvalidOperationException(
                $"its time, {ahead.TimestampMs} ms after 1970, is more than a day ahead: all windows would close"));
            return;
        }

        if (!isAhead && source.AdvancesTime && source.LeadMs > 0)
        {
            _tablesMs = Math.Max(_tablesMs, record.TimestampMs);
        }

        if (!isAhead && source.AdvancesTime && source.LeadMs < TableJoinNode.Unlimited)
        {
            AdvanceTo(record.TimestampMs - source.LeadMs);
        }

        if (!source.IsOwn && source.Mover?.Move(record) is { } moved)
        {
            _context.Output.Add(moved);
            return;
        }

        foreach (var release in _context.Releases)
        {
            release();
        }

        _context.Operator = record.From.Topic;
        _context.Attempt(record, source.Take);
    }

    /// <summary>Fires the timers that are due by the wall clock, and those that were set for a stream time that has passed. Call it after
    /// each record has been accounted for, and while the task is idle.</summary>
    /// <exception cref="StreamException">As for <see cref="Process"/>.</exception>
    public void FireTimers(bool includesWallClock)
    {
        if (includesWallClock && HasWallClocks)
        {
            _context.Begin();
            var nowMs = _wallNow();
            _context.WallClocks.ForEach(fire => fire(nowMs));
        }

        if (_context.HasOverdueTimer)
        {
            _context.Begin();
            _context.AdvanceTo(_context.TimeMs);
        }
    }

    /// <summary>Advances stream time to the rows that were read ahead. Call it when no older event is left.</summary>
    /// <returns>Whether time has advanced.</returns>
    public bool CatchUpWithTables()
    {
        if (_tablesMs <= NewestMs)
        {
            return false;
        }

        AdvanceTime(_tablesMs);
        return true;
    }

    /// <summary>Marks a record whose output cannot be produced, so that it fails with this cause when it is reprocessed.</summary>
    public void Reject(in InputRecord record, Exception cause) => _rejected = (record, cause);

    /// <summary>Advances stream time without a record.</summary>
    /// <exception cref="StreamException">As for <see cref="Process"/>, when a window emits its result.</exception>
    public void AdvanceTime(long timeMs)
    {
        _context.Begin();
        AdvanceTo(timeMs);
    }

    /// <summary>Runs the queued events through their flows, and adds the results to <see cref="Output"/>. Call before a commit.</summary>
    /// <inheritdoc cref="FlowOperator.PassAsync" path="/exception"/>
    public async Task PassFlowsAsync(IMaterializer materializer)
    {
        var batches = _context.FlowEvents.GroupBy(each => each.Flow).SelectMany(events => events.Chunk(events.Key.BatchMax)).ToArray();
        _context.FlowEvents.Clear();
        foreach (var batch in batches)
        {
            await batch[0].Flow.PassAsync(_context, batch, materializer).ConfigureAwait(false);
        }
    }

    private void Fail(in InputRecord record, Exception cause) => _context.Attempt(record, _ => throw cause);

    /// <summary>Reads the clock only if the cached limit is exceeded, because reading it can cost as much as processing a record.</summary>
    private bool IsTooFarInFuture(long timeMs)
    {
        if (timeMs > _futureLimitMs)
        {
            _futureLimitMs = _wallNow() + AheadMaxMs;
        }

        return timeMs > _futureLimitMs;
    }

    private void AdvanceTo(long newestMs)
    {
        var time = _context.NewestMs = Math.Max(_context.NewestMs, newestMs);
        var complete = time;
        foreach (var senders in _senders.Values)
        {
            (time, complete) = (Math.Min(time, senders.LimitMs), Math.Min(complete, senders.CompleteMs));
        }

        if (time > _context.TimeMs || complete > _context.CompleteMs)
        {
            _context.CompleteMs = Math.Max(complete, _context.CompleteMs);
            _context.AdvanceTo(Math.Max(time, _context.TimeMs));
        }
    }

    /// <summary>The changelog records for the store changes since the last commit. Send them before <see cref="Commit"/>.</summary>
    public IEnumerable<(StoreNode Of, OutputRecord Change)> TakeChanges()
    {
        foreach (var save in _context.PreCommitHooks)
        {
            save();
        }

        return _context.Stores.SelectMany(
            each => each.Value.Changes, (each, change) => (each.Key, each.Key.ToRecord(change, NewestMs, Partition)));
    }

    /// <param name="next">Returns the offset at which a store's restoration would continue; null if it is unchanged.</param>
    public void Commit(Func<StoreNode, Offset?> next)
    {
        _rejected = null;
        foreach (var (node, store) in _context.Stores)
        {
            store.Commit(next(node));
        }
    }

    /// <summary>Discards all output and changes since the last commit.</summary>
    public void Rollback()
    {
        _context.Output.Clear();
        _context.FlowEvents.Clear();
        foreach (var store in _context.Stores.Values)
        {
            store.Rollback();
        }

        Begin();
    }

    /// <param name="IsOwn">The topology writes the topic itself, as it does a repartition topic.</param>
    /// <param name="AdvancesTime">False for the rows of a joined table, which are not events.</param>
    /// <param name="Mover">Set for an input whose misplaced records are moved, and for the topic that carries them.</param>
    private sealed record Source(Action<InputRecord> Take, Sender Self, bool IsOwn, long LeadMs, bool AdvancesTime, RecordMover? Mover);
}
