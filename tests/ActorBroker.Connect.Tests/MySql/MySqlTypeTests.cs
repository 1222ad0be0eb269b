using System.Text.Json.Nodes;
using ActorBroker.Connect.MySql;
using static ActorBroker.Connect.Tests.MySql.MySqlHarness;

namespace ActorBroker.Connect.Tests.MySql;

[Trait(Tier.Name, Tier.Integration)]
public sealed class MySqlTypeTests(MySqlServers servers, SharedHarness shared) : MySqlTests(servers, shared)
{
    /// <summary>A type, a value in SQL, and its JSON in records. The order mixes the kinds of columns that a table map counts.</summary>
    private static readonly (string Type, string Sql, string Json)[] Common =
    [
        ("year", "2155", "2155"), ("tinyint", "-128", "-128"), ("year", "0", "0"), ("tinyint unsigned", "255", "255"), ("bool", "2", "2"),
        ("bit(1)", "1", "true"), ("smallint unsigned", "65535", "65535"), ("mediumint", "-8388608", "-8388608"),
        ("mediumint unsigned", "16777215", "16777215"), ("int unsigned", "4294967295", "4294967295"), ("int(5) zerofill", "42", "42"),
        ("bigint", "-9223372036854775808", "-9223372036854775808"), ("bigint unsigned", "18446744073709551615", "18446744073709551615"),
        ("bit(13)", "b'1000000000001'", "4097"), ("bit(64)", "~0", "18446744073709551615"),
        ("decimal(65,30)", $"-{new string('9', 35)}.{new string('1', 30)}", $"-{new string('9', 35)}.{new string('1', 30)}"),
        ("decimal(5,5)", "-0.00001", "-0.00001"), ("decimal(10,2) zerofill", "1.5", "1.50"), ("decimal(9,0)", "0", "0"),
        ("float", "1.2345678", "1.2345678"), ("float(7,2)", "0.1", "0.1"),
        ("double", "-1.7976931348623157e308", "-1.7976931348623157E+308"),
        ("date", "'1000-01-01'", "\"1000-01-01\""), ("datetime", "'9999-12-31 23:59:59'", "\"9999-12-31 23:59:59\""),
        ("datetime(1)", "'1582-10-10 01:02:03.4'", "\"1582-10-10 01:02:03.4\""),
        ("datetime(6)", "'1969-12-31 23:59:59.000001'", "\"1969-12-31 23:59:59.000001\""),
        ("timestamp(3) NULL", "'2038-01-19 08:44:07.999'", "\"2038-01-19 03:14:07.999+00\""),
        ("time", "'838:59:59'", "\"838:59:59\""), ("time(2)", "'-00:00:00.01'", "\"-00:00:00.01\""),
        ("time(4)", "'-25:00:01.5'", "\"-25:00:01.5000\""), ("time(6)", "'-838:59:58.999999'", "\"-838:59:58.999999\""),
        ("point", "POINT(1, 2)", "\"\\\\x000000000101000000000000000000f03f0000000000000040\""),
        ("char(100)", "'ä😀  '", "\"ä😀\""), ("varchar(300)", "'a\\0b '", "\"a\\u0000b \""), ("text", "CHAR(0)", "\"\\u0000\""),
        ("binary(4)", "X'0100'", "\"\\\\x01000000\""), ("varbinary(4)", "''", "\"\\\\x\""), ("longblob", "X'ff00'", "\"\\\\xff00\""),
        ("varchar(9) CHARSET latin1", "'€ÿ'", "\"€ÿ\""), ("tinytext CHARSET cp1251", "'Жук'", "\"Жук\""),
        ("varchar(9) CHARSET sjis", "'表ｱa〜'", "\"表ｱa〜\""), ("varchar(9) CHARSET ujis", "'丂あ'", "\"丂あ\""),
        ("char(9) CHARSET utf16", "'😀 '", "\"😀\""), ("mediumtext CHARSET utf32", "'ä'", "\"ä\""),
        ("varchar(9) COLLATE utf8mb4_bin", "'ß'", "\"ß\""),
        ("enum('a,b', 'it''s', 'ü') CHARSET latin1", "'ü'", "\"ü\""), ("enum('a,b', 'x')", "1", "\"a,b\""),
        ("enum('x')", "'invalid'", "\"\""),
        ("set('a','b','c','d','e','f','g','h','ж')", "'ж,a'", "\"a,ж\""), ("set('a')", "''", "\"\""),
        ("set('','a')", "3", "\"a\""), ("set('a','','b')", "7", "\"a,,b\""),
        ("int AS (id % 2 * 0 + 7) VIRTUAL", "DEFAULT", "7"), ("int AS (id * 0 + 8) STORED", "DEFAULT", "8"), ("int INVISIBLE", "-9", "-9"),
    ];

