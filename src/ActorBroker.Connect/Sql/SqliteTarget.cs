using System.Data;
using System.Globalization;
using ActorBroker.Messages;
using ActorBroker.Registry.Rows;
using Microsoft.Data.Sqlite;
using static ActorBroker.Connect.Postgres.Database;

namespace ActorBroker.Connect.Sql;

/// <summary>Writes rows to a SQLite file. A column gets a type only if the records' schema declares one. Columns are never retyped, because
/// a SQLite column can hold a value of any type.</summary>
internal sealed class SqliteTarget(string file) : ISqlTarget
{
    /// <summary>SQLITE_MAX_COLUMN.</summary>
    private const int ColumnsMax = 2000;

    /// <summary>A numeric column keeps only this many digits.</summary>
    private const int DigitsMax = 15;
    private const string Exactly = " COLLATE BINARY";
    private const int Busy = 5, TooBig = 18, Constraint = 19, Mismatch = 20, NotNull = 1299, Unique = 2067;
    private const int BusySeconds = 2;
    private static readonly string[] NumericTypes = ["INT", "REAL", "FLOA", "DOUB", "NUM", "DEC", "BOOL", "DATE", "TIME"];
    private static readonly string[] TextTypes = ["CHAR", "CLOB", "TEXT"];
    private readonly SqliteConnection _connection = new(
        new SqliteConnectionStringBuilder { DataSource = file, Pooling = false }.ConnectionString);

    /// <summary>The prepared table's columns for which an empty text means null.</summary>
    private HashSet<string> _numeric = [];

    /// <summary>Its text columns, which would keep only 15 digits of a double.</summary>
    private HashSet<string> _texts = [];

    /// <summary>Its generated columns, which take no values.</summary>
    private HashSet<string> _generated = [];

    public async Task<List<string?[]>> QueryAsync(string sql, CancellationToken ct, params string[] arguments)
    {
        if (_connection.State == ConnectionState.Closed)
        {
            Directory.CreateDirectory(Path.GetDirectoryName(file)!);
            await _connection.OpenAsync(ct);
            await QueryAsync("PRAGMA journal_mode = WAL; PRAGMA synchronous = FULL", ct);
        }

        await using var command = new SqliteCommand(sql, _connection);
        Bind(command, arguments);
        await using var reader = await command.ExecuteReaderAsync(ct);
        List<string?[]> rows = [];
        while (await reader.ReadAsync(ct)) rows.Add(ValuesOf(reader));
        return rows;
    }

    /// <summary>An open connection would go on writing to a deleted file.</summary>
    public void Revalidate()
    {
        if (!File.Exists(file)) _connection.Close();
    }

    public async Task BeginAsync(IEnumerable<TopicPartition>? partitions, CancellationToken ct)
    {
        if (_connection.State == ConnectionState.Closed) await QueryAsync("SELECT 1", ct);
        await using var begin = new SqliteCommand("BEGIN IMMEDIATE", _connection) { CommandTimeout = BusySeconds };
        await begin.ExecuteNonQueryAsync(ct);
    }

    /// <summary>SQLite refuses a rollback outside a transaction, as after a begin that has failed.</summary>
    public Task RollBackAsync(CancellationToken ct) => QueryAsync("SAVEPOINT opened; ROLLBACK", ct);

    public async Task<TableShape?> DescribeAsync(string table, CancellationToken ct) =>
        TableShape.Of(await ColumnsAsync(table, ct), StringComparer.OrdinalIgnoreCase);

    public Task CreateAsync(string table, IReadOnlyDictionary<string, SqlColumn> key, CancellationToken ct)
    {
        var columns = CheckColumns(key.Keys).Select(name => $"{Quote(name)} {TypeOf(key[name])}, ");
        return QueryAsync($"CREATE TABLE {Quote(table)} ({string.Concat(columns)}PRIMARY KEY ({Quote(key.Keys)}))", ct);
    }

