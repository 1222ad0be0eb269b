using System.Data;
using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;
using ActorBroker.Connect.Postgres;
using ActorBroker.Registry.Rows;
using Npgsql;
using static ActorBroker.Connect.Postgres.Database;
using static ActorBroker.Connect.Sql.PostgresColumn;

namespace ActorBroker.Connect.Sql;

/// <summary>Creates and evolves PostgreSQL tables. It retypes only columns that it has created, which it marks with a comment.</summary>
internal sealed class PostgresSchema(Database database, ConnectorSettings settings)
{
    public const string Search = "_search";

    /// <summary>The server's limit of columns per table, including dropped columns. It is checked first, because the sink adds columns one
    /// by one and would otherwise run up to 1,600 statements before the server refuses one.</summary>
    private const int ColumnsMax = 1600;
    private readonly IReadOnlyList<string> _searched = settings.List("search");
    private readonly string _language = settings.OptionalText("language") ?? "simple";
    private readonly bool _retypes = settings.Flag("retype", byDefault: true);

    /// <summary>The tables that the open transaction has created, which have no readers yet.</summary>
    private readonly HashSet<string> _created = [];

    /// <summary>The alterations that have been run. One that is needed again has failed, and gets no second transaction of its own.
    /// </summary>
    private readonly HashSet<string> _tried = [];
    private bool _isShared;
    private bool _altersApart;

    /// <param name="isShared">Other tasks may be writing concurrently. Altering a table could then deadlock with them, so it throws
    /// <see cref="ExclusiveAccessException"/> instead.</param>
    public void Begin(bool isShared)
    {
        _isShared = isShared;
        _created.Clear();
    }

    public async Task CreateAsync(string table, IReadOnlyDictionary<string, SqlColumn> key, CancellationToken ct)
    {
        _created.Add(table);
        await AlterAsync(table, $"CREATE TABLE {Quote(table)} ()", ct);
        foreach (var (name, column) in key) await AddAsync(table, name, column, ct);
        await AlterAsync(table, $"ALTER TABLE {Quote(table)} ADD PRIMARY KEY ({Quote(key.Keys)})", ct);
    }

    /// <param name="altersApart">Throw <see cref="TableAlteredException"/> instead of altering a table that may have readers.</param>
    /// <returns>The table's columns afterwards.</returns>
    public async Task<Dictionary<string, PostgresColumn>> PrepareAsync(
        string table, IReadOnlyDictionary<string, SqlColumn> columns, bool altersApart, CancellationToken ct)
    {
        _altersApart = altersApart;
        var (present, isChanged) = (await ColumnsAsync(table, ct), false);
        if (present.Keys.Union(columns.Keys).Count() is var count and > ColumnsMax)
        {
            throw new DataException($"the table would have {count} columns, and PostgreSQL takes {ColumnsMax}");
        }

        // Release 1.0 marked no columns, and widened all of them.
        var isUnmarked = present.GetValueOrDefault(SqlTable.Origin) is { IsManagedBySink: false };
        foreach (var (name, needed) in columns)
        {
            if (!present.TryGetValue(name, out var column)) await AddAsync(table, name, needed, ct);
            else if (await FindWiderTypeAsync(table, name, column, needed, isUnmarked, ct) is { } wider)
            {
                await RetypeAsync(table, name, wider, ct);
            }
            else continue;
            isChanged = true;
        }

        if (isChanged) present = await ColumnsAsync(table, ct);
        await AddFullTextIndexAsync(table, present, ct);
        return present;
    }

    public async Task<Dictionary<string, PostgresColumn>> ColumnsAsync(string table, CancellationToken ct) =>
        (await DescribeAsync(table, ct)).Columns;