    private static readonly (string Type, string Sql, string Json)[] OfMariaDb =
    [
        ("uuid", "'123e4567-e89b-12d3-a456-426614174000'", "\"123e4567-e89b-12d3-a456-426614174000\""),
        ("uuid", "'123e4567-e89b-72d3-a456-426614174000'", "\"123e4567-e89b-72d3-a456-426614174000\""),
        ("inet6", "'2001:db8::'", "\"2001:db8::\""), ("inet4", "'10.0.0.0'", "\"10.0.0.0\""), ("json", "'{\"a\":1}'", "\"{\\\"a\\\":1}\""),
        ("varchar(9) COLLATE utf8mb4_uca1400_ai_ci", "'ä'", "\"ä\""), ("int", "-1", "-1"), ("text UNIQUE", "NULL", "null"),
    ];

    private static readonly (string Type, string Sql, string Json)[] OfMySql =
    [
        ("vector(1)", "STRING_TO_VECTOR('[1]')", "\"\\\\x0000803f\""), ("varchar(9) CHARSET gb18030", "'中😀'", "\"中😀\""),
        ("json", """'{"b": [true, null, -1, 70000, 1.5, 1e300, 1e-7, 2.0, 18446744073709551615], "a": "\\n😀"}'""",
            """{"a": "\n😀", "b": [true, null, -1, 70000, 1.5, 1e300, 0.0000001, 2.0, 18446744073709551615]}"""),
        ("json", "JSON_ARRAY(1.50, DATE'2026-01-02', TIME'-01:02:03', TIMESTAMP'2026-01-02 03:04:05', X'ff')",
            """[1.50, "2026-01-02", "-01:02:03.000000", "2026-01-02 03:04:05.000000", "base64:type15:/w=="]"""),
        ("json", "JSON_OBJECT('k', REPEAT('x', 70000), 'n', 70000)", $$"""{"k": "{{new string('x', 70000)}}", "n": 70000}"""),
        ("int, ADD INDEX ((id + 1))", "-1", "-1"),
    ];

    [SkippableTheory]
    [MemberData(nameof(Kinds))]
    public async Task Snapshots_and_changes_have_the_same_exact_values(string kind)
    {
        await using var capture = await CreateAsync(kind, "DO 0");
        (string Type, string Sql, string Json)[] columns =
            [.. Common, .. capture.Server.IsMariaDb ? OfMariaDb
                : OfMySql.Where(each => capture.Server.IsRecent || each.Type != "vector(1)")];
        await capture.RunAsync($"""
            CREATE TABLE t (id int PRIMARY KEY);
            ALTER TABLE t {string.Join(", ", columns.Select((column, i) => $"ADD c{i} {column.Type}"))};
            {Insert(1)}
            """);
        await capture.StartAsync();
        await capture.RunAsync($"{Insert(2)}; INSERT INTO t (id) VALUES (3); UPDATE t SET id = 4 WHERE id = 2");

        var changes = await capture.ChangesAsync("t", 6);

        foreach (var row in (JsonNode[])[changes[0]!["after"]!, changes[1]!["after"]!, changes[3]!["before"]!, changes[5]!["after"]!])
        {
            Assert.Equal(columns.Length + 1, row.AsObject().Count);
            Assert.All(columns, (column, i) =>
                Assert.Equal(
                    $"{column.Type}: {JsonNode.Parse(column.Json)?.ToJsonString()}", $"{column.Type}: {row[$"c{i}"]?.ToJsonString()}"));
        }

        await capture.VerifyAsync(3);

        string Insert(int id) => $"""
            SET time_zone = '+05:30'; INSERT INTO t (id, {string.Join(", ", columns.Select((_, i) => $"c{i}"))})
            VALUES ({id}, {string.Join(", ", columns.Select(column => column.Sql))})
            """;
    }

