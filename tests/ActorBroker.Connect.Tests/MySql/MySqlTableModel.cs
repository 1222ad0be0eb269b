using ActorBroker.Connect.MySql;
using ActorBroker.Connect.Tests.Capture;
using MySqlConnector;
using static ActorBroker.Connect.MySql.MySqlDatabase;

namespace ActorBroker.Connect.Tests.MySql;

[Trait(Tier.Name, Tier.Integration)]
[Collection(nameof(MySqlServers))]
public abstract class MySqlModelTests(MySqlServers servers, TablesHarness shared, string kind) : IClassFixture<TablesHarness>
{
    [SkippableTheory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Topic_and_table_equal_the_database(bool isHarmless)
    {
        var database = await servers[kind].CreateAsync();
        await CdcModel.RunAsync(shared, seed => new MySqlTableModel(database, seed), () => Task.CompletedTask, isHarmless);
    }

    public sealed class OfMariaDb(MySqlServers servers, TablesHarness shared) : MySqlModelTests(servers, shared, MySqlServers.MariaDb);

    public sealed class OfMySql(MySqlServers servers, TablesHarness shared) : MySqlModelTests(servers, shared, MySqlServers.MySql);
}

/// <summary>Applies random DML and DDL to the table <c>t</c>, whose definition it tracks. The database decides what is valid, in the lax
/// SQL mode in which a new type silently changes values.</summary>
internal sealed class MySqlTableModel(MySqlTestDatabase server, ModelSeed seed) : IModelTable
{
    /// <summary>The list is short, so that new columns often reuse the names of dropped or renamed columns.</summary>
    private static readonly string[] Names = ["id", "a", "b", "c", "Mixed Case", "ü", "op", "key"];

    /// <summary>A type, a value that is unique for each number <c>#</c> if the type is used in keys, and other values.</summary>
    private static readonly ModelType[] Types =
    [
        new("int", "#", "-2147483648"), new("bigint unsigned", "#", "18446744073709551615"), new("smallint", "#", "-1"),
        new("varchar(40)", "CONCAT('k', #)", "''", "'\"q\" \\\\ \\n ä😀'", "'007'"), new("char(9) CHARSET latin1", "CONCAT('é', #)", "'€'"),
        new("decimal(12,4)", "#", "-0.0001"), new("decimal(65,0)", null, "1e60"), new("binary(6)", "CONCAT(#)", "X'00ff00'"),
        new("date", "DATE'2000-01-01' + INTERVAL # DAY", "'0000-00-00'"),
        new("datetime(6)", "FROM_UNIXTIME(#)", "'9999-12-31 1:2:3.000004'"),
        new("timestamp(2) NULL", null, "'2026-01-02 03:04:05.67'"), new("time(1)", null, "'-100:00:00.5'"),
        new("double", null, "1e300", "0.75"),
        new("float", null, "0.1"), new("bit(1)", null, "0", "1"), new("bit(9)", null, "300"), new("year", null, "2026"),
        new("enum('sad','glad')", null, "'glad'", "'sad'"), new("enum('glad','blue')", null, "'blue'"),
        new("set('x','y')", null, "'x,y'", "''"),
        new("text", null, "REPEAT('t#', 2000)"), new("blob", null, "X'00ff'"), new("json", null, "'{\"a\": [1.5, null]}'", "'null'", "'#'"),
    ];

    private static readonly string[] HarmlessStatements =
    [
        "ALTER TABLE t COMMENT 'DROP a'", "ALTER TABLE t ADD INDEX i (id)", "DROP INDEX i ON t", "ALTER TABLE t ALTER a SET DEFAULT NULL",
        "ALTER TABLE t FORCE", "OPTIMIZE TABLE t", "ANALYZE TABLE t", "FLUSH BINARY LOGS", "CREATE TABLE s LIKE t; DROP TABLE s",
    ];

