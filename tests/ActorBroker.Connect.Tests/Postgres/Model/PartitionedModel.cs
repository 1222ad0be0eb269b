using ActorBroker.Connect.Postgres;
using ActorBroker.Connect.Tests.Capture;
using static ActorBroker.Connect.Postgres.Database;

namespace ActorBroker.Connect.Tests.Postgres.Model;

/// <summary>Applies nightly jobs and routine migrations to the partitioned table <c>t</c>, sometimes beside a long transaction.</summary>
/// <remarks>Partition <c>pN</c> holds the IDs from 1000 N on. Each statement commits by itself.</remarks>
internal sealed class PartitionedModel(TestDatabase database, ModelSeed seed) : IModelTable
{
    private const int PartitionIds = 1000;
    private readonly Database _session = database.Open();
    private readonly Database _longSession = database.Open();
    private readonly Random _random = seed.Random;

    /// <summary>With the default setting, a dropped partition is an alarm, and its rows stay in the copy.</summary>
    private readonly bool _repairsDrops = !seed.IsHarmless && seed.Random.Next(2) == 0;
    private readonly List<int> _partitions = [1, 2];
    private readonly List<string> _columns = ["note"];
    private int _numbers = 2;
    private bool _isLongTransactionOpen;

    public string Kind => "postgres";

    public string[] Settings => [$"from={database.Address}", $"dropped-partitions={(_repairsDrops ? "snapshot" : "auto")}"];

    private int AnyPartition => _partitions[_random.Next(_partitions.Count)];

    private string AnyRow => $"id = (SELECT id FROM t ORDER BY md5(id || '{++_numbers}') LIMIT 1)";

    public async Task CreateAsync(bool mayLoseKey)
    {
        await RunAsync($"CREATE SCHEMA {seed.Name}; SET search_path = {seed.Name}");
        await RunAsync("CREATE TABLE t (id int PRIMARY KEY, note varchar(20)) PARTITION BY RANGE (id)");
        foreach (var partition in _partitions) await RunAsync($"{CreateSql("t", partition)}; {LoadSql("t", partition)}");
    }

    public Task StepAsync()
    {
        var partition = AnyPartition;
        return _random.Next(20) switch
        {
            0 or 1 => RunAsync($"TRUNCATE p{partition}; {LoadSql("t", partition)}; {_random.Pick("", $"ANALYZE p{partition}")}"),
            2 => RunAsync(_random.Pick("VACUUM FULL t", $"VACUUM FULL p{partition}")),
            3 => RunAsync($"DELETE FROM t WHERE id / {PartitionIds} = {partition}; {LoadSql("t", partition)}"),
            4 => SwapAsync(),
            5 when _repairsDrops => RunAsync($"""
                CREATE TABLE next (LIKE t INCLUDING ALL); {LoadSql("next", partition)}; DROP TABLE p{partition};
                ALTER TABLE next RENAME TO p{partition}; ALTER TABLE t ATTACH PARTITION p{partition} {BoundsSql(partition)}
                """),
            6 when _repairsDrops && _partitions.Count > 1 && _partitions.Remove(partition) => RunAsync($"DROP TABLE p{partition}"),
            _ => HarmlessStepAsync(),
        };
    }

    public Task HarmlessStepAsync() => _random.Next(20) switch
    {
        < 5 => RunAsync(LoadSql("t", AnyPartition)),
        < 8 => RunAsync($"UPDATE t SET {_columns[_random.Next(_columns.Count)]} = '{++_numbers}' WHERE {AnyRow}"),
        8 => RunAsync($"UPDATE t SET id = {(AnyPartition * PartitionIds) + ++_numbers} WHERE {AnyRow}"),
        9 or 10 => RunAsync($"DELETE FROM t WHERE {AnyRow}"),
        11 or 12 => AddColumnAsync(),
        13 => AddPartitionAsync(),
        14 => RunAsync($"CREATE TABLE IF NOT EXISTS unused PARTITION OF t {BoundsSql(0)}"),
        15 => RunAsync("DROP TABLE IF EXISTS unused"),
        16 => RunAsync(_random.Pick("VACUUM ANALYZE t", $"ALTER TABLE t ALTER note TYPE varchar({20 + ++_numbers})")),
        17 => RunAsync($"CREATE ROLE {seed.Name}_{++_numbers} SUPERUSER; "
            + $"ALTER PUBLICATION actorbroker_{seed.Name} OWNER TO {seed.Name}_{_numbers}"),
        _ => SetLongTransactionAsync(!_isLongTransactionOpen),
    };

    public Task CommitAsync() => Task.CompletedTask;

    public Task DisconnectAsync() => _session.QueryAsync(
        "SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE application_name = $1", default, $"actorbroker {seed.Name}");

    /// <summary>A long transaction stays open, because the copy must not wait for it.</summary>
    public Task MakeCapturableAsync() => Task.CompletedTask;

    public Task ReplaceOddValuesAsync() => Task.CompletedTask;

    public async Task<int> CountAsync() => NumberOf((await _session.QueryAsync("SELECT count(*) FROM t", default))[0][0]);

    public Task<List<string>> FilledColumnsAsync() => _columns.ToAsyncEnumerable().Where(async (name, ct) =>
        await _session.QueryAsync($"SELECT FROM t WHERE {name} IS NOT NULL LIMIT 1", ct) is [_]).ToListAsync().AsTask();

    public async ValueTask DisposeAsync()
    {
        await _longSession.DisposeAsync();
        await _session.DisposeAsync();
    }

    private static string BoundsSql(int partition) => $"FOR VALUES FROM ({partition * PartitionIds}) TO ({(partition + 1) * PartitionIds})";

    private static string CreateSql(string table, int partition) =>
        $"CREATE TABLE p{partition} PARTITION OF {table} {BoundsSql(partition)}";

    private string LoadSql(string table, int partition)
    {
        var ids = Enumerable.Range(0, _random.Next(1, 5)).Select(_ => (partition * PartitionIds) + ++_numbers);
        return $"INSERT INTO {table} (id, note) VALUES {string.Join(", ", ids.Select(id => $"({id}, 'n{id}')"))}";
    }

    private Task AddColumnAsync()
    {
        _columns.Add($"c{++_numbers}");
        return RunAsync($"ALTER TABLE t ADD {_columns[^1]} text");
    }

    private Task AddPartitionAsync()
    {
        _partitions.Add(++_numbers);
        return RunAsync(CreateSql("t", _numbers));
    }

    private async Task SwapAsync()
    {
        _partitions.Clear();
        _partitions.Add(++_numbers);
        await RunAsync($"CREATE TABLE t_new (LIKE t INCLUDING ALL) PARTITION BY RANGE (id); {CreateSql("t_new", _partitions[0])}");
        await RunAsync(LoadSql("t_new", _partitions[0]));
        await RunAsync("ALTER TABLE t RENAME TO t_old; ALTER TABLE t_new RENAME TO t");
        await RunAsync("DROP TABLE t_old");
    }

    private async Task SetLongTransactionAsync(bool isOpen)
    {
        _isLongTransactionOpen = isOpen;
        seed.Log.Add(isOpen ? "-- a long transaction begins" : "-- it ends");
        await _longSession.QueryAsync(isOpen ? "BEGIN; SELECT pg_current_xact_id()" : "COMMIT", default);
    }

    private async Task RunAsync(string sql)
    {
        seed.Log.Add(sql);
        await _session.QueryAsync(sql, default);
    }
}