    [SkippableTheory]
    [MemberData(nameof(Kinds))]
    public async Task A_comparison_does_not_repeat_the_wrong_conversions_of_a_snapshot(string kind)
    {
        await using var capture = await CreateAsync(kind, """
            CREATE TABLE t (d double, b bit(2), s timestamp); INSERT INTO t VALUES (0.1234567891, 2, FROM_UNIXTIME(1))
            """);
        await using var session = capture.Database.Open();
        var table = await CatalogTable.ReadAsync(session, new(capture.Name, "t"), default);

        await session.QueryAsync("SET time_zone = '+02:00'", default);
        foreach (var (place, wrong) in new[] { ValueKind.Float, ValueKind.Boolean }.Index())
        {
            table.Columns[place] = table.Columns[place] with { Row = table.Columns[place].Row with { Format = new(wrong) } };
        }

        Assert.Equal(
            "0.12345679||1970-01-01 02:00:01+00", string.Join('|', await table.RowsAsync(session, null, null, default).SingleAsync()));
        Assert.Equal("0.1234567891|2|1970-01-01 00:00:01+00", string.Join('|', await table.OriginalsAsync(session, default).SingleAsync()));
    }

    [SkippableTheory]
    [MemberData(nameof(Kinds))]
    public async Task A_zero_date_is_text_in_json_an_alarm_in_avro_and_null_on_request(string kind)
    {
        const string Table =
            "CREATE TABLE t (id int PRIMARY KEY, d date NOT NULL, s timestamp NULL); INSERT INTO t VALUES (1, '2026-00-00', 0)";
        await using var text = await StartAsync(kind, Table);
        await using var nulls = await StartAsync(kind, Table, "zero-dates=null");
        await using var avro = await StartAsync(kind, Table, "encoding=avro");

        foreach (var each in (MySqlHarness[])[text, nulls]) await each.RunAsync("INSERT INTO t VALUES (2, 0, 0)");

        await text.ExpectAsync(
            "t", @"r{id:1,d:2026-00-00,s:0000-00-00 00:00:00\u002B00}", @"c{id:2,d:0000-00-00,s:0000-00-00 00:00:00\u002B00}");
        await nulls.ExpectAsync("t", "r{id:1,d:null,s:null}", "c{id:2,d:null,s:null}");
        await text.VerifyAsync(2);
        await nulls.VerifyAsync(2);
        await avro.ExpectAlarmAsync("dead letter");
    }

    [SkippableTheory]
    [InlineData(MySqlServers.MariaDb)]
    public async Task An_event_of_several_packets_arrives_whole(string kind)
    {
        await using var capture = await StartAsync(kind, $"{Items} ALTER TABLE items MODIFY body longtext", "mask=body");

        await capture.RunAsync("INSERT INTO items VALUES (2, REPEAT('x', 17000000)), (3, 'c')");

        await capture.ExpectAsync("items", "r{id:1,body:***}", "c{id:2,body:***}", "c{id:3,body:***}");
    }

    [SkippableTheory]
    [MemberData(nameof(Kinds))]
    public async Task Names_are_data_in_every_statement(string kind)
    {
        const string Table = "`a``b'; DROP ?--.ü`";
        await using var capture = await StartAsync(
            kind,
            $"CREATE TABLE {Table} (`k``?@x` varchar(9) PRIMARY KEY, `ä ,` int); INSERT INTO {Table} VALUES ('\\'\\\\', 1), ('?', 2)");

        await capture.RunAsync($"ALTER TABLE {Table} CHANGE `ä ,` `DROP` int; INSERT INTO {Table} VALUES ('x', 3)");

        await capture.VerifyAsync(3);
    }
}