    private readonly MySqlDatabase _session = server.Open();
    private readonly Random _random = seed.Random;
    private readonly Dictionary<string, ModelType> _columns = [];
    private List<string> _key = [];
    private bool _mayLoseKey;
    private int _numbers;

    public string Kind => "mysql";

    public string[] Settings => [$"from={server.Address};Database={seed.Name}", "zero-dates=null"];

    private string Number => $"{++_numbers}";

    private string AnyRow => $"ORDER BY RAND({Number}) LIMIT 1";

    private List<string> Others => [.. _columns.Keys.Except(_key)];

    public async Task CreateAsync(bool mayLoseKey)
    {
        _mayLoseKey = mayLoseKey;
        await _session.QueryAsync($"CREATE DATABASE {seed.Name} CHARACTER SET utf8mb4; USE {seed.Name}; SET autocommit = 0", default);
        await ReplaceAsync();
    }

    public Task StepAsync() => _random.Next(100) switch
    {
        < 21 => InsertAsync(),
        < 24 => ReloadPartitionAsync(),
        < 46 => UpdateAsync(Others),
        < 54 => UpdateAsync(_key),
        < 62 => TryAsync($"DELETE FROM t {AnyRow}"),
        < 64 => TryAsync("TRUNCATE t"),
        < 70 => AddAsync(),
        < 74 => DropAsync(),
        < 83 => RenameAsync(),
        < 91 => RetypeAsync(),
        < 95 => ChangeKeyAsync(),
        < 97 => DropKeyAsync(),
        < 98 => TryAsync("FLUSH BINARY LOGS"),
        _ => ReplaceAsync(),
    };

    public Task HarmlessStepAsync() => _random.Next(100) switch
    {
        < 25 => InsertAsync(),
        < 45 => UpdateAsync(Others),
        < 50 => UpdateAsync(_key),
        < 58 => TryAsync($"DELETE FROM t {AnyRow}"),
        < 66 => AddNullsAsync(),
        < 72 => WidenAsync(),
        < 86 => TryAsync(Any(HarmlessStatements)),
        < 94 => DropEmptyPartitionAsync(),
        _ => MigrateBesideTransactionAsync(),
    };

    public Task CommitAsync() => TryAsync("COMMIT");

    public async Task DisconnectAsync()
    {
        var sessions = await _session.QueryAsync(
            "SELECT ID FROM information_schema.PROCESSLIST WHERE DB = ? AND ID <> CONNECTION_ID()", default, seed.Name);
        foreach (var row in sessions) await TryAsync($"KILL {row[0]}");
    }

    public async Task MakeCapturableAsync()
    {
        for (var attempt = 0; attempt < 1000 && _key.Count == 0; attempt++) await ChangeKeyAsync();
        Assert.NotEmpty(_key);
    }

    /// <summary>Every value fits, because zero dates are null.</summary>
    public Task ReplaceOddValuesAsync() => Task.CompletedTask;

    public async Task<int> CountAsync() => (int)NumberOf((await _session.QueryAsync("SELECT count(*) FROM t; COMMIT", default))[0][0]);

    public Task<List<string>> FilledColumnsAsync() => _columns.Keys.ToAsyncEnumerable().Where(async (name, ct) => await _session.QueryAsync(
        $"SELECT 1 FROM t WHERE CONCAT({Quote(name)}) <> 'null' AND CONCAT({Quote(name)}) NOT LIKE '%-00%' LIMIT 1", ct) is [_])
        .ToListAsync().AsTask();

    public ValueTask DisposeAsync() => _session.DisposeAsync();

    private T Any<T>(IReadOnlyList<T> items) => items[_random.Next(items.Count)];

    private ModelType KeyType() => Any(Array.FindAll(Types, type => type.Unique is not null));

    private string ValueOf(string column) => (_key.Contains(column) ? _columns[column].Unique!
        : _random.Next(10) == 0 ? "NULL" : Any(_columns[column].Values)).Replace("#", Number, StringComparison.Ordinal);

