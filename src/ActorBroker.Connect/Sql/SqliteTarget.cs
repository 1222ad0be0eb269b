using System.Data;
using System.Text.Json.Nodes;
using Microsoft.Data.Sqlite;
using static ActorBroker.Connect.Postgres.Database;

namespace ActorBroker.Connect.Sql;

/// <summary>Columns are made without a type: each holds any value as it comes.</summary>
internal sealed class SqliteTarget(string file) : ISqlTarget
{
    /// <summary>SQLITE_MAX_COLUMN.</summary>
    private const int ColumnsMax = 2000;
    private const int TooBig = 18, Constraint = 19, Mismatch = 20;
    private readonly SqliteConnection _connection = new(new SqliteConnectionStringBuilder { DataSource = file, Pooling = false }.ConnectionString);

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

    public Task BeginAsync(CancellationToken ct) => QueryAsync("BEGIN IMMEDIATE", ct);

    public async Task<string[]?> KeyOfAsync(string table, CancellationToken ct) =>
        await ColumnsAsync(table, ct) is [_, ..] columns ? [.. columns.Where(column => column[1] != "0").Select(column => column[0]!)] : null;

    public Task CreateAsync(string table, IReadOnlyDictionary<string, FieldType> key, CancellationToken ct) =>
        QueryAsync($"CREATE TABLE {Quote(table)} ({Quote(Checked(key.Keys))}, PRIMARY KEY ({Quote(key.Keys)}))", ct);

    public async Task WidenAsync(string table, IReadOnlyDictionary<string, FieldType> columns, CancellationToken ct)
    {
        var present = (await ColumnsAsync(table, ct)).ConvertAll(column => column[0]!);
        foreach (var name in Checked(present.Union(columns.Keys)).Skip(present.Count)) await QueryAsync($"ALTER TABLE {Quote(table)} ADD {Quote(name)}", ct);
    }

    public async Task DeleteAsync(string table, string[] key, IReadOnlyList<JsonObject> keys, CancellationToken ct)
    {
        await using var delete = new SqliteCommand($"DELETE FROM {Quote(table)} WHERE ({Quote(key)}) = ({Places(key)})", _connection);
        foreach (var each in keys) await Bind(delete, key.Select(name => ValueOf(each[name]))).ExecuteNonQueryAsync(ct);
    }

    public async Task UpsertAsync(string table, string[] key, IReadOnlyList<Dictionary<string, JsonNode?>> rows, CancellationToken ct)
    {
        string[] columns = [.. key.Union(rows[0].Keys)];
        await using var update = new SqliteCommand($"UPDATE {Quote(table)} SET ({Quote(columns)}) = ({Places(columns)}) WHERE ({Quote(key)}) = ({Places(key)})", _connection);
        await using var insert = new SqliteCommand($"INSERT INTO {Quote(table)} ({Quote(columns)}) VALUES ({Places(columns)})", _connection);
        foreach (var values in rows.Select(row => Array.ConvertAll(columns, name => ValueOf(row[name]))))
        {
            if (await Bind(update, values).ExecuteNonQueryAsync(ct) == 0) await Bind(insert, values).ExecuteNonQueryAsync(ct);
        }
    }

    public bool IsRefusal(Exception failure) => failure is SqliteException { SqliteErrorCode: TooBig or Constraint or Mismatch };

    public ValueTask DisposeAsync() => _connection.DisposeAsync();

    private static string[] Checked(IEnumerable<string> columns) => columns.ToArray() switch
    {
        { Length: > ColumnsMax } all => throw new DataException($"the table would have {all.Length} columns, and SQLite takes {ColumnsMax}"),
        var all when all.GroupBy(name => name, StringComparer.OrdinalIgnoreCase).FirstOrDefault(same => same.Count() > 1) is { } clash =>
            throw new DataException($"{string.Join(" and ", clash)} are one column to SQLite"),
        var all => all,
    };

    private static string Places(string[] columns) => string.Join(", ", columns.Select((_, place) => $"${place + 1}"));

    private static SqliteCommand Bind(SqliteCommand command, IEnumerable<object> values)
    {
        command.Parameters.Clear();
        foreach (var value in values) command.Parameters.AddWithValue($"${command.Parameters.Count + 1}", value);
        return command;
    }

    private static object ValueOf(JsonNode? value) => FieldTypes.Of(value) switch
    {
        FieldType.Unknown => DBNull.Value,
        FieldType.Boolean => (bool)value!,
        FieldType.Integer => (long)value!,
        FieldType.Number when FieldTypes.ExactDouble(value!) is { } number => number,
        _ => JsonText.TextOf(value)!,
    };

    private Task<List<string?[]>> ColumnsAsync(string table, CancellationToken ct) => QueryAsync("SELECT name, pk FROM pragma_table_info($1)", ct, table);
}
