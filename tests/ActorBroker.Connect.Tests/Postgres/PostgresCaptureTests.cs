using System.Text;
using System.Text.Json.Nodes;
using ActorBroker.Client;
using ActorBroker.Connect.Postgres;
using ActorBroker.Samples.Connectors;
using static ActorBroker.Connect.Tests.Postgres.CaptureHarness;

namespace ActorBroker.Connect.Tests.Postgres;

[Trait(Tier.Name, Tier.Integration)]
public sealed class PostgresCaptureTests(PostgresServer server, SharedHarness shared) : IClassFixture<PostgresServer>,
    IClassFixture<SharedHarness>
{
    [SkippableFact]
    public async Task A_pattern_follows_new_and_dropped_tables_and_raises_an_alarm_for_unfit_ones()
    {
        await using var capture = await CreateAsync(server, shared, $"{Items} CREATE TABLE tmp_1 (n int)");
        (await capture.CreateByToolAsync(
            "--tables", "public.*", "--snapshot", "never", "--set", "exclude-tables=tmp_*", "--set", "heartbeat=100ms")).Ok();
        await capture.RunAsync("INSERT INTO items VALUES (2, 'b')");
        await capture.ExpectAsync("items", "c{id:2,body:b}");

        await capture.RunAsync("""
            CREATE TABLE "New" (id int PRIMARY KEY) PARTITION BY LIST (id); CREATE TABLE part PARTITION OF "New" DEFAULT;
            INSERT INTO "New" VALUES (1); CREATE TABLE log AS SELECT 1 AS n; DROP TABLE items
            """);

        await capture.ExpectAsync("New", "r{id:1}");
        var connector = (await shared.Harness.Catalog.ListAsync())[capture.Name];
        await shared.Harness.StatusAsync(
            connector, status => status.Lag?.Alarm?.Contains("log has no primary", StringComparison.Ordinal) == true);
        await capture.RunAsync("UPDATE log SET n = 2; ALTER TABLE log REPLICA IDENTITY FULL");
        await capture.ExpectAsync("log", "r{n:2}");
        await shared.Harness.StatusAsync(connector, status => status.Lag?.Alarm?.Contains("accept that", StringComparison.Ordinal) == true);

        await capture.RunAsync(Items);
        await capture.ExpectAsync("items", "c{id:2,body:b}", "t", "r{id:1,body:a}");
        await shared.Harness.StatusAsync(connector, status => status.Lag is { Alarm: null });
    }

    [SkippableFact]
    public async Task Tables_without_a_primary_key_use_their_replica_identity()
    {
        await using var capture = await CreateAsync(server, shared, """
            CREATE TABLE log (n int); ALTER TABLE log REPLICA IDENTITY FULL; INSERT INTO log VALUES (1), (1), (2);
            CREATE TABLE link (a int NOT NULL UNIQUE, b int); ALTER TABLE link REPLICA IDENTITY USING INDEX link_a_key
            """);
        await capture.StartAsync("tables=link,log", "chunk-rows=2");
        await capture.ValuesAsync("log", 3);

        await capture.RunAsync("DELETE FROM log WHERE n = 2; INSERT INTO link VALUES (1, 1); UPDATE link SET a = 2");
        await capture.ExpectAsync("link", "c{a:1,b:1}", "d{a:1}", "tombstone", "c{a:2,b:1}");
        (await capture.ToolAsync("snapshot", capture.Name, "log")).Ok();

        await capture.ExpectAsync("log", "r{n:1}", "r{n:1}", "r{n:2}", "d{n:2}", "t", "r{n:1}", "r{n:1}");
        Assert.Null((await shared.Harness.ReadAsync($"{capture.Name}.public.log", 1))[0].Key);
        Assert.Contains("no captured table", (await capture.ToolAsync("snapshot", capture.Name, "lgo")).Error, StringComparison.Ordinal);
    }

    [SkippableFact]
    public async Task A_compacted_topic_gets_whole_rows()
    {
        var large = new string('x', 5000);
        await using var capture = await CreateAsync(server, shared, $"{Items} UPDATE items SET body = '{large}'");
        await capture.StartAsync("tables=items");
        await capture.ValuesAsync("items", 1);

        await capture.RunAsync("UPDATE items SET id = id");

        await capture.ExpectAsync("items", $"r{{id:1,body:{large}}}", $"u{{id:1,body:{large}}}");
        var configs = await shared.Harness.Client.Admin.DescribeConfigsAsync($"{capture.Name}.public.items");
        Assert.Equal("compact,delete", configs.Single(entry => entry.Name == "cleanup.policy").Value);
    }

    [SkippableFact]
    public async Task Typed_rows_are_filtered_and_routed_and_a_delete_follows_every_route()
    {
        await using var capture = await CreateAsync(server, shared, $"{Items} INSERT INTO items VALUES (2, 'b'), (3, 'test'), (4, 'a')");
        var connector = await capture.StartAsync(
            "tables=items", "encoding=protobuf", "filter=body != 'test' and id < 4", "route={topic}.{field:body}",
            "pick=id", "rename.id=n");
        await capture.ValuesAsync("items.b", 1);
        await shared.Harness.PauseAsync(connector);

        await capture.RunAsync("DELETE FROM items WHERE id IN (1, 4)");
        await shared.Harness.Catalog.PutAsync(connector);

        await capture.ExpectAsync("items.a", "r{n:1}", "d{n:1}", "tombstone");
        await capture.ExpectAsync("items.b", "r{n:2}", "d{n:1}", "tombstone");
        Assert.Null(await shared.Harness.Client.Admin.FindTopicAsync($"{capture.Name}.public.items.test"));
    }

    [SkippableFact]
    public async Task An_outbox_publishes_committed_events_only()
    {
        await using var capture = await CreateAsync(server, shared, OrderOutbox.Schema);
        (await capture.CreateByToolAsync("--outbox", "sample.outbox", "--set", "outbox-topic=events.{field:aggregatetype}")).Ok();
        await using var database = Npgsql.NpgsqlDataSource.Create($"{capture.Database.Address};GSS Encryption Mode=Disable");

        await OrderOutbox.PlaceAsync(database, "ada", 12.50m, default);
        await capture.RunAsync("BEGIN; INSERT INTO sample.outbox VALUES (DEFAULT, 'order', '0', 'Lost', '{}'); ROLLBACK");
        await capture.RunAsync("INSERT INTO sample.outbox VALUES (DEFAULT, repeat('x', 300), '0', 'Bad', '{}'); TRUNCATE sample.outbox");
        await OrderOutbox.PlaceAsync(database, "bob", 1m, default);

        var events = await shared.Harness.ReadAsync("events.order", 2);
        Assert.Equal(["1 ada", "2 bob"], events.Select(record => $"{record.Key} {JsonNode.Parse(record.Value)!["customer"]}"));
        Assert.Equal(["id", "aggregatetype", "type"], events[0].Headers.Select(header => header.Key));
        Assert.Equal("OrderPlaced"u8.ToArray(), events[0].Headers[2].Value);
        Assert.Single(await shared.Harness.ReadAsync($"{capture.Name}-dead-letters", 1));
    }

    [SkippableFact]
    public async Task The_outbox_sample_prints_its_event()
    {
        var database = await server.CreateAsync();
        using var limit = new CancellationTokenSource(ConnectHarness.TimeLimit);
        await using var output = new StringWriter();

        await OrderOutbox.RunAsync(shared.Harness.Client, $"{database.Address};GSS Encryption Mode=Disable", output, limit.Token);

        Assert.Equal("""outbox.event.order 1 {"order": 1, "total": 12.50, "customer": "ada"}""", output.ToString().Trim());
    }

    /// <summary>Rows change after every batch, and the source restarts.</summary>
    [SkippableFact]
    public async Task An_incremental_snapshot_interleaves_with_changes_and_agrees_with_them()
    {
        const int Count = 24;
        await using var capture = await CreateAsync(server, shared, $"""
            {Items} TRUNCATE items; ALTER TABLE items ADD n int DEFAULT 0;
            INSERT INTO items SELECT i, repeat('x', 3000) FROM generate_series(1, {Count}) i
            """);
        Dictionary<string, string> positions = [];
        Dictionary<int, int> versions = [];
        List<int> read = [];
        var round = 0;

        await RunAsync(() => positions.ContainsKey("changes"));
        await RunAsync(() => read.Count >= Count / 2, "snapshot-request.items=1");
        await RunAsync(() => read.Contains(Count), "snapshot-request.items=1");

        Assert.Equal(Enumerable.Range(1, Count), read);
        Assert.True(versions[1] >= Count / 4, "changes were streamed between the chunks");

        async Task RunAsync(Func<bool> isOver, params string[] more)
        {
            using var limit = new CancellationTokenSource(ConnectHarness.TimeLimit);
            string[] settings = [$"from={capture.Database.Address}", "tables=items", "snapshot=never", "chunk-rows=4", .. more];
            await using var source = new PostgresSource(shared.Harness.Context(capture.Name, settings));
            await foreach (var batch in source.ReadAsync(positions.ToDictionary(), limit.Token))
            {
                foreach (var record in batch.Records) Check(JsonNode.Parse(Encoding.UTF8.GetString(record.Value!))!);
                foreach (var (name, position) in batch.Positions) positions[name] = position!;
                if (isOver()) return;
                if (positions.ContainsKey("changes")) await capture.RunAsync($"UPDATE items SET n = {++round}");
            }
        }

        void Check(JsonNode change)
        {
            var (id, version) = ((int)change["after"]!["id"]!, (int)change["after"]!["n"]!);
            if ($"{change["op"]}" == "u")
            {
                Assert.Equal(versions[id] = versions.GetValueOrDefault(id) + 1, version);
                return;
            }

            Assert.Equal((versions.GetValueOrDefault(id), 3000), (version, $"{change["after"]!["body"]}".Length));
            read.Add(id);
        }
    }

    [SkippableFact]
    public async Task Incremental_snapshot_under_concurrent_writes_never_reverts_a_row()
    {
        await using var capture = await CreateAsync(server, shared, """
            CREATE TABLE items (id int PRIMARY KEY, n int DEFAULT 0); INSERT INTO items SELECT generate_series(1, 20);
            CREATE TABLE stop ()
            """);
        (await capture.CreateByToolAsync("--tables", "items", "--snapshot", "never", "--set", "chunk-rows=1")).Ok();
        var writes = capture.RunAsync("""
            DO $$ BEGIN FOR i IN 1..1500 LOOP
                EXIT WHEN EXISTS (SELECT FROM stop); UPDATE items SET n = n + 1 WHERE id < 20; PERFORM pg_sleep(0.001); COMMIT;
            END LOOP; END $$
            """);

        (await capture.ToolAsync("snapshot", capture.Name, "public.items")).Ok();
        var records = await Eventually.GetAsync(
            () => shared.Harness.ReadAsync($"{capture.Name}.public.items", 1),
            all => all.Exists(record => record.Key == """{"id":20}"""),
            ConnectHarness.TimeLimit);
        await capture.RunAsync("INSERT INTO stop DEFAULT VALUES");
        await writes;

        foreach (var changes in records.GroupBy(record => record.Key, record => JsonNode.Parse(record.Value)!))
        {
            var (updatesBefore, row) = Assert.Single(changes.Index(), each => $"{each.Item["op"]}" == "r");
            Assert.Equal(updatesBefore, (int)row["after"]!["n"]!);
        }
    }
}
