using System.Data.Common;
using System.Data.SqlTypes;
using ActorBroker.Connect.Capture;
using ActorBroker.Connect.Scan;
using Microsoft.Data.SqlClient;
using Microsoft.SqlServer.TransactSql.ScriptDom;
using Oracle.ManagedDataAccess.Client;
using Oracle.ManagedDataAccess.Types;
using ScanWorker;

namespace ActorBroker.Connect.Tests.Scan;

/// <summary>What can be tested of the template's two drivers without their servers: their real value and parameter types, and SQL Server's
/// grammar.</summary>
public sealed class VendorDriverTests
{
    private const string Digits38 = "12345678901234567890123456789012345678";
    private static readonly ScanEngine Oracle = new DriverEngine(new OracleDriver(), "");
    private static readonly ScanEngine SqlServer = new DriverEngine(new SqlServerDriver(), "");
    private static readonly DateTime Noon = new(2026, 3, 29, 12, 0, 0, DateTimeKind.Unspecified);

    [Theory]
    [InlineData("Decimal", typeof(decimal), Digits38, "decimal")]
    [InlineData("Decimal", typeof(decimal), $"0.{Digits38}", "decimal")]
    [InlineData("Decimal", typeof(decimal), $"-{Digits38}00000000000000000000", "decimal")]
    [InlineData("Decimal", typeof(decimal), "0.0000000000000000000000000000000000000000000000000001", "decimal")]
    [InlineData("Decimal", typeof(decimal), "0", "decimal")]
    [InlineData("Single", typeof(float), "-0.1", "decimal")]
    [InlineData("Double", typeof(double), "1234567890123.45", "decimal")]
    [InlineData("Int64", typeof(long), "-999999999999999999", "int64")]
    public void An_Oracle_number_keeps_every_digit_also_as_a_parameter(string typeName, Type fieldType, string digits, string type)
    {
        var number = new OracleDecimal(digits);

        var (column, text) = Read(Oracle, new(typeName, fieldType, number, () => number.Value));
        var parameter = Bind<OracleParameter>(Oracle, column, text);

        Assert.Equal((type, digits), (NameOf(column), text));
        Assert.Equal((OracleDbType.Decimal, number), (parameter.OracleDbType, (OracleDecimal)parameter.Value));
    }

    [Fact]
    public void Oracle_times_keep_their_time_of_day_and_their_instant()
    {
        var (date, stamp) = (new OracleDate(Noon), new OracleTimeStamp(2026, 3, 29, 12, 0, 0, nanosecond: 123_456_789));
        var (zoned, span) = (new OracleTimeStampTZ(Noon, "+05:30"), new OracleIntervalDS(new TimeSpan(2, 1, 0, 0, 500)));

        Assert.Equal("timestamp 2026-03-29 12:00:00 Date", OracleTrip(new("Date", typeof(DateTime), date, () => date.Value)));
        Assert.Equal(
            "timestamp 2026-03-29 12:00:00.123456 TimeStamp", OracleTrip(new("TimeStamp", typeof(DateTime), stamp, () => stamp.Value)));
        Assert.Equal(
            "timestamptz 2026-03-29 06:30:00+00 TimeStampTZ", OracleTrip(new("TimeStampTZ", typeof(DateTime), zoned, () => zoned.Value)));
        Assert.Equal("49:00:00.5", Read(Oracle, new("IntervalDS", typeof(TimeSpan), span, () => span.Value)).Text);
    }

    [Theory]
    [InlineData($"{Digits38}91", $"{Digits38}91")]
    [InlineData($"-1.{Digits38}9", $"-1{Digits38}9E-39")]
    public void An_Oracle_key_of_40_digits_is_bound_as_text(string digits, string bound)
    {
        var parameter = Bind<OracleParameter>(Oracle, new("id", "Decimal", ScanValues.TypeOf(typeof(decimal))), digits);

        Assert.Equal((OracleDbType.Varchar2, bound), (parameter.OracleDbType, parameter.Value));
    }

    [Theory]
    [InlineData("-05:00", "9999-12-31 23:59:59.999999+00")]
    [InlineData("+05:00", "9999-12-31 18:59:59+00")]
    public void Oracles_end_of_time_is_published(string zone, string text)
    {
        using var reader = new OneValueReader("TimeStampTZ", typeof(DateTime), OracleTimeStampTZ.Null, () => Noon)
        {
            Create = () => new OracleTimeStampTZ(9999, 12, 31, 23, 59, 59, zone),
        };

        Assert.Equal(text, Read(Oracle, reader).Text);
    }

