using System.Data.Common;
using ActorBroker.Connect.Capture;
using ActorBroker.Connect.MySql;
using ActorBroker.Registry.Rows;
using MySqlConnector;

namespace ActorBroker.Connect.Scan;

/// <summary>Reads MariaDB and MySQL, including the decimals and the zero dates that .NET's types cannot hold.</summary>
internal sealed class MySqlEngine(ConnectorContext context, string prefix) : ScanEngine(Preset, AddressOf(context, prefix))
{
    private static readonly ScanDriver Preset = new(MySqlConnectorFactory.Instance)
    {
        OpeningQuote = '`',
        ClosingQuote = '`',
        UpperCasesNames = false,
        SkipClause = "LIMIT 1 OFFSET {0}",
    };

    /// <summary>IS NULL would also find a zero date.</summary>
    public override string IsNull => "<=> NULL";

    /// <summary>The driver escapes arguments itself, and learns only from its connection string that backslashes are ordinary. The mode
    /// is then set again, because it may have changed between the two connections.</summary>
    public override async Task PrepareSessionAsync(DbConnection connection, CancellationToken ct)
    {
        await using var command = connection.CreateCommand();
        command.CommandText = "SELECT @@sql_mode LIMIT 1";
        var mode = $"{await command.ExecuteScalarAsync(ct)}";
        if (mode.Contains("NO_BACKSLASH_ESCAPES", StringComparison.Ordinal))
        {
            await connection.CloseAsync();
            connection.ConnectionString = new MySqlConnectionStringBuilder(Address) { NoBackslashEscapes = true }.ConnectionString;
            await connection.OpenAsync(ct);
            command.CommandText = $"SET sql_mode = {MySqlDatabase.Literal(mode)}";
            await command.ExecuteNonQueryAsync(ct);
        }

        command.CommandText = "SET autocommit = 1, sql_select_limit = 18446744073709551615; SET SESSION TRANSACTION READ ONLY";
        await command.ExecuteNonQueryAsync(ct);
    }

    /// <summary>The connection string has the timeout.</summary>
    public override void Prepare(DbCommand command)
    {
    }

    /// <summary>Gives the columns the types of <see cref="Selected"/>.</summary>
    public override Task<ScanColumn[]> AdjustAsync(
        ScanConnection connection, Relation relation, ScanColumn[] columns, ScanLayout layout, Func<string, bool> isText,
        CancellationToken ct) => Task.FromResult(Array.ConvertAll(columns, column => column.TypeName switch
        {
            "FLOAT" => column with { TypeName = "DOUBLE" },
            "TIMESTAMP" => column with { TypeName = "DECIMAL" },
            _ => column,
        }));

    /// <summary>The server writes a FLOAT with only six digits, and a DOUBLE with all.</summary>
    public override string Selected(ScanColumn column, string value) => column.Type!.Data.Kind switch
    {
        DataKind.Float32 => $"{value} + 0e0",
        DataKind.TimestampTz => MySqlInstants.SecondsOf(value),
        _ => value,
    };

    /// <summary>Depending on the SQL mode, an empty literal is NULL, and a literal for a zero date is an error.</summary>
    public override string? SpecialCondition(Comparison comparison, Func<string, string> markerOf)
    {
        var (column, name, sign, text) = comparison;
        return column.Type!.Data.Kind switch
        {
            DataKind.TimestampTz => MySqlInstants.ConditionOf(comparison),
            DataKind.String when text is "" => $"{name} {sign} SPACE(0)",
            DataKind.Bytes when text is @"\x" => $"{name} {sign} X''",
            DataKind.Date or DataKind.Timestamp when ScanValues.ValueOf(text, column.Type) is string =>
                $"{name} + 0 {sign} {string.Concat(text.Where(each => each is (>= '0' and <= '9') or '.'))}",
            _ => null,
        };
    }

