using System.Data.Common;
using ActorBroker.Client.Connectors;
using ActorBroker.Connect.Running;

namespace ActorBroker.Connect.Tests.Scan;

/// <summary>One generated history of an application, its database and a scan connector. After one scan of the quiet database, each topic
/// must equal its table. Only a mass delete may raise an alarm, and its printed remedy must end it.</summary>
/// <param name="killWorker">Also starts another.</param>
internal sealed class ScanModel(ConnectHarness harness, ScanDatabase database, Func<Task> killWorker, int seed)
{
    private const int Steps = 40, KeysMax = 120;
    private static readonly string[] Regions = ["eu", "EU", "us", "o''hara", "münchen", "50%"];
    private readonly Random _random = new(seed);
    private readonly ScanConnector _scan = new(harness, $"model{seed}");
    private readonly string _items = $"scan_items{seed}", _stock = $"scan_stock{seed}", _view = $"scan_view{seed}";
    private readonly List<string> _history = [];
    private Func<Task>? _restore;
    private int _version, _columns;

    private string[] Tables => [_items, _stock, _view];

    private bool IsOurPostgres => database is { Engine: ScanDatabase.Postgres, Server: not null };

    private bool IsOurMariaDb => database is { Engine: ScanDatabase.MariaDb, Server: not null };

    /// <summary>A column of the view that depends on the session's time zone.</summary>
    private string LocalHour => IsOurPostgres ? ", to_char(to_timestamp(amount * 3600), 'HH24') AS local_hour"
        : IsOurMariaDb ? ", HOUR(FROM_UNIXTIME(amount * 3600)) AS local_hour"
        : "";

    private int Key => _random.Next(1, KeysMax);

    private string Region => Regions[_random.Next(Regions.Length)];

    public async Task RunAsync()
    {
        if (IsOurPostgres || IsOurMariaDb) await database.MoveToBerlinAsync();
        if (IsOurPostgres) await database.RunAsync($"CREATE USER {_scan.Name} IN ROLE pg_read_all_data");
        var from = IsOurPostgres ? $"{database.From};Username={_scan.Name}" : database.From;
        await database.RunAsync(
            $"CREATE TABLE {_items} (id int NOT NULL PRIMARY KEY, name varchar(30), amount int, version int)",
            CreateStock(keyHasRegion: true),
            $"CREATE VIEW {_view} AS SELECT id, name{LocalHour} FROM {_items} WHERE amount > 2");
        try
        {
            for (var i = 0; i < 4; i++) await InsertAsync();
            (await _scan.TryCreateAsync(
                from, $"tables={string.Join(',', Tables)}", $"key.{_view}=id", $"cursor.{_items}=version", "chunk-rows=7",
                "rows-per-second=2000", "cursor-overlap=300ms")).Ok();

            // A SQL sink stops at a change of the key, so it leaves that table out.
            await harness.CreateAsync(
                $"{_scan.Name}-copy", "sql", $"topics={_scan.Name}.{_items},{_scan.Name}.{_view}", $"to=sqlite:{_scan.Name}-copy.db");
            foreach (var (name, act) in Plan())
            {
                _history.Add(name);
                await act();
            }

            await CheckAsync();
            await CheckWithToolAsync();
        }
        catch (Exception failure)
        {
            throw new InvalidOperationException($"seed {seed} on {database.Engine}, after: {string.Join(", ", _history)}", failure);
        }

        (await _scan.ToolAsync("connect", "delete", _scan.Name)).Ok();
        (await _scan.ToolAsync("connect", "delete", $"{_scan.Name}-copy")).Ok();
        await database.RunAsync($"DROP VIEW {_view}", $"DROP TABLE {_items}", $"DROP TABLE {_stock}");
    }

    /// <summary>Each history has every fault once, among ordinary changes.</summary>
    private IEnumerable<(string Name, Func<Task> Act)> Plan()
    {
        Func<Task>[] ordinary =
            [InsertAsync, InsertAsync, UpdateAsync, UpdateWithoutCursorAsync, DeleteAsync, ChangeKeysAsync, CommitLateAsync, CheckAsync];
        Func<Task>[] faults =
        [
            AddColumnAsync, RetypeColumnAsync, DropColumnAsync, RecreateWithOtherKeyAsync, DeleteMostAsync, BackUpOrRestoreAsync,
            BackUpOrRestoreAsync, KillWorkerAsync, KillWorkerAsync, KillDatabaseAsync, AddPartitionAsync, SnapshotAsync, HideRowsAsync,
        ];
        var plan = faults.Concat(_random.GetItems(ordinary, Steps - faults.Length)).ToArray();
        _random.Shuffle(plan);
        return plan.Select(act => (act.Method.Name, act));
    }

