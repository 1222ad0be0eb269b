using System.Text.Json.Nodes;
using ActorBroker.Client;
using ActorBroker.Client.Connectors;
using ActorBroker.Connect.Running;
using ActorBroker.Connect.Search;
using ActorBroker.Connect.Sql;
using ActorBroker.Connect.Tests.Http;
using ActorBroker.Connect.Tests.Search;
using ActorBroker.Log;
using ActorBroker.Messages;

namespace ActorBroker.Connect.Tests.Postgres;

/// <summary>A row that stops matching a filter, or whose route changes, must leave its earlier target.</summary>
[Trait(Tier.Name, Tier.Integration)]
public sealed class MovedRowTests(PostgresServer server, SharedHarness shared) : IClassFixture<PostgresServer>, IClassFixture<SharedHarness>
{
    private const string Open = "filter=st = 'open'";
    private const string Jobs = """
        CREATE TABLE jobs (id int PRIMARY KEY, st text); INSERT INTO jobs VALUES (1, 'open'), (2, 'open'), (3, 'done'), (4, 'open');
        CREATE TABLE log (id int, st text); ALTER TABLE log REPLICA IDENTITY FULL; INSERT INTO log TABLE jobs;
        """;

    private const string Updates = """
        UPDATE jobs SET st = CASE id WHEN 1 THEN 'done' WHEN 3 THEN 'open' END WHERE id <> 2;
        UPDATE log SET st = CASE id WHEN 1 THEN 'done' WHEN 3 THEN 'open' END WHERE id <> 2; DELETE FROM log WHERE id = 4
        """;

    private ConnectHarness Harness => shared.Harness;

    [SkippableFact]
    public async Task Keyed_sinks_follow_the_filter_and_the_route_and_append_only_sinks_get_no_deletes()
    {
        await using var capture = await CreateAsync(Jobs);
        var (name, copy, index) = (capture.Name, await server.CreateAsync(), new SearchModel());
        await using var search = await WebServer.StartAsync(index.Respond);
        await capture.StartAsync("tables=public.*", "encoding=avro");
        await Task.WhenAll(capture.ValuesAsync("jobs", 4), capture.ValuesAsync("log", 4));
        await capture.RunAsync(Updates);
        await capture.ValuesAsync("log", 8);
        var (both, jobs) = ($"topics={name}.public.*", $"topics={name}.public.jobs");
        string[] routes = [$"routes.{name}.public.jobs=jobs_{{field:st}}", $"routes.{name}.public.log=log_{{field:st}}"];

        var statuses = await Task.WhenAll(
            RunAsync($"{name}-filter", "sql", 15, both, $"to={copy.Address}", Open),
            RunAsync($"{name}-route", "sql", 15, [both, $"to=sqlite:{name}.db", "filter=st is not null", "rename.id=n", .. routes]),
            RunAsync($"{name}-search", "opensearch", 7, jobs, $"to={search.Address}", "route=shop", Open),
            RunAsync($"{name}-lake", "lake", 7, jobs, $"to={name}", "interval=0s", Open));

        Assert.All(statuses, status => Assert.Equal(0, status.DeadLetters));
        Assert.Equal(["2", "3"], index.Ids);
        Assert.Equal(Enumerable.Repeat("upsert", 4), (await Batches.ParquetAsync($"{Harness.Folder}/{name}")).Select(row => row["_op"]));
        Assert.Equal(["2,3", "1", "2,3", "1"], await ColumnAsync(name, "n", "jobs_open", "jobs_done", "log_open", "log_done"));
        Assert.Equal([(2, 0), (2, 0)], await VerifyAsync($"{name}-filter"));

        await using var file = new SqliteTarget($"{Harness.Folder}/{name}.db");
        await file.QueryAsync("INSERT INTO jobs_open SELECT n, 'open', _origin FROM jobs_done", default);
        Assert.Equal([(1, 0), (2, 1), (1, 0), (2, 0)], await VerifyAsync($"{name}-route"));
    }

    [SkippableFact]
    public async Task A_source_deletes_a_row_that_stops_matching_and_completes_one_that_starts()
    {
        await using var capture = await CreateAsync($"""
            {Jobs} ALTER TABLE jobs ADD body text; ALTER TABLE jobs ALTER body SET STORAGE EXTERNAL;
            UPDATE jobs SET body = repeat('x', 5000)
            """);
        await capture.StartAsync("tables=jobs,log", "heartbeat=100ms", Open);
        await Task.WhenAll(capture.ValuesAsync("jobs", 3), capture.ValuesAsync("log", 3));

        await capture.RunAsync(Updates);

        await capture.ExpectAsync(
            "log", "r{id:1,st:open}", "r{id:2,st:open}", "r{id:4,st:open}", "d{id:1,st:open}", "c{id:3,st:open}", "d{id:4,st:open}");
        var body = $"body:{new string('x', 5000)}";
        Assert.Equal(
            ["d{id:1}", "tombstone", $"u{{id:3,st:open,{body}}}", "d{id:4}", "tombstone"], (await ChangesAsync(capture, "jobs", 8))[3..]);

        // Only the repeated snapshot shows this change.
        await capture.RunAsync("ALTER TABLE jobs ALTER st TYPE text USING CASE id WHEN 2 THEN 'done' ELSE st END");
        Assert.Contains("d{id:2}", await ChangesAsync(capture, "jobs", 15));
    }

