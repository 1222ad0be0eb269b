using System.Data;
using System.Data.Common;
using System.Text;
using System.Text.Json.Nodes;
using ActorBroker.Connect.Rows;
using static ActorBroker.Connect.Postgres.Database;

namespace ActorBroker.Connect.Sql;

/// <summary>Applies the changes of one partition to one table, inside the sink's transaction.</summary>
/// <param name="supplied">The fields that the partition has had, in this batch or before.</param>
/// <param name="rejected">Receives the reasons, by offset.</param>
/// <param name="isShared">Other tasks are writing, so a refusal may be a mere conflict with them.</param>
internal sealed class SqlTable(ISqlTarget target, string table, HashSet<string> supplied, Dictionary<long, string> rejected, bool isShared)
{
    /// <summary>The column for a row's partition. Each partition delivers its own truncate, at its own time.</summary>
    public const string Origin = "_origin";

    /// <summary>PostgreSQL cuts longer names, so two could become one.</summary>
    private const int NameBytesMax = 63;

    public static bool IsName(string name) =>
        name.Length > 0 && Encoding.UTF8.GetByteCount(name) <= NameBytesMax && !name.Contains('\0', StringComparison.Ordinal);

    public async Task WriteAsync(RowChange[] rows, CancellationToken ct)
    {
        // A change without a key has to find the rows before it in the table.
        var start = 0;
        for (var i = 0; i < rows.Length; i++)
        {
            if (rows[i].Before is null) continue;
            await ApplyOrRejectAsync(rows[start..i], ct);
            await ApplyOrRejectAsync([rows[i]], ct);
            start = i + 1;
        }

        await ApplyOrRejectAsync(rows[start..], ct);
    }

    /// <summary>Reduces the changes to one net result per key. The deletes must be applied before the writes.</summary>
    private static (List<SqlRow> Deleted, IEnumerable<SqlRow> Written) Collapse(RowChange[] rows, string[] key, JsonNode origin)
    {
        List<SqlRow> deleted = [];
        Dictionary<string, SqlRow> written = [];
        foreach (var row in rows)
        {
            var id = string.Join('\0', key.Select(name => JsonText.TextOf(row.Key[name])));
            if (row.Action == RowAction.Delete)
            {
                written.Remove(id);
                deleted.Add(new SqlRow().With(row.Key, row));
                continue;
            }

            (written.GetValueOrDefault(id) ?? (written[id] = [])).With(row.Fields, row).With(row.Key, row)[Origin] = (origin, null);
        }

        return (deleted, written.Values);
    }

    private static void CheckKey(RowChange row, string[] key)
    {
        if (row.Key.Count == key.Length && key.All(name => row.Key[name] is not null)) return;
        var given = string.Join(", ", row.Key.Where(field => field.Value is not null).Select(field => field.Key));
        var keys = $"the key of {row.Record.TopicPartition}@{row.Record.Offset} has values for ({given}), "
            + $"and that of the table is ({string.Join(", ", key)})";

        // Change events and schemas have no stray keys: all that follow would be dead letters too.
        throw row.IsOfDatabase || (row.Types.Count > 0 && row.Record.Key is not null && !key.All(row.Key.ContainsKey))
            ? new ConnectorException($"{keys}: if a column was renamed, set rename.NEW=OLD; if the key has changed, "
                + "drop the table and reset the offsets of source and sink, with a new topic")
            : new DataException(keys);
    }

    /// <summary>Applies rows, and bisects a rejected batch to find the bad rows.</summary>
    private async Task ApplyOrRejectAsync(RowChange[] rows, CancellationToken ct)
    {
        if (rows.Length == 0) return;
        string? refusal = null;
        await target.QueryAsync("SAVEPOINT part", ct);
        try
        {
            await ApplyAsync(rows, ct);
        }
        catch (Exception failure) when (failure is DataException || target.IsRefusal(failure, IsSupplied))
        {
            refusal = isShared ? throw new ExclusiveAccessException() : failure.Message;
            await target.QueryAsync("ROLLBACK TO part", ct);
        }
        catch (DbException failure)
        {
            throw new ConnectorException($"table {table} cannot be written: {failure.Message}", failure);
        }

        await target.QueryAsync("RELEASE part", ct);
        if (refusal is null) return;
        if (rows is [var one])
        {
            rejected[one.Record.Offset.Value] = refusal;
            return;
        }

        await ApplyOrRejectAsync(rows[..(rows.Length / 2)], ct);
        await ApplyOrRejectAsync(rows[(rows.Length / 2)..], ct);

        bool IsSupplied(string column) => supplied.Contains(column) || rows.Any(row => row.Unchanged.Contains(column));
    }

    private async Task ApplyAsync(RowChange[] rows, CancellationToken ct)
    {
        JsonNode origin = $"{rows[0].Record.TopicPartition}";
        var truncated = Array.FindLastIndex(rows, row => row.Action == RowAction.Truncate);
        rows = rows[(truncated + 1)..];
        var columns = SqlColumn.Of(rows is [{ Before: { } old } only] ? [only, only with { Fields = old }] : rows);
        columns[Origin] = new SqlColumn().Add(origin, TypeWidening.Text);
        if (columns.Keys.FirstOrDefault(name => !IsName(name)) is { } wrong)
        {
            var problem = $"'{wrong}' cannot name a column, which takes 1 to {NameBytesMax} bytes";
            var isDeclared = rows.Any(row => row.Types.ContainsKey(wrong));
            throw isDeclared ? new ConnectorException($"{problem}: rename it") : new DataException(problem);
        }

        if ((await target.DescribeAsync(table, ct))?.Key is not { } key)
        {
            if (rows.Length == 0) return;
            key = [.. rows[0].Key.Select(field => field.Key)];
            await target.CreateAsync(table, key.ToDictionary(name => name, name => columns[name]), ct);
        }

        if (key.Length == 0) throw new ConnectorException($"the table {table} has no primary key");
        foreach (var row in rows) CheckKey(row, key);
        await target.PrepareAsync(table, columns, ct);
        if (truncated >= 0) await target.QueryAsync($"DELETE FROM {Quote(table)} WHERE {Origin} = $1", ct, $"{origin}");
        if (rows is [{ Before: { } before } change]
            && (before.Count == 0 || !await target.DeleteMatchAsync(table, key, new SqlRow().With(before, change), ct)))
        {
            throw new DataException($"the change has no key, and no row of table {table} equals its before");
        }

        var (deleted, written) = Collapse(rows, key, origin);
        if (deleted.Count > 0) await target.DeleteAsync(table, key, deleted, ct);
        foreach (var alike in written.GroupBy(row => string.Join('\0', row.Keys))) await target.UpsertAsync(table, key, [.. alike], ct);
    }
}
