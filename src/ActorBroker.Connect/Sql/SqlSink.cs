using System.Data;
using System.Globalization;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using ActorBroker.Connect.Running;
using ActorBroker.Messages;
using static ActorBroker.Connect.Postgres.Database;

namespace ActorBroker.Connect.Sql;

/// <summary>Keeps a table for each topic, with the last row of each key.</summary>
/// <remarks>The database is told in the same transaction how far it is. So a batch that comes again, or late from a worker that was replaced, sets no row back.</remarks>
internal sealed class SqlSink(ConnectorContext context) : SinkConnector
{
    private const string Positions = "actorbroker_positions";

    /// <summary>The partition that a row came by: a truncate comes by each of them, at another time.</summary>
    private const string Origin = "_origin";

    /// <summary>PostgreSQL cuts longer ones, so that two could become one.</summary>
    private const int NameBytesMax = 63;
    private const string SqlitePrefix = "sqlite:";

    private readonly ISqlTarget _target = context.Settings.Text("to", "the database: sqlite:FILE, or PostgreSQL's like 'Host=db;Database=search;Username=me'") is var to
        && to.StartsWith(SqlitePrefix, StringComparison.Ordinal) ? new SqliteTarget(context.Settings.AllowedPath(to[SqlitePrefix.Length..])) : new PostgresTarget(context);

    private readonly string _self = $"{context.Name}.{context.Lineage}";

    public override Task OpenAsync(CancellationToken ct) => _target.QueryAsync(
        $"CREATE TABLE IF NOT EXISTS {Positions} (connector text, origin text, next_offset bigint, rejected text, PRIMARY KEY (connector, origin))", ct);

    public override async Task WriteAsync(SinkBatch batch, CancellationToken ct)
    {
        await _target.BeginAsync(ct);
        foreach (var rows in batch.Rows().Select(row => row.Sparing(Origin, PostgresTarget.Search)).GroupBy(row => row.Record.TopicPartition)) await WriteAsync(batch, rows.Key, [.. rows], ct);
        await _target.QueryAsync("COMMIT", ct);
    }

    protected override ValueTask CloseAsync() => _target.DisposeAsync();

    private static bool IsName(string name) => name.Length > 0 && Encoding.UTF8.GetByteCount(name) <= NameBytesMax && !name.Contains('\0', StringComparison.Ordinal);

    /// <summary>A database's change has the whole row: a field that earlier ones had, and this one neither has nor calls unchanged, has no value any more.</summary>
    /// <param name="known">Fields so far.</param>
    private static void EmptyWhatIsGone(RowChange[] rows, HashSet<string> known)
    {
        foreach (var row in rows.Where(row => row is { IsOfDatabase: true, Action: RowAction.Upsert }))
        {
            foreach (var name in known.Where(name => !row.Fields.ContainsKey(name) && !row.Unchanged.Any(kept => $"{name}_".StartsWith($"{kept}_", StringComparison.Ordinal))))
            {
                row.Fields[name] = null;
            }

            known.UnionWith(row.Fields.Select(field => field.Key).Where(name => !known.Contains(name) && IsName(name)));
        }
    }

    private async Task WriteAsync(SinkBatch batch, TopicPartition partition, RowChange[] rows, CancellationToken ct)
    {
        var table = batch.TargetOf(rows[0].Record).Replace('.', '_').Replace('-', '_');
        if (!IsName(table) || table.Equals(Positions, StringComparison.OrdinalIgnoreCase)) throw new ConnectorException($"{table} cannot be the name of a table: give another one with the setting route");
        var known = await _target.QueryAsync($"SELECT next_offset, rejected FROM {Positions} WHERE connector = $1 AND origin = $2", ct, _self, $"{partition}");
        var next = known is [[{ } offset, _]] ? long.Parse(offset, CultureInfo.InvariantCulture) : 0;
        var note = $"{partition} in {table}";
        if (batch.Notes.TryGetValue(note, out var written) && (next < long.Parse(written, CultureInfo.InvariantCulture) || await _target.KeyOfAsync(table, ct) is null))
        {
            throw new ConnectorException($"the table {table} lacks what was written to it: it was dropped, or the database is a different one or was restored to an earlier state. {SinkRun.WayBack}");
        }

        // What was rejected is remembered until it is a dead letter for certain.
        var rejected = known is [[_, { } json]] ? JsonSerializer.Deserialize<Dictionary<long, string>>(json)! : [];
        var fieldsNote = $"fields of {note}";
        var fields = batch.Notes.TryGetValue(fieldsNote, out var noted) ? JsonSerializer.Deserialize<HashSet<string>>(noted)! : [];
        EmptyWhatIsGone(rows, [.. fields]);
        await ApplyOrRejectAsync(table, [.. rows.Where(row => row.Record.Offset.Value >= next)], rejected, ct);
        if (rows.LastOrDefault(row => row is { IsOfDatabase: true, Action: RowAction.Upsert } && !rejected.ContainsKey(row.Record.Offset.Value)) is { } last)
        {
            batch.Notes[fieldsNote] = JsonSerializer.Serialize(fields.Union(last.Fields.Select(field => field.Key)));
        }

        foreach (var row in rows)
        {
            if (rejected.TryGetValue(row.Record.Offset.Value, out var reason)) batch.Reject(row.Record, reason);
        }

        next = Math.Max(next, rows[^1].Record.Offset.Value + 1);
        if (written is not null || await _target.KeyOfAsync(table, ct) is not null) batch.Notes[note] = $"{next}";
        await _target.QueryAsync(
            $"INSERT INTO {Positions} VALUES ($1, $2, $3, $4) ON CONFLICT (connector, origin) DO UPDATE SET next_offset = $3, rejected = $4",
            ct,
            _self,
            $"{partition}",
            $"{next}",
            JsonSerializer.Serialize(rejected.Where(each => each.Key >= batch.Starts[partition].Value).ToDictionary()));
    }

