using System.Net;
using System.Runtime.CompilerServices;
using ActorBroker.Connect.Capture;
using ActorBroker.Connect.MySql.Binlog;
using MySqlConnector;
using static ActorBroker.Connect.MySql.MySqlDatabase;

namespace ActorBroker.Connect.MySql;

/// <param name="Type">Its <c>DATA_TYPE</c>.</param>
/// <param name="FullType">Its <c>COLUMN_TYPE</c>.</param>
/// <param name="Problem">Why its changes cannot be read, or null.</param>
internal sealed record CatalogColumn(RowColumn Row, string Type, string FullType, string? Problem)
{
    /// <summary>As SQL, for <see cref="ColumnDeclaration"/>.</summary>
    public string Declaration { get; init; } = "";
}

/// <summary>A table as the server's catalog has it now, and the query that reads its rows.</summary>
/// <param name="Key">The places of the key's columns, in the order of its index.</param>
/// <param name="HasPrimaryKey">False if the key is the first unique index whose columns are NOT NULL, as it is for the server.</param>
internal sealed record CatalogTable(TableName Name, CatalogColumn[] Columns, int[] Key, bool HasPrimaryKey)
{
    /// <summary>That of a column that is declared without one.</summary>
    public string Charset { get; private init; } = "";

    /// <summary>Whether the key's index has its whole columns in ascending order, so that no sort is needed.</summary>
    private bool HasAscendingIndex { get; init; }

    /// <summary>Whether literals compare with the key as its index orders it. Those of an ENUM, for example, do not.</summary>
    public bool IsResumable => HasAscendingIndex && Key.All(place => Columns[place].Type is "tinyint" or "smallint" or "mediumint" or "int"
        or "bigint" or "decimal" or "char" or "varchar" or "binary" or "varbinary" or "date" or "datetime" or "uuid");

    /// <returns>A table without columns if it does not exist.</returns>
    public static async Task<CatalogTable> ReadAsync(MySqlDatabase database, TableName name, CancellationToken ct)
    {
        const string Where = "WHERE TABLE_SCHEMA = ? AND TABLE_NAME = ?";
        var rows = await database.QueryAsync($"""
            SELECT COLUMN_NAME, DATA_TYPE, COLUMN_TYPE, COALESCE(NUMERIC_PRECISION, 0), COALESCE(NUMERIC_SCALE, 0), COLUMN_KEY,
                   CHARACTER_SET_NAME, IS_NULLABLE, EXTRA
            FROM information_schema.COLUMNS {Where} ORDER BY ORDINAL_POSITION
            """, ct, name.Database, name.Table);
        var columns = rows.ConvertAll(row => ColumnOf(name, row));
        var indexes = await database.QueryAsync($"""
            SELECT INDEX_NAME, COLUMN_NAME, SUB_PART IS NULL AND COLLATION = 'A' FROM information_schema.STATISTICS
            {Where} AND NON_UNIQUE = 0 ORDER BY INDEX_NAME <> 'PRIMARY', SEQ_IN_INDEX
            """, ct, name.Database, name.Table);
        var collation =
            await database.QueryAsync($"SELECT TABLE_COLLATION FROM information_schema.TABLES {Where}", ct, name.Database, name.Table);
        int[] key = [.. Enumerable.Range(0, columns.Count).Where(place => columns[place].Row.IsKey)];
        var index = indexes.GroupBy(row => row[0]).FirstOrDefault(parts => parts.Select(PlaceOf).Order().SequenceEqual(key));
        return new(name, [.. columns], index?.Select(PlaceOf).ToArray() ?? key, index?.Key == "PRIMARY")
        {
            HasAscendingIndex = index?.All(row => row[2] == "1") == true,
            Charset = ColumnDeclaration.CharsetOf(collation.FirstOrDefault()?[0]) ?? "",
        };

        int PlaceOf(string?[] part) => columns.FindIndex(column => column.Row.Name == part[1]);
    }

    /// <summary>Gives the columns the numbers that they have in a definition.</summary>
    public TableDefinition Redefine(TableDefinition before, out bool isExpected)
    {
        var table = before.With(Array.ConvertAll(Columns, column => column.Row), out isExpected);
        var names = table.Names.Zip(Columns, (name, column) => name with { Type = column.Type });
        return table with { Names = [.. names], HasPrimaryKey = HasPrimaryKey };
    }

    /// <returns>Null if a snapshot cannot resume after a key.</returns>
    public string[]? ResumeKeyOf(string?[] row) => IsResumable ? Array.ConvertAll(Key, place => row[place]!) : null;

    /// <summary>Streams the rows in key order, in the text that the binlog reader gives.</summary>
    public IAsyncEnumerable<string?[]> RowsAsync(MySqlDatabase database, string[]? after, int? limit, CancellationToken ct) =>
        RowsAsync(database, after, limit, Expression, TextOf, ct);

    /// <summary>The same rows without the conversions of a snapshot.</summary>
    public IAsyncEnumerable<string?[]> OriginalsAsync(MySqlDatabase database, CancellationToken ct) =>
        RowsAsync(database, null, null, ServerValues.Expression, ServerValues.TextOf, ct);