    /// <summary>Swaps in a new table, as the tools for online migrations do.</summary>
    private async Task ReplaceAsync()
    {
        _columns.Clear();
        (_key, _columns["id"], _columns["a"], _columns["b"], _columns["c"]) = (["id"], KeyType(), Any(Types), Any(Types), Any(Types));
        var columns = string.Join(", ", _columns.Select(column => $"{Quote(column.Key)} {column.Value.Name}"));
        Assert.True(await TryAsync($"CREATE TABLE n ({columns}, PRIMARY KEY (id))"));
        Assert.True(await TryAsync("RENAME TABLE t TO o, n TO t; DROP TABLE o") || await TryAsync("ALTER TABLE n RENAME t"));
        for (var i = 0; i < 5; i++) await InsertAsync();
    }

    private Task<bool> InsertAsync() =>
        TryAsync($"INSERT INTO t ({Quote(_columns.Keys)}) VALUES ({string.Join(", ", _columns.Keys.Select(ValueOf))})");

    private async Task UpdateAsync(List<string> columns)
    {
        if (columns.Count == 0) return;
        var assignments = new[] { Any(columns), Any(columns) }.Distinct().Select(name => $"{Quote(name)} = {ValueOf(name)}");
        await TryAsync($"UPDATE t SET {string.Join(", ", assignments)} {(_random.Next(5) == 0 ? "" : AnyRow)}");
    }

    private async Task AddAsync()
    {
        var (name, type) = (Any(Names), Any(Types));
        var (drop, rest) = (Others.Contains(name) ? $"DROP {Quote(name)}, " : "", Any(["", "FIRST", $"DEFAULT ({type.Values[0]})"]));
        if (await TryAsync($"ALTER TABLE t {drop}ADD {Quote(name)} {type.Name} {rest.Replace('#', '7')}")) _columns[name] = type;
    }

    private async Task AddNullsAsync()
    {
        var (name, type) = ($"n{Number}", Any(Types));
        if (await TryAsync($"ALTER TABLE t ADD {name} {type.Name} {Any(["", "FIRST", "DEFAULT NULL"])}")) _columns[name] = type;
    }

    private async Task WidenAsync()
    {
        foreach (var name in _columns.Keys.Where(name => _columns[name].Name.StartsWith("varchar", StringComparison.Ordinal)).Take(1))
        {
            await TryAsync($"ALTER TABLE t MODIFY {Quote(name)} varchar({40 + ++_numbers})");
        }
    }

    /// <summary>The database refuses it unless the key is an integer.</summary>
    private async Task DropEmptyPartitionAsync()
    {
        if (_key is not [var key, ..]) return;
        if (!await TryAsync($"ALTER TABLE t PARTITION BY RANGE ({Quote(key)}) (PARTITION a VALUES LESS THAN (30000))")) return;
        await TryAsync("ALTER TABLE t ADD PARTITION (PARTITION b VALUES LESS THAN (32000)); ALTER TABLE t DROP PARTITION b");
        await TryAsync("ALTER TABLE t REMOVE PARTITIONING");
    }

    /// <summary>A nightly job truncates a partition and loads it again, or exchanges it for a staging table.</summary>
    private async Task ReloadPartitionAsync()
    {
        if (!await TryAsync("ALTER TABLE t PARTITION BY KEY () PARTITIONS 2")) return;

        // MariaDB 10.11 never ends an exchange in a session without autocommit.
        await TryAsync("SET autocommit = 1");
        await TryAsync(_random.Next(2) == 0 ? "ALTER TABLE t TRUNCATE PARTITION p0" : """
            CREATE TABLE s LIKE t; ALTER TABLE s REMOVE PARTITIONING; INSERT INTO s SELECT * FROM t PARTITION (p0) LIMIT 1;
            ALTER TABLE t EXCHANGE PARTITION p0 WITH TABLE s
            """);
        await InsertAsync();
        await TryAsync("SET autocommit = 0; DROP TABLE IF EXISTS s; ALTER TABLE t REMOVE PARTITIONING");
    }

