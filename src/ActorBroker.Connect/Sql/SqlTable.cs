using System.Collections.Immutable;
using System.Data;
using System.Data.Common;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using ActorBroker.Connect.Running;
using ActorBroker.Registry.Rows;

namespace ActorBroker.Connect.Sql;

/// <summary>Applies the changes of one partition to one table, inside the sink's transaction.</summary>
/// <param name="supplied">The fields that the partition has had, in this batch or before.</param>
/// <param name="rejected">Receives the reasons, by offset.</param>
/// <param name="isShared">Other tasks are writing, so a refusal may be a mere conflict with them.</param>
internal sealed class SqlTable(ISqlTarget target, string table, HashSet<string> supplied, Dictionary<long, string> rejected, bool isShared)
{
    /// <summary>The column that holds the topic partition that a row came from. Each partition delivers its own truncate event at its own
    /// time, and that event must delete only the rows from that partition.</summary>
    public const string Origin = "_origin";

    /// <summary>PostgreSQL cuts longer names, so two could become one.</summary>
    private const int NameBytesMax = 63;

    /// <summary>The connector's name, for the commands in an error.</summary>
    public string Connector { get; init; } = "NAME";

    /// <summary>Whether an update with unchanged fields is a dead letter if the table lacks its row.</summary>
    public bool RefusesIncompleteRows { get; init; }

    /// <summary>Null unless the table has had change events. Other records replace any row that has an equal key.</summary>
    public WaitingRows? Waiting { get; init; }

    /// <summary>The primary key, if the table existed when the transaction described it.</summary>
    public string[]? Key { get; init; }

    /// <summary>See <see cref="DecimalKeys"/>.</summary>
    public bool HasDecimalKeys { get; init; }

    public static bool IsName(string name) =>
        name.Length > 0 && Encoding.UTF8.GetByteCount(name) <= NameBytesMax && !name.Contains('\0', StringComparison.Ordinal);