    /// <summary>One SQL mode pads a CHAR, which would give its row another key.</summary>
    public override string? TextOf(DbDataReader reader, int ordinal, ScanColumn column)
    {
        if (reader.IsDBNull(ordinal)) return null;
        var kind = column.Type!.Data.Kind;
        if (kind == DataKind.TimestampTz) return MySqlInstants.TextOf(reader.GetDecimal(ordinal));
        if (reader.GetFieldType(ordinal) == typeof(decimal)) return $"{((MySqlDataReader)reader).GetMySqlDecimal(ordinal)}";
        return reader.GetValue(ordinal) switch
        {
            MySqlDateTime time => TextOf(time, kind),
            string text when column.TypeName.StartsWith("CHAR(", StringComparison.Ordinal) => ScanValues.TextOf(text.TrimEnd(' '), kind),
            var value => ScanValues.TextOf(value, kind),
        };
    }

    public override Task<string[]> ColumnNamesAsync(ScanConnection connection, Relation relation, CancellationToken ct) =>
        ReadNamesAsync(connection, $"""
            SELECT COLUMN_NAME FROM information_schema.COLUMNS WHERE {IsAbout(relation)} AND `PRIVILEGES` LIKE '%select%'
            ORDER BY ORDINAL_POSITION
            """, [relation.Parts[^1], relation.Parts[0]], ct);

    public override Task<(string[] Columns, string? Leading)> PrimaryKeyAsync(
        ScanConnection connection, Relation relation, CancellationToken ct) => ReadKeyAsync(connection, $"""
        SELECT COLUMN_NAME FROM information_schema.STATISTICS WHERE {IsAbout(relation)} AND INDEX_NAME = 'PRIMARY' ORDER BY SEQ_IN_INDEX
        """, [relation.Parts[^1], relation.Parts[0]], ct);

    public override Task<List<ListedTable>> ListAsync(ScanConnection connection, CancellationToken ct) => ReadTablesAsync(connection, """
        SELECT TABLE_SCHEMA, TABLE_NAME, DATABASE() FROM information_schema.TABLES
        WHERE TABLE_TYPE IN ('BASE TABLE', 'SYSTEM VERSIONED') AND TABLE_SCHEMA NOT IN ('mysql', 'performance_schema', 'sys')
        """, ct);

    protected override ColumnType? TypeOf(DbDataReader reader, int ordinal, Func<(int Precision, int Scale)> digits) =>
        reader.GetDataTypeName(ordinal) switch
        {
            "DATE" => ScanValues.TypeOf(typeof(DateOnly)),
            "DATETIME" => ScanValues.TypeOf(typeof(DateTime)),
            "TIMESTAMP" => ScanValues.TypeOf(typeof(DateTimeOffset)),
            "JSON" => new ColumnFormat(ValueKind.Json).ToType(),
            "NULL" => ColumnType.Text,
            _ => base.TypeOf(reader, ordinal, digits),
        };

    private static string IsAbout(Relation relation) =>
        $"TABLE_NAME = @p0 AND TABLE_SCHEMA = {(relation.Parts is [_] ? "DATABASE()" : "@p1")}";

    private static string AddressOf(ConnectorContext context, string prefix) =>
        new MySqlConnectionStringBuilder(MySqlDatabase.AddressOf(context, ScanEngines.Setting, prefix))
        {
            AllowZeroDateTime = true,
            ConvertZeroDateTime = false,
            DateTimeKind = MySqlDateTimeKind.Unspecified,
        }.ConnectionString;

    private static string TextOf(MySqlDateTime time, DataKind kind)
    {
        var date = FormattableString.Invariant($"{time.Year:0000}-{time.Month:00}-{time.Day:00}");
        var withinDay = ScanValues.TextOf(new TimeSpan(0, time.Hour, time.Minute, time.Second, 0, time.Microsecond), kind);
        return kind == DataKind.Date ? date : $"{date} {withinDay}";
    }
}