    /// <returns>The columns include the dropped ones, which count towards <see cref="ColumnsMax"/>.</returns>
    public async Task<(TableShape? Shape, Dictionary<string, PostgresColumn> Columns)> DescribeAsync(string table, CancellationToken ct)
    {
        var rows = await database.QueryAsync("""
            SELECT attname, (SELECT count(*) FROM pg_constraint WHERE conrelid = attrelid AND contype = 'p' AND attnum = ANY (conkey)),
                (typoutput = 'byteaout'::regproc OR typelem = 'bytea'::regtype OR typtype = 'c')::int, format_type(atttypid, atttypmod),
                CASE typtype WHEN 'd' THEN format_type(typbasetype, typtypmod) ELSE format_type(atttypid, atttypmod) END,
                col_description(attrelid, attnum), typcategory IN ('S', 'V') OR typname IN ('bytea', 'tsvector', 'xml', 'hstore', 'ltree'),
                attgenerated <> '',
                typoutput::text LIKE '%citextout' OR (SELECT NOT collisdeterministic FROM pg_collation c WHERE c.oid = attcollation),
                attnum, attisdropped
            FROM pg_attribute LEFT JOIN pg_type t ON t.oid = atttypid WHERE attrelid = to_regclass($1) AND attnum > 0 ORDER BY attnum
            """, ct, Quote(table));
        var present = rows.FindAll(row => row[10] != "t");
        var numbers = present.ToDictionary(row => row[0]!, row => int.Parse(row[9]!, CultureInfo.InvariantCulture));
        return (TableShape.Of(present, StringComparer.Ordinal) is { } shape ? shape with { Numbers = numbers } : null, rows.ToDictionary(
            row => row[0]!,
            row => new PostgresColumn(row[3]!, row[4]!, row[5], row[6] == "t", row[7] == "t") { IgnoresSpelling = row[8] == "t" }));
    }

    private static string CommentOn(string table, string name) => $"COMMENT ON COLUMN {Quote(table)}.{Quote(name)} IS";

    /// <returns>Null if the column stays as it is.</returns>
    private async Task<DataType?> FindWiderTypeAsync(
        string table, string name, PostgresColumn column, SqlColumn needed, bool isUnmarked, CancellationToken ct)
    {
        var isSearched = _searched.Contains(name);
        if (column.IsUndecided) return isSearched ? null : needed.Type;
        if (column is not { IsGenerated: false, Type: { Kind: not DataKind.Json } has }) return null;
        var wider = TypeWidening.Wider(has, needed.Type)!;
        if (wider == has || !_retypes) return null;
        var isInferable = has.IsNumber() || has.Kind == DataKind.Boolean;
        if (column.IsManagedBySink || (isUnmarked && await IsOfFirstReleaseAsync(table, name, column, ct)))
        {
            if (needed.IsDeclared || needed.Values.Exists(JsonNulls.IsMark)) return wider;
            if (!isInferable || await CanStoreAsync(has, needed.Values, isExact: true, ct)) return null;
            var isNumeric = wider.Kind == DataKind.String && has.IsNumber()
                && await CanStoreAsync(TypeWidening.AnyDecimal, needed.Values, isExact: true, ct);
            return isNumeric ? TypeWidening.AnyDecimal : wider;
        }

        // Unparseable text is an error of that record. A field type that is wider than the column is an error of the table.
        var needsWidening = needed.IsDeclared ? needed.Type!.Kind != DataKind.String : isUnmarked && isInferable;
        var values = needed.Values.Select(value => column.InputOf(value, needed.IsDeclared ? needed.Type : null));
        if (!needsWidening || await CanStoreAsync(has, values, isExact: false, ct)) return null;
        throw new ConnectorException($"column {name} of table {table} is {column.TypeName}, and the records need {NameOf(wider)}. "
            + $"Alter the column, or let the sink do it with {CommentOn(table, name)} '{MarkOf(column.TypeName)}', "
            + "or set retype = off to make such records dead letters in all tables");
    }

    /// <summary>Whether release 1.0 of the sink created the column. That release added <c>_origin</c> by a statement of its own, in the
    /// transaction that created the table or added the first record's fields. The catalog row of <c>ctid</c> still has the transaction and
    /// statement that created the table.</summary>
    private async Task<bool> IsOfFirstReleaseAsync(string table, string name, PostgresColumn column, CancellationToken ct) =>
        column is { Comment: null, TypeName: "boolean" or "bigint" or "numeric" } && await database.QueryAsync($"""
            SELECT FROM pg_attribute a JOIN pg_attribute origin USING (attrelid) JOIN pg_attribute created USING (attrelid)
            WHERE attrelid = to_regclass($1) AND a.attname = $2 AND origin.attname = '{SqlTable.Origin}' AND created.attname = 'ctid'
            AND NOT a.atthasdef AND CASE WHEN origin.xmin = created.xmin THEN NOT origin.cmin = created.cmin ELSE a.xmin = origin.xmin END
            """, ct, Quote(table), name) is [_];

