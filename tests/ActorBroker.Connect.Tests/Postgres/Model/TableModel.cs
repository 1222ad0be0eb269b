using ActorBroker.Connect.Postgres;
using ActorBroker.Connect.Tests.Capture;
using Npgsql;
using static ActorBroker.Connect.Postgres.Database;

namespace ActorBroker.Connect.Tests.Postgres.Model;

/// <summary>Applies random DML and DDL to the table <c>t</c>, whose definition it tracks. The database decides what is valid.</summary>
internal sealed class TableModel(Database database, ModelSeed seed) : IModelTable
{
    /// <summary>The list is short, so that new columns often reuse the names of dropped or renamed columns.</summary>
    private static readonly string[] Names = ["id", "a", "b", "c", "d", "Mixed Case", "ä", "op", "after"];
    private readonly OrderedDictionary<string, ModelType> _columns = [];
    private readonly List<string> _transaction = [];
    private readonly Random _random = seed.Random;
    private List<string> _key = [];
    private int _numbers;
    private bool _mayLoseKey;

    public string Kind => "postgres";

    public required string[] Settings { get; init; }

    /// <summary>Commits the transactions that drop a column, which moves the later ones.</summary>
    public required Func<Database, Task> CommitSlowly { get; init; }

    private string Number => $"{++_numbers}";

    private string AnyRow => $"ctid = (SELECT ctid FROM t ORDER BY md5(t::text || {Number}) LIMIT 1)";

    private List<string> Others => [.. _columns.Keys.Except(_key)];

    public async Task CreateAsync(bool mayLoseKey)
    {
        _mayLoseKey = mayLoseKey;
        await database.QueryAsync($"""
            CREATE SCHEMA {seed.Name}; SET search_path = {seed.Name}; SET TimeZone = UTC;
            CREATE TYPE mood AS ENUM ('sad', 'glad'); CREATE TYPE pair AS (n int, s text)
            """, default);
        await CreateAsync();
    }

    public Task DisconnectAsync() => database.QueryAsync(
        "SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE application_name = $1", default, $"actorbroker {seed.Name}");

    public async Task<int> CountAsync() => NumberOf((await database.QueryAsync("SELECT count(*) FROM t", default))[0][0]);

    public Task<List<string>> FilledColumnsAsync() => _columns.Keys.ToAsyncEnumerable().Where(async (name, ct) =>
        await database.QueryAsync($"SELECT FROM t WHERE {Quote(name)}::text <> 'null' LIMIT 1", ct) is [_]).ToListAsync().AsTask();

    public ValueTask DisposeAsync() => database.DisposeAsync();

    private async Task CreateAsync()
    {
        _columns.Clear();
        (_key, _columns["id"], _columns["a"]) = (["id"], KeyType(), ModelType.Named("text"));
        (_columns["b"], _columns["c"]) = (Any(ModelType.All), Any(ModelType.All));
        var columns = string.Join(", ", _columns.Select(column => $"{Quote(column.Key)} {column.Value.Name}"));
        Assert.True(await TryAsync($"DROP TABLE IF EXISTS t; CREATE TABLE t ({columns}, CONSTRAINT t_key PRIMARY KEY (id))"));
        for (var i = 0; i < 5; i++) await InsertAsync();
    }

    public Task StepAsync() => _random.Next(100) switch
    {
        < 22 => InsertAsync(),
        < 44 => UpdateAsync(Others),
        < 52 => UpdateAsync(_key),
        < 60 => TryAsync($"DELETE FROM t WHERE {AnyRow}"),
        < 62 => TryAsync("TRUNCATE t"),
        < 67 => AddAsync(),
        < 71 => DropAsync(),
        < 78 => RenameAsync(),
        < 85 => RetypeAsync(),
        < 89 => ChangeKeyAsync(),
        < 91 => DropKeyAsync(),
        < 97 => ChangeIdentityAsync(),
        < 99 => RenameLabelAsync(),
        _ => CreateAsync(),
    };

    public Task HarmlessStepAsync() => _random.Next(100) switch
    {
        < 25 => InsertAsync(),
        < 45 => UpdateAsync(Others),
        < 50 => UpdateAsync(_key),
        < 58 => TryAsync($"DELETE FROM t WHERE {AnyRow}"),
        < 72 => AddNullableAsync(),
        _ => TryAsync(HarmlessAlteration()),
    };

    public async Task CommitAsync()
    {
        if (_transaction.Count == 0) return;
        var dropsColumn = _transaction.Exists(sql => sql.StartsWith("ALTER TABLE t DROP \"", StringComparison.Ordinal));
        await (dropsColumn ? CommitSlowly(database) : database.QueryAsync("COMMIT", default));
        _transaction.Clear();
        seed.Log.Add("COMMIT");
    }

