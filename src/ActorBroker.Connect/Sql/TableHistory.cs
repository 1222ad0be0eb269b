using System.Text.Json;
using ActorBroker.Connect.Running;
using ActorBroker.Messages;

namespace ActorBroker.Connect.Sql;

/// <summary>What one partition has written to one table. It is stored in the cluster, so the sink can detect that the table was dropped,
/// altered or restored.</summary>
internal sealed class TableHistory
{
    private readonly IDictionary<string, string> _sinkState;
    private readonly string _table;
    private readonly string _name;
    private readonly string _topic;
    private readonly HashSet<string> _eventFields;

    public TableHistory(IDictionary<string, string> sinkState, TopicPartition partition, string table)
    {
        (_sinkState, _table, _name) = (sinkState, table, $"{partition} in {table}");
        _topic = partition.Topic;
        (_eventFields, Columns) = (Read("fields"), Read("columns"));
    }

    /// <summary>The columns that have been written.</summary>
    public HashSet<string> Columns { get; }

    /// <summary>The last <see cref="ChangeColumns"/> header that gave a column its type.</summary>
    public string? Header
    {
        get => _sinkState.TryGetValue($"header of {_name}", out var json) ? json : null;
        set => _sinkState[$"header of {_name}"] = value!;
    }

    /// <param name="next">The partition's offset as the database has it.</param>
    /// <param name="rows">About to be written.</param>
    public void Check(TableShape? shape, long next, RowChange[] rows)
    {
        if (!_sinkState.TryGetValue(_name, out var written)) return;
        if (shape is null || next < JsonSerializer.Deserialize<long>(written)
            || (Columns.Count > 0 && !shape.Columns.Contains(SqlTable.Origin)))
        {
            throw new ConnectorException($"the table {_table} lacks what was written to it: it was dropped, "
                + "or the database is a different one or was restored to an earlier state",
                new SinkLossException(
                    SinkLoss.Replaced, note => note.EndsWith($" in {_table}", StringComparison.Ordinal) || LastKeys.IsOf(_table, note)));
        }

        if (Read("key") is { Count: > 0 } key && !key.SetEquals(shape.Key) && rows.Length > 0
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
                + $"add it again, or set {SqlRows.Renames}.{_topic}.{dropped} to its new name, and accept the loss. "
                + "The setting pick leaves a field out of all tables",
                new SinkLossException(SinkLoss.Damaged, note => LastKeys.IsOf(_table, note)));
        }
    }

    /// <summary>Whether the last change event of any of the topic's partitions lacked a field that earlier ones had, as after the source
    /// has dropped its column.</summary>
    public bool IsCleared(string field) => _sinkState.Any(note => note.Key.StartsWith($"cleared of {_topic}-", StringComparison.Ordinal)
        && note.Key.EndsWith($" in {_table}", StringComparison.Ordinal)
        && JsonSerializer.Deserialize<string[]>(note.Value)!.Contains(field));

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
        _sinkState[_name] = $"{next}";
        Write("key", shape.Key);
        Write("columns", Columns.Union(NamesOf(accepted).Where(shape.Columns.Contains)));
        if (accepted.LastOrDefault(IsFullRow) is { } last) Write("fields", _eventFields.Union(last.Fields.Select(field => field.Key)));
    }

    public static IEnumerable<string> NamesOf(RowChange[] rows) =>
        rows.SelectMany(row => row.Key.Concat(row.Fields), (_, field) => field.Key);

    private static bool IsFullRow(RowChange row) => row is { IsDatabaseChange: true, Action: RowAction.Upsert };

    private void StoreCleared(string[] fields)
    {
        if (fields is not [] || _sinkState.ContainsKey($"cleared of {_name}")) Write("cleared", fields);
    }

    private HashSet<string> Read(string what) =>
        _sinkState.TryGetValue($"{what} of {_name}", out var json) ? JsonSerializer.Deserialize<HashSet<string>>(json)! : [];

    private void Write(string what, IEnumerable<string> names) => _sinkState[$"{what} of {_name}"] = JsonSerializer.Serialize(names);
}
