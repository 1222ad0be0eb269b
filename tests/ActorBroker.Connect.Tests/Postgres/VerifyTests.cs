using ActorBroker.Cli.Tests.Support;
using ActorBroker.Connect.Verification;

namespace ActorBroker.Connect.Tests.Postgres;

[Trait(Tier.Name, Tier.Integration)]
public sealed class VerifyTests(PostgresServer server, TablesHarness shared) : IClassFixture<PostgresServer>, IClassFixture<TablesHarness>
{
    private const string Orders = """
        CREATE TABLE orders (id int PRIMARY KEY, total numeric, note text, at timestamptz, tags text[], pin text);
        INSERT INTO orders SELECT i, i / 4.0, 'n' || i, now(), '{a,b}', 'secret' FROM generate_series(1, 5) i;
        CREATE TABLE log (n int); ALTER TABLE log REPLICA IDENTITY FULL; INSERT INTO log VALUES (1), (1), (2)
        """;

    private ConnectHarness Harness => shared.Harness;

    [SkippableFact]
    public async Task The_command_names_the_keys_in_which_a_topic_and_its_table_differ_from_the_database()
    {
        await using var capture = await CreateAsync(Orders);
        var topic = $"{capture.Name}.public.orders";
        var table = await shared.CreateTableAsync(topic, 2);
        await capture.StartAsync("tables=orders", "encoding=avro", "mask=pin", "rename.note=text");
        Assert.Equal(
            [$"topic {topic} against public.orders: 5 rows equal", $"table {topic} against public.orders: 5 rows equal"],
            LinesOf((await capture.ToolAsync("verify", capture.Name)).Ok()));

        await capture.RunAsync("""
            ALTER PUBLICATION $own SET (publish = ''); DELETE FROM orders WHERE id = 1;
            UPDATE orders SET note = NULL, total = 0 WHERE id = 2;
            INSERT INTO orders VALUES (6); ALTER PUBLICATION $own SET (publish = 'insert, update, delete, truncate')
            """);

        var run = await capture.ToolAsync("verify", table);
        Assert.Equal(
            [
                $"table {topic} against public.orders: 3 rows equal, 3 DIFFERENT",
                """  {"id":1}  not in the source""", """  {"id":2}  differs in total, text""", """  {"id":6}  missing""",
            ],
            LinesOf(run));
        Assert.Equal(1, run.ExitCode);
        var json = (await capture.ToolAsync("verify", capture.Name, "--json", "--keys", "1")).Json[0];
        Assert.Equal((3, 1), (json.GetProperty("different").GetInt32(), json.GetProperty("keys").GetArrayLength()));
        await Eventually.GetAsync(
            () => Harness.Catalog.ListAsync(), all => all.Values.All(each => each.Kind != VerifyJob.Kind), ConnectHarness.TimeLimit);
    }

    [SkippableTheory]
    [InlineData("sqlite")]
    [InlineData("postgres")]
    public async Task Changes_in_flight_are_no_differences(string sink)
    {
        await using var capture = await CreateAsync($"{Orders}; CREATE TABLE stop ()");
        await shared.CreateTableAsync($"{capture.Name}.public.orders", 2);
        await capture.StartAsync("tables=orders,log", "encoding=protobuf");
        await capture.ValuesAsync("log", 3);
        var to = sink == "sqlite" ? $"sqlite:{capture.Name}.db" : capture.Database.Address;
        await Harness.CreateAsync($"{capture.Name}-sink", "sql", $"topics={capture.Name}.*", $"to={to}");
        var writes = capture.RunAsync("""
            DO $$ BEGIN FOR i IN 10..10000 LOOP
                EXIT WHEN EXISTS (SELECT FROM stop); UPDATE orders SET total = i WHERE id = 1; INSERT INTO orders VALUES (i);
                DELETE FROM orders WHERE id = i - 1; UPDATE log SET n = i WHERE n > 1; COMMIT; PERFORM pg_sleep(0.01);
            END LOOP; END $$
            """);

        List<VerifyResult> results = [.. await VerifyAsync(capture.Name), .. await VerifyAsync($"{capture.Name}-sink")];
        await capture.RunAsync("INSERT INTO stop DEFAULT VALUES");
        await writes;

        Assert.Equal(5, results.Count);
        Assert.All(results, result => Assert.True(result is { Different: 0, Equal: >= 2, Error: null }, $"{result}"));
        Assert.Contains(results, result => result.Changing > 0);
    }

    [SkippableFact]
    public async Task A_SQL_sink_is_compared_with_its_topic_in_the_types_of_its_columns()
    {
        var database = await server.CreateAsync("CREATE TABLE prices (id int PRIMARY KEY, price numeric(5,1), code char(4), own text)");
        await Harness.CompactAsync("prices");
        await Harness.ProduceAsync(
            "prices",
            [.. Enumerable.Range(1, 4).Select(id => ($$"""{"id":{{id}}}""", """{"price":1.26,"code":"a"}""")),
                ("""{"id":1}""", """{"code":"b"}"""), ("""{"id":4}""", null)]);
        await Harness.CreateAsync("prices", "sql", "topics=prices", $"to={database.Address}", "retype=off");
        Assert.True(Assert.Single(await VerifyAsync("prices")) is { Equal: 3, Different: 0 });

        await database.RunAsync("UPDATE prices SET own = 'x', price = id WHERE id = 1; UPDATE prices SET id = 9 WHERE id = 2");
        await Harness.ProduceAsync("prices", ("""{"id":5}""", """{"price":"none"}"""));

        Assert.Equal(
            ["id=\"1\" differs in price", "id=\"2\" missing", "id=\"5\" missing", "id=\"9\" not in the source"],
            Assert.Single(await VerifyAsync("prices")).Keys.Select(each => $"{each.Key} {each.Problem}"));
    }