    [Fact]
    public void Oracles_driver_remembers_no_columns()
    {
        var settings = new ConnectorSettings(ConnectHarness.Settings("from=oracle:Data Source=db;User Id=me"), new());
        var drivers = new Dictionary<string, ScanDriver> { ["oracle"] = Oracle.Driver };

        using var connection = ScanEngines.Of(new("shop", "first", settings, null!, TimeProvider.System), drivers).CreateConnection();

        Assert.False(new OracleConnectionStringBuilder(connection.ConnectionString).MetadataPooling);
    }

    [Theory]
    [InlineData("dbo", "it's]")]
    [InlineData("o'ther", "dbo", "orders")]
    public void SQL_Servers_parser_accepts_the_queries_of_the_catalog(params string[] table)
    {
        var driver = SqlServer.Driver;
        var policies = Assert.IsType<IfStatement>(Parse(driver.RowPoliciesQuery(table)!)).ThenStatement;
        var executed = Assert.IsType<ExecutableStringList>(Assert.IsType<ExecuteStatement>(policies).ExecuteSpecification.ExecutableEntity);
        string?[] queries = [driver.ColumnsQuery(table), driver.PrimaryKeyQuery(table), ((StringLiteral)executed.Strings.Single()).Value];

        Assert.All(queries.OfType<string>(), query => Assert.IsType<SelectStatement>(Parse(query)));

        static TSqlStatement Parse(string sql)
        {
            var script = (TSqlScript)new TSql110Parser(initialQuotedIdentifiers: true).Parse(new StringReader(sql), out var errors);
            Assert.Empty(errors.Select(error => $"{sql}: {error.Message}"));
            return Assert.Single(Assert.Single(script.Batches).Statements);
        }
    }

    [Fact]
    public void Other_Oracle_values_get_the_type_of_their_column()
    {
        var (text, bytes) = (new OracleString("ü "), new OracleBinary([0, 255]));

        Assert.Equal("string ü  Char", OracleTrip(new("Char", typeof(string), text, () => text.Value)));
        Assert.Equal(@"bytes \x00ff Raw", OracleTrip(new("Raw", typeof(byte[]), bytes, () => bytes.Value)));
        Assert.Equal("float64 NaN BinaryDouble", OracleTrip(new("BinaryDouble", typeof(double), OracleDecimal.Zero, () => double.NaN)));
    }

    [Fact]
    public void An_Oracle_command_binds_by_name_and_reads_whole_values()
    {
        using var command = new OracleCommand();

        Oracle.Prepare(command);

        Assert.Equal((true, -1, -1), (command.BindByName, command.InitialLONGFetchSize, command.InitialLOBFetchSize));
    }

    [Theory]
    [InlineData(Digits38)]
    [InlineData($"-0.{Digits38}")]
    [InlineData("1.50")]
    public void A_SQL_Server_decimal_keeps_every_digit_also_as_a_parameter(string digits)
    {
        var number = SqlDecimal.Parse(digits);

        var (column, text) = Read(SqlServer, new("decimal", typeof(decimal), number, () => number.Value));

        Assert.Equal((digits, number), (text, (SqlDecimal)Bind<SqlParameter>(SqlServer, column, text).SqlValue));
    }

    [Fact]
    public void SQL_Server_values_get_the_type_of_their_column()
    {
        var (money, coarse, id) = (new SqlMoney(1.5m), new SqlDateTime(Noon.AddMilliseconds(3)), new SqlGuid(Guid.AllBitsSet));
        var (version, broken) = (new SqlBinary([0, 0, 0, 0, 0, 0, 7, 209]), new SqlString("a\uDFFF"));

        Assert.Equal("decimal(19,4) 1.5000 Money", SqlServerTrip(new("money", typeof(decimal), money, () => money.Value)));
        Assert.Equal(
            "timestamp 2026-03-29 12:00:00.003 DateTime", SqlServerTrip(new("datetime", typeof(DateTime), coarse, () => coarse.Value)));
        Assert.Equal($"uuid {id} UniqueIdentifier", SqlServerTrip(new("uniqueidentifier", typeof(Guid), id, () => id.Value)));
        Assert.Equal(@"bytes \x00000000000007d1 Timestamp", SqlServerTrip(new("timestamp", typeof(byte[]), version, () => version.Value)));
        Assert.Equal("string a\uFFFD VarChar", SqlServerTrip(new("varchar", typeof(string), broken, () => broken.Value)));
        Assert.Equal("boolean t Bit", SqlServerTrip(new("bit", typeof(bool), SqlBoolean.True, () => true)));
        Assert.Equal("int16 255 TinyInt", SqlServerTrip(new("tinyint", typeof(byte), SqlByte.MaxValue, () => byte.MaxValue)));
        Assert.Equal("date 0001-01-01 Date", SqlServerTrip(Plain("date", DateTime.MinValue)));
        Assert.Equal("time 23:59:59.999999 Time", SqlServerTrip(Plain("time", TimeOnly.MaxValue.ToTimeSpan())));
        Assert.Equal("timestamp 9999-12-31 23:59:59.999999 DateTime2", SqlServerTrip(Plain("datetime2", DateTime.MaxValue)));
        Assert.Equal(
            "timestamptz 2026-03-29 20:00:00+00 DateTimeOffset",
            SqlServerTrip(Plain("datetimeoffset", new DateTimeOffset(Noon, TimeSpan.FromHours(-8)))));

        static OneValueReader Plain(string typeName, object value) => new(typeName, value.GetType(), value, () => value);
    }