    /// <summary>Finds the rows that the database refuses by halving.</summary>
    private async Task ApplyOrRejectAsync(string table, RowChange[] rows, Dictionary<long, string> rejected, CancellationToken ct)
    {
        if (rows.Length == 0) return;
        string? refusal = null;
        await _target.QueryAsync("SAVEPOINT part", ct);
        try
        {
            await ApplyAsync(table, rows, ct);
        }
        catch (Exception failure) when (failure is DataException || _target.IsRefusal(failure))
        {
            refusal = failure.Message;
            await _target.QueryAsync("ROLLBACK TO part", ct);
        }

        await _target.QueryAsync("RELEASE part", ct);
        if (refusal is null) return;
        if (rows is [var one])
        {
            rejected[one.Record.Offset.Value] = refusal;
            return;
        }

        await ApplyOrRejectAsync(table, rows[..(rows.Length / 2)], rejected, ct);
        await ApplyOrRejectAsync(table, rows[(rows.Length / 2)..], rejected, ct);
    }

    private async Task ApplyAsync(string table, RowChange[] rows, CancellationToken ct)
    {
        JsonNode origin = $"{rows[0].Record.TopicPartition}";
        var truncated = Array.FindLastIndex(rows, row => row.Action == RowAction.Truncate);
        rows = rows[(truncated + 1)..];
        var columns = FieldTypes.Of(rows.SelectMany(row => row.Key.Concat(row.Fields)).Append(new(Origin, origin)));
        if (columns.Keys.FirstOrDefault(name => !IsName(name)) is { } wrong) throw new DataException($"'{wrong}' cannot name a column, which takes 1 to {NameBytesMax} bytes");
        if (await _target.KeyOfAsync(table, ct) is not { } key)
        {
            if (rows.Length == 0) return;
            key = [.. rows[0].Key.Select(field => field.Key)];
            await _target.CreateAsync(table, key.ToDictionary(name => name, name => columns[name]), ct);
        }

        if (key.Length == 0) throw new ConnectorException($"the table {table} has no primary key");
        var (deleted, written) = Collapse(rows, key, origin);
        await _target.WidenAsync(table, columns, ct);
        if (truncated >= 0) await _target.QueryAsync($"DELETE FROM {Quote(table)} WHERE {Origin} = $1", ct, $"{origin}");
        if (deleted.Count > 0) await _target.DeleteAsync(table, key, deleted, ct);
        foreach (var alike in written.GroupBy(row => string.Join('\0', row.Keys))) await _target.UpsertAsync(table, key, [.. alike], ct);
    }

    /// <summary>What is left to do for each key: first delete, then write.</summary>
    private static (List<JsonObject> Deleted, IEnumerable<Dictionary<string, JsonNode?>> Written) Collapse(RowChange[] rows, string[] key, JsonNode origin)
    {
        List<JsonObject> deleted = [];
        Dictionary<string, Dictionary<string, JsonNode?>> written = [];
        foreach (var row in rows)
        {
            if (row.Key.Count != key.Length || key.Any(name => row.Key[name] is null))
            {
                // A database's changes have no stray keys: all that follow would be dead letters, too.
                var keys = $"the key of {row.Record.TopicPartition}@{row.Record.Offset} has values for ({string.Join(", ", row.Key.Where(field => field.Value is not null).Select(field => field.Key))}), and that of the table is ({string.Join(", ", key)})";
                throw row.IsOfDatabase ? new ConnectorException($"{keys}: if a column was renamed, set rename.NEW=OLD; if the key is another one now, drop the table and reset the offsets of source and sink, with a new topic") : new DataException(keys);
            }

            var id = string.Join('\0', key.Select(name => JsonText.TextOf(row.Key[name])));
            if (row.Action == RowAction.Delete)
            {
                written.Remove(id);
                deleted.Add(row.Key);
                continue;
            }

            var fields = written.GetValueOrDefault(id) ?? (written[id] = []);
            foreach (var (name, value) in row.Fields.Concat(row.Key)) fields[name] = value;
            fields[Origin] = origin;
        }

        return (deleted, written.Values);
    }
}
