using System.Data;
using System.Text;
using System.Text.RegularExpressions;
using ActorBroker.Connect.MySql;
using ActorBroker.Messages;
using ActorBroker.Registry.Rows;
using MySqlConnector;
using static ActorBroker.Connect.MySql.MySqlDatabase;

namespace ActorBroker.Connect.Sql;

/// <summary>Writes rows to MariaDB or MySQL. Texts travel as hexadecimal literals, which no content or SQL mode can end early.</summary>
internal sealed partial class MySqlTarget : ISqlTarget
{
    private const int StatementLength = 500_000, StatementRows = 1000;
    private readonly string _connector;
    private readonly MySqlDatabase _database;
    private readonly MySqlSchema _schema;
    private MySqlTableShape _shape = new([], [], false);
    private long _packetBytesMax = long.MaxValue;

    public MySqlTarget(ConnectorContext context, string prefix)
    {
        var address = new MySqlConnectionStringBuilder(AddressOf(context, "to", prefix)) { UseAffectedRows = false };
        if (address.Database.Length == 0) throw new ConnectorException("the setting to names no Database");
        _database = new(address.ConnectionString) { SqlMode = "STRICT_ALL_TABLES,NO_AUTO_VALUE_ON_ZERO,NO_ENGINE_SUBSTITUTION" };
        var alterations = new MySqlAlterations(_database, address.ConnectionString, context.Clock);
        (_connector, _schema) = (context.Name, new(_database, alterations, context.Settings.Flag("retype", byDefault: true)));
        Grant = $"GRANT SELECT, INSERT, UPDATE, DELETE, CREATE, ALTER ON {Quote(address.Database)}.* TO {Quote(address.UserID)}";
    }

    public string StorePositionSql => $"REPLACE INTO {SqlSink.Positions} VALUES ($1, $2, $3, $4)";

    private string Grant { get; }

    public static bool IsDenial(MySqlException failure) =>
        failure.ErrorCode is MySqlErrorCode.TableAccessDenied or MySqlErrorCode.DatabaseAccessDenied or MySqlErrorCode.ColumnAccessDenied;

    /// <summary>The shared statements use each argument once, and in order.</summary>
    public Task<List<string?[]>> QueryAsync(string sql, CancellationToken ct, params string[] arguments) =>
        RunAsync(sql == "COMMIT" ? "COMMIT; SET wait_timeout = DEFAULT" : arguments is [] ? sql : Argument().Replace(sql, "?"),
            ct, arguments);

    public string QuoteName(string name) => Quote(name);

    public string TextSql(string column) => $"HEX(CAST({column} AS binary))";

    public void Revalidate() => _schema.ForgetEngines();

    public async Task CreatePositionsAsync(CancellationToken ct) => await RunAsync($"""
        CREATE TABLE IF NOT EXISTS {SqlSink.Positions}
        (connector varchar(350), origin varchar(350), next_offset bigint, rejected longtext, PRIMARY KEY (connector, origin))
        ENGINE=InnoDB COLLATE={await _schema.CollationAsync(ct)}
        """, ct);

    /// <summary>The connector's tasks take turns, by a lock on one row. A worker that hangs loses it after a minute.</summary>
    public async Task BeginAsync(IEnumerable<TopicPartition>? partitions, CancellationToken ct)
    {
        var limits = await RunAsync($"""
            SET wait_timeout = 60, innodb_lock_wait_timeout = 120; SET TRANSACTION ISOLATION LEVEL REPEATABLE READ; BEGIN;
            INSERT INTO {SqlSink.Positions} VALUES (?, 'lock', 0, NULL) ON DUPLICATE KEY UPDATE next_offset = 0;
            SET innodb_lock_wait_timeout = 2; SELECT @@max_allowed_packet
            """, ct, _connector);
        _packetBytesMax = NumberOf(limits[0][0]);
    }