    private async IAsyncEnumerable<string?[]> RowsAsync(
        MySqlDatabase database, string[]? after, int? limit, Func<CatalogColumn, string> expression,
        Func<MySqlDataReader, int, CatalogColumn, string> textOf, [EnumeratorCancellation] CancellationToken ct)
    {
        // The server waits while the connector stores a batch.
        await database.QueryAsync(
            $"SET net_write_timeout = 3600, {(await database.IsMariaDbAsync(ct) ? "max_statement_time" : "max_execution_time")} = 0", ct);
        var order = IsResumable ? $"ORDER BY {string.Join(", ", Key.Select(place => $"t.{Quote(Columns[place].Row.Name)}"))}" : "";
        var where = after is null ? "" : $"WHERE {After(after, 0)}";
        var sql = $"SELECT {string.Join(", ", Columns.Select(expression))} FROM {Name.Sql} t {where} {order}";
        await using var command = await database.CommandAsync(limit is null ? sql : $"{sql} LIMIT {limit}", ct);
        command.CommandTimeout = 0;
        var (reader, isComplete) = (await command.ExecuteReaderAsync(ct), false);
        try
        {
            while (await reader.ReadAsync(ct))
            {
                var row = new string?[Columns.Length];
                for (var i = 0; i < row.Length; i++) row[i] = reader.IsDBNull(i) ? null : textOf(reader, i, Columns[i]);
                yield return row;
            }

            isComplete = true;
        }
        finally
        {
            // Closing a reader would otherwise read the rest of the table.
            if (!isComplete) await database.AbortAsync();
            else await reader.DisposeAsync();
        }
    }

    private static CatalogColumn ColumnOf(TableName table, string?[] row)
    {
        var (name, type, full) = (row[0]!, row[1]!, row[2]!);
        var isUnsigned = full.Contains(" unsigned", StringComparison.Ordinal);
        var format = ColumnFormat.Of(type, isUnsigned, (int)NumberOf(row[3]), (int)NumberOf(row[4]));
        var problem = format is null ? $"has the type {type}, which is not supported"
            : type is "enum" or "set" ? null
            : full.Contains("COMPRESSED", StringComparison.Ordinal) ? "is COMPRESSED (MODIFY it without that word)"
            : full.Contains("/* mariadb-5.3 */", StringComparison.Ordinal)
                ? $"has an old temporal format (SET GLOBAL mysql56_temporal_format = ON; ALTER TABLE {table.Sql} FORCE)"
                : null;
        return new(new(name, format ?? new(ValueKind.Text), row[5] == "PRI"), type, full, problem)
        {
            // EXTRA has AUTO_INCREMENT, and GENERATED for a computed column.
            Declaration = $"{full}{(row[6] is null ? "" : $" CHARSET {row[6]}")}{(row[7] == "YES" ? "" : " NOT")} NULL {row[8]}".TrimEnd(),
        };
    }

    /// <summary>Adding 0 removes ZEROFILL and makes bits a number. A FLOAT is printed with six digits, and exactly as a DOUBLE.</summary>
    private static string Expression(CatalogColumn column) => (Quote(column.Row.Name), column.Row.Format.Kind, column.Type) switch
    {
        (var name, ValueKind.Boolean, _) => $"CASE {name} + 0 WHEN 0 THEN 'f' WHEN 1 THEN 't' END",
        (var name, ValueKind.Int16 or ValueKind.Int32 or ValueKind.Int64 or ValueKind.Decimal, _) => $"CONCAT({name} + 0)",
        (var name, ValueKind.Float or ValueKind.Double, _) => $"{name} * 1e0",
        (var name, ValueKind.Timestamp, _) => $"CONCAT({name}, '+00')",
        (var name, _, "date" or "datetime" or "time" or "uuid" or "enum" or "set") => $"CONVERT({name} USING utf8mb4)",
        (var name, _, "inet4" or "inet6" or "vector") => $"CAST({name} AS BINARY)",
        (var name, _, _) => name,
    };

    private static string TextOf(MySqlDataReader reader, int place, CatalogColumn column) => column.Row.Format.Kind switch
    {
        ValueKind.Float => BinlogValue.TextOf((float)reader.GetDouble(place)),
        ValueKind.Double => BinlogValue.TextOf(reader.GetDouble(place)),
        ValueKind.Bytes => BinlogValue.TextOf(((byte[])reader.GetValue(place)).AsSpan()),
        ValueKind.Text when column.Type is "inet4" or "inet6" => new IPAddress((byte[])reader.GetValue(place)).ToString(),
        _ => reader.GetString(place),
    };

    /// <summary>Compares column by column, because the server uses no index for the comparison of rows.</summary>
    private string After(string[] key, int part)
    {
        var (column, text) = (Columns[Key[part]].Row, key[part]);
        var (name, value) = (Quote(column.Name), column.Format.Kind switch
        {
            ValueKind.Bytes => $"X'{Convert.ToHexString(ValueText.Bytes(text))}'",
            ValueKind.Int16 or ValueKind.Int32 or ValueKind.Int64 or ValueKind.Decimal
                when text.All(each => char.IsAsciiDigit(each) || each is '-' or '.') => text,
            _ => Literal(text),
        });
        return part == Key.Length - 1 ? $"{name} > {value}" : $"({name} > {value} OR ({name} = {value} AND {After(key, part + 1)}))";
    }
}