    public async Task WriteAsync(RowChange[] rows, CancellationToken ct)
    {
        // A change without a key is matched against the table's rows, so all earlier changes must be applied first.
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

    /// <summary>Applies changes, or none of them.</summary>
    /// <returns>Whether the table has taken them.</returns>
    public async Task<bool> TryWriteAsync(RowChange[] rows, CancellationToken ct) =>
        await TryAsync(rows, () => ApplyAsync(rows, ct), ct) is null;

    /// <summary>Finds the rows for which the table has an equal key of another spelling.</summary>
    public async Task<List<RowChange>> FindBlockedAsync(RowChange[] rows, CancellationToken ct)
    {
        List<RowChange> blocked = [];
        if (await target.DescribeAsync(table, ct) is not { Key: [_, ..] names }) return blocked;
        await TryAsync(rows, async () =>
        {
            Dictionary<string, SqlColumn> needed = new() { [Origin] = new SqlColumn().Add("", TypeWidening.Text) };
            await target.PrepareAsync(table, needed, ct);
            foreach (var row in rows.Where(row => names.All(row.Key.ContainsKey)))
            {
                var (key, values) = (KeyOf(names, row), new SqlRow().With(row.Key, row));
                var isTaken = await target.ContainsAsync(table, key with { IsExact = false }, values, ct);
                if (isTaken && !await target.ContainsAsync(table, key, values, ct)) blocked.Add(row);
            }
        }, ct);
        return blocked;
    }

    /// <summary>Reduces the changes to one net result per key. The deletes must be applied before the writes.</summary>
    private static (List<SqlRow> Deleted, IEnumerable<SqlRow> Written) Collapse(RowChange[] rows, string[] key, JsonNode origin)
    {
        List<SqlRow> deleted = [];
        Dictionary<string, SqlRow> written = [];
        foreach (var row in rows)
        {
            var id = IdOf(row, key);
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

    /// <summary>1 and 1.0 are one key.</summary>
    private static string IdOf(RowChange row, string[] key) => string.Join('\0', key.Select(name =>
        JsonText.TextOf(row.Key[name])! is var text && row.Key[name]!.GetValueKind() == JsonValueKind.Number
        && text.AsSpan().ContainsAny(".eE")
            ? Verification.CanonicalText.OfNumber(text)
            : text));

    private SqlKey KeyOf(string[] names, RowChange row) =>
        new(names, IsExact: Waiting is not null, $"{row.Record.TopicPartition}") { HasDecimal = HasDecimalKeys };

    private void CheckKey(RowChange row, string[] key)
    {
        if (row.Key.Count == key.Length && key.All(name => row.Key[name] is not null)) return;
        var given = string.Join(", ", row.Key.Where(field => field.Value is not null).Select(field => field.Key));
        var keys = $"the key of {row.Record.TopicPartition}@{row.Record.Offset} has values for ({given}), "
            + $"and that of the table is ({string.Join(", ", key)})";

        if (row.IsEvent) throw WrongKeyOfEvent(row, key, keys);

        // With change events or schemas, all following records would have the wrong key too, so fail instead of writing dead letters.
        throw row.IsDatabaseChange || (row.Types.Count > 0 && row.Record.Key is not null && !key.All(row.Key.ContainsKey))
            ? new ConnectorException(
                $"{keys}. {RenameAdvice(row, key)}If the key has changed, rebuild the table {table}: drop it",
                new RebuildException { ObsoleteTopic = row.Record.Topic })
            : new DataException(keys);
    }

    /// <summary>A dead letter if only this event lacks a value. The topic stops if no event can have the table's key.</summary>
    private Exception WrongKeyOfEvent(RowChange row, string[] key, string keys) =>
        row.Key.Count == key.Length && key.All(row.Key.ContainsKey)
        && (row.Types.Count == 0 || row.Action == RowAction.Delete
            || key.All(name => row.Key[name] is not null || row.Types.ContainsKey(name)))
            ? new DataException(keys)
            : new ConnectorException($"{keys}. Give the table {table} a primary key of fields that identify an event, the same as in the "
                + $"setting key if you use it, or the primary key {RowChange.TextKey} of the type text");

    /// <returns>Empty unless renames can explain the difference.</returns>
    private string RenameAdvice(RowChange row, string[] key)
    {
        string[] given = [.. row.Key.Select(field => field.Key).Except(key)], lacking = [.. key.Where(name => !row.Key.ContainsKey(name))];
        if (given.Length == 0 || given.Length != lacking.Length || lacking.Any(name => row.Fields[name] is not null)) return "";
        var settings = given.Zip(lacking, (field, column) => $" --set '{SqlRows.Renames}.{row.Record.Topic}.{field}={column}'");
        return $"If a column was renamed, run `actorbroker connect restart {Connector}{string.Concat(settings)}`. ";
    }

    /// <summary>Applies rows, and bisects a rejected batch to find the bad rows.</summary>
    private async Task ApplyOrRejectAsync(RowChange[] rows, CancellationToken ct)
    {
        if (rows.Length == 0) return;
        if (await TryAsync(rows, () => ApplyAsync(rows, ct), ct) is not { } refusal)
        {
            Waiting?.Apply(rows);
        }
        else if (rows is not [var one])
        {
            await ApplyOrRejectAsync(rows[..(rows.Length / 2)], ct);
            await ApplyOrRejectAsync(rows[(rows.Length / 2)..], ct);
        }
        else if (Waiting is null || one.Action != RowAction.Upsert
            || !((target.IsDuplicate(refusal) && one is { IsDatabaseChange: true, Record.Key: not null })
                || await FindBlockedAsync(rows, ct) is not []))
        {
            rejected[one.Record.Offset.Value] = refusal.Message;
        }
        else if (Waiting.IsFull || one.Record.Value?.Length > WaitingRows.BytesMax)
        {
            rejected[one.Record.Offset.Value] = $"table {table} has another row with its unique value, or with its key in another "
                + $"spelling, and only {WaitingRows.BytesMax} bytes of rows can wait: drop the unique index, or give the table's key a "
                + "binary collation";
        }
        else
        {
            Waiting.Add(one);
        }
    }

    /// <returns>Why one of the rows was refused, and the work undone; null on success.</returns>
    private async Task<Exception?> TryAsync(RowChange[] rows, Func<Task> work, CancellationToken ct)
    {
        Exception? refusal = null;
        await target.QueryAsync("SAVEPOINT part", ct);
        try
        {
            await work();
        }
        catch (Exception failure) when (failure is DataException || target.IsRowError(failure, IsSupplied))
        {
            refusal = isShared ? throw new ExclusiveAccessException() : failure;
            await target.QueryAsync("ROLLBACK TO part", ct);
        }
        catch (DbException failure) when (!target.IsBusy(failure))
        {
            throw new ConnectorException($"table {table} cannot be written: {failure.Message}", failure);
        }

        await target.QueryAsync("RELEASE SAVEPOINT part", ct);
        return refusal;

        bool IsSupplied(string column) => supplied.Contains(column) || rows.Any(row => row.Has(column));
    }

    /// <returns>Whether the table had the old row of a change without a key.</returns>
    private async Task<bool> DeleteBeforeAsync(string[] key, RowChange change, CancellationToken ct)
    {
        if (change.Before is not { Count: > 0 } before) return false;
        if (await DeleteAsync(before, change)) return true;

        // Earlier releases stored JSON strings without quotes, other infinities, -0 as 0, and a JSON null as SQL NULL.
        var untyped = change with { Types = change.Types.Where(type => type.Value.Kind != DataKind.Json).ToImmutableDictionary() };
        before = NegativeZero.Without(change.EarlierBefore ?? before);
        foreach (var types in untyped.Types.Count < change.Types.Count ? [change, untyped] : (RowChange[])[change])
        {
            if (await DeleteAsync(before, types)) return true;
            if (change.HasJsonNulls && await DeleteAsync(JsonNulls.Copy(before, keepsMarks: false)!.AsObject(), types)) return true;
        }

        return false;

        Task<bool> DeleteAsync(JsonObject row, RowChange types) => target.DeleteMatchAsync(table, key, new SqlRow().With(row, types), ct);
    }

    private async Task CheckUnchangedAsync(RowChange[] rows, string[] key, CancellationToken ct)
    {
        Dictionary<string, bool> exists = [];
        foreach (var row in rows)
        {
            var id = IdOf(row, key);
            var isComplete = row.Unchanged.Count == 0 || (exists.TryGetValue(id, out var found)
                ? found
                : await target.ContainsAsync(table, KeyOf(key, row), new SqlRow().With(row.Key, row), ct));
            if (!isComplete) throw new DataException(SinkBatch.IncompleteRow);
            exists[id] = row.Action == RowAction.Upsert;
        }
    }

    /// <summary>Change path 10/10: fits the table, and has the <see cref="ISqlTarget"/> write each key's net change.</summary>
    private async Task ApplyAsync(RowChange[] rows, CancellationToken ct)
    {
        JsonNode origin = $"{rows[0].Record.TopicPartition}";
        var truncated = Array.FindLastIndex(rows, row => row.Action == RowAction.Truncate);
        Check.That(truncated < 0 || rows.DistinctBy(row => row.Record.TopicPartition).Count() == 1);
        rows = rows[(truncated + 1)..];
        var columns = SqlColumn.Of(rows is [{ Before: { } old } only] ? [only, only with { Fields = old }] : rows);
        columns[Origin] = new SqlColumn().Add(origin, TypeWidening.Text);
        if (columns.Keys.FirstOrDefault(name => !IsName(name)) is { } wrong)
        {
            var problem = $"'{wrong}' cannot name a column, which takes 1 to {NameBytesMax} bytes";
            var isDeclared = rows.Any(row => row.Types.ContainsKey(wrong));
            throw isDeclared
                ? new ConnectorException($"{problem}: set {SqlRows.Renames}.{rows[0].Record.Topic}.{wrong} to another name")
                : new DataException(problem);
        }

        if ((Key ?? (await target.DescribeAsync(table, ct))?.Key) is not { } key)
        {
            // A tombstone does not show whether its topic holds rows or events, so it must not choose the table's key.
            if (rows.All(row => row.Action == RowAction.Delete && !row.IsDatabaseChange)) return;
            key = [.. rows[0].Key.Select(field => field.Key)];
            await target.CreateAsync(table, key.ToDictionary(name => name, name => columns[name]), ct);
        }

        if (key.Length == 0) throw new ConnectorException($"the table {table} has no primary key");
        foreach (var row in rows) CheckKey(row, key);
        await target.PrepareAsync(table, columns, ct);
        if (truncated >= 0) await target.DeleteOriginAsync(table, $"{origin}", ct);
        if (rows is [{ Before: not null } change] && !await DeleteBeforeAsync(key, change, ct))
        {
            throw new DataException($"the change has no key, and no row of table {table} equals its before");
        }

        if (RefusesIncompleteRows && rows.Any(row => row.Unchanged.Count > 0)) await CheckUnchangedAsync(rows, key, ct);
        var (deleted, written) = Collapse(rows, key, origin);
        Check.That(deleted.TrueForAll(row => row.Count == key.Length));
        if (deleted.Count > 0) await target.DeleteAsync(table, KeyOf(key, rows[0]), deleted, ct);
        foreach (var alike in written.GroupBy(row => string.Join('\0', row.Keys)))
        {
            await target.UpsertAsync(table, KeyOf(key, rows[0]), [.. alike], ct);
        }
    }
}
