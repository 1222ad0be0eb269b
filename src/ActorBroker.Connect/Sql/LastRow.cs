using System.Data;
using System.Text.Json;
using System.Text.Json.Nodes;
using ActorBroker.Connect.Running;
using ActorBroker.Messages;

namespace ActorBroker.Connect.Sql;

/// <summary>Finds damage that stops no write, by the row that a partition's last change event has written: the table was emptied, or a
/// column was dropped, and perhaps added again. No check scans the table.</summary>
internal sealed class LastRow(ISqlTarget target, IDictionary<string, string> sinkState, TopicPartition partition, string table)
{
    private const int SampleRows = 1000;

    private readonly string _note = new LastKeys.Place(partition, table).Note;

    /// <param name="next">The partition's offset as the database has it.</param>
    public async Task CheckAsync(TableShape? shape, long next, CancellationToken ct)
    {
        if (shape is null || !sinkState.TryGetValue(_note, out var json)) return;
        if (JsonSerializer.Deserialize<Entry>(json, JsonText.Options) is not { } last || last.Next != next) return;
        string? damage;
        try
        {
            damage = await FindDamageAsync(shape, last, ct);
        }
        catch (Exception failure) when (failure is DataException || target.IsRowError(failure, _ => true))
        {
            damage = $"the key of table {table} no longer takes a value that was written to it: {failure.Message}";
        }

        if (damage is null) return;
        throw new ConnectorException(damage, new SinkLossException(SinkLoss.Damaged, note => LastKeys.IsOf(table, note)) { Stops = false });
    }

    /// <summary>Reads the row back, because the table decides which values become NULL.</summary>
    /// <param name="row">The last change that was just applied.</param>
    public async Task StoreAsync(TableShape shape, long next, RowChange? row, CancellationToken ct)
    {
        if (sinkState.ContainsKey(_note)) sinkState[_note] = "null";
        if (row is not { IsDatabaseChange: true, Action: RowAction.Upsert }) return;
        string[] columns = [.. row.Fields.Select(field => field.Key).Concat(row.Unchanged).Where(shape.Columns.Contains)];
        var types = SqlRow.TextOf(row.Types.Where(type => row.Key.ContainsKey(type.Key)));
        var last = new Entry(next, JsonText.TextOf(row.Key)!, types, columns, Nulls: [], Late: [.. LateOf(shape, columns)]);
        if (last.Key.Length > LastKeys.KeyLengthMax || await ReadNullsAsync(shape, last, ct) is not { } nulls) return;
        sinkState[_note] = JsonSerializer.Serialize(last with { Nulls = nulls }, JsonText.Options);
    }

    private static IEnumerable<string> LateOf(TableShape shape, string[] columns) =>
        columns.Intersect(shape.Columns.SkipWhile(name => name != SqlTable.Origin), shape.Columns.Comparer);

    private async Task<string?> FindDamageAsync(TableShape shape, Entry last, CancellationToken ct)
    {
        if (Array.Find(last.Columns, name => !shape.Columns.Contains(name)) is { } dropped)
        {
            return $"column {dropped} of table {table} was dropped or renamed: add it again";
        }

        var (nulls, quoted) = (await ReadNullsAsync(shape, last, ct), target.QuoteName(table));
        if (nulls is null && await target.QueryAsync($"SELECT 1 FROM {quoted} LIMIT 1", ct) is []) return $"table {table} was emptied";
        var cleared = nulls?.Except(last.Nulls).FirstOrDefault();

        // A column that was added again with a default has no NULL. But it has moved to the end, and has one value in all rows.
        foreach (var name in LateOf(shape, last.Columns).Except(last.Late))
        {
            var value = $"CAST({target.QuoteName(name)} AS {(target is MySqlTarget ? "binary" : "text")})";
            var sql = $"SELECT 1 FROM (SELECT {value} AS v FROM {quoted} LIMIT {SampleRows}) s GROUP BY v LIMIT 2";
            cleared ??= await target.QueryAsync(sql, ct) is [_] ? name : null;
        }

        return cleared is null ? null : $"column {cleared} of table {table} has lost values, as when it is dropped and added again";
    }

    /// <returns>Null if the row is gone, or another partition has written it since.</returns>
    private async Task<string[]?> ReadNullsAsync(TableShape shape, Entry last, CancellationToken ct)
    {
        var (values, types) = (new SqlRow(), SqlRow.TypesOf(last.Types));
        foreach (var (name, value) in JsonNode.Parse(last.Key)!.AsObject()) values[name] = (value, types.GetValueOrDefault(name));
        if (!shape.Key.ToHashSet().SetEquals(values.Keys)) return null;
        var tests = last.Columns.Select(name => $", CASE WHEN t.{target.QuoteName(name)} IS NULL THEN 'null' END");
        var key = new SqlKey(shape.Key, IsExact: true, $"{partition}");
        var row = await target.SelectAsync(table, $"t.{SqlTable.Origin}{string.Concat(tests)}", key, values, ct);
        return row is not null && row[0] == key.Origin ? [.. last.Columns.Where((_, at) => row[at + 1] is not null)] : null;
    }

    /// <param name="Types">Those of the key.</param>
    /// <param name="Late">The columns that come after <see cref="SqlTable.Origin"/>.</param>
    private sealed record Entry(long Next, string Key, string Types, string[] Columns, string[] Nulls, string[] Late);
}
