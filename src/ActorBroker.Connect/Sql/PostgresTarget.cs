using System.Data;
using System.Text.Json;
using System.Text.Json.Nodes;
using ActorBroker.Connect.Postgres;
using Npgsql;
using static ActorBroker.Connect.Postgres.Database;

namespace ActorBroker.Connect.Sql;

/// <summary>Rows go as one JSON text for each statement; the server makes of it what its columns are, also in tables that somebody else has made.</summary>
internal sealed class PostgresTarget(ConnectorContext context) : ISqlTarget
{
    /// <summary>The comment of a column that gets its type with its first value.</summary>
    private const string OnlyNulls = "no value so far";

    /// <summary>The server's limit, for which dropped columns count, too. Left to find that itself, it takes a statement for each column before.</summary>
    private const int ColumnsMax = 1600;
    public const string Search = "_search";
    private readonly Database _database = new(AddressOf(context, "to"));
    private readonly IReadOnlyList<string> _searched = context.Settings.List("search");
    private readonly string _language = context.Settings.OptionalText("language") ?? "simple";
    private readonly bool _retypes = context.Settings.Flag("retype", byDefault: true);

    public Task<List<string?[]>> QueryAsync(string sql, CancellationToken ct, params string[] arguments) => _database.QueryAsync(sql, ct, arguments);

    /// <summary>A worker that stands still loses the lock after a minute.</summary>
    public Task BeginAsync(CancellationToken ct) => QueryAsync($"""
        BEGIN ISOLATION LEVEL READ COMMITTED; SET LOCAL idle_in_transaction_session_timeout = '1min'; SET LOCAL synchronous_commit = on; SET LOCAL jit = off;
        SET CONSTRAINTS ALL IMMEDIATE; SELECT pg_advisory_xact_lock(hashtext('actorbroker'), hashtext({Literal(context.Name)}))
        """, ct);

    public async Task<string[]?> KeyOfAsync(string table, CancellationToken ct) => await QueryAsync("""
        SELECT attname FROM pg_class c LEFT JOIN pg_constraint ON conrelid = c.oid AND contype = 'p' LEFT JOIN pg_attribute ON attrelid = c.oid AND attnum = ANY (conkey)
        WHERE c.oid = to_regclass($1)
        """, ct, Quote(table)) is [_, ..] rows ? [.. rows.Select(row => row[0]).OfType<string>()] : null;

    public Task CreateAsync(string table, IReadOnlyDictionary<string, FieldType> key, CancellationToken ct) => QueryAsync(
        $"CREATE TABLE {Quote(table)} ({string.Concat(key.Select(column => $"{Quote(column.Key)} {NameOf(_searched.Contains(column.Key) ? FieldType.Text : column.Value)}, "))}PRIMARY KEY ({Quote(key.Keys)}))", ct);

    public async Task WidenAsync(string table, IReadOnlyDictionary<string, FieldType> columns, CancellationToken ct)
    {
        table = Quote(table);
        var present = (await QueryAsync(
            "SELECT attname, format_type(atttypid, atttypmod), col_description(attrelid, attnum) FROM pg_attribute WHERE attrelid = to_regclass($1) AND attnum > 0", ct, table))
            .ToDictionary(row => row[0]!, row => (Type: row[1]!, Comment: row[2]));
        if (present.Keys.Union(columns.Keys).Count() is var count and > ColumnsMax) throw new DataException($"the table would have {count} columns, and PostgreSQL takes {ColumnsMax}");
        foreach (var (name, given) in columns)
        {
            var needed = _searched.Contains(name) ? FieldType.Text : given;
            var isPresent = present.TryGetValue(name, out var column);
            var has = !isPresent || column.Comment == OnlyNulls ? FieldType.Unknown : TypeOf(column.Type);
            var type = FieldTypes.Wider(has, needed);
            if (isPresent && (type == has || (!_retypes && has != FieldType.Unknown))) continue;
            await QueryAsync($"ALTER TABLE {table} {(isPresent ? $"ALTER {Quote(name)} TYPE {NameOf(type)} USING {Quote(name)}::" : $"ADD {Quote(name)} ")}{NameOf(type)}", ct);
            if (has == FieldType.Unknown) await QueryAsync($"COMMENT ON COLUMN {table}.{Quote(name)} IS {(type == has ? Literal(OnlyNulls) : "NULL")}", ct);
        }

        var texts = _searched.Where(name => present.ContainsKey(name) || columns.ContainsKey(name)).Select(name => $"coalesce({Quote(name)}::text, '')").ToArray();
        var words = $"to_tsvector({Literal(_language)}, {string.Join(" || ' ' || ", texts)})";
        if (texts.Length == 0 || present.GetValueOrDefault(Search).Comment == words) return;
        await QueryAsync($"ALTER TABLE {table} DROP IF EXISTS {Search}, ADD {Search} tsvector GENERATED ALWAYS AS ({words}) STORED", ct);
        await QueryAsync($"COMMENT ON COLUMN {table}.{Search} IS {Literal(words)}; CREATE INDEX ON {table} USING gin ({Search})", ct);
    }

    public Task DeleteAsync(string table, string[] key, IReadOnlyList<JsonObject> keys, CancellationToken ct) =>
        QueryAsync($"DELETE FROM {Quote(table)} t USING {Given(table)} WHERE {Same(key)}", ct, JsonSerializer.Serialize(keys, JsonText.Options));

    /// <summary>Not ON CONFLICT: that refuses a row which leaves out an unchanged column that may not be null.</summary>
    public Task UpsertAsync(string table, string[] key, IReadOnlyList<Dictionary<string, JsonNode?>> rows, CancellationToken ct) => QueryAsync($"""
        WITH _given AS (SELECT * FROM {Given(table)}),
             _updated AS (UPDATE {Quote(table)} t SET {string.Join(", ", rows[0].Keys.Except(key).Select(name => $"{Quote(name)} = g.{Quote(name)}"))} FROM _given g WHERE {Same(key)})
        INSERT INTO {Quote(table)} ({Quote(rows[0].Keys)}) OVERRIDING SYSTEM VALUE
        SELECT {Quote(rows[0].Keys)} FROM _given g WHERE NOT EXISTS (SELECT FROM {Quote(table)} t WHERE {Same(key)})
        """, ct, JsonSerializer.Serialize(rows, JsonText.Options));

    /// <summary>Classes 22, 23 and 54: data, constraints, limits.</summary>
    public bool IsRefusal(Exception failure) =>
        failure is PostgresException { SqlState: ['2', '2' or '3', ..] or ['5', '4', ..] or PostgresErrorCodes.DuplicateColumn or "428C9" };

    public ValueTask DisposeAsync() => _database.DisposeAsync();

    private static string Given(string table) => $"jsonb_populate_recordset((SELECT coalesce(t.*) FROM {Quote(table)} t LIMIT 0), $1) g";

    private static string Same(string[] key) => string.Join(" AND ", key.Select(name => $"t.{Quote(name)} = g.{Quote(name)}"));

    private static string NameOf(FieldType type) => type switch
    {
        FieldType.Boolean => "boolean",
        FieldType.Integer => "bigint",
        FieldType.Number => "numeric",
        FieldType.Json => "jsonb",
        FieldType.Text or FieldType.Unknown => "text",
    };

    /// <summary>All others are never changed.</summary>
    private static FieldType TypeOf(string name) => name switch
    {
        "boolean" => FieldType.Boolean,
        "bigint" => FieldType.Integer,
        "numeric" => FieldType.Number,
        _ => FieldType.Text,
    };
}