    /// <param name="isExact">Whether the values must also read back unchanged: <c>"007"</c> is not the number 7.</param>
    private async Task<bool> CanStoreAsync(DataType type, IEnumerable<JsonNode?> values, bool isExact, CancellationToken ct)
    {
        await database.QueryAsync("SAVEPOINT probe", ct);
        bool holds;
        try
        {
            holds = await database.QueryAsync($"""
                SELECT count(*) FROM jsonb_array_elements($1) given, jsonb_to_record(jsonb_build_object('v', given)) AS t (v {NameOf(type)})
                WHERE to_jsonb(v) <> given AND to_jsonb(v::text) <> given
                """, ct, JsonSerializer.Serialize(values, JsonText.Options)) is [["0"]] || !isExact;
        }
        catch (PostgresException refused) when (refused.SqlState is ['2', '2', ..] and not PostgresErrorCodes.UntranslatableCharacter)
        {
            holds = false;
        }

        await database.QueryAsync("ROLLBACK TO probe; RELEASE probe", ct);
        return holds;
    }

    private async Task AddAsync(string table, string name, SqlColumn column, CancellationToken ct)
    {
        var type = _searched.Contains(name) ? TypeWidening.Text : column.Type;
        await AlterAsync(table, $"ALTER TABLE {Quote(table)} ADD {Quote(name)} {NameOf(type ?? TypeWidening.Text)}", ct);
        await AlterAsync(table, $"{CommentOn(table, name)} {Literal(type is null ? OnlyNulls : MarkOf(NameOf(type)))}", ct);
    }

    private async Task RetypeAsync(string table, string name, DataType type, CancellationToken ct)
    {
        // The direct cast of a float to numeric drops digits.
        var cast = NameOf(type) == "jsonb" ? $"to_jsonb({Quote(name)})"
            : $"{Quote(name)}{((type.Item ?? type) == TypeWidening.AnyDecimal ? "::text" : "")}::{NameOf(type)}";
        if (_searched.Contains(name)) await DropFullTextIndexAsync(table, await ColumnsAsync(table, ct), ct);
        await AlterAsync(table, $"ALTER TABLE {Quote(table)} ALTER {Quote(name)} TYPE {NameOf(type)} USING {cast}", ct);
        await AlterAsync(table, $"{CommentOn(table, name)} {Literal(MarkOf(NameOf(type)))}", ct);
    }

    private async Task AddFullTextIndexAsync(string table, Dictionary<string, PostgresColumn> present, CancellationToken ct)
    {
        var texts = _searched.Where(present.ContainsKey).Select(name => $"coalesce({Quote(name)}::text, '')").ToArray();
        var words = $"to_tsvector({Literal(_language)}, {string.Join(" || ' ' || ", texts)})";
        if (texts.Length == 0 || present.GetValueOrDefault(Search)?.Comment == words) return;
        await DropFullTextIndexAsync(table, present, ct);
        await AlterAsync(table, $"ALTER TABLE {Quote(table)} ADD {Search} tsvector GENERATED ALWAYS AS ({words}) STORED", ct);
        await AlterAsync(
            table, $"{CommentOn(table, Search)} {Literal(words)}; CREATE INDEX ON {Quote(table)} USING gin ({Search})", ct);
    }

    private async Task DropFullTextIndexAsync(string table, Dictionary<string, PostgresColumn> present, CancellationToken ct)
    {
        if (!present.TryGetValue(Search, out var column)) return;
        if (!column.IsGenerated || column.Comment?.StartsWith("to_tsvector(E'", StringComparison.Ordinal) != true)
        {
            throw new ConnectorException($"table {table} has its own column {Search}: rename it, or remove the setting search");
        }

        await AlterAsync(table, $"ALTER TABLE {Quote(table)} DROP {Search}", ct);
    }

    private async Task AlterAsync(string table, string sql, CancellationToken ct)
    {
        if (_isShared) throw new ExclusiveAccessException();
        if (!_created.Contains(table))
        {
            if (_altersApart && !_tried.Contains(sql)) throw new TableAlteredException();

            // Readers queue behind a request for the exclusive lock, so it must be brief. The first lock hinders neither readers nor
            // writers, and is awaited until the server has cancelled an autovacuum.
            await database.QueryAsync($"""
                SET LOCAL lock_timeout = '1500ms'; LOCK {Quote(table)} IN SHARE UPDATE EXCLUSIVE MODE;
                SET LOCAL lock_timeout = '100ms'; LOCK {Quote(table)} IN ACCESS EXCLUSIVE MODE
                """, ct);
            _tried.Add(sql);
        }

        await database.QueryAsync(sql, ct);
    }
}