    private string CreateStock(bool keyHasRegion) => $"CREATE TABLE {_stock} (region varchar(20) NOT NULL, code int NOT NULL, units int, "
        + $"{(IsOurMariaDb ? "cost int INVISIBLE DEFAULT 7, " : "")}PRIMARY KEY ({(keyHasRegion ? "region, code" : "code")}))";

    /// <summary>A duplicate key is part of the workload: whether two spellings are one key is up to the database.</summary>
    private async Task TryAsync(params IEnumerable<string> statements)
    {
        await using var connection = await database.OpenAsync();
        foreach (var statement in statements)
        {
            try
            {
                await ScanDatabase.RunAsync(connection, null, statement);
            }
            catch (DbException refused) when (IsDuplicate(refused))
            {
                // The row stays as it was.
            }
        }

        static bool IsDuplicate(DbException refused) =>
            ((string[])["duplicate", "unique"]).Any(word => refused.Message.Contains(word, StringComparison.OrdinalIgnoreCase));
    }

    private Task InsertAsync() => TryAsync(Enumerable.Range(0, 12).SelectMany(_ => (string[])
    [
        $"INSERT INTO {_items} (id, name, amount, version) VALUES ({Key}, '{Region}', {_random.Next(9)}, {++_version})",
        $"INSERT INTO {_stock} (region, code, units) VALUES ('{Region}', {Key}, {_random.Next(9)})",
    ]));

    private Task UpdateAsync() => TryAsync(
        $"UPDATE {_items} SET amount = {_random.Next(9)}, version = {++_version} WHERE {Some("id")}",
        $"UPDATE {_stock} SET units = {(_random.Next(3) == 0 ? "NULL" : "units + 1")} WHERE {Some("code")}");

    private Task UpdateWithoutCursorAsync() => TryAsync($"UPDATE {_items} SET name = '{Region}' WHERE {Some("id")}");

    private Task DeleteAsync() => TryAsync($"DELETE FROM {_items} WHERE {Some("id")}", $"DELETE FROM {_stock} WHERE {Some("code")}");

    private Task DeleteMostAsync() => TryAsync($"DELETE FROM {_items} WHERE id > 10");

    private Task ChangeKeysAsync() => TryAsync(
        $"UPDATE {_items} SET id = {KeysMax} - id, version = {++_version} WHERE {Some("id")}",
        $"UPDATE {_stock} SET region = {(_random.Next(2) == 0 ? "UPPER" : "LOWER")}(region) WHERE {Some("code")}");

    private string Some(string column) => $"{column} - {Key} BETWEEN 0 AND 12";

    /// <summary>Commits a row with a cursor value that the connector has passed.</summary>
    private async Task CommitLateAsync()
    {
        var late = $"INSERT INTO {_items} (id, name, amount, version) VALUES ({KeysMax + ++_version}, 'late', 5, {_version})";
        var next = $"INSERT INTO {_items} (id, name, amount, version) VALUES ({KeysMax + ++_version}, 'next', 5, {_version})";

        // SQLite has one writer at a time, and a reader of SQL Server may wait for the open transaction.
        var isConcurrent = database.Engine is not (ScanDatabase.Sqlite or ScanDatabase.SqlServer);
        await using var connection = await database.OpenAsync();
        await using var transaction = isConcurrent ? await connection.BeginTransactionAsync() : null;
        if (isConcurrent) await ScanDatabase.RunAsync(connection, transaction, late);
        await database.RunAsync(next);
        await _scan.ScanAsync(_items);
        await (transaction?.CommitAsync() ?? database.RunAsync(late));
    }

    private async Task AddColumnAsync()
    {
        await database.RunAsync($"ALTER TABLE {_items} ADD extra{++_columns} int");
        await TryAsync($"UPDATE {_items} SET extra{_columns} = amount WHERE {Some("id")}");
    }

