using ActorBroker.Client;
using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Streams.State;

namespace ActorBroker.Streams.Tasks;

/// <summary>What the operators of one task share: its stores, its time, and what is to be written.</summary>
/// <remarks>Owner: the <see cref="StreamTask"/>. One thread at a time.</remarks>
/// <param name="tables">What is committed of its stores.</param>
/// <param name="globals">Tables that all tasks have together, and others fill.</param>
/// <param name="wallNow">Milliseconds since 1970, for notes on records that failed.</param>
internal sealed class TaskScope(Topology topology, int partition, Func<StoreNode, IStateTable> tables, Func<StoreNode, StateStore> globals, Func<long> wallNow)
{
    /// <summary>Of the events that are sent to another part, one in so many says how far this task is. A prime: keys that come in turns do not share it out unevenly.</summary>
    private const int SignEvery = 13;

    private readonly Dictionary<object, object> _opened = [];
    private (int Written, int Flowing, long TimeMs) _before;
    private int _sent;
    private RecordTrace? _trace;

    /// <summary>While time moves: from where, and to which operators it has come, by how long their events are held.</summary>
    private (long FromMs, long HeldMs)? _move;

    public List<Outgoing> Output { get; } = [];

    /// <summary>Events that wait for flows, in order.</summary>
    public List<FlowEvent> Flowing { get; } = [];

    public Dictionary<StoreNode, StateStore> Stores { get; } = [];

    /// <summary>Called when time has moved, in this order: see <see cref="OperatorClock"/>.</summary>
    public List<(long HeldMs, Action Close)> Clocks { get; } = [];

    /// <summary>Called before a commit: what is only kept in memory goes into the stores.</summary>
    public List<Action> Savers { get; } = [];

    /// <summary>Called when the stores are filled, at the beginning and after a commit that did not happen.</summary>
    public List<Action> Loaders { get; } = [];

    /// <summary>By which windows close, in milliseconds since 1970: that of the newest event so far, or less where older ones are yet to come (<see cref="SenderTimes"/>).</summary>
    public long TimeMs { get; set; } = long.MinValue;

    /// <summary>Of the newest event so far, in milliseconds since 1970; it moves on by itself where none comes.</summary>
    public long NewestMs { get; set; } = long.MinValue;

    /// <summary>The task, for those to whom it sends events.</summary>
    public Sender Self { get; set; }

    /// <summary>Where the event in hand is.</summary>
    public string Operator
    {
        get;
        set
        {
            field = value;
            _trace?.Enter(value);
        }
    } = "";

    /// <summary>Where it has come from. A result that time has brought has its store, and no offset.</summary>
    public (TopicPartition Partition, Offset Offset) InHand { get; set; }

    /// <summary>Grows with each record, and each result that time brings.</summary>
    public long StepCount { get; private set; }

    /// <summary>All that the task has for that time is sent.</summary>
    public long SentUntilMs => _move?.FromMs ?? TimeMs;

    /// <summary><see cref="TimeMs"/>, unless it moves just now, and has not yet come to operators whose events are held for so long.</summary>
    public long TimeFor(long heldMs) => _move is { } move && heldMs > move.HeldMs ? move.FromMs : TimeMs;

    /// <summary>Has each operator close what is over by then.</summary>
    public void MoveTo(long timeMs)
    {
        var from = TimeMs;
        TimeMs = timeMs;
        try
        {
            foreach (var (heldMs, close) in Clocks)
            {
                _move = (from, heldMs);
                close();
            }
        }
        finally
        {
            _move = null;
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

    /// <summary>To be read only.</summary>
    public StateStore Global(StoreNode node) => globals(node);

    /// <summary>Makes something once for the task, however many ways lead to it.</summary>
    public T Once<T>(object of, Func<T> make)
        where T : class
    {
        if (!_opened.TryGetValue(of, out var made))
        {
            _opened.Add(of, made = make());
        }

        return (T)made;
    }

    public void Write(string topic, byte[]? key, byte[]? value, long timestampMs, IReadOnlyList<RecordHeader> headers) =>
        Output.Add(new Outgoing(topic, key, value, timestampMs, _trace?.PassOn(headers) ?? headers));

    /// <summary>To another part, by way of a topic of the topology's own.</summary>
    public void Send(string topic, byte[]? key, byte[]? value, long timestampMs, IReadOnlyList<RecordHeader> headers) =>
        Send(new Outgoing(topic, key, value, timestampMs, _trace?.PassOn(headers) ?? headers), SentUntilMs);

    /// <param name="timeMs">How far the task was when it had sent all before this one.</param>
    public void Send(in Outgoing record, long timeMs) => Output.Add(_sent++ % SignEvery == 0 ? record with { Headers = Self.Sign(record.Headers, timeMs) } : record);

    /// <summary>Before a record, or time that passes, and all that either brings about.</summary>
    public void Begin()
    {
        StepCount++;
        _before = (Output.Count, Flowing.Count, TimeMs);
        foreach (var store in Stores.Values)
        {
            store.BeginRecord();
        }
    }

    /// <summary>Has operators take a record. If one does not, nothing of that stays, and the record becomes a dead letter.</summary>
    /// <exception cref="StreamException">The topology has no dead letters. Nothing has happened since <see cref="Begin"/>: windows that have closed are open again, for who comes next.</exception>
    public void Attempt(in Arrived record, Action<Arrived> work)
    {
        StepCount++;
        InHand = (record.From, record.Offset);
        var (written, flowing) = (Output.Count, Flowing.Count);
        if (topology.DeadLetterTopic is not null)
        {
            foreach (var store in Stores.Values)
            {
                store.BeginRecord();
            }
        }

        try
        {
            if (RecordTrace.Begin(record) is { } trace)
            {
                WorkTraced(record, work, trace);
            }
            else
            {
                work(record);
            }
        }
        catch (Exception cause) when (cause is not OutOfMemoryException)
        {
            foreach (var store in Stores.Values)
            {
                store.UndoRecord();
            }

            if (topology.DeadLetterTopic is not { } deadLetters)
            {
                (written, flowing, TimeMs) = _before;
                TakeBack(written, flowing);
                Loaders.ForEach(load => load());
                throw new StreamException(Operator, record.From, record.Offset, cause);
            }

            TakeBack(written, flowing);
            Write(deadLetters, record.Key, record.Value, record.TimestampMs, Explained(record.Headers, cause.Message, cause));
        }
    }

    private void WorkTraced(in Arrived record, Action<Arrived> work, RecordTrace trace)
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

    private void TakeBack(int written, int flowing)
    {
        Output.RemoveRange(written, Output.Count - written);
        Flowing.RemoveRange(flowing, Flowing.Count - flowing);
    }

    /// <summary>Has the operators behind one take a result that time has brought, and no record.</summary>
    public void AttemptResult(string store, byte[]? key, byte[]? value, long timestampMs, Action work) =>
        Attempt(new Arrived(new TopicPartition(store, partition), Offset.None, timestampMs, key, value, []), _ => work());

    /// <summary>The headers of an event that does not go on, and those that say why, and where it is from.</summary>
    public IReadOnlyList<RecordHeader> Explained(IReadOnlyList<RecordHeader> headers, string reason, Exception? cause = null) => DeadLetter.HeadersFor(
        headers,
        $"{Operator}: {reason}",
        InHand.Offset == Offset.None ? $"{InHand.Partition}" : $"{InHand.Partition}@{InHand.Offset}",
        DateTimeOffset.FromUnixTimeMilliseconds(wallNow()),
        cause);
}
