using ActorBroker.Connect.Running;
using ActorBroker.Messages;

namespace ActorBroker.Connect.Sql;

/// <summary>What one partition has written to one table. It is stored in the cluster, so the sink can detect that the table was dropped,
/// altered or restored.</summary>
internal sealed class TableHistory
{
    private static readonly PlaceFamily<long?> Written = SinkState.NotesOfTargets(StateFormat.Number);
    private static readonly PlaceFamily<string?> Headers = NotesOf("header", StateFormat.Text);
    private static readonly PlaceFamily<HashSet<string>> KeyColumns = NamesIn("key"), WrittenColumns = NamesIn("columns"),
        EventFields = NamesIn("fields"), Cleared = NamesIn("cleared");

    private readonly StateEditor _sinkState;
    private readonly (TopicPartition Partition, string Name) _place;
    private readonly string _table;
    private readonly HashSet<string> _eventFields;

    public TableHistory(StateEditor sinkState, TopicPartition partition, string table)
    {
        (_sinkState, _place, _table) = (sinkState, (partition, table), table);
        (_eventFields, Columns) = (sinkState[EventFields[_place]], sinkState[WrittenColumns[_place]]);
    }

    /// <summary>The columns that have been written.</summary>
    public HashSet<string> Columns { get; }

    /// <summary>The last <see cref="ChangeColumns"/> header that gave a column its type.</summary>
    public string? Header { get => _sinkState[Headers[_place]]; set => _sinkState[Headers[_place]] = value; }

    /// <param name="next">The partition's offset as the database has it.</param>
    /// <param name="rows">About to be written.</param>
    public void Check(TableShape? shape, long next, RowChange[] rows)
    {
        if (_sinkState[Written[_place]] is not { } written) return;
        if (shape is null || next < written
            || (Columns.Count > 0 && !shape.Columns.Contains(SqlTable.Origin)))
        {
            throw new ConnectorException($"the table {_table} lacks what was written to it: it was dropped, "
                + "or the database is a different one or was restored to an earlier state",
                new SinkLossException(SinkLoss.Replaced, IsOfTable));
        }

        if (_sinkState[KeyColumns[_place]] is { Count: > 0 } key && !key.SetEquals(shape.Key) && rows.Length > 0
            && !rows.Any(row => row.Key.Count == shape.Key.Length && shape.Key.All(row.Key.ContainsKey)))
        {
            throw new ConnectorException($"the primary key of table {_table} was ({string.Join(", ", key)}), "
                + $"and is now ({string.Join(", ", shape.Key)}), which the records do not have: restore it");
        }

        // The events of the built-in sources have all columns, so a field that returns there is a new column.
        var lost = Columns.Where(name => !shape.Columns.Contains(name) && rows.Any(row =>
            row.Fields.ContainsKey(name) && !(IsCleared(name) && SourceTypes.HeaderOf(row, null) is not null)));
        if (lost.FirstOrDefault() is { } dropped)
        {
            throw new ConnectorException($"column {dropped} of table {_table} was dropped or renamed, and the records still have it: "
                + $"add it again, or set {SqlRows.Renames}.{_place.Partition.Topic}.{dropped} to its new name, and accept the loss. "
                + "The setting pick leaves a field out of all tables",
                new SinkLossException(SinkLoss.Damaged, note => LastKeys.IsOf(_table, note)));
        }
    }

    /// <summary>Whether the last change event of any of the topic's partitions lacked a field that earlier ones had, as after the source
    /// has dropped its column.</summary>
    public bool IsCleared(string field) => _sinkState.KeysOf(Cleared).Exists(place =>
        place.Partition.Topic == _place.Partition.Topic && place.Name == _table && _sinkState[Cleared[place]].Contains(field));

    /// <summary>Sets known fields to null if a change event neither has them nor marks them as unchanged, because such an event carries the
    /// whole row.</summary>
    public void ClearMissingFields(RowChange[] rows, TableShape? shape)
    {
        HashSet<string> known = [.. _eventFields.Intersect(shape?.Columns ?? [])];
        var last = rows.LastOrDefault(IsFullRow);
        foreach (var row in rows.Where(IsFullRow))
        {
            if (ReferenceEquals(row, last)) StoreCleared([.. _eventFields.Union(known).Where(name => !row.Has(name))]);
            foreach (var name in known.Where(name => !row.Fields.ContainsKey(name)
                && !row.Unchanged.Any(kept => $"{name}_".StartsWith($"{kept}_", StringComparison.Ordinal))))
            {
                row.Fields[name] = null;
            }

            known.UnionWith(row.Fields.Select(field => field.Key).Where(name => !known.Contains(name) && SqlTable.IsName(name)));
        }
    }

    /// <param name="shape">After the rows were written.</param>
    public void Store(TableShape shape, long next, RowChange[] accepted)
    {
        _sinkState[Written[_place]] = next;
        _sinkState[KeyColumns[_place]] = [.. shape.Key];
        _sinkState[WrittenColumns[_place]] = [.. Columns, .. NamesOf(accepted).Where(shape.Columns.Contains)];
        if (accepted.LastOrDefault(IsFullRow) is not { } last) return;
        _sinkState[EventFields[_place]] = [.. _eventFields, .. last.Fields.Select(field => field.Key)];
    }

    public static IEnumerable<string> NamesOf(RowChange[] rows) =>
        rows.SelectMany(row => row.Key.Concat(row.Fields), (_, field) => field.Key);

    private static bool IsFullRow(RowChange row) => row is { IsDatabaseChange: true, Action: RowAction.Upsert };

    private static PlaceFamily<T> NotesOf<T>(string what, StateFormat<T> format) =>
        new($"{what} of ", " in ", format, StateLifetime.UntilReset);

    private static PlaceFamily<HashSet<string>> NamesIn(string what) => NotesOf(what, StateJson.Of<HashSet<string>>(() => []));

    private bool IsOfTable(string note) => LastKeys.IsOf(_table, note) || Names(Written, note) || Names(Headers, note)
        || new[] { KeyColumns, WrittenColumns, EventFields, Cleared }.Any(family => Names(family, note));

    private bool Names<T>(PlaceFamily<T> family, string note) => family.TryParse(note, out var place) && place.Name == _table;

    private void StoreCleared(HashSet<string> fields)
    {
        if (fields.Count > 0 || _sinkState.Has(Cleared[_place])) _sinkState[Cleared[_place]] = fields;
    }
}