    [SkippableFact]
    public async Task Rows_whose_records_have_expired_are_counted_and_a_dropped_table_fails_the_check()
    {
        await using var capture = await CreateAsync(Orders);
        await capture.StartAsync("tables=public.*", "heartbeat=100ms");
        await capture.ValuesAsync("orders", 5);
        await Harness.Client.Admin.DeleteRecordsAsync(new($"{capture.Name}.public.orders", 0), new(2));
        await capture.RunAsync("DROP TABLE log");
        await Harness.StatusAsync((await Harness.Catalog.ListAsync())[capture.Name], status => status.Lag?.Alarm is not null);

        Assert.Collection(
            await VerifyAsync(capture.Name),
            orders => Assert.Equal((3, 2, 0), (orders.Equal, orders.Expired, orders.Different)),
            log => Assert.StartsWith("public.log was dropped", log.Error, StringComparison.Ordinal));
    }

    [SkippableTheory]
    [InlineData("", "partitions=1")]
    [InlineData("cdc.", "route=cdc.{topic}")]
    public async Task A_table_that_is_gone_after_a_reset_fails_the_check_until_it_returns(string prefix, string setting)
    {
        const string Gone = """CREATE TABLE "go ne" (id int PRIMARY KEY); INSERT INTO "go ne" VALUES """;
        await using var capture = await CreateAsync($"{CaptureHarness.Items} {Gone} (1), (2)");
        await capture.StartAsync("tables=public.*", "heartbeat=100ms", setting);
        await Harness.ReadAsync($"{prefix}{capture.Name}.public.go_20ne", 2);
        await Harness.ReadAsync($"{prefix}{capture.Name}.public.items", 1);
        await capture.RunAsync("DROP TABLE \"go ne\"");

        (await capture.ToolAsync("offsets", capture.Name, "--reset")).Ok();

        var connector = (await Harness.Catalog.ListAsync())[capture.Name];
        await Harness.StatusAsync(
            connector, status => status.Lag?.Alarm?.StartsWith("public.go_20ne was dropped", StringComparison.Ordinal) == true);
        Assert.StartsWith("public.go_20ne was dropped", (await VerifyAsync(capture.Name))[^1].Error, StringComparison.Ordinal);

        await capture.RunAsync($"{Gone} (3)");

        await Harness.StatusAsync(connector, status => status.Lag is { Alarm: null });
        Assert.Equal([(1L, 0L), (1L, 0L)], (await VerifyAsync(capture.Name)).Select(result => (result.Equal, result.Different)));
    }

    [SkippableTheory]
    [InlineData("json", "change")]
    [InlineData("typed-json", "after")]
    [InlineData("avro", "change")]
    [InlineData("protobuf", "change")]
    [InlineData("json-schema", "change")]
    public async Task A_table_and_the_check_tell_the_null_of_JSON_from_that_of_SQL(string encoding, string format)
    {
        await using var capture = await CreateAsync("""
            CREATE TABLE docs (id int PRIMARY KEY, b jsonb, j json); INSERT INTO docs VALUES (1, 'null', ' null'), (2, NULL, NULL)
            """);
        await shared.CreateTableAsync($"{capture.Name}.public.docs", 1);
        await capture.StartAsync("tables=docs", $"encoding={encoding}", $"format={format}", "rename.b=body");
        await capture.ValuesAsync("docs", 2);

        await capture.RunAsync("""
            INSERT INTO docs VALUES (3, 'null', NULL), (4, 'null', NULL), (5, NULL, '"null"'), (6, NULL, NULL);
            ALTER PUBLICATION $own SET (publish = ''); UPDATE docs SET b = NULL WHERE id = 4; UPDATE docs SET j = 'null' WHERE id = 6;
            ALTER PUBLICATION $own SET (publish = 'insert, update, delete, truncate')
            """);

        Assert.Equal(
            ["""{"id":4} differs in body""", """{"id":6} differs in j"""],
            (await VerifyAsync(capture.Name))[^1].Keys.Select(each => $"{each.Key} {each.Problem}"));
    }

    [SkippableFact]
    public async Task A_failing_connector_is_refused_with_its_error()
    {
        await using var capture = await CreateAsync("CREATE TABLE t (id int PRIMARY KEY DEFERRABLE)");
        var error = await Harness.ErrorAsync(await capture.StartAsync("tables=public.*"));

        var run = await capture.ToolAsync("verify", capture.Name);

        Assert.EndsWith("(recreate it as NOT DEFERRABLE), or add public.t to exclude-tables", error, StringComparison.Ordinal);
        Assert.Equal(1, run.ExitCode);
        Assert.Contains($"is failing, so it cannot be verified: {error}", run.Error, StringComparison.Ordinal);
    }

    private static string[] LinesOf(CliRun run) => (run.Output + run.Error).TrimEnd().Split('\n');

    private async Task<List<VerifyResult>> VerifyAsync(string name)
    {
        using var limit = new CancellationTokenSource(ConnectHarness.TimeLimit);
        return await Harness.VerifyAsync(name, limit.Token);
    }

    private async Task<CaptureHarness> CreateAsync(string sql)
    {
        var database = await server.CreateAsync(sql);
        return new(Harness, database, await database.RunAsync("SELECT current_database()"));
    }
}