    [SkippableFact]
    public async Task A_source_moves_a_row_to_its_new_topic_or_raises_an_alarm_without_the_old_row()
    {
        await using var capture = await CreateAsync($"{CaptureHarness.Items} ALTER TABLE items REPLICA IDENTITY FULL");
        var connector = await capture.StartAsync("tables=items", "route={topic}.{field:body}", "pick=id", "encoding=protobuf");
        await capture.ValuesAsync("items.a", 1);

        await capture.RunAsync("UPDATE items SET body = 'b'; UPDATE items SET body = 'b'");
        await capture.ExpectAsync("items.b", "u{id:1}", "u{id:1}");
        await capture.ExpectAsync("items.a", "r{id:1}", "d{id:1}", "tombstone");

        // A sink that merges both topics must skip the delete and the tombstone.
        var merged = $"{capture.Name}-merged";
        var settings = Harness.Context(merged, $"topics={capture.Name}.public.items.*", "route=items").Settings;
        var input = new SinkInput(new(Harness.Client), new CommonSettings(settings, merged, isSink: true), decodes: true, keepsRows: true);
        var earlier = await ReadRawAsync($"{capture.Name}.public.items.a", 3);
        var passed = await input.PrepareAsync(earlier, new SinkBatch([], new Dictionary<TopicPartition, Offset>()), default);
        Assert.Equal([earlier[0].Offset], passed.Select(record => record.Offset));

        await capture.RunAsync("ALTER TABLE items REPLICA IDENTITY DEFAULT; UPDATE items SET body = 'c'");
        await Harness.StatusAsync(connector, status => status.Lag?.Alarm?.Contains("IDENTITY FULL", StringComparison.Ordinal) == true);
        (await capture.ToolAsync("snapshot", capture.Name, "public.items")).Ok();
        Assert.Equal("t", (await ChangesAsync(capture, "items.b", 3))[2]);
        await Harness.StatusAsync((await Harness.Catalog.ListAsync())[capture.Name], status => status.Lag is { Alarm: null });
    }

    [Theory]
    [InlineData("stale", "st = open", "d {'st':''}", "", 0)]
    [InlineData("kept", "_op != d and st = open", "d {'st':'open'}", "1", 0)]
    [InlineData("opted", "st = open", "u {'st':'done'}", "1", 0, "keep")]
    [InlineData("inserts", "_op = c", "u {'st':'done'}", "1", 0)]
    [InlineData("toast", "st = open", "u {'st':'__debezium_unavailable_value'}", "1", 0)]
    [InlineData("returns", "st = open", "u {'st':'done'};u {'st':'open','_unchanged':['body']}", "", 1)]
    [InlineData("undecided", "st = open or body = x", "u {'st':'done','_unchanged':['body']}", "1", 1)]
    public async Task Sinks_delete_only_for_the_values_of_a_row_and_reject_what_they_cannot_complete(
        string name, string filter, string changes, string ids, int deadLetters, string moved = "auto")
    {
        var index = new SearchModel();
        await using var search = await WebServer.StartAsync(index.Respond);
        string[] settings = ["topics=items", "route=shop", $"filter={filter}", $"moved-rows={moved}"];
        string[] all = ["c {'st':'open','body':'y'}", .. changes.Split(';')];
        var records = Batches.At(0, [.. all.Select(change => ("""{"id":1}""", Envelope(change[0], change[2..])))]);
        await Harness.Client.Admin.EnsureTopicAsync(new NewTopic("items", 1));
        var common = new CommonSettings(Harness.Context(name, settings).Settings, name, isSink: true);
        await using var sql = new SqlSink(Harness.Context(name, $"to=sqlite:{name}.db"));
        await using var documents = new SearchSink(Harness.Context(name, $"to={search.Address}"));

        foreach (var sink in (SinkConnector[])[sql, documents])
        {
            List<ConsumeResult<byte[], byte[]>> accepted = [];
            var batch = new SinkBatch(accepted, records.Starts) { Route = _ => "shop", MovesRows = common.Transforms.MovesRows };
            var input = new SinkInput(new(Harness.Client), common, decodes: true, sink.KeepsCurrentRows);
            accepted.AddRange(await input.PrepareAsync([.. records.Records], batch, default));
            await sink.OpenAsync(default);
            await sink.WriteAsync(batch, default);
            Assert.Equal(deadLetters, batch.Rejected.Count);
        }

        Assert.Equal((ids, ids), ((await ColumnAsync(name, "id", "shop"))[0], string.Join(',', index.Ids)));

        static string Envelope(char op, string row) =>
            $"{{'op':'{op}','source':{{'connector':'x'}},'{(op == 'd' ? "before" : "after")}':{row}}}".Replace('\'', '"');
    }

