using System.Text.Json;
using ActorBroker.Connect.Capture;
using ActorBroker.Connect.MySql.Binlog;
using static ActorBroker.Connect.MySql.MySqlDatabase;

namespace ActorBroker.Connect.MySql;

/// <summary>Knows the partitions that have no rows at the connector's position, so that dropping them is no loss.</summary>
/// <remarks>A query finds them, and a row in the binlog takes out those whose bounds it may be within.</remarks>
internal sealed class EmptyPartitions(MySqlCapture capture)
{
    private static readonly StateFamily<Empties?> Stored = new("empty-partitions ", StateFormat.Optional(Empties.Parse, each => $"{each}"));
    private readonly BinlogProgress _progress = capture.Progress;
    private readonly Dictionary<string, Empties> _known =
        capture.Progress.EntriesOf(Stored).ToDictionary(each => each.Key, each => each.Value!);

    /// <summary>Results of queries, which hold once the connector has reached the place without a statement about their table.</summary>
    private readonly Dictionary<string, (Empties Empties, BinlogPlace ReadBefore)> _observed = [];

    /// <summary>The table must be locked in the session, and every change that was streamed must be visible.</summary>
    public async Task ObserveAsync(TableName table, MySqlDatabase session, CancellationToken ct)
    {
        var partitions = await capture.Database.QueryAsync("""
            SELECT DISTINCT PARTITION_NAME, PARTITION_METHOD, PARTITION_EXPRESSION, PARTITION_DESCRIPTION, PARTITION_ORDINAL_POSITION
            FROM information_schema.PARTITIONS WHERE TABLE_SCHEMA = ? AND TABLE_NAME = ? AND PARTITION_NAME IS NOT NULL ORDER BY 5
            """, ct, table.Database, table.Table);
        if (partitions is []) return;
        var filled = await session.QueryAsync(string.Join(" UNION ALL ", partitions.Select((each, place) =>
            $"(SELECT {place} FROM {table.Sql} PARTITION ({Quote(each[0]!)}) LIMIT 1)")), ct);
        var empties = new Empties(partitions[0][2] ?? "");
        foreach (var place in Enumerable.Range(0, partitions.Count).Except(filled.Select(row => (int)NumberOf(row[0]))))
        {
            var (method, description) = (partitions[place][1]!, partitions[place][3]);
            var values = Array.ConvertAll(description?.Split(',') ?? [""], PartitionExpression.NumberOf);
            empties.Bounds[partitions[place][0]!] = method.StartsWith("RANGE", StringComparison.Ordinal)
                ? [place == 0 ? null : PartitionExpression.NumberOf(partitions[place - 1][3]), PartitionExpression.NumberOf(description)]
                : values.Contains(null) ? [null, null] : [values.Min(), values.Max() + 1];
        }

        _observed[$"{table}"] = (empties, await capture.Server.EndAsync(capture.Database, ct));
    }

    public void StoreReached()
    {
        foreach (var (name, (empties, _)) in _observed.Where(each => !_progress.Reached.IsBefore(each.Value.ReadBefore)).ToList())
        {
            _observed.Remove(name);
            Store(name, empties);
        }
    }

    /// <summary>Call it for each row that is inserted or updated.</summary>
    public void Fill(SourceTable table, TableDefinition definition, string?[] row)
    {
        if (_known.Count + _observed.Count == 0) return;
        if (_known.TryGetValue($"{table}", out var known) && known.Fill(definition, row)) Store(table.ToString(), known);
        if (_observed.TryGetValue(table.ToString(), out var observed)) observed.Empties.Fill(definition, row);
    }

    /// <summary>Call it when the table may have got rows that the binlog does not show.</summary>
    public void Remove(SourceTable table)
    {
        _observed.Remove($"{table}");
        Store($"{table}", null);
    }

    /// <summary>Follows a statement.</summary>
    /// <returns>Whether all partitions that it drops or truncates were empty.</returns>
    public bool Apply(SourceTable table, TableEdit edit)
    {
        var known = _known.GetValueOrDefault($"{table}") ?? new("");
        var wereEmpty = edit.Partitions is not [] && edit.Partitions.TrueForAll(known.Bounds.ContainsKey);
        Remove(table);
        if (edit.MovesRows || edit.Effects.HasFlag(TableEffects.Rewritten) || edit.Columns.Exists(column => column.From is not null))
        {
            return wereEmpty;
        }

        if (edit.Effects.HasFlag(TableEffects.LostPartition))
        {
            // The next partition takes over the range of a dropped one.
            edit.Partitions.ForEach(name => known.Bounds.Remove(name));
            foreach (var bounds in known.Bounds.Values) bounds[0] = null;
        }

        edit.AddedPartitions.ForEach(name => known.Bounds.TryAdd(name, [null, null]));
        Store($"{table}", known);
        return wereEmpty;
    }

    private void Store(string table, Empties? empties)
    {
        if (empties is { Bounds.Count: > 0 }) _known[table] = empties;
        else _known.Remove(table);
        _progress[Stored[table]] = _known.GetValueOrDefault(table);
    }

    private sealed class Empties(string sql)
    {
        private readonly PartitionExpression? _expression = PartitionExpression.Parse(sql);

        /// <summary>By name, the least value and the first one that is too large. Null is no limit.</summary>
        public Dictionary<string, decimal?[]> Bounds { get; private init; } = new(StringComparer.OrdinalIgnoreCase);

        public static Empties Parse(string text)
        {
            var (sql, bounds) = JsonSerializer.Deserialize<Dictionary<string, Dictionary<string, decimal?[]>>>(text)!.Single();
            return new(sql) { Bounds = new(bounds, StringComparer.OrdinalIgnoreCase) };
        }

        /// <returns>Whether it has taken out a partition.</returns>
        public bool Fill(TableDefinition table, string?[] row)
        {
            var place = Array.FindIndex(table.Columns, column => column.Name == _expression?.Column);
            var (value, count) = (place < 0 ? null : _expression!.ValueOf(row[place], table.Columns[place].Format), Bounds.Count);
            foreach (var (name, bounds) in Bounds)
            {
                if (!(value < bounds[0] || value >= bounds[1])) Bounds.Remove(name);
            }

            return Bounds.Count < count;
        }

        public override string ToString() =>
            JsonSerializer.Serialize(new Dictionary<string, Dictionary<string, decimal?[]>> { [sql] = Bounds });
    }
}
