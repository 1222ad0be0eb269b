using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Streams.State;
using Akka.Streams;

namespace ActorBroker.Streams.Tasks;

/// <summary>One part of a topology on one partition, as a state machine without clock, disk or network: records and time come in, records to be written and changes of its stores come out.</summary>
/// <remarks>One thread at a time. The same for a test, a simulation and a cluster.</remarks>
internal sealed class StreamTask
{
    /// <summary>One wrong clock among the producers must not make all others' events late.</summary>
    private const long AheadMaxMs = 24 * 60 * 60 * 1000;

    private readonly Func<long> _wallNow;
    private readonly TaskScope _scope;
    private readonly Dictionary<string, (Action<Arrived> Take, Sender Self, bool IsOwn)> _sources;
    private readonly Dictionary<string, SenderTimes> _senders = [];
    private (Arrived Record, Exception Cause)? _refused;
    private long _aheadFromMs = long.MinValue;

    /// <param name="tables">What is committed of its stores.</param>
    /// <param name="globals">Tables that all tasks have together, and others fill.</param>
    /// <param name="wallNow">Milliseconds since 1970, for notes on records that failed.</param>
    public StreamTask(Topology topology, Part part, int partition, Func<StoreNode, IStateTable> tables, Func<StoreNode, StateStore> globals, Func<long> wallNow)
    {
        (Partition, _wallNow, _scope) = (partition, wallNow, new TaskScope(topology, partition, tables, globals, wallNow));
        IdleAfterMs = topology.IdleAfterMs;
        Part = part;
        _sources = topology.Sources.Where(source => source.Part.Root == part).ToDictionary(
            source => source.Topic, source => (source.Open(_scope), topology.SenderOf(new TopicPartition(source.Topic, partition)), source.WrittenBy is not null));
    }

    public Part Part { get; }

    public int Partition { get; }

    /// <summary>Looks at what others have written.</summary>
    public required KeyCheck Keys { private get; init; }

    /// <inheritdoc cref="Topology.IdleAfter"/>
    public long IdleAfterMs { get; }

    /// <summary>To be filled before the first record, and then <see cref="Begin"/>.</summary>
    public IReadOnlyDictionary<StoreNode, StateStore> Stores => _scope.Stores;

    /// <summary>Milliseconds since 1970 of its newest event; <see cref="long.MinValue"/>: there was none.</summary>
    public long NewestMs => _scope.NewestMs;

    /// <summary>By topic, for those for which <see cref="WaitForSenders"/> was called.</summary>
    public IReadOnlyDictionary<string, SenderTimes> Senders => _senders;

    /// <summary>Whether it has something to do when time passes and no record comes.</summary>
    public bool HasClocks => _scope.Clocks.Count > 0;

    /// <summary>Where it is, for people; from any thread, and then perhaps not quite true.</summary>
    public (string Operator, TopicPartition Partition, Offset Offset) Whereabouts => (_scope.Operator, _scope.InHand.Partition, _scope.InHand.Offset);

    /// <summary>Grows as long as its operators return; from any thread.</summary>
    public long StepCount => _scope.StepCount;

    /// <summary>What is to be written, in order. Who has written it clears the list.</summary>
    public List<Outgoing> Output => _scope.Output;

    /// <summary>Events wait for <see cref="PassFlowsAsync"/>.</summary>
    public bool HasFlowEvents => FlowCount > 0;

    public int FlowCount => _scope.Flowing.Count;

    /// <summary>As many as a flow takes at once.</summary>
    public bool HasFlowBatch => _scope.Flowing is [.., var last] && _scope.Flowing.Count >= last.Flow.BatchMax;

    /// <summary>Changes of its stores since the last commit.</summary>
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

    /// <summary>From <see cref="Begin"/> on its time waits for those who send it events, and are behind. Somebody has to tell <see cref="Senders"/> who is.</summary>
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
            senders.Forget();
        }

        foreach (var load in _scope.Loaders)
        {
            load();
        }

        _scope.NewestMs = Math.Max(_scope.NewestMs, _scope.TimeMs);
    }

    /// <exception cref="StreamException">An operator does not take it, and the topology has no dead letters. Nothing of it stays.</exception>
    public void Process(Arrived record)
    {
        _scope.Begin();
        _scope.Operator = record.From.Topic;
        var source = _sources[record.From.Topic];
        _scope.Self = source.Self;
        if (source.IsOwn && Sender.TakeOff(ref record) is var (sender, time) && _senders.TryGetValue(record.From.Topic, out var senders))
        {
            senders.Heard(sender, time);
        }

        if (_refused is var (refused, cause) && (refused.From, refused.Offset) == (record.From, record.Offset))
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
            MoveOn(record.TimestampMs);
        }

        _scope.Operator = record.From.Topic;
        _scope.Attempt(record, source.Take);
    }

    /// <summary>What comes of this record cannot be written. It fails by that when it comes again.</summary>
    public void Refuse(in Arrived record, Exception cause) => _refused = (record, cause);

    /// <summary>Time has passed: until then, if no record came.</summary>
    /// <exception cref="StreamException">As <see cref="Process"/>, for the result of a window.</exception>
    public void Move(long timeMs)
    {
        _scope.Begin();
        MoveOn(timeMs);
    }

    /// <summary>Before a commit: events that wait go through their flows, and what comes out is in <see cref="Output"/>.</summary>
    /// <inheritdoc cref="FlowPassage.PassAsync" path="/exception"/>
    public async Task PassFlowsAsync(IMaterializer materializer)
    {
        var batches = _scope.Flowing.GroupBy(each => each.Flow).SelectMany(events => events.Chunk(events.Key.BatchMax)).ToArray();
        _scope.Flowing.Clear();
        foreach (var batch in batches)
        {
            await batch[0].Flow.PassAsync(_scope, batch, materializer).ConfigureAwait(false);
        }
    }

    private void Fail(in Arrived record, Exception cause) => _scope.Attempt(record, _ => throw cause);

    /// <summary>Looks at the clock only when there is something to find out: it costs as much as many a record.</summary>
    private bool IsAhead(long timeMs)
    {
        if (timeMs > _aheadFromMs)
        {
            _aheadFromMs = _wallNow() + AheadMaxMs;
        }

        return timeMs > _aheadFromMs;
    }

    private void MoveOn(long newestMs)
    {
        var time = _scope.NewestMs = Math.Max(_scope.NewestMs, newestMs);
        foreach (var senders in _senders.Values)
        {
            time = Math.Min(time, senders.LimitMs);
        }

        if (time > _scope.TimeMs)
        {
            _scope.MoveTo(time);
        }
    }

    /// <summary>Changes of its stores since the last commit, for their changelogs. To be written before <see cref="Commit"/>.</summary>
    public IEnumerable<(StoreNode Of, Outgoing Change)> TakeChanges()
    {
        foreach (var save in _scope.Savers)
        {
            save();
        }

        return _scope.Stores.Where(each => !each.Key.IsSource)
            .SelectMany(each => each.Value.Changes, (each, change) => (each.Key, new Outgoing(each.Key.Topic, change.Key, change.Value, Math.Max(0, NewestMs), [], Partition)));
    }

    /// <param name="next">Where each store's topic is to be read on from, by who fills it again; null: as before.</param>
    public void Commit(Func<StoreNode, Offset?> next)
    {
        _refused = null;
        foreach (var (node, store) in _scope.Stores)
        {
            store.Commit(next(node));
        }
    }

    /// <summary>All since the last commit has not happened.</summary>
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