    public async Task<TableShape?> DescribeAsync(string table, CancellationToken ct)
    {
        if (await GrantedAsync(() => _schema.DescribeAsync(table, ct)) is not { } shape) return null;
        _shape = shape;
        return new(shape.Key, NamesOf(_ => true), NamesOf(column => column.IsBinary))
        {
            Types = shape.Columns.Values.ToDictionary(each => each.Name, each => $"{each.TypeName} {each.Collation}"),
            Decimals = NamesOf(each => each is { Type.Kind: DataKind.Decimal, IsManagedBySink: true } && each.Type != MySqlColumn.Widest),
        };

        HashSet<string> NamesOf(Func<MySqlColumn, bool> isWanted) =>
            shape.Columns.Values.Where(isWanted).Select(column => column.Name).ToHashSet(StringComparer.OrdinalIgnoreCase);
    }

    public Task CreateAsync(string table, IReadOnlyDictionary<string, SqlColumn> key, CancellationToken ct) => GrantedAsync(async () =>
    {
        await _schema.CreateAsync(table, key, ct);
        return true;
    });

    public async Task PrepareAsync(string table, IReadOnlyDictionary<string, SqlColumn> columns, CancellationToken ct) =>
        _shape = await GrantedAsync(() => _schema.PrepareAsync(table, columns, ct));

    public async Task<string?[]?> SelectAsync(string table, string expressions, SqlKey key, SqlRow values, CancellationToken ct) =>
        (await RunAsync($"SELECT {expressions} FROM {Quote(table)} t WHERE {Match(key, values)}", ct)).FirstOrDefault();

    public async Task DeleteAsync(string table, SqlKey key, IReadOnlyList<SqlRow> keys, CancellationToken ct)
    {
        var possible = keys.Where(each =>
            !each.Any(cell => _shape.Columns[cell.Key].IsTemporal && Infinities.IsInfinite(cell.Value.Value)));
        foreach (var matches in Join(possible.Select(each => $"({Match(key, each)})"), " OR "))
        {
            await ExecuteAsync($"DELETE FROM {Quote(table)} WHERE {matches}", ct);
        }
    }

    public Task DeleteOriginAsync(string table, string origin, CancellationToken ct) =>
        ExecuteAsync($"DELETE FROM {Quote(table)} WHERE {SqlTable.Origin} = {Literal(origin)}", ct);

    public async Task<bool> DeleteMatchAsync(string table, string[] key, SqlRow values, CancellationToken ct) =>
        await ExecuteAsync($"DELETE FROM {Quote(table)} WHERE {Match(values.Keys, values, isExact: true)} LIMIT 1", ct) > 0;

    /// <summary>ON DUPLICATE KEY would overwrite another row that has the same value in a unique index, and refuses a row that leaves out
    /// an unchanged NOT NULL column. Such tables get an UPDATE and an INSERT for each row.</summary>
    public async Task UpsertAsync(string table, SqlKey key, IReadOnlyList<SqlRow> rows, CancellationToken ct)
    {
        string[] names = [.. rows[0].Keys.Where(name => !_shape.Columns[name].IsGenerated)];
        var insert = $"INSERT INTO {Quote(table)} ({Quote(names)}) VALUES";
        if (_shape.HasOtherUniqueKey || _shape.Columns.Values.Any(column => column.IsRequired && !names.Contains(column.Name)))
        {
            foreach (var row in rows)
            {
                var update = $"UPDATE {Quote(table)} SET {Assignments(names, row)} WHERE {Match(key, row)}";
                if (await ExecuteAsync(update, ct) == 0) await ExecuteAsync($"{insert} ({Values(names, row)})", ct);
            }

            return;
        }

        // A key of another spelling is set to NULL, which the server refuses.
        var guards = from name in key.Names
                     let column = _shape.Columns[name]
                     where key.IsExact && (column.IgnoresSpelling || key.HasDecimal)
                     let match = column.MatchSql($"VALUES({Quote(name)})", isExact: true) + key.OriginSql()
                     select $"{Quote(name)} = IF({match}, {Quote(name)}, NULL)";
        var assignments =
            string.Join(", ", guards.Concat(names.Except(key.Names).Select(name => $"{Quote(name)} = VALUES({Quote(name)})")));
        foreach (var values in Join(rows.Select(row => $"({Values(names, row)})"), ", "))
        {
            await ExecuteAsync($"{insert} {values} ON DUPLICATE KEY UPDATE {assignments}", ct);
        }
    }