    /// <summary>The column is empty, because Oracle changes no other.</summary>
    private async Task RetypeColumnAsync()
    {
        var column = $"extra{++_columns}";
        await database.RunAsync($"ALTER TABLE {_items} ADD {column} int");
        await _scan.ScanAsync(_items);
        await database.RunAsync($"ALTER TABLE {_items} " + database.Engine switch
        {
            ScanDatabase.Sqlite => $"DROP {column}; ALTER TABLE {_items} ADD {column} varchar(30)",
            ScanDatabase.MariaDb or ScanDatabase.MySql or ScanDatabase.Oracle => $"MODIFY {column} varchar(30)",
            ScanDatabase.SqlServer => $"ALTER COLUMN {column} varchar(30)",
            _ => $"ALTER COLUMN {column} TYPE varchar(30)",
        });
        await TryAsync($"UPDATE {_items} SET {column} = name WHERE {Some("id")}");
    }

    private async Task DropColumnAsync()
    {
        await AddColumnAsync();
        await _scan.ScanAsync(_items);
        await database.RunAsync($"ALTER TABLE {_items} DROP {(database.Engine == ScanDatabase.Firebird ? "" : "COLUMN ")}extra{_columns}");
    }

    private async Task RecreateWithOtherKeyAsync()
    {
        await database.RunAsync($"DROP TABLE {_stock}");
        await database.RunAsync(CreateStock(keyHasRegion: false));
        await InsertAsync();
    }

    private async Task BackUpOrRestoreAsync()
    {
        if (_restore is not null) await _restore();
        _restore = _restore is null ? await database.BackUpAsync($"{harness.Folder}/backup{seed}") : null;
    }

    private Task KillWorkerAsync() => killWorker();

    private async Task KillDatabaseAsync()
    {
        if (database.Server is not { } server) return;
        await server.KillAsync();
        await _scan.Operator.StatusAsync(status => status.State == ConnectorState.Failing);
        await server.StartAsync();
    }

    private async Task AddPartitionAsync()
    {
        await _scan.ScanAsync(_items);
        (await _scan.ToolAsync("topics", "add-partitions", $"{_scan.Name}.{_items}", "--total", "3")).Ok();
    }

    private async Task SnapshotAsync()
    {
        await _scan.ScanAsync(_stock);
        await _scan.Operator.RunAsync("snapshot", _stock);
    }

    /// <summary>The policy hides too few rows for the limit on deletes.</summary>
    private async Task HideRowsAsync()
    {
        if (!IsOurPostgres) return;
        await CheckAsync();
        await database.RunAsync($"CREATE POLICY most ON {_items} USING (id % 3 > 0); ALTER TABLE {_items} ENABLE ROW LEVEL SECURITY");
        await _scan.ScanAsync(_items);
        await ExpectCopyAsync(_items);
        await database.RunAsync($"DROP POLICY most ON {_items}; ALTER TABLE {_items} DISABLE ROW LEVEL SECURITY");
    }

    private async Task ExpectCopyAsync(string table) => Assert.Equal(
        await database.RowsAsync($"SELECT *{(IsOurMariaDb && table == _stock ? ", cost" : "")} FROM {table}"),
        await _scan.CopyAsync(table));

    private async Task CheckAsync()
    {
        await _scan.ScanAsync(Tables);
        foreach (var (_, table) in new StateView(await _scan.OffsetsAsync()).KeysOf(KnownLosses.All).Where(loss => loss.HoldsDeletes))
        {
            _history.Add($"accept {table}");
            await _scan.Operator.FollowAsync($"{table} lacks");
            await _scan.ScanAsync(table);
        }

        var offsets = await _scan.OffsetsAsync();
        Assert.Null(KnownLosses.AlarmOf(_scan.Name, new(offsets)) ?? Connect.Capture.SourceAlarms.Read(new(offsets)));
        foreach (var table in Tables) await ExpectCopyAsync(table);
    }

    private async Task CheckWithToolAsync()
    {
        (await _scan.ToolAsync("connect", "verify", _scan.Name)).Ok();
        var sink = new RemedyDriver(harness, $"{_scan.Name}-copy");
        await sink.StatusAsync(status => status is { State: ConnectorState.Running, Lag: { Amount: 0, Alarm: null } });
        var rows = (await _scan.CopyAsync(_items)).Count;
        Assert.Matches($": {rows} rows? equal", (await sink.TryAsync("verify")).Ok().Output);
    }
}