    [Theory]
    [InlineData("sql_variant")]
    [InlineData("shop.sys.geography")]
    public void An_unknown_type_is_not_guessed(string typeName)
    {
        using var reader = new OneValueReader(typeName, typeof(object), 1, () => 1);

        Assert.Null(Assert.Single(SqlServer.ColumnsOf(reader)).Type);
    }

    [Theory]
    [InlineData(null, 1)]
    [InlineData(null, 2)]
    [InlineData("SELECT a.id, b.[x]]y] FROM a JOIN b ON b.id = a.id -- joined", 1)]
    [InlineData("SELECT * FROM a;\n", 2)]
    public void SQL_Servers_parser_accepts_every_statement(string? query, int keyColumns)
    {
        var relation = new Relation("orders", ["dbo", "Order]; DROP TABLE x --"], IsNamed: true, query);
        ScanColumn[] columns = [ScanColumn.Text with { Name = "id" }, ScanColumn.Text with { Name = "x]y" }];
        var source = new SourceTable(1, "", "orders")
        {
            Columns = [.. columns.Select((column, place) => new SourceColumn(column.Name, 1, -1, place < keyColumns, place + 1, 0))],
        };
        var sql = new ScanStatements(SqlServer, new(relation, source, columns, columns[1], columns[0]));
        ScanStatement[] all =
        [
            ScanStatements.Describe(SqlServer.Driver, relation, []), ScanStatements.Describe(SqlServer.Driver, relation, ["id", "x]y"]),
            sql.RangeEnd(null, 10), sql.RangeEnd("a", 10), sql.Range(null, null),
            sql.Range(null, "a"), sql.Range("a", "b"), sql.Range("b", null), sql.OutsideRanges(), sql.CursorMax(), sql.Poll(null),
            sql.Poll("a"), sql.Lookup([.. Enumerable.Repeat(Enumerable.Repeat("k", keyColumns).ToArray(), sql.KeysPerLookup)]),
        ];

        Assert.All(all, statement =>
        {
            // The grammar of SQL Server 2012, the oldest that the driver supports.
            var parser = new TSql110Parser(initialQuotedIdentifiers: true);
            var script = (TSqlScript)parser.Parse(new StringReader(statement.Sql), out var errors);
            Assert.Empty(errors.Select(error => $"{statement.Sql}: {error.Message}"));
            Assert.IsType<SelectStatement>(Assert.Single(Assert.Single(script.Batches).Statements));
            Assert.Equal(
                statement.Arguments.Select((_, index) => $"@p{index}"),
                script.ScriptTokenStream.Where(token => token.TokenType == TSqlTokenType.Variable).Select(token => token.Text));
        });
    }

    private static (ScanColumn Column, string Text) Read(ScanEngine engine, OneValueReader reader)
    {
        var column = Assert.Single(engine.ColumnsOf(reader));
        var text = engine.TextOf(reader, 0, column)!;
        column.Type!.ParseOrKeep(text, out var problem);
        Assert.Null(problem);
        return (column, text);
    }

    private static T Bind<T>(ScanEngine engine, ScanColumn column, string text)
        where T : DbParameter, new()
    {
        var parameter = new T();
        engine.Bind(parameter, column, text);
        return parameter;
    }

    private static string NameOf(ScanColumn column) => $"{column.Type!.Data.OrNull(false)}";

    /// <returns>The published type, the text, and the type of the parameter that the text becomes.</returns>
    private static string OracleTrip(OneValueReader reader)
    {
        var (column, text) = Read(Oracle, reader);
        return $"{NameOf(column)} {text} {Bind<OracleParameter>(Oracle, column, text).OracleDbType}";
    }

    /// <inheritdoc cref="OracleTrip"/>
    private static string SqlServerTrip(OneValueReader reader)
    {
        var (column, text) = Read(SqlServer, reader);
        return $"{NameOf(column)} {text} {Bind<SqlParameter>(SqlServer, column, text).SqlDbType}";
    }
}