    public async Task PrepareAsync(string table, IReadOnlyDictionary<string, SqlColumn> columns, CancellationToken ct)
    {
        var all = await ColumnsAsync(table, ct);
        var present = all.ToDictionary(column => column[0]!, column => column[3]!.ToUpperInvariant());
        _generated = [.. all.Where(column => column[4] != "0").Select(column => column[0]!)];
        foreach (var name in CheckColumns(present.Keys.Union(columns.Keys)).Skip(present.Count))
        {
            await QueryAsync($"ALTER TABLE {Quote(table)} ADD {Quote(name)} {TypeOf(columns[name])}", ct);
        }

        _numeric = [.. present.Keys.Where(name => NumericTypes.Any(type => present[name].Contains(type, StringComparison.Ordinal)))];
        _texts = [.. present.Keys.Where(name => TextTypes.Any(type => present[name].Contains(type, StringComparison.Ordinal)))];
    }

    public async Task<bool> ContainsAsync(string table, SqlKey key, SqlRow values, CancellationToken ct)
    {
        await using var find = new SqliteCommand($"SELECT 1 FROM {Quote(table)} WHERE {MatchSql(key)}", _connection);
        return await Bind(find, key.Names.Select(name => ValueOf(values, name))).ExecuteScalarAsync(ct) is not null;
    }

    public async Task<string?[]?> SelectAsync(string table, string expressions, SqlKey key, SqlRow values, CancellationToken ct)
    {
        await PrepareAsync(table, new Dictionary<string, SqlColumn>(), ct);
        await using var find = new SqliteCommand($"SELECT {expressions} FROM {Quote(table)} t WHERE {MatchSql(key)}", _connection);
        await using var reader = await Bind(find, key.Names.Select(name => ValueOf(values, name))).ExecuteReaderAsync(ct);
        return await reader.ReadAsync(ct) ? ValuesOf(reader) : null;
    }

    public async Task DeleteAsync(string table, SqlKey key, IReadOnlyList<SqlRow> keys, CancellationToken ct)
    {
        await using var delete = new SqliteCommand($"DELETE FROM {Quote(table)} WHERE {MatchSql(key)}", _connection);
        foreach (var each in keys) await Bind(delete, key.Names.Select(name => ValueOf(each, name))).ExecuteNonQueryAsync(ct);
    }

    public async Task<bool> DeleteMatchAsync(string table, string[] key, SqlRow values, CancellationToken ct)
    {
        string[] names = [.. values.Keys];
        var match = $"SELECT {Quote(key)} FROM {Quote(table)} WHERE ({Quote(names)}) IS ({Placeholders(names, Exactly)}) LIMIT 1";
        await using var delete = new SqliteCommand($"DELETE FROM {Quote(table)} WHERE ({Quote(key)}) = ({match})", _connection);
        return await Bind(delete, names.Select(name => ValueOf(values, name))).ExecuteNonQueryAsync(ct) > 0;
    }

    public async Task UpsertAsync(string table, SqlKey key, IReadOnlyList<SqlRow> rows, CancellationToken ct)
    {
        string[] columns = [.. key.Names.Union(rows[0].Keys.Except(_generated))];
        await using var update = new SqliteCommand(
            $"UPDATE {Quote(table)} SET ({Quote(columns)}) = ({Placeholders(columns)}) WHERE {MatchSql(key)}",
            _connection);
        await using var insert = new SqliteCommand(
            $"INSERT INTO {Quote(table)} ({Quote(columns)}) VALUES ({Placeholders(columns)})", _connection);
        foreach (var values in rows.Select(row => Array.ConvertAll(columns, name => ValueOf(row, name))))
        {
            if (await Bind(update, values).ExecuteNonQueryAsync(ct) == 0) await Bind(insert, values).ExecuteNonQueryAsync(ct);
        }
    }

    public async Task<ITableReader> BeginReadAsync(string table, CancellationToken ct)
    {
        await QueryAsync("BEGIN DEFERRED", ct);
        var columns = await QueryAsync("SELECT name, upper(type), dflt_value FROM pragma_table_xinfo($1)", ct, table);
        return new SqliteTableReader(_connection, table, columns);
    }

    public bool IsRowError(Exception failure, Func<string, bool> isSupplied) => (failure as SqliteException) switch
    {
        // The message ends with "table.column'."
        { SqliteExtendedErrorCode: NotNull } when failure.Message.Split('.', 2) is [_, [.. var column, '\'', '.']] => isSupplied(column),
        var other => other is { SqliteErrorCode: TooBig or Constraint or Mismatch },
    };

