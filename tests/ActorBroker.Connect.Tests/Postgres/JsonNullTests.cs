using System.Text.Json.Nodes;
using ActorBroker.Connect.Tests.Http;
using ActorBroker.Connect.Tests.Search;
using Microsoft.Data.Sqlite;

namespace ActorBroker.Connect.Tests.Postgres;

/// <summary>PostgreSQL's <c>'null'::jsonb</c> is a value, and must not arrive as SQL's NULL.</summary>
[Trait(Tier.Name, Tier.Integration)]
public sealed class JsonNullTests(PostgresServer server, TablesHarness shared) : IClassFixture<PostgresServer>, IClassFixture<TablesHarness>
{
    private const string Tables = """
        CREATE TABLE docs (id int PRIMARY KEY, a jsonb, pin jsonb, dropped jsonb);
        INSERT INTO docs VALUES (1, 'null', 'null', 'null'), (2, NULL, NULL, NULL), (3, '{"x":null}', NULL, NULL);
        CREATE TABLE log (n int, a jsonb); ALTER TABLE log REPLICA IDENTITY FULL;
        INSERT INTO log VALUES (1, NULL), (1, 'null'), (2, 'null'), (2, NULL)
        """;

    /// <summary>The source has renamed <c>a</c> to <c>b</c>.</summary>
    private static readonly string[] SinkRules = ["rename.b=doc/~", "pick=id,n?,b,pin", "mask=pin"];

    private ConnectHarness Harness => shared.Harness;

    [SkippableTheory, InlineData("json"), InlineData("typed-json"), InlineData("avro")]
    public async Task Every_sink_tells_the_two_nulls_apart(string encoding)
    {
        await using var capture = await CreateAsync(Tables);
        var (name, copy, index) = (capture.Name, await server.CreateAsync(), new SearchModel());
        await using var search = await WebServer.StartAsync(index.Respond);
        await using var hook = await WebServer.StartAsync(_ => new(204));
        await capture.StartAsync("tables=public.*", $"encoding={encoding}", "rename.a=b");
        await capture.ValuesAsync("log", 4);
        await capture.RunAsync("DELETE FROM log WHERE (n = 1) = (a IS NOT NULL)");
        await capture.ValuesAsync("log", 6);
        string[] both = [$"topics={name}.public.*", $"routes.{name}.public.docs=docs", $"routes.{name}.public.log=log", .. SinkRules];
        string[] docs = [$"topics={name}.public.docs", "route=shop", .. SinkRules];

        await Task.WhenAll(
            RunSinkAsync($"{name}-pg", "sql", 9, [$"to={copy.Address}", .. both]),
            RunSinkAsync($"{name}-lite", "sql", 9, [$"to=sqlite:{name}.db", .. both]),
            RunSinkAsync($"{name}-parquet", "lake", 3, [$"to={name}-parquet", "interval=0s", .. docs]),
            RunSinkAsync($"{name}-lines", "lake", 9, [$"to={name}-lines", "interval=0s", "format=jsonl", .. both]),
            RunSinkAsync($"{name}-search", "opensearch", 3, [$"to={search.Address}", .. docs]),
            RunSinkAsync($"{name}-hook", "http", 3, [$"to={hook.Address}", .. docs]));

        Assert.Equal(
            "1|null|***\n2||\n3|{\"x\": null}|", await copy.RunAsync("""SELECT id, "doc/~", pin FROM docs ORDER BY id"""));
        Assert.Equal("1|\n2|null", await copy.RunAsync("""SELECT n, "doc/~" FROM log ORDER BY n"""));
        Assert.Equal("1 'null',2 NULL,3 '{\"x\":null}'", Sqlite(name, "id", "docs"));
        Assert.Equal("1 NULL,2 'null'", Sqlite(name, "n", "log"));
        Assert.Equal(
            ["null", null, """{"x":null}"""],
            (await Batches.ParquetAsync(Path.Combine(Harness.Folder, $"{name}-parquet"))).Select(row => row.GetValueOrDefault("doc/~")));
        Assert.Equal(["/doc~1~0", "", ""], JsonNullsInLines(name, "docs"));
        Assert.Equal(["", "/doc~1~0", "/doc~1~0", "", "/_before/doc~1~0", ""], JsonNullsInLines(name, "log"));
        Assert.Equal(["/doc~1~0", "", ""], index.Ids.Select(id => Joined(index[id]["actorbroker"]!["json_nulls"])));
        Assert.Equal(
            ["/after/doc~1~0", "", ""],
            hook.Requests.DistinctBy(each => each.Headers["webhook-id"])
                .Select(each => Uri.UnescapeDataString(each.Headers.GetValueOrDefault("record-json-nulls") ?? "")));

        await copy.RunAsync("""UPDATE docs SET "doc/~" = CASE id WHEN 2 THEN 'null'::jsonb END WHERE id < 3""");
        Assert.Equal(["""id="1" differs in doc/~""", """id="2" differs in doc/~"""], await DifferencesAsync($"{name}-pg"));
    }

