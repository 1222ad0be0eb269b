using System.Text.Json.Nodes;
using ActorBroker.Registry;
using static ActorBroker.Connect.Tests.Postgres.CaptureHarness;

namespace ActorBroker.Connect.Tests.Postgres;

[Trait(Tier.Name, Tier.Integration)]
public sealed class PostgresTypeTests(PostgresServer server, SharedHarness shared) : IClassFixture<PostgresServer>,
    IClassFixture<SharedHarness>
{
    private const string Types = """
        CREATE DOMAIN cents AS bigint; CREATE DOMAIN price AS cents; CREATE DOMAIN flag AS bool; CREATE DOMAIN document AS jsonb;
        CREATE DOMAIN rate AS numeric(5,2); CREATE DOMAIN list AS int[]; CREATE TYPE mood AS ENUM ('so so');
        CREATE TYPE address AS (city text, zip int); CREATE EXTENSION hstore;
        """;

    private static readonly (string Sql, string Input, string Type, string Json)[] Columns =
    [
        ("int2", "-7", "int16", "-7"),
        ("float4", "0.75", "float32", "0.75"),
        ("float8", "-Infinity", "float64", "'-Infinity'"),
        ("numeric(30,2)", "-12345678901234567890.5", "decimal(30,2)", "-12345678901234567890.50"),
        ("numeric(3,-2)", "1234", "decimal", "1200"),
        ("numeric", "NaN", "decimal", "'NaN'"),
        ("money", "-1234.56", "decimal(19,2)", "-1234.56"),
        ("bytea", @"\x00ff", "bytes", "'AP8='"),
        ("date", "0001-02-03", "date", "'0001-02-03'"),
        ("date", "infinity", "date", "'9999-12-31'"),
        ("time", "24:00", "time", "'24:00:00'"),
        ("timetz", "03:04:05+02", "string", "'03:04:05+02:00'"),
        ("timestamp", "1969-01-02 03:04:05.012", "timestamp", "'1969-01-02T03:04:05.012'"),
        ("timestamptz", "2026-01-02 05:04:05+02", "timestamptz", "'2026-01-02T03:04:05Z'"),
        ("interval", "1 month 2 hours", "string", "'P1MT2H'"),
        ("uuid", "0a000000000000000000000000000001", "uuid", "'0a000000-0000-0000-0000-000000000001'"),
        ("json", "[1,\n2]", "json", "[1,2]"),
        ("hstore", """a=>"x\"y", b=>NULL""", "json", @"{'a':'x\'y','b':null}"),
        ("price", "1250", "int64", "1250"),
        ("flag", "t", "boolean", "true"),
        ("document", """{"a":1}""", "json", "{'a':1}"),
        ("rate[]", "{1.5}", "array<decimal(5,2)>", "[1.50]"),
        ("list", "[0:1]={1,NULL}", "array<int32>", "[1,null]"),
        ("list[]", """{"{1,NULL}",NULL,"{}","{3}"}""", "array<array<int32>>", "[[1,null],null,[],[3]]"),
        ("int[][]", "{{1,2},{3,4}}", "array<array<int32>>", "[[1,2],[3,4]]"),
        ("text[]", """{"NULL","","a,}\"\\"}""", "array<string>", @"['NULL','','a,}\'\\']"),
        ("bool[]", "{}", "array<boolean>", "[]"),
        ("mood[]", "{so so}", "array<string>", "['so so']"),
        ("box[]", "{(1,1),(0,0);(2,2),(0,0)}", "array<string>", "['(1,1),(0,0)','(2,2),(0,0)']"),
        ("address", """("a ""b)",)""", "row<city string, zip int32>", @"{'city':'a \'b)','zip':null}"),
        ("address[]", """{"(,1)"}""", "array<row<city string, zip int32>>", "[{'city':null,'zip':1}]"),
        ("address", "(,)", "row<city string, zip int32>", "{'city':null,'zip':null}"),
        ("char(2)[]", "{a}", "array<string>", "['a ']"),
        ("jsonb[]", """{"null",NULL,"[1]"}""", "array<json>", "[null,null,[1]]"),
        ("timetz[]", "{03:04:05-02:30}", "array<string>", "['03:04:05-02:30']"),
        ("timestamptz[][]", "{{2026-01-02 05:04:05+02}}", "array<array<timestamptz>>", "[['2026-01-02T03:04:05Z']]"),
    ];

    [SkippableTheory]
    [InlineData("avro")]
    [InlineData("protobuf")]
    [InlineData("json-schema")]
    [InlineData("typed-json")]
    public async Task Types_domains_and_arrays_are_mapped_alike_in_snapshots_and_changes(string encoding)
    {
        await using var capture = await CreateAsync(server, shared, $"""
            {Types} CREATE TABLE every (id int PRIMARY KEY, {string.Join(", ", Columns.Select((column, at) => $"c{at} {column.Sql}"))});
            INSERT INTO every VALUES (1, {string.Join(", ", Columns.Select(column => $"'{column.Input}'"))})
            """);
        (await capture.CreateByToolAsync("--tables", "every", "--encoding", encoding, "--set", "format=after")).Ok();
        await capture.ValuesAsync("every", 1);

        await capture.RunAsync("UPDATE every SET id = id");

        foreach (var (json, type) in await capture.ValuesAsync("every", 2))
        {
            Assert.Equal(
                Columns.Select(column => column.Json),
                Columns.Select((_, at) => JsonNode.Parse(json)![$"c{at}"]!.ToJsonString(JsonText.Options).Replace('"', '\'')));
            Assert.Equal(
                encoding == "typed-json" ? null : Columns.Select(column => column.Type),
                type?.Fields.Skip(1).SkipLast(1).Select(field => $"{field.Type}".Replace("?", "", StringComparison.Ordinal)));
        }

        await capture.RunAsync("INSERT INTO every VALUES (2)");
        await new RemedyDriver(shared.Harness, capture.Name).ExpectEqualAsync(2);
    }

    [SkippableFact]
    public async Task Plain_JSON_resolves_domains_and_its_connector_cannot_change_the_encoding()
    {
        await using var capture = await CreateAsync(server, shared, $"""
            {Types} CREATE TABLE items (id price PRIMARY KEY, f flag, d document); INSERT INTO items VALUES (1250, true, '[1]')
            """);

        await capture.StartAsync("tables=items", "format=after");

        Assert.Equal("""{"id":1250,"f":true,"d":[1]}""", (await capture.ValuesAsync("items", 1))[0].Json);
        var refused = await capture.ToolAsync("restart", capture.Name, "--set", "encoding=avro");
        Assert.Contains("is left as it was: the connector has written json", refused.Error, StringComparison.Ordinal);
    }

    [SkippableTheory]
    [InlineData("avro")]
    [InlineData("protobuf")]
    [InlineData("json-schema")]
    public async Task Compatible_alterations_in_a_backlog_become_schema_versions(string encoding)
    {
        await using var capture = await CreateAsync(server, shared, $"""
            {Types} CREATE TABLE items (id int PRIMARY KEY, old text, n int, a address); INSERT INTO items VALUES (1, 'x', 1, '(b,1)')
            """);
        await capture.StartAsync("tables=items", $"encoding={encoding}", "on-schema-change=go-on");
        await capture.ValuesAsync("items", 1);

        await capture.RunAsync(
            "UPDATE items SET n = 2; ALTER TABLE items DROP old, ADD d date, ALTER n TYPE bigint; UPDATE items SET n = 3");
        await capture.ValuesAsync("items", 3);
        await capture.RunAsync("ALTER TYPE address ADD ATTRIBUTE ok bool; UPDATE items SET a.ok = true; DELETE FROM items; TRUNCATE items");

        await capture.ExpectAsync(
            "items",
            "r{id:1,old:x,n:1,a:{city:b,zip:1}}",
            "u{id:1,old:x,n:2,a:{city:b,zip:1}}",
            "u{id:1,n:3,a:{city:b,zip:1},d:null}",
            "u{id:1,n:3,a:{city:b,zip:1,ok:true},d:null}",
            "d{id:1,n:null,a:null,d:null}",
            "tombstone",
            "t");
    }

    [SkippableFact]
    public async Task An_incompatible_alteration_stops_the_connector()
    {
        await using var capture = await CreateAsync(server, shared, Items);
        var connector = await capture.StartAsync("tables=items", "encoding=avro");
        await capture.ValuesAsync("items", 1);

        await capture.RunAsync("ALTER TABLE items ALTER body TYPE int USING 1; UPDATE items SET body = 2");

        Assert.Contains($"subject {capture.Name}.public.items-value", await shared.Harness.ErrorAsync(connector), StringComparison.Ordinal);
    }

    [SkippableFact]
    public async Task A_value_outside_its_type_is_a_null_and_a_masked_dead_letter_until_the_row_is_corrected()
    {
        await using var capture = await CreateAsync(server, shared, """
            CREATE TABLE items (
                id int PRIMARY KEY, d date, n numeric(3,1), a int[], pin int DEFAULT 1234, era date DEFAULT '0044-03-15 BC');
            ALTER TABLE items REPLICA IDENTITY FULL;
            INSERT INTO items VALUES (1, '12000-01-01', 1, NULL), (2, NULL, 'NaN', NULL), (3, NULL, 1, '{{1}}')
            """);
        var connector = await capture.StartAsync("tables=items", "encoding=avro", "mask=pin", "text-columns=items.era");
        var deadLetters = await shared.Harness.ReadAsync($"{capture.Name}-dead-letters", 3);

        await capture.RunAsync("UPDATE items SET n = 2 WHERE id = 2");

        Assert.All(deadLetters, deadLetter => Assert.Equal((null, null), (deadLetter.Key, deadLetter.Value)));
        Assert.Contains(deadLetters[0].Headers, header => header.Value.AsSpan().EndsWith("""items, key {"id":1}"""u8));
        const string Rest = "a:null,pin:***,era:0044-03-15 BC}";
        await capture.ExpectAsync(
            "items", $"r{{id:1,d:null,n:1.0,{Rest}", $"r{{id:2,d:null,n:null,{Rest}", $"r{{id:3,d:null,n:1.0,{Rest}",
            $"u{{id:2,d:null,n:2.0,{Rest}");
        await shared.Harness.StatusAsync(connector, status => status.Lag?.Alarm?.Contains("dead letter", StringComparison.Ordinal) == true);

        await capture.RunAsync("UPDATE items SET d = NULL, a = NULL");
        await capture.ValuesAsync("items", 7);
        (await capture.ToolAsync("snapshot", capture.Name, "items")).Ok();
        await shared.Harness.StatusAsync((await shared.Harness.Catalog.ListAsync())[capture.Name], status => status.Lag is { Alarm: null });
    }
}