    /// <summary>Gives the table a key and a replica identity with which it can be captured.</summary>
    public async Task MakeCapturableAsync()
    {
        for (var attempt = 0; attempt < 1000 && _key.Count == 0; attempt++) await ChangeKeyAsync();
        Assert.NotEmpty(_key);
        Assert.True(await TryAsync("ALTER TABLE t REPLICA IDENTITY DEFAULT"));
    }

    /// <summary>Replaces the values that some encodings or tables cannot hold (<c>ModelType.Odd</c>), without touching the other
    /// columns.</summary>
    public async Task ReplaceOddValuesAsync()
    {
        foreach (var (name, type) in _columns.Where(column => column.Value.Odd.Length > 0))
        {
            var isOdd = type.IsOdd.Replace("@", Quote(name), StringComparison.Ordinal);
            Assert.True(await TryAsync($"UPDATE t SET {Quote(name)} = {type.ValueOf(type.Values[0], Number)} WHERE {isOdd}"));
        }
    }

    private T Any<T>(IReadOnlyList<T> items) => items[_random.Next(items.Count)];

    private ModelType KeyType() => Any([.. ModelType.All.Where(type => type.Unique is not null)]);

    private string ValueOf(string column)
    {
        var type = _columns[column];
        return _key.Contains(column) ? type.ValueOf(type.Unique!, Number) : _random.Next(10) switch
        {
            0 => "NULL",
            1 or 2 when type.Odd.Length > 0 && !seed.IsHarmless => type.ValueOf(Any(type.Odd), Number),
            _ => type.ValueOf(Any(type.Values), Number),
        };
    }

    private Task<bool> InsertAsync() =>
        TryAsync($"INSERT INTO t ({Quote(_columns.Keys)}) VALUES ({string.Join(", ", _columns.Keys.Select(ValueOf))})");

    private async Task UpdateAsync(List<string> columns)
    {
        if (columns.Count == 0) return;
        var assignments = new[] { Any(columns), Any(columns) }.Distinct().Select(name => $"{Quote(name)} = {ValueOf(name)}");
        await TryAsync($"UPDATE t SET {string.Join(", ", assignments)} WHERE {(_random.Next(5) == 0 ? "true" : AnyRow)}");
    }

    private async Task AddAsync()
    {
        var (name, type) = (Any(Names), Any(ModelType.All));
        var byDefault = _random.Next(2) == 0 ? "" : $" DEFAULT {type.ValueOf(type.Values[0], Number)}";
        var replaces = Others.Contains(name);
        if (!await TryAsync($"ALTER TABLE t {(replaces ? $"DROP {Quote(name)}, " : "")}ADD {Quote(name)} {type.Name}{byDefault}")) return;
        _columns.Remove(name);
        _columns[name] = type;
    }

    private async Task AddNullableAsync()
    {
        var (name, type) = (Any(Names), Any(ModelType.All));
        if (await TryAsync($"ALTER TABLE t ADD {Quote(name)} {type.Name}")) _columns[name] = type;
    }

    private string HarmlessAlteration()
    {
        var name = Any(Others);
        var (column, type) = (Quote(name), _columns[name]);
        return _random.Pick(
            $"ALTER TABLE t ALTER {column} SET DEFAULT {type.ValueOf(type.Values[0], Number)}",
            $"ALTER TABLE t ALTER {column} {_random.Pick("SET NOT NULL", "DROP NOT NULL", "DROP DEFAULT", "SET STATISTICS 10")}",
            $"ALTER TABLE t ADD CHECK ({column} IS NULL OR true)",
            $"ALTER TABLE t REPLICA IDENTITY {_random.Pick("FULL", "DEFAULT")}",
            $"CREATE INDEX ON t (({column} IS NULL))",
            $"COMMENT ON COLUMN t.{column} IS '{Number}'",
            $"GRANT SELECT ({column}) ON t TO PUBLIC",
            $"ALTER TYPE mood ADD VALUE 'mood{Number}' AFTER 'sad'",
            "REINDEX TABLE t",
            "ANALYZE t");
    }

    private async Task DropAsync()
    {
        if (Others is not [_, _, ..] others) return;
        var name = Any(others);
        if (await TryAsync($"ALTER TABLE t DROP {Quote(name)}")) _columns.Remove(name);
    }

    /// <summary>Swaps two names if the new one is taken.</summary>
    private async Task RenameAsync()
    {
        var (from, to) = (Any(_columns.Keys), Any(Names));
        foreach (var (old, name) in _columns.ContainsKey(to) ? [(from, "tmp"), (to, from), ("tmp", to)] : new[] { (from, to) })
        {
            if (!await TryAsync($"ALTER TABLE t RENAME {Quote(old)} TO {Quote(name)}")) continue;
            _columns.SetAt(_columns.IndexOf(old), name, _columns[old]);
            _key = _key.ConvertAll(each => each == old ? name : each);
        }
    }

