using System.Text.Json;
using ActorBroker.Connect.Running;
using ActorBroker.Messages;

namespace ActorBroker.Connect.Sql;

/// <summary>What one partition has written to one table. It is stored in the cluster, so the sink can detect that the table was dropped,
/// altered or restored.</summary>
internal sealed class TableHistory
{
    private const string LastRow = "last row";

    private readonly IDictionary<string, string> _sinkState;
    private readonly string _table;
    private readonly string _name;
    private readonly HashSet<string> _eventFields;

    public TableHistory(IDictionary<string, string> sinkState, TopicPartition partition, string table)
    {
        (_sinkState, _table, _name) = (sinkState, table, $"{partition} in {table}");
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
                new SinkLossException(SinkLoss.Replaced, note => note.EndsWith($" in {_table}", StringComparison.Ordinal)));
        }

        if (Read("key") is { Count: > 0 } key && !key.SetEquals(shape.Key) && rows.Length > 0
            && !rows.Any(row => row.Key.Count == shape.Key.Length && shape.Key.All(row.Key.ContainsKey)))
        {
            throw new ConnectorException($"the primary key of table {_table} was ({string.Join(", ", key)}), "
                + $"and is now ({string.Join(", ", shape.Key)}), which the records do not have: restore it");
        }

        if (Columns.FirstOrDefault(name => !shape.Columns.Contains(name) && rows.Any(row => row.Fields.ContainsKey(name))) is { } dropped)
        {
            throw new ConnectorException($"column {dropped} of table {_table} was dropped or renamed, and the records still have it: "
                + "add it again, or use the settings pick or rename", new SinkLossException(SinkLoss.Damaged));
        }
    }

    /// <summary>Finds damage that stops no write: the table is empty, or lacks a column, although the last change wrote it.</summary>
    /// <param name="next">The partition's offset as the database has it.</param>
    /// <returns>The cause of a loss, or null.</returns>
    public async Task<string?> FindDamageAsync(TableShape? shape, long next, ISqlTarget target, CancellationToken ct)
    {
        if (shape is null || Read(LastRow) is not { Count: > 0 } last) return null;
        if (!_sinkState.TryGetValue(_name, out var written) || written != $"{next}") return null;
        var quoted = target is MySqlTarget ? MySql.MySqlDatabase.Quote(_table) : Postgres.Database.Quote(_table);
        return last.FirstOrDefault(name => !shape.Columns.Contains(name)) is { } dropped
            ? $"column {dropped} of table {_table} was dropped or renamed: add it again"
            : await target.QueryAsync($"SELECT 1 FROM {quoted} LIMIT 1", ct) is [] ? $"table {_table} was emptied"
            : null;
    }

    /// <summary>Whether a note must go for <see cref="FindDamageAsync"/> to report its damage only once.</summary>
    public bool IsLastRow(string note) =>
        note.StartsWith(LastRow, StringComparison.Ordinal) && note.EndsWith($" in {_table}", StringComparison.Ordinal);

    /// <summary>Sets known fields to null if a change event neither has them nor marks them as unchanged, because such an event carries the
    /// whole row.</summary>
    public void ClearMissingFields(RowChange[] rows, TableShape? shape)
    {
        HashSet<string> known = [.. _eventFields.Intersect(shape?.Columns ?? [])];
        foreach (var row in rows.Where(IsFullRow))
        {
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
        Write(LastRow, accepted is [.., var row] && IsFullRow(row) ? NamesOf([row]).Where(shape.Columns.Contains) : []);
        Write("columns", Columns.Union(NamesOf(accepted).Where(shape.Columns.Contains)));
        if (accepted.LastOrDefault(IsFullRow) is { } last) Write("fields", _eventFields.Union(last.Fields.Select(field => field.Key)));
    }

    public static IEnumerable<string> NamesOf(RowChange[] rows) =>
        rows.SelectMany(row => row.Key.Concat(row.Fields), (_, field) => field.Key);

    private static bool IsFullRow(RowChange row) => row is { IsDatabaseChange: true, Action: RowAction.Upsert };

    private HashSet<string> Read(string what) =>
        _sinkState.TryGetValue($"{what} of {_name}", out var json) ? JsonSerializer.Deserialize<HashSet<string>>(json)! : [];

    private void Write(string what, IEnumerable<string> names) => _sinkState[$"{what} of {_name}"] = JsonSerializer.Serialize(names);
}