    public bool IsDuplicate(Exception failure) => failure is SqliteException { SqliteExtendedErrorCode: Unique };

    public async Task<bool> HasDependentsAsync(string table, CancellationToken ct) => await QueryAsync("""
        SELECT 1 FROM sqlite_schema s LEFT JOIN pragma_foreign_key_list(s.name) k
        WHERE k."table" = $1 COLLATE NOCASE OR (s.type = 'trigger' AND s.tbl_name = $1 COLLATE NOCASE)
        """, ct, table) is not [];

    public bool IsBusy(Exception failure) => failure is SqliteException { SqliteErrorCode: Busy };

    public ValueTask DisposeAsync() => _connection.DisposeAsync();

    private static string[] CheckColumns(IEnumerable<string> columns) => columns.ToArray() switch
    {
        { Length: > ColumnsMax } all =>
            throw new DataException($"the table would have {all.Length} columns, and SQLite takes {ColumnsMax}"),
        var all when all.GroupBy(name => name, StringComparer.OrdinalIgnoreCase).FirstOrDefault(same => same.Count() > 1) is { } clash =>
            throw new DataException($"{string.Join(" and ", clash)} are one column to SQLite"),
        var all => all,
    };

    private static bool IsShort(double number) =>
        double.Parse(number.ToString($"G{DigitsMax}", CultureInfo.InvariantCulture), CultureInfo.InvariantCulture) == number;

    private static string Placeholders(string[] columns, string suffix = "") =>
        string.Join(", ", columns.Select((_, place) => $"${place + 1}{suffix}"));

    /// <summary>Only the first comparison can use an index that has another collation.</summary>
    private static string MatchSql(SqlKey key) => $"({Quote(key.Names)}) = ({Placeholders(key.Names)})"
        + (key.IsExact ? $" AND ({Quote(key.Names)}) = ({Placeholders(key.Names, Exactly)})" : "") + key.OriginSql();

    private static SqliteCommand Bind(SqliteCommand command, IEnumerable<object> values)
    {
        command.Parameters.Clear();
        foreach (var value in values) command.Parameters.AddWithValue($"${command.Parameters.Count + 1}", value);
        return command;
    }

    private static string TypeOf(SqlColumn column) => (column.IsDeclared ? column.Type?.Kind : null) switch
    {
        DataKind.Decimal when column.Type is { Precision: > 0 and <= DigitsMax } type => $"DECIMAL({type.Precision},{type.Scale})",
        null or DataKind.Decimal => "",
        DataKind.Boolean => "BOOLEAN",
        DataKind.Int16 or DataKind.Int32 or DataKind.Int64 => "BIGINT",    // an INTEGER key would refuse any later type
        DataKind.Float32 or DataKind.Float64 => "REAL",
        DataKind.Bytes => "BLOB",
        DataKind.Date => "DATE",
        DataKind.Timestamp or DataKind.TimestampTz => "DATETIME",
        _ => "TEXT",
    };

    private object ValueOf(SqlRow row, string name) => row[name] is not ({ } value, var declared)
        ? DBNull.Value
        : (declared?.Kind, TypeWidening.Infer(value)!.Kind) switch
        {
            (DataKind.Json, _) => value.ToJsonString(JsonText.Options),
            (DataKind.Bytes, _) => Convert.FromBase64String((string)value!),
            (_, DataKind.Boolean) => (bool)value,
            (_, DataKind.Int64) => (long)value,
            (_, DataKind.Decimal) when TypeWidening.ExactDouble(value.ToJsonString()) is { } number
                && (!_texts.Contains(name) || IsShort(number)) => number,
            (_, DataKind.String) when _numeric.Contains(name) && (string?)value == "" => DBNull.Value,
            _ => (object)JsonText.TextOf(value)!,
        };

    /// <summary>A generated column counts as hidden, with 2 or 3.</summary>
    private Task<List<string?[]>> ColumnsAsync(string table, CancellationToken ct) => QueryAsync(
        "SELECT name, pk, type LIKE '%BLOB%' OR type LIKE '%BINARY%', type, hidden FROM pragma_table_xinfo($1) WHERE hidden <> 1",
        ct, table);
}