    [SkippableTheory, InlineData("typed-json", "off"), InlineData("typed-json", "on"), InlineData("avro", "off")]
    public async Task The_two_nulls_differ_inside_arrays_and_composite_values(string encoding, string flatten)
    {
        await using var capture = await CreateAsync("""
            CREATE TYPE pair AS (n int, j jsonb); CREATE TABLE docs (id int PRIMARY KEY, list jsonb[], p pair);
            INSERT INTO docs SELECT i, ARRAY['null'::jsonb, NULL], (1, 'null')::pair FROM generate_series(1, 3) i
            """);
        await shared.CreateTableAsync($"{capture.Name}.public.docs", 1);
        await capture.StartAsync("tables=docs", $"encoding={encoding}", $"flatten={flatten}");
        await capture.ValuesAsync("docs", 3);

        await capture.RunAsync("""
            ALTER PUBLICATION $own SET (publish = ''); UPDATE docs SET list[2] = 'null' WHERE id = 2;
            UPDATE docs SET p.j = NULL WHERE id = 3; ALTER PUBLICATION $own SET (publish = 'insert, update, delete, truncate')
            """);

        string[] inEachCopy = ["""{"id":2} differs in list""", $$"""{"id":3} differs in {{(flatten == "on" ? "p_j" : "p")}}"""];
        Assert.Equal(inEachCopy.Concat(inEachCopy), await DifferencesAsync(capture.Name));
    }

    private static string Joined(JsonNode? pointers) => string.Join(' ', pointers?.AsArray() ?? []);

    private string[] JsonNullsInLines(string name, string target) =>
    [
        .. Directory.GetFiles(Path.Combine(Harness.Folder, $"{name}-lines", target), "*.jsonl", SearchOption.AllDirectories)
            .Order(StringComparer.Ordinal).SelectMany(File.ReadLines).Select(line => Joined(JsonNode.Parse(line)!["_json_nulls"])),
    ];

    private string? Sqlite(string name, string key, string table)
    {
        using var connection = new SqliteConnection($"Data Source={Path.Combine(Harness.Folder, $"{name}.db")};Pooling=false");
        connection.Open();
        using var query = connection.CreateCommand();
        query.CommandText = $"""SELECT group_concat({key} || ' ' || quote("doc/~"), ',' ORDER BY {key}) FROM {table}""";
        return (string?)query.ExecuteScalar();
    }

    private async Task RunSinkAsync(string name, string kind, int records, string[] settings)
    {
        var status = await Harness.StatusAsync(
            await Harness.CreateAsync(name, kind, settings), status => status.Records + status.DeadLetters >= records);
        Assert.Equal(0, status.DeadLetters);
    }

    private async Task<List<string>> DifferencesAsync(string name)
    {
        using var limit = new CancellationTokenSource(ConnectHarness.TimeLimit);
        var results = await Harness.VerifyAsync(name, limit.Token);
        return [.. results.SelectMany(result => result.Keys, (_, key) => $"{key.Key} {key.Problem}")];
    }

    private async Task<CaptureHarness> CreateAsync(string sql)
    {
        var database = await server.CreateAsync(sql);
        return new(Harness, database, await database.RunAsync("SELECT current_database()"));
    }
}
