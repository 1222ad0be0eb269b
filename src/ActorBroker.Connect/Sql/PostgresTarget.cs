using System.Text.Json;
using System.Text.Json.Nodes;
using ActorBroker.Connect.Postgres;
using ActorBroker.Messages;
using ActorBroker.Registry.Rows;
using Npgsql;
using static ActorBroker.Connect.Postgres.Database;

namespace ActorBroker.Connect.Sql;

/// <summary>Sends the rows of a statement as one JSON text, which the server converts to the types of its columns.</summary>
internal sealed class PostgresTarget : ISqlTarget
{
    /// <summary>Below the server's default for deadlocks, whose victim could otherwise be the application.</summary>
    private const string LockTimeout = "lock_timeout = '500ms'";
    private readonly string _connector;
    private readonly Database _database;
    private readonly PostgresSchema _schema;
    private Dictionary<string, PostgresColumn> _columns = [];

    public PostgresTarget(ConnectorContext context)
    {
        (_connector, _database) = (context.Name, new(AddressOf(context, "to")));
        _schema = new(_database, context.Settings);
    }

    public Task<List<string?[]>> QueryAsync(string sql, CancellationToken ct, params string[] arguments) =>
        _database.QueryAsync(sql, ct, arguments);

    /// <summary>A worker that hangs loses its locks after a minute.</summary>
    public Task BeginAsync(IEnumerable<TopicPartition>? partitions, CancellationToken ct)
    {
        _schema.Begin(isShared: partitions is not null);
        var locks = (partitions ?? []).Select(partition => Lock("", $"{_connector} {partition}")).Order(StringComparer.Ordinal);
        return QueryAsync($"""
            BEGIN ISOLATION LEVEL READ COMMITTED; SET LOCAL idle_in_transaction_session_timeout = '1min'; SET LOCAL synchronous_commit = on;
            SET LOCAL jit = off; SET CONSTRAINTS ALL IMMEDIATE; SET LOCAL lock_timeout = 0;
            {Lock(partitions is null ? "" : "_shared", _connector)} {string.Concat(locks)} SET LOCAL {LockTimeout}
            """, ct);

        static string Lock(string mode, string name) =>
            $"SELECT pg_advisory_xact_lock{mode}(hashtext('actorbroker'), hashtext({Literal(name)}));";
    }

    public async Task<TableShape?> DescribeAsync(string table, CancellationToken ct)
    {
        (var shape, _columns) = await _schema.DescribeAsync(table, ct);
        return shape;
    }

    public Task CreateAsync(string table, IReadOnlyDictionary<string, SqlColumn> key, CancellationToken ct) =>
        _schema.CreateAsync(table, key, ct);

    /// <summary>An alteration keeps readers out until its commit, so it gets a transaction of its own. Only that for plain JSON stays with
    /// its rows, because a refused record must leave no columns behind.</summary>
    public async Task PrepareAsync(string table, IReadOnlyDictionary<string, SqlColumn> columns, CancellationToken ct)
    {
        try
        {
            _columns = await _schema.PrepareAsync(table, columns, altersApart: columns.Values.Any(column => column.IsFixed), ct);
        }
        catch (TableAlteredException)
        {
            await QueryAsync("ROLLBACK", ct);
            await BeginAsync(null, ct);
            try
            {
                await _schema.PrepareAsync(table, columns, altersApart: false, ct);
                await QueryAsync("COMMIT", ct);
            }
            catch (PostgresException refused) when (!IsBusy(refused))
            {
                // The next attempt repeats the statement among the rows, and so finds those that cause this.
            }

            throw;
        }
    }

    public async Task<string?[]?> SelectAsync(string table, string expressions, SqlKey key, SqlRow values, CancellationToken ct)
    {
        var sql = $"SELECT {expressions} FROM {Quote(table)} t, {InputRowsSql(key.Names)} WHERE {KeyMatchSql(key)}";
        return (await QueryAsync(sql, ct, JsonOf([values]))).FirstOrDefault();
    }

    public Task DeleteAsync(string table, SqlKey key, IReadOnlyList<SqlRow> keys, CancellationToken ct) =>
        QueryAsync($"DELETE FROM {Quote(table)} t USING {InputRowsSql(key.Names)} WHERE {KeyMatchSql(key)}", ct, JsonOf(keys));

    /// <summary>Compares text, because nulls must match and some types have no equality.</summary>
    public async Task<bool> DeleteMatchAsync(string table, string[] key, SqlRow values, CancellationToken ct) => await QueryAsync($"""
        DELETE FROM {Quote(table)} WHERE ({Quote(key)}) = (
            SELECT {Of("t", key)} FROM {Quote(table)} t, {InputRowsSql(values.Keys)}
            WHERE ROW({Of("t", values.Keys)})::text = ROW({Of("g", values.Keys)})::text LIMIT 1)
        RETURNING 1
        """, ct, JsonOf([values])) is [_];

    /// <summary>Uses UPDATE and INSERT, because ON CONFLICT refuses a row that leaves out an unchanged NOT NULL column.</summary>
    public Task UpsertAsync(string table, SqlKey key, IReadOnlyList<SqlRow> rows, CancellationToken ct)
    {
        string[] names = [.. rows[0].Keys.Where(name => !_columns[name].IsGenerated)];
        var assignments = string.Join(", ", names.Except(key.Names).Select(name => $"{Quote(name)} = g.{Quote(name)}"));
        return QueryAsync($"""
            WITH _given AS (SELECT * FROM {InputRowsSql(rows[0].Keys)}),
                 _updated AS (UPDATE {Quote(table)} t SET {assignments} FROM _given g WHERE {KeyMatchSql(key)})
            INSERT INTO {Quote(table)} ({Quote(names)}) OVERRIDING SYSTEM VALUE
            SELECT {Quote(names)} FROM _given g WHERE NOT EXISTS (SELECT FROM {Quote(table)} t WHERE {KeyMatchSql(key)})
            """, ct, JsonOf(rows));
    }