    public async Task<ITableReader> BeginReadAsync(string table, CancellationToken ct)
    {
        var columns = await RunAsync($"""
            SET net_write_timeout = 3600; SET TRANSACTION ISOLATION LEVEL REPEATABLE READ; BEGIN; SELECT 1 FROM {Quote(table)} LIMIT 1;
            SHOW FULL COLUMNS FROM {Quote(table)}
            """, ct);
        return new MySqlTableReader(_database, table, columns, await _database.IsMariaDbAsync(ct));
    }

    public bool IsRowError(Exception failure, Func<string, bool> isSupplied) => (failure as MySqlException) switch
    {
        // A NOT NULL column without a value, which the message quotes.
        { Number: 1048 or 1364 } when failure.Message.Split('\'') is [_, var column, ..] => isSupplied(column),

        // A truncated or incorrect value, a CHECK constraint of MySQL, and the classes for data and constraints.
        { Number: 1265 or 1366 or 3819 } or { SqlState: ['2', '2' or '3', ..] } => true,
        _ => false,
    };

    /// <summary>The second number is that of an error that names its index.</summary>
    public bool IsDuplicate(Exception failure) => failure is MySqlException { Number: 1062 or 1586 };

    public async Task<bool> HasDependentsAsync(string table, CancellationToken ct) => await RunAsync("""
        SELECT 1 FROM information_schema.key_column_usage WHERE referenced_table_schema = DATABASE() AND referenced_table_name = ?
        UNION SELECT 1 FROM information_schema.triggers
        WHERE event_object_schema = DATABASE() AND event_object_table = ? AND event_manipulation = 'DELETE'
        """, ct, table, table) is not [];

    public Task LimitWaitsAsync(CancellationToken ct) => RunAsync("SET lock_wait_timeout = 1", ct);

    public bool IsBusy(Exception failure) => MySqlAlterations.IsBusy(failure);

    public ValueTask DisposeAsync() => _database.DisposeAsync();

    /// <summary>Joins parts into lists that each fit into a statement.</summary>
    private static IEnumerable<string> Join(IEnumerable<string> parts, string separator)
    {
        var (list, count) = (new StringBuilder(), 0);
        foreach (var part in parts)
        {
            if (count == StatementRows || (count > 0 && list.Length + part.Length > StatementLength))
            {
                yield return list.ToString();
                (list, count) = (list.Clear(), 0);
            }

            list.Append(count++ > 0 ? separator : "").Append(part);
        }

        if (count > 0) yield return list.ToString();
    }

    [GeneratedRegex(@"\$[0-9]+")]
    private static partial Regex Argument();

    private string LiteralOf(string name, SqlRow row) =>
        row.TryGetValue(name, out var cell) ? _shape.Columns[name].LiteralOf(cell.Value, cell.Type) : "NULL";

    private string Values(string[] names, SqlRow row) => string.Join(", ", names.Select(name => LiteralOf(name, row)));

    private string Assignments(string[] names, SqlRow row) =>
        string.Join(", ", names.Select(name => $"{Quote(name)} = {LiteralOf(name, row)}"));

    private string Match(SqlKey key, SqlRow row) => Match(key.Names, row, key.IsExact) + key.OriginSql();

    private string Match(IEnumerable<string> names, SqlRow row, bool isExact) =>
        string.Join(" AND ", names.Select(name => _shape.Columns[name].MatchSql(LiteralOf(name, row), isExact)));

    private Task<List<string?[]>> RunAsync(string sql, CancellationToken ct, params string[] arguments) =>
        GrantedAsync(() => _database.QueryAsync(sql, ct, [.. arguments]));

    /// <returns>The number of matched rows.</returns>
    private Task<int> ExecuteAsync(string sql, CancellationToken ct) => GrantedAsync(async () =>
    {
        // The server would close the connection.
        if (Encoding.UTF8.GetByteCount(sql) + 16 > _packetBytesMax)
        {
            throw new DataException($"its statement has {sql.Length} bytes, and the server takes {_packetBytesMax} (max_allowed_packet)");
        }

        await using var command = await _database.CommandAsync(sql, ct);
        return await command.ExecuteNonQueryAsync(ct);
    });

    private async Task<T> GrantedAsync<T>(Func<Task<T>> work)
    {
        try
        {
            return await work();
        }
        catch (MySqlException denied) when (IsDenial(denied))
        {
            throw new ConnectorException($"{denied.Message}: run {Grant}", denied);
        }
    }
}