    private async Task MigrateBesideTransactionAsync()
    {
        await TryAsync("CREATE TABLE IF NOT EXISTS other (n int)");
        await using var other = server.Open();
        await other.QueryAsync($"BEGIN; INSERT INTO {seed.Name}.other VALUES (1)", default);
        seed.Log.Add("-- a transaction is open during the next statement");
        await AddNullsAsync();
        await CdcModel.PauseAsync(_random.Next(500));
        await other.QueryAsync("COMMIT", default);
    }

    private async Task DropAsync()
    {
        if (Others is [_, _, ..] others && Any(others) is var name && await TryAsync($"ALTER TABLE t DROP {Quote(name)}"))
        {
            _columns.Remove(name);
        }
    }

    /// <summary>Swaps two names if the new one is taken.</summary>
    private async Task RenameAsync()
    {
        var (from, to) = (Any([.. _columns.Keys]), Any(Names));
        (string From, string To)[] renames = _columns.ContainsKey(to) ? [(from, to), (to, from)] : [(from, to)];
        var clauses = renames.Select(each => $"RENAME COLUMN {Quote(each.From)} TO {Quote(each.To)}");
        if (from == to || !await TryAsync($"ALTER TABLE t {string.Join(", ", clauses)}")) return;
        var types = Array.ConvertAll(renames, each => _columns[each.From]);
        _columns.Remove(from);
        foreach (var (rename, type) in renames.Zip(types)) _columns[rename.To] = type;
        _key = _key.ConvertAll(name => name == from ? to : name == to ? from : name);
    }

    /// <summary>A key gets no date type, because its other values would become zero dates, which a key keeps.</summary>
    private async Task RetypeAsync()
    {
        var name = Any([.. _columns.Keys]);
        var type = _key.Contains(name) ? KeyType() : Any(Types);
        if (_key.Contains(name) && type.Name.StartsWith("date", StringComparison.Ordinal)) return;
        if (await TryAsync($"ALTER TABLE t MODIFY {Quote(name)} {type.Name}")) _columns[name] = type;
    }

    private async Task ChangeKeyAsync()
    {
        if (_columns.Keys.Where(name => _columns[name].Unique is not null).ToList() is not [_, ..] candidates)
        {
            await AddAsync();
            return;
        }

        List<string> key = [.. new[] { Any(candidates), Any(candidates) }.Distinct()];
        var values = key.Select(name =>
            $"{Quote(name)} = {_columns[name].Unique!.Replace("#", "(@n := @n + 1)", StringComparison.Ordinal)}");
        var sql = $"""
            SET @n = {_numbers}; UPDATE t SET {string.Join(", ", values)};
            ALTER TABLE t {(_key.Count > 0 ? "DROP PRIMARY KEY, " : "")}ADD PRIMARY KEY ({Quote(key)})
            """;
        _numbers += 200;
        if (await TryAsync(sql)) _key = key;
    }

    private async Task DropKeyAsync()
    {
        if (_mayLoseKey && await TryAsync("ALTER TABLE t DROP PRIMARY KEY")) _key = [];
    }

    /// <returns>False if the database refuses the statement, as with a duplicate key.</returns>
    private async Task<bool> TryAsync(string sql)
    {
        try
        {
            await _session.QueryAsync(sql, default);
            seed.Log.Add(sql);
            return true;
        }
        catch (MySqlException refused) when (refused.ErrorCode != MySqlErrorCode.ParseError)
        {
            seed.Log.Add($"-- {refused.Message}: {sql.ReplaceLineEndings(" ")}");
            return false;
        }
    }

    private sealed record ModelType(string Name, string? Unique, params string[] Others)
    {
        public string[] Values { get; } = [.. Others, .. Unique is null ? [] : (string[])[Unique]];
    }
}
