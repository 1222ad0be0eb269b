using System.Globalization;
using ActorBroker.Connect.Capture;
using ActorBroker.Connect.MySql.Binlog;
using MySqlConnector;

namespace ActorBroker.Connect.MySql;

/// <summary>Tells the <see cref="KnownTables"/> whether a table was altered by a statement that the connector does not see.</summary>
/// <remarks>A table's stamp is its <c>CREATE_TIME</c>, which every change of its columns renews, and a hash of its column names, because
/// tables can be created in the same second and keep that time through a rename.</remarks>
internal sealed class TableStamps(MySqlCapture capture)
{
    private readonly KnownTables _known = capture.KnownTables;

    /// <summary>For each table, a place before which the binlog has its last alteration, once that is known.</summary>
    private readonly Dictionary<string, BinlogPlace> _places = [];

    /// <summary>How often this run has missed statements.</summary>
    public int GapCount { get; private set; }

    /// <inheritdoc cref="KnownTables.Miss"/>
    public void Miss(string gap, Func<TableName, bool>? isAffected = null)
    {
        GapCount++;
        _known.Miss(table => TableName.AllOf(table).Any(isAffected ?? (_ => true)), gap);
    }

    /// <summary>Reads the stamps, and stores those that the connector has caught up with.</summary>
    public async Task UpdateAsync(BinlogFilters filters, CancellationToken ct)
    {
        if (_known.All is []) return;
        _known.Miss(table => !IsLogged(table), $"filter {capture.Progress.Gtids}");
        BinlogPlace? end = null;
        foreach (var table in (await ObserveAsync(ct)).Where(table => !_places.ContainsKey(table)))
        {
            _places[table] = end ??= await capture.Server.EndAsync(capture.Database, ct);
        }

        _known.Prove(table => IsLogged(table) && _places.TryGetValue(table, out var place) && !capture.Progress.Reached.IsBefore(place));

        bool IsLogged(string table) => TableName.AllOf(table).Any(name => filters.ProblemWith(name) is null);
    }

    /// <summary>A rebuild of several tables is logged after the last, so it can explain a stamp that was seen before.</summary>
    /// <param name="beganAt">The statement's start, in Unix seconds.</param>
    public void ExplainByRebuild(string table, uint beganAt) => _known.Explain(table, (before, after) =>
        after.Split(' ', KnownTables.ColumnsMark) is [_, var time, var columns]
        && before.EndsWith($"{KnownTables.ColumnsMark}{columns}", StringComparison.Ordinal)
        && decimal.Parse(time, CultureInfo.InvariantCulture) >= beganAt);

    /// <inheritdoc cref="ColumnGuards.Check"/>
    public async Task CheckAsync(List<SourceTable> tables, CancellationToken ct)
    {
        tables.ForEach(capture.FilterColumns.Check);
        if (!capture.HiddenColumns.IsActive) return;
        var names = tables.ConvertAll(table => $"{table}");
        await ReadAsync(names, ct);

        // A table that is new or has changed can be any other one.
        if (!names.TrueForAll(_known.IsUnchanged)) await ObserveAsync(ct);
        tables.ForEach(capture.HiddenColumns.Check);
    }

    /// <inheritdoc cref="ReadAsync"/>
    private async Task<List<string>> ObserveAsync(CancellationToken ct)
    {
        if (!capture.Server.IsMariaDb && capture.Progress.Position is { } position)
        {
            await capture.Binlog.AwaitVisibleAsync(position, capture.Clock, ct);
        }

        var stable = await ReadAsync([.. _known.Names], ct);
        if (capture.Progress.Reached == BinlogPlace.None) return stable;
        List<string> changed = [.. _known.Changed];
        await RemoveLoggedAsync(changed, ct);
        foreach (var name in changed.SelectMany(TableName.AllOf)) await AwaitAlterationAsync(name, ct);
        await RemoveLoggedAsync(changed, ct);
        if (changed is not []) GapCount++;
        _known.Observe(changed);
        return stable;
    }

    /// <summary>The catalog can show an alteration before it is logged, but the table is locked until then.</summary>
    private async Task AwaitAlterationAsync(TableName name, CancellationToken ct)
    {
        await using var session = capture.NewSession();
        try
        {
            await session.QueryAsync($"SET lock_wait_timeout = 2; SELECT 1 FROM {name.Sql} LIMIT 0", ct);
        }
        catch (MySqlException)
        {
            // Only the wait matters. It is short, because the alteration may itself wait for the connector's snapshot.
        }
    }

    /// <summary>The catalog is ahead of the connector, so the statement that explains a new stamp may be unread.</summary>
    private async Task RemoveLoggedAsync(List<string> changed, CancellationToken ct)
    {
        if (changed is []) return;
        var oldest = (await ServerInfo.FileEndsAsync(capture.Database, ct))[0] with { Offset = 4 };
        await using var binlog = capture.NewConnection();
        await binlog.StartAsync(capture.Progress.Reached.IsBefore(oldest) ? oldest : capture.Progress.Reached, ct);
        try
        {
            while (changed is not [])
            {
                ct.ThrowIfCancellationRequested();
                if (!binlog.TryRead(out var next)) await binlog.WaitAsync(ct);
                if (next.Type is not (EventType.Query or EventType.CompressedQuery)) continue;
                var query = QueryEvent.Parse(next);
                var statement = new LoggedStatement(await capture.Charsets.TextOfAsync(query, ct), query.SqlMode, query.Database);
                changed.RemoveAll(table => statement.Touches(table, capture.Settings));
            }
        }
        catch (Exception cause) when (cause is BinlogRefusedException { IsEnd: true } or BinlogRefusedException { IsUnreadable: true }
            or InvalidDataException)
        {
            // The stream reports a damaged file.
        }
    }

    /// <returns>The tables whose stamps are from an earlier second, so that the next alteration changes them.</returns>
    private async Task<List<string>> ReadAsync(List<string> tables, CancellationToken ct)
    {
        List<string?[]> rows = [];
        foreach (var names in tables.SelectMany(TableName.AllOf).GroupBy(name => name.Database, name => name.Table))
        {
            var wanted = $"TABLE_SCHEMA = ? AND TABLE_NAME IN ({string.Join(", ", names.Select(_ => "?"))})";
            rows.AddRange(await capture.Database.QueryAsync($"""
                SELECT {TableLocks.Tag(capture.Context.Name)}
                    CONCAT(TABLE_SCHEMA, '.', TABLE_NAME), UNIX_TIMESTAMP(CREATE_TIME), CREATE_TIME < NOW(), NULL
                FROM information_schema.TABLES WHERE {wanted}
                UNION ALL SELECT MIN(CONCAT(TABLE_SCHEMA, '.', TABLE_NAME)), NULL, NULL, SUM(ORDINAL_POSITION * CRC32(COLUMN_NAME))
                FROM information_schema.COLUMNS WHERE {wanted} GROUP BY HEX(TABLE_NAME)
                """, ct, [names.Key, .. names, names.Key, .. names]));
        }

        var found = rows.ToLookup(row => row[0]);
        foreach (var table in tables)
        {
            var (time, columns) = (found[table].Max(row => row[1]), found[table].Max(row => row[3]));
            var stamp = time is null ? null : $"altered {time}{KnownTables.ColumnsMark}{columns}";
            if (stamp != _known.Stamps.GetValueOrDefault(table)) _places.Remove(table);
            _known.Stamps[table] = stamp;
        }

        return tables.FindAll(table => found[table].Min(row => row[2]) == "1");
    }
}