    [Theory, InlineData("auto", "1"), InlineData("delete", "")]
    public async Task A_plain_record_deletes_a_row_only_on_request(string moved, string ids)
    {
        var name = $"plain-{moved}";
        var records = Batches.At(0, [("""{"id":1}""", """{"st":"open"}"""), ("""{"id":1}""", """{"st":"done"}""")]);
        var settings = Harness.Context(name, "topics=items", "route=shop", Open, $"moved-rows={moved}").Settings;
        await using var sink = new SqlSink(Harness.Context(name, $"to=sqlite:{name}.db"));
        List<ConsumeResult<byte[], byte[]>> accepted = [];
        var batch = new SinkBatch(accepted, records.Starts) { Route = _ => "shop" };

        var input = new SinkInput(new(Harness.Client), new CommonSettings(settings, name, isSink: true), decodes: true, keepsRows: true);
        accepted.AddRange(await input.PrepareAsync([.. records.Records], batch, default));
        await sink.OpenAsync(default);
        await sink.WriteAsync(batch, default);

        Assert.Equal([ids], await ColumnAsync(name, "id", "shop"));
    }

    [Theory]
    [InlineData("compact", "delete", "open,,open")]
    [InlineData("compact", "auto", "open,,open")]
    [InlineData("compact", "keep", "open,open")]
    [InlineData("delete", "delete", "open,open")]
    public async Task Another_source_writes_a_tombstone_only_to_a_topic_of_rows(string policy, string moved, string expected)
    {
        var name = $"{policy}-{moved}";
        await Harness.Client.Admin.EnsureTopicAsync(
            new NewTopic(name, 1, Configs: new Dictionary<string, string> { ["cleanup.policy"] = policy }));
        await File.WriteAllTextAsync($"{Harness.Folder}/{name}.csv", "id,st\n1,open\n1,done\n2,open\n");

        await Harness.CreateAsync(name, "files", $"from={name}.csv", $"topic={name}", "key=id", Open, $"moved-rows={moved}");

        var records = await Harness.ReadAsync(name, 2);
        Assert.Equal(expected, string.Join(',', records.Select(record => JsonNode.Parse(record.Value ?? "{}")!["st"])));
    }

    private static async Task<string[]> ChangesAsync(CaptureHarness capture, string table, int countMin) =>
        [.. (await capture.ValuesAsync(table, countMin)).Select(value => CaptureHarness.Short(JsonNode.Parse(value.Json)))];

    private async Task<List<ConsumeResult<byte[], byte[]>>> ReadRawAsync(string topic, int count)
    {
        await using var consumer = Harness.Client.CreateConsumer<byte[], byte[]>(new() { IsolationLevel = IsolationLevel.ReadCommitted });
        consumer.Assign([new TopicPartitionStart(new TopicPartition(topic, 0), Start.Earliest)]);
        return await consumer.Take(count).ToListAsync().AsTask().WaitAsync(ConnectHarness.TimeLimit);
    }

    private async Task<ConnectorStatus> RunAsync(string name, string kind, int records, params string[] settings) =>
        await Harness.StatusAsync(
            await Harness.CreateAsync(name, kind, settings), status => status.Records + status.DeadLetters >= records);

    private async Task<List<string>> ColumnAsync(string database, string column, params string[] tables)
    {
        await using var file = new SqliteTarget($"{Harness.Folder}/{database}.db");
        List<string> values = [];
        foreach (var table in tables)
        {
            values.Add((await file.QueryAsync($"SELECT group_concat({column} ORDER BY {column}) FROM {table}", default))[0][0] ?? "");
        }

        return values;
    }

    private async Task<IEnumerable<(long Equal, long Different)>> VerifyAsync(string name)
    {
        using var limit = new CancellationTokenSource(ConnectHarness.TimeLimit);
        return (await Harness.VerifyAsync(name, limit.Token)).Select(result => (result.Equal, result.Different));
    }

    private Task<CaptureHarness> CreateAsync(string sql) => CaptureHarness.CreateAsync(server, shared, sql);
}
