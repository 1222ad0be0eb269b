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

    /// <summary>The driver's escaping needs an SQL mode with backslashes. The throttle may pause in the middle of a result.</summary>
    public override async Task PrepareSessionAsync(DbConnection connection, CancellationToken ct)
    {
        await using var command = connection.CreateCommand();
        command.CommandText = "SET time_zone = '+00:00', sql_mode = '', autocommit = 1, sql_select_limit = 18446744073709551615, "
            + "net_write_timeout = 3600; SET SESSION TRANSACTION READ ONLY";
        await command.ExecuteNonQueryAsync(ct);
    }

    /// <summary>The connection string has the timeout.</summary>
    public override void Prepare(DbCommand command)
    {
    }

    /// <summary>The server writes a FLOAT with only six digits, and a DOUBLE with all.</summary>
    public override Task<ScanColumn[]> AdjustAsync(
        ScanConnection connection, Relation relation, ScanColumn[] columns, ScanLayout layout, Func<string, bool> isText,
        CancellationToken ct) => Task.FromResult(Array.ConvertAll(
            columns, column => column.TypeName == "FLOAT" ? column with { TypeName = "DOUBLE", Conversion = " + 0e0" } : column));

    public override string? TextOf(DbDataReader reader, int ordinal, DataKind kind)
    {
        if (reader.IsDBNull(ordinal)) return null;
        if (reader.GetFieldType(ordinal) == typeof(decimal)) return $"{((MySqlDataReader)reader).GetMySqlDecimal(ordinal)}";
        var value = reader.GetValue(ordinal);
        return value is MySqlDateTime time ? TextOf(time, kind) : ScanValues.TextOf(value, kind);
    }

    public override Task<(string[] Columns, string? Leading)> PrimaryKeyAsync(
        ScanConnection connection, Relation relation, CancellationToken ct) => ReadKeyAsync(connection, $"""
        SELECT COLUMN_NAME FROM information_schema.STATISTICS
        WHERE TABLE_NAME = @p0 AND TABLE_SCHEMA = {(relation.Parts is [_] ? "DATABASE()" : "@p1")} AND INDEX_NAME = 'PRIMARY'
        ORDER BY SEQ_IN_INDEX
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
        return kind == DataKind.Date ? date : $"{date} {withinDay}{(kind == DataKind.TimestampTz ? "+00" : "")}";
    }
}