    /// <summary>Converts the values if PostgreSQL can, and otherwise replaces them.</summary>
    private async Task RetypeAsync()
    {
        var name = Any(_columns.Keys);
        var type = _random.Next(5) == 0 ? _columns[name] : _key.Contains(name) ? KeyType() : Any(ModelType.All);
        var alter = $"ALTER TABLE t ALTER {Quote(name)} DROP DEFAULT, ALTER {Quote(name)} TYPE {type.Name} USING";
        var fresh = type.ValueOf(type.Unique ?? type.Values[0], type.Unique is null ? Number : $"(hashtext({Quote(name)}::text) & 65535)");
        if ((type != _columns[name] && await TryAsync($"{alter} {Quote(name)}::text::{type.Name}")) || await TryAsync($"{alter} {fresh}"))
        {
            _columns[name] = type;
        }
    }

    /// <summary>The new key has one or two columns. Its values are set while the table has no key.</summary>
    private async Task ChangeKeyAsync()
    {
        if (_columns.Keys.Where(name => _columns[name].Unique is not null).ToList() is not [_, ..] candidates)
        {
            await AddAsync();
            return;
        }

        List<string> key = [.. new[] { Any(candidates), Any(candidates) }.Distinct()];
        var values = key.Select(name => $"{Quote(name)} = {_columns[name].ValueOf(_columns[name].Unique!, "n")}");
        var sql = $"""
            {DropKeySql()}; UPDATE t SET {string.Join(", ", values)}
            FROM (SELECT ctid AS place, {_numbers} + row_number() OVER (ORDER BY t::text)::int AS n FROM t) numbered WHERE t.ctid = place;
            ALTER TABLE t ADD CONSTRAINT t_key PRIMARY KEY ({Quote(key)}), REPLICA IDENTITY DEFAULT
            """;
        _numbers += 100;
        if (await TryAsync(sql)) _key = key;
    }

    private async Task DropKeyAsync()
    {
        if (_mayLoseKey && await TryAsync(DropKeySql())) _key = [];
    }

    private string DropKeySql() => "ALTER TABLE t DROP CONSTRAINT IF EXISTS t_key, REPLICA IDENTITY FULL"
        + string.Concat(_key.Select(name => $"; ALTER TABLE t ALTER {Quote(name)} DROP NOT NULL"));

    private async Task ChangeIdentityAsync()
    {
        var choice = Any(["DEFAULT", "DEFAULT", "FULL", "FULL", "NOTHING", "USING INDEX t_key", "other", "other"]);
        if (choice != "other")
        {
            await TryAsync($"ALTER TABLE t REPLICA IDENTITY {choice}");
            return;
        }

        // For a few changes, the replica identity is a unique index other than the primary key.
        var isSet = await TryAsync("""
            ALTER TABLE t ADD other serial; CREATE UNIQUE INDEX t_other ON t (other); ALTER TABLE t REPLICA IDENTITY USING INDEX t_other
            """);
        if (!isSet) return;
        await UpdateAsync(_key);
        await TryAsync($"DELETE FROM t WHERE {AnyRow}");
        Assert.True(await TryAsync($"ALTER TABLE t REPLICA IDENTITY {(_key.Count > 0 ? "DEFAULT" : "FULL")}, DROP other"));
    }

    private async Task RenameLabelAsync()
    {
        var label = (await database.QueryAsync("SELECT enum_first(NULL::mood)", default))[0][0]!;
        await TryAsync($"ALTER TYPE mood RENAME VALUE '{label}' TO '{(label == "sad" ? "blue" : "sad")}'");
    }

    /// <summary>Adds a statement to the open transaction. After a refusal, the transaction is repeated without it: with rolled back
    /// savepoints around DDL, PostgreSQL 15 can fail to decode its WAL ("unexpected duplicate for tablespace").</summary>
    /// <returns>False if the database refuses the statement, as with a duplicate key or a value that has no cast.</returns>
    private async Task<bool> TryAsync(string sql)
    {
        try
        {
            await database.QueryAsync(_transaction.Count == 0 ? $"BEGIN; {sql}" : sql, default);
            _transaction.Add(sql);
            seed.Log.Add(sql);
            return true;
        }
        catch (PostgresException refused) when (refused.SqlState != PostgresErrorCodes.SyntaxError)
        {
            await database.QueryAsync("ROLLBACK", default);
            if (_transaction.Count > 0) await database.QueryAsync($"BEGIN; {string.Join("; ", _transaction)}", default);
            return false;
        }
    }
}