    /// <summary>Locks the table before the transaction takes its snapshot, because a table that is rewritten after the snapshot would look
    /// empty.</summary>
    public async Task<ITableReader> BeginReadAsync(string table, CancellationToken ct)
    {
        await QueryAsync($"""
            BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY; SET LOCAL statement_timeout = 0; LOCK {Quote(table)} IN ACCESS SHARE MODE
            """, ct);
        return new PostgresTableReader(_database, table, await _schema.ColumnsAsync(table, ct));
    }

    public bool IsRowError(Exception failure, Func<string, bool> isSupplied) => (failure as PostgresException) switch
    {
        { SqlState: PostgresErrorCodes.NotNullViolation, ColumnName: { } column } => isSupplied(column),
        { SqlState: PostgresErrorCodes.CheckViolation, Routine: "ExecFindPartition" } => false,
        { SqlState: "2200H" } => false,    // a sequence is exhausted
        { SchemaName: "pg_catalog" } => false,    // another session created the table at the same moment

        // The classes for data, constraints and limits.
        { SqlState: ['2', '2' or '3', ..] or ['5', '4', ..] } => true,
        _ => false,
    };

    public bool IsDuplicate(Exception failure) =>
        failure is PostgresException { SqlState: PostgresErrorCodes.UniqueViolation or PostgresErrorCodes.ExclusionViolation };

    /// <summary>Foreign keys are triggers too, and the bit 8 marks those of deletes.</summary>
    public async Task<bool> HasDependentsAsync(string table, CancellationToken ct) => await QueryAsync("""
        SELECT FROM pg_trigger, to_regclass($1) own
        WHERE tgtype & 8 <> 0 AND (tgrelid = own OR tgrelid IN (SELECT relid FROM pg_partition_tree(own)))
        """, ct, Quote(table)) is not [];

    public Task LimitWaitsAsync(CancellationToken ct) => QueryAsync($"SET {LockTimeout}", ct);

    public bool IsBusy(Exception failure) =>
        failure is PostgresException { SqlState: PostgresErrorCodes.LockNotAvailable or PostgresErrorCodes.DeadlockDetected };

    public async Task<string?> FindLockerAsync(string table, CancellationToken ct) => (await QueryAsync("""
        SELECT concat('server process ', pid, ' (' || nullif(application_name, '') || ')') FROM pg_locks JOIN pg_stat_activity USING (pid)
        WHERE relation = to_regclass($1) AND database = datid AND datname = current_database() AND granted AND pid <> pg_backend_pid()
        ORDER BY mode = 'AccessShareLock', xact_start LIMIT 1
        """, ct, Quote(table))).FirstOrDefault()?[0];

    public ValueTask DisposeAsync() => _database.DisposeAsync();

    /// <summary>A value as <see cref="InputRowsSql"/> reads it.</summary>
    private static object? InputOf(PostgresColumn column, JsonNode? value, DataType? declared) =>
        column.IsJson && value is not null ? new[] { value } : column.InputOf(value, declared);

    private static string Of(string alias, IEnumerable<string> names) => string.Join(", ", names.Select(name => $"{alias}.{Quote(name)}"));

    /// <summary>A number keeps its trailing zeros. They may change with a column's type, so they count only between partitions.</summary>
    private string KeyMatchSql(SqlKey key) => $"({Of("t", key.Names)}) = ({Of("g", key.Names)})" + string.Concat(
        from name in key.Names
        let same = $"t.{Quote(name)}::text COLLATE \"C\" = g.{Quote(name)}::text"
        where key.IsExact
        select _columns[name].IgnoresSpelling ? $" AND {same}"
            : _columns[name].BaseName is "numeric" or "jsonb"
                ? $" AND ({same} OR (t.{SqlTable.Origin} = {Literal(key.Origin)}) IS NOT FALSE)"
            : "") + key.OriginSql($"t.{SqlTable.Origin}");

    /// <summary>The server reads every <c>null</c> as SQL's NULL, so the value of a JSON column travels inside an array.</summary>
    private string InputRowsSql(IEnumerable<string> names)
    {
        var columns = names.Select(name => (Name: Quote(name), _columns[name].TypeName, _columns[name].IsJson)).ToArray();
        var values = columns.Select(each => each.IsJson ? $"({each.Name} -> 0)::{each.TypeName} AS {each.Name}" : each.Name);
        var fields = columns.Select(each => $"{each.Name} {(each.IsJson ? "jsonb" : each.TypeName)}");
        return $"(SELECT {string.Join(", ", values)} FROM jsonb_to_recordset($1) AS r ({string.Join(", ", fields)})) AS g";
    }

    private string JsonOf(IEnumerable<SqlRow> rows) =>
        JsonSerializer.Serialize(
            rows.Select(row => row.ToDictionary(cell => cell.Key, cell => InputOf(_columns[cell.Key], cell.Value.Value, cell.Value.Type))),
            JsonText.Options);
}
