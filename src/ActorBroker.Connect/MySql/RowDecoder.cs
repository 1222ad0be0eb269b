using ActorBroker.Connect.Capture;
using ActorBroker.Connect.MySql.Binlog;

namespace ActorBroker.Connect.MySql;

/// <summary>A table map, with the captured table that it describes.</summary>
/// <param name="Definition">Null if the table's changes are not published.</param>
internal sealed record MappedTable(byte[] Bytes, TableMap Map, TableDefinition? Definition, SourceTable? Table)
{
    public TableName Name => new(Map.Database, Map.Table);
}

/// <summary>Follows the table maps of a stream, and reads row events with them.</summary>
internal sealed class RowDecoder(MySqlCapture capture, TablePlan plan)
{
    /// <summary>The server gives a table a new number whenever it opens it again.</summary>
    private const int MapsMax = 10_000;
    private readonly Dictionary<long, MappedTable> _maps = [];
    private int _gapCount;

    /// <summary>Must be called between transactions.</summary>
    public void ForgetMaps(bool onlyIfMany)
    {
        if (!onlyIfMany || _maps.Count > MapsMax) _maps.Clear();
    }

    /// <inheritdoc cref="ForgetMaps(bool)"/>
    public void ForgetMaps(TableName table)
    {
        foreach (var (id, map) in _maps)
        {
            if (capture.Settings.Fold(map.Name) == capture.Settings.Fold(table)) _maps.Remove(id);
        }
    }

    /// <summary>After a gap, a table map with the same bytes can describe other columns.</summary>
    public void BeginTransaction()
    {
        if (_gapCount != capture.Stamps.GapCount) _maps.Clear();
        _gapCount = capture.Stamps.GapCount;
    }

    public MappedTable TableOf(in BinlogEvent rows) =>
        _maps.GetValueOrDefault(TableMap.IdOf(rows)) ?? throw EventReader.Malformed("rows have no table map");

    public ValueTask MapAsync(in BinlogEvent map, CancellationToken ct) =>
        _maps.TryGetValue(TableMap.IdOf(map), out var known) && map.Body.Span.SequenceEqual(known.Bytes)
            && (known.Table is null || capture.DefinitionOf(known.Name) is not null)
            ? default
            : MapAsync(TableMap.IdOf(map), map.Body.ToArray(), ct);

    /// <returns>Why the event lacks values of its rows, or null.</returns>
    public static string? Read(in BinlogEvent source, MappedTable table, List<(string?[]? Before, string?[]? After)> rows)
    {
        rows.Clear();
        var problem = RowsEvent.Read(source, table.Map, rows);
        if (problem is not null || !IsHidden(table.Map.Columns[^1])) return problem;
        var count = table.Map.Columns.Count(column => !IsHidden(column));
        for (var i = 0; i < rows.Count; i++) rows[i] = (rows[i].Before?[..count], rows[i].After?[..count]);
        return null;
    }

    /// <summary>MariaDB appends a hash column for each unique key on long values.</summary>
    private static bool IsHidden(BinlogColumn column) =>
        column.Type == FieldType.LongLong && column.Name.StartsWith("DB_ROW_HASH_", StringComparison.Ordinal);

    private async ValueTask MapAsync(long id, byte[] bytes, CancellationToken ct)
    {
        var map = TableMap.Parse(bytes, capture.Server.IsMariaDb);
        var name = new TableName(map.Database, map.Table);
        var (definition, awaited) = (capture.DefinitionOf(name), capture.Window?.Find(name));
        if (definition is null) plan.IsOutdated |= capture.Absent.Add(name);
        var isDecoded = definition is not null || awaited is not null || capture.Cascades.WatchesColumnsOf(name);
        foreach (var column in map.Columns.Where(_ => isDecoded))
        {
            column.Charset = await capture.Charsets.FindAsync(column.Collation, ct);
            column.DeclaredType = definition?.Find(column.Name)?.Type
                ?? awaited?.Columns.FirstOrDefault(each => each.Row.Name == column.Name)?.Type;
        }

        if (definition is null || map.Problem is not null)
        {
            _maps[id] = new(bytes, map, null, null);
            return;
        }

        var columns = map.Columns.Where(column => !IsHidden(column))
            .Select(column => new RowColumn(column.Name, ColumnFormat.Of(column), column.IsKey));
        (var before, definition) = (definition, capture.Store(definition.With([.. columns], out var isExpected)));
        if (isExpected) capture.AcceptAddedColumns(before, definition);
        var table = definition.ToSource(capture.Settings);

        // The events of an outbox that lacks a column become dead letters.
        if (!table.IsOutbox && capture.Records.ProblemWith(table) is { } problem)
        {
            _maps[id] = new(bytes, map with { Problem = problem }, null, null);
            return;
        }

        await capture.Stamps.CheckAsync([table], ct);
        plan.IsOutdated |= capture.RecordShape(table, table.Shape) | !isExpected | !capture.History.KeepsKeys(table);

        // The table was altered without an entry in the binlog, so a column with a known name may be another one.
        if (!isExpected && !table.IsOutbox) capture.Invalidate(table);
        _maps[id] = new(bytes, map, definition, table);
    }
}
