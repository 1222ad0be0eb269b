using ActorBroker.Connect.Capture;
using ActorBroker.Connect.MySql.Binlog;

namespace ActorBroker.Connect.MySql;

/// <summary>Tells the <see cref="HiddenColumns"/> whether a table was altered while the connector missed statements.</summary>
/// <remarks>A table's stamp is its <c>CREATE_TIME</c>, which every change of its columns renews.</remarks>
internal sealed class TableStamps(MySqlCapture capture)
{
    private readonly HiddenColumns _columns = capture.HiddenColumns;

    /// <summary>Each with a place before which the binlog has the table's last alteration, once that is known.</summary>
    private readonly Dictionary<string, (string? Stamp, BinlogPlace? Place)> _tables = [];

    /// <summary>How often this run has missed statements.</summary>
    public int GapCount { get; private set; }

    public string? Of(string table) => _tables.GetValueOrDefault(table).Stamp;

    /// <inheritdoc cref="HiddenColumns.Miss"/>
    public void Miss(string gap, Func<TableName, bool>? isAffected = null)
    {
        GapCount++;
        foreach (var table in _columns.Tables.Where(table => TableName.AllOf(table).Any(isAffected ?? (_ => true))))
        {
            _columns.Miss(table, gap);
        }

        _columns.GuessRenames();
    }

    /// <summary>Reads the stamps, and stores those that the connector has caught up with.</summary>
    public async Task UpdateAsync(BinlogFilters filters, CancellationToken ct)
    {
        var isLogged = _columns.Tables.ToLookup(table => TableName.AllOf(table).Any(name => filters.ProblemWith(name) is null));
        foreach (var table in isLogged[false]) _columns.Miss(table, $"filter {capture.Progress.Gtids}");
        BinlogPlace? end = null;
        foreach (var table in await ReadAsync([.. isLogged[true]], ct))
        {
            var (stamp, known) = _tables[table];
            var place = known ?? (end ??= await capture.Server.EndAsync(capture.Database, ct));
            _tables[table] = (stamp, place);
            if (!capture.Progress.Reached.IsBefore(place)) _columns.Stamp(table, stamp!);
        }
    }

    /// <inheritdoc cref="HiddenColumns.Check"/>
    public async Task CheckAsync(SourceTable table, CancellationToken ct)
    {
        // The gap may have ended after the last update.
        if (_columns.HasMissed($"{table}")) await ReadAsync([$"{table}"], ct);
        _columns.Check(table);
    }

    /// <returns>The tables whose stamps are from an earlier second, so that the next alteration changes them.</returns>
    private async Task<List<string>> ReadAsync(string[] tables, CancellationToken ct)
    {
        List<string?[]> rows = [];
        foreach (var names in tables.SelectMany(TableName.AllOf).GroupBy(name => name.Database, name => name.Table))
        {
            rows.AddRange(await capture.Database.QueryAsync($"""
                SELECT CONCAT(TABLE_SCHEMA, '.', TABLE_NAME), CONCAT('altered ', UNIX_TIMESTAMP(CREATE_TIME)), CREATE_TIME < NOW()
                FROM information_schema.TABLES WHERE TABLE_SCHEMA = ? AND TABLE_NAME IN ({string.Join(", ", names.Select(_ => "?"))})
                """, ct, [names.Key, .. names]));
        }

        var found = rows.ToLookup(row => row[0]);
        foreach (var table in tables)
        {
            var stamp = found[table].Max(row => row[1]);
            if (stamp != Of(table)) _tables[table] = (stamp, null);
        }

        return [.. tables.Where(table => found[table].Min(row => row[2]) == "1")];
    }
}
