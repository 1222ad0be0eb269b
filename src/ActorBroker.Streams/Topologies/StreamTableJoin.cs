using ActorBroker.Streams.State;
using ActorBroker.Streams.Tasks;
using ActorBroker.Streams.Windows;

namespace ActorBroker.Streams.Topologies;

/// <summary>Joins each event with the version of its key's row that was valid at the event's time.</summary>
/// <remarks>The result does not depend on the order in which a task receives its topics. The table is read ahead of the events
/// (<see cref="TableJoinNode"/>) and keeps its replaced versions (<see cref="TableVersions"/>). If its rows come through an internal
/// topic, or other tasks may still move some here, the events also wait for the watermark (<see cref="GraceBuffer"/>).</remarks>
internal sealed class StreamTableJoin<TKey, TValue, TTable, TOut>
{
    private readonly EventStream<TKey, TValue> _events;
    private readonly EventTable<TKey, TTable> _table;
    private readonly Func<TValue, TTable?, TOut> _join;
    private readonly Serde<TValue> _value;
    private readonly bool _isLeft;
    private readonly string _name;

    /// <summary>Null if the table is computed from the events' own topic, whose order then decides.</summary>
    private readonly string? _lateTopic;
    private readonly StoreNode? _buffer;

    /// <summary>Takes the place of a missing <see cref="_buffer"/> where rows are moved.</summary>
    private readonly StoreNode? _bufferForMoves;

    public StreamTableJoin(EventStream<TKey, TValue> events, EventTable<TKey, TTable> table, Func<TValue, TTable?, TOut> join, bool isLeft)
    {
        ArgumentNullException.ThrowIfNull(table);
        (_events, _table, _join, _value, _isLeft) = (events, table, join, events.Value, isLeft);
        var (topology, subtopology, upstream) = (events.Topology, events.Subtopology, events.Upstream);
        events.CombineWith(table.Changes);
        _name = topology.AddOperator($"{(isLeft ? "left join" : "join")} {table.Store.Name}", subtopology);
        subtopology.RequireCoPartitioning(_name);
        var tableTopics = table.Changes.Upstream.Topics.Except(upstream.Topics);
        if (tableTopics.Count > 0 || upstream.Topics.Count > 1 || table.History.IsVersioned)
        {
            var history = table.KeepVersions(upstream.DelayMs);
            _lateTopic = topology.AddLateTopic(Topology.ShortName(table.Store.Name), subtopology);
            topology.TableJoins.Add(
                new TableJoinNode(
                    table.Store, upstream.Topics, tableTopics, history.IsBackdated ? TableJoinNode.Unlimited : history.HistoryMs));
            if (history.GraceMs > 0 || tableTopics.Any(topology.IsInternalSource))
            {
                _buffer = topology.AddStore(
                    table.NextBufferName(), subtopology, "hold", $"events as {_value.Format}, by {events.Key.Format}", isOrdered: true);
                upstream = upstream.DelayedBy(history.GraceMs);
            }
            else if (tableTopics.Count > 0)
            {
                var name = table.NextWaitingName();
                topology.StoresForMoves.Add(_bufferForMoves = new StoreNode(
                    name, subtopology, topology.ChangelogOf(name), IsSource: false, $"events as {_value.Format}, by {events.Key.Format}",
                    IsOrdered: true));
            }
        }

        Output = new EventStream<TKey, TOut>(topology, subtopology, events.Key, upstream);
        events.AddNext(Open);
    }

    public EventStream<TKey, TOut> Output { get; }

    private Step<TKey, TValue> Open(TaskContext scope)
    {
        var (lookUp, next) = (OpenLookup(scope), Output.Open(scope));
        var awaitsMoves = _bufferForMoves is not null && scope.Topology.HasMoves(_events.Subtopology);

        // Waiting for moves adds no delay for downstream operators, so its clock must come before theirs.
        var buffer = (awaitsMoves ? _bufferForMoves : _buffer) is not { } store ? null : new GraceBuffer(
            new(scope, _events.Upstream.DelayMs - (awaitsMoves ? 1 : 0)), scope.Store(store), _table.History.GraceMs,
            held => lookUp(held.Key!, held.ToEvent(_events.Key, _value)))
        { AwaitsOnlyMoves = awaitsMoves };
        return (in Event<TKey, TValue> e) =>
        {
            scope.Operator = _name;
            var key = _events.Key.Write(e.Key);
            if (e.Value is null || (key is null && !_isLeft))
            {
                scope.Skip(e.Value is null ? SkipReason.NullValue : SkipReason.NullKey);
            }
            else if (key is null)
            {
                next(e.With(_join(e.Value, default)));
            }
            else if (buffer?.MustHold(e.TimestampMs) == true)
            {
                buffer.Hold(key, _value.Write(e.Value)!, e.TimestampMs, e.Headers);
            }
            else
            {
                lookUp(key, e);
            }
        };
    }

    private Action<byte[], Event<TKey, TValue>> OpenLookup(TaskContext scope)
    {
        var (rows, next) = (scope.Store(_table.Store), Output.Open(scope));
        var versions = _lateTopic is null ? null : _table.VersionsIn(scope);
        var hasWarned = false;
        return (key, e) =>
        {
            Row row;
            var found = Lookup.Known;
            if (versions is null) row = rows.GetRow(key);
            else found = versions.Find(key, e.TimestampMs, out row);
            if (found == Lookup.TooEarly && !hasWarned)
            {
                hasWarned = true;
                scope.Warn(WarningOf(scope, e.Timestamp));
            }

            if (found == Lookup.Expired)
            {
                scope.WriteLate(_lateTopic!, key, _value.Write(e.Value), e.TimestampMs, e.Headers, "it is older than the table's history");
            }
            else if (row.Exists || _isLeft)
            {
                next(e.With(_join(e.Value, _table.Value.Read(row))));
            }
        };
    }

    private string WarningOf(TaskContext scope, DateTimeOffset time) =>
        $"Topology {_events.Topology.Name}, {_name}: an event of {time:O} in {scope.CurrentRecord.Partition} found no row, because the "
            + "table's rows are dated after it. If the table begins with a snapshot, use Backdated().";
}
