using System.Data;
using System.Globalization;
using System.Runtime.CompilerServices;
using ActorBroker.Connect.Rows;
using ActorBroker.Messages;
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
    private const int TooBig = 18, Constraint = 19, Mismatch = 20, NotNull = 1299;
    private static readonly string[] NumericTypes = ["INT", "REAL", "FLOA", "DOUB", "NUM", "DEC", "BOOL", "DATE", "TIME"];
    private readonly SqliteConnection _connection = new(
        new SqliteConnectionStringBuilder { DataSource = file, Pooling = false }.ConnectionString);

    /// <summary>The prepared table's columns for which an empty text means null.</summary>
    private HashSet<string> _numeric = [];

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

    public Task BeginAsync(IEnumerable<TopicPartition>? partitions, CancellationToken ct) => QueryAsync("BEGIN IMMEDIATE", ct);

    public async Task<TableShape?> DescribeAsync(string table, CancellationToken ct) =>
        TableShape.Of(await ColumnsAsync(table, ct), StringComparer.OrdinalIgnoreCase);

    public Task CreateAsync(string table, IReadOnlyDictionary<string, SqlColumn> key, CancellationToken ct)
    {
        var columns = CheckColumns(key.Keys).Select(name => $"{Quote(name)} {TypeOf(key[name])}, ");
        return QueryAsync($"CREATE TABLE {Quote(table)} ({string.Concat(columns)}PRIMARY KEY ({Quote(key.Keys)}))", ct);
    }

    public async Task PrepareAsync(string table, IReadOnlyDictionary<string, SqlColumn> columns, CancellationToken ct)
    {
        var present = (await ColumnsAsync(table, ct)).ToDictionary(column => column[0]!, column => column[3]!.ToUpperInvariant());
        foreach (var name in CheckColumns(present.Keys.Union(columns.Keys)).Skip(present.Count))
        {
            await QueryAsync($"ALTER TABLE {Quote(table)} ADD {Quote(name)} {TypeOf(columns[name])}", ct);
        }

        _numeric = [.. present.Keys.Where(name => NumericTypes.Any(type => present[name].Contains(type, StringComparison.Ordinal)))];
    }

    public async Task<bool> ContainsAsync(string table, SqlKey key, SqlRow values, CancellationToken ct)
    {
        await using var find = new SqliteCommand($"SELECT 1 FROM {Quote(table)} WHERE {MatchSql(key)}", _connection);
        return await Bind(find, key.Names.Select(name => ValueOf(values, name))).ExecuteScalarAsync(ct) is not null;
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
        string[] columns = [.. key.Names.Union(rows[0].Keys)];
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

    public Task BeginReadAsync(string table, CancellationToken ct) => QueryAsync("BEGIN DEFERRED", ct);

    public async IAsyncEnumerable<Dictionary<string, string?>> ScanAsync(string table, [EnumeratorCancellation] CancellationToken ct)
    {
        await using var select = new SqliteCommand($"SELECT * FROM {Quote(table)}", _connection);
        await using var reader = await select.ExecuteReaderAsync(ct);
        while (await reader.ReadAsync(ct)) yield return TextsOf(reader);
    }

    /// <summary>Writes to a temporary table whose columns have the same affinities.</summary>
    public async Task<List<Dictionary<string, string?>>> ConvertAsync(string table, SqlRow[] rows, CancellationToken ct)
    {
        const string Probe = "temp.actorbroker_probe";
        await PrepareAsync(table, new Dictionary<string, SqlColumn>(), ct);
        await QueryAsync($"DROP TABLE IF EXISTS {Probe}; CREATE TABLE {Probe} AS SELECT * FROM main.{Quote(table)} LIMIT 0", ct);
        var present = (await DescribeAsync(table, ct))!.Columns;
        List<Dictionary<string, string?>> converted = [];
        await using var insert = _connection.CreateCommand();
        foreach (var row in rows)
        {
            string[] names = [.. row.Keys.Where(present.Contains)];
            insert.CommandText = names is [] ? "SELECT 1 WHERE 0"
                : $"INSERT INTO {Probe} ({Quote(names)}) VALUES ({Placeholders(names)}) RETURNING {Quote(names)}";
            await using var reader = await Bind(insert, names.Select(name => ValueOf(row, name))).ExecuteReaderAsync(ct);
            await reader.ReadAsync(ct);
            converted.Add(names.Index().ToDictionary(each => each.Item, each => TextOf(reader[each.Index])));
        }

        return converted;
    }

    public bool IsRowError(Exception failure, Func<string, bool> isSupplied) => (failure as SqliteException) switch
    {
        // The message ends with "table.column'."
        { SqliteExtendedErrorCode: NotNull } when failure.Message.Split('.', 2) is [_, [.. var column, '\'', '.']] => isSupplied(column),
        var other => other is { SqliteErrorCode: TooBig or Constraint or Mismatch },
    };

    public ValueTask DisposeAsync() => _connection.DisposeAsync();

    private static string[] CheckColumns(IEnumerable<string> columns) => columns.ToArray() switch
    {
        { Length: > ColumnsMax } all =>
            throw new DataException($"the table would have {all.Length} columns, and SQLite takes {ColumnsMax}"),
        var all when all.GroupBy(name => name, StringComparer.OrdinalIgnoreCase).FirstOrDefault(same => same.Count() > 1) is { } clash =>
            throw new DataException($"{string.Join(" and ", clash)} are one column to SQLite"),
        var all => all,
    };

    private static Dictionary<string, string?> TextsOf(SqliteDataReader reader) =>
        Enumerable.Range(0, reader.FieldCount).ToDictionary(reader.GetName, at => TextOf(reader[at]));

    private static string? TextOf(object value) => value switch
    {
        DBNull => null,
        byte[] bytes => Convert.ToBase64String(bytes),
        _ => Convert.ToString(value, CultureInfo.InvariantCulture),
    };

    private static string Placeholders(string[] columns, string suffix = "") =>
        string.Join(", ", columns.Select((_, place) => $"${place + 1}{suffix}"));

    /// <summary>Only the first comparison can use an index that has another collation.</summary>
    private static string MatchSql(SqlKey key) => $"({Quote(key.Names)}) = ({Placeholders(key.Names)})"
        + (key.IsExact ? $" AND ({Quote(key.Names)}) = ({Placeholders(key.Names, Exactly)})" : "");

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
            (_, DataKind.Decimal) when TypeWidening.ExactDouble(value.ToJsonString()) is { } number => number,
            (_, DataKind.String) when _numeric.Contains(name) && (string?)value == "" => DBNull.Value,
            _ => (object)JsonText.TextOf(value)!,
        };

    private Task<List<string?[]>> ColumnsAsync(string table, CancellationToken ct) =>
        QueryAsync("SELECT name, pk, type LIKE '%BLOB%' OR type LIKE '%BINARY%', type FROM pragma_table_info($1)", ct, table);
}
