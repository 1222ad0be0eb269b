using System.Collections.Concurrent;
using ActorBroker.Client;
using ActorBroker.Client.Connectors;
using ActorBroker.Connect.Running;
using ActorBroker.Connect.Sql;

namespace ActorBroker.Connect.Tests.Running;

[Trait(Tier.Name, Tier.Integration)]
public sealed class SinkRunTests(SharedHarness shared) : IClassFixture<SharedHarness>
{
    private ConnectHarness Harness => shared.Harness;

    [Fact]
    public async Task Tasks_spread_over_workers_and_write_each_record_once_when_their_count_changes()
    {
        await using var harness = await ConnectHarness.StartAsync(options => options with { Worker = "first" });
        await harness.Client.Admin.EnsureTopicAsync(new NewTopic("items", 8));
        var connector = await harness.CreateAsync("lake", "lake", Settings(1));
        await WriteAsync(0, "first");

        await using (ConnectWorker.Start(harness.System, harness.Options with { Worker = "second" }))
        {
            connector = await harness.Catalog.PutAsync(connector with { Settings = ConnectHarness.Settings(Settings(7)) });
            await WriteAsync(1, "first, second");
            connector = await harness.Catalog.PutAsync(connector with { Settings = ConnectHarness.Settings(Settings(3)) });
        }

        await WriteAsync(2, "first");
        Assert.Equal(Enumerable.Range(0, 150), (await Batches.ParquetAsync(harness.Folder)).Select(row => (int)(long)row["n"]).Order());
        Assert.Equal(["lake"], (await harness.Catalog.ReadStatusesAsync()).Keys);

        static string[] Settings(int tasks) => ["topics=items", "to=.", "interval=0s", $"tasks={tasks}"];

        async Task WriteAsync(int round, string workers)
        {
            await harness.ProduceAsync("items", [.. Enumerable.Range(round * 50, 50).Select(n => SinkDriver.Row(n, $$"""{"n":{{n}}}"""))]);
            await Eventually.GetAsync(
                () => Batches.ParquetAsync(harness.Folder), rows => rows.Count >= (round + 1) * 50, ConnectHarness.TimeLimit);
            await harness.StatusAsync(
                connector, status => status is { State: ConnectorState.Running, Lag.Amount: 0 } && status.Worker == workers);
        }
    }

    [Fact]
    public async Task Task_of_a_previous_count_can_store_nothing()
    {
        using var meter = new ConnectorMeter();
        await using ConnectorTransactions old = Log(new(1, 2)), successor = Log(new(0, 3));
        await old.TakeOverAsync((_, _) => { }, default);
        await old.CommitAsync([], [], new() { ["tasks"] = "2" }, 0, default);

        await successor.TakeOverAsync((_, _) => { }, default);
        await successor.FenceOtherTasksAsync(default);

        await Assert.ThrowsAnyAsync<BrokerException>(
            () => old.CommitAsync([], [], new() { ["at"] = "1" }, 0, default));

        ConnectorTransactions Log(ConnectorTask task) => new(
            new(Harness.Client, Harness.Catalog, Harness.Options, meter), new("fenced", "sql", ConnectHarness.Settings()),
            new(Harness.Context("fenced", "topics=none").Settings, "fenced", isSink: true), _ => { }, task);
    }

    [Fact]
    public async Task Status_is_that_of_the_worst_task()
    {
        var (connector, running) =
            (new ConnectorDescription("parts", "sql", ConnectHarness.Settings()), new ConnectorStatus("", "a", ConnectorState.Running));

        await ReportAsync("parts", running);
        await Harness.StatusAsync(connector, status => status.State == ConnectorState.Starting);
        await ReportAsync("parts.1", running with { State = ConnectorState.Failing, Error = "disk full" });
        Assert.Equal("disk full", await Harness.ErrorAsync(connector));

        Task ReportAsync(string key, ConnectorStatus status) =>
            Harness.Catalog.Statuses.WriteAsync(key, Harness.Catalog.RecordOf(key, status with { Tasks = 2 }).Value, default);
    }

    [Fact]
    public async Task Idle_sink_notices_a_dropped_table()
    {
        await Harness.ProduceAsync("idle", ("a", "{}"));
        var connector = await Harness.CreateAsync("idle", "sql", "topics=idle", "to=sqlite:idle.db");
        await Harness.StatusAsync(connector, status => status.Records == 1);

        await QueryAsync("idle", "DROP TABLE idle");

        Assert.Contains("--reset", await Harness.ErrorAsync(connector));
    }

    [Fact]
    public async Task Unknown_schema_keeps_the_records_and_rejecting_all_raises_an_alarm()
    {
        await Harness.ProduceAsync("foreign", [.. Enumerable.Repeat<(string?, string?)>(("a", "\0\0\0\0*data"), 100)]);
        string[] settings = ["topics=foreign", "to=sqlite:foreign.db"];

        Assert.Contains("schema 42", await Harness.ErrorAsync(await Harness.CreateAsync("foreign", "sql", settings)));
        var skipping = await Harness.CreateAsync("foreign", "sql", [.. settings, "unknown-schemas=dead-letter"]);
        await Harness.StatusAsync(skipping, status => status.Lag?.Alarm?.Contains("all rejected", StringComparison.Ordinal) == true);
    }

    [Fact]
    public async Task Custom_sink_gets_the_bytes_of_records_that_cannot_be_decoded()
    {
        ConcurrentQueue<byte[]> values = [];
        await using var harness = await ConnectHarness.StartAsync(options => options.WithKind("bytes", _ => new BytesSink(values)));
        await harness.ProduceAsync("items", ("\0\0\0\0*key", "\0\0\0\0*data"));

        await harness.StatusAsync(await harness.CreateAsync("bytes", "bytes", "topics=items"), status => status.Records == 1);

        Assert.Equal("\0\0\0\0*data"u8.ToArray(), values.First());
    }

    [Fact]
    public async Task Typed_records_are_filtered_renamed_and_routed_and_a_tombstone_reaches_every_target()
    {
        await Harness.CompactAsync("sales");
        await Harness.ProduceAsync("sales", Sale(1, "de"), Sale(2, "fr"), Sale(3, "fr"), Sale(4, "us"), SinkDriver.Row(2, null));

        var connector = await Harness.CreateAsync(
            "sales", "sql", "topics=sales", "to=sqlite:sales.db", "route=sales-{field:v}", "filter=v in (de, fr)", "rename.v=land");

        await Harness.StatusAsync(connector, status => status.Records == 5);
        Assert.Equal(["1de", "3fr"], await QueryAsync("sales", "SELECT id || land FROM sales_de UNION SELECT id || land FROM sales_fr"));
        Assert.Empty(await QueryAsync("sales", "SELECT name FROM sqlite_schema WHERE name = 'sales_us'"));

        static (string?, string?) Sale(int id, string country) => SinkDriver.Typed(id, "string", $"\"{country}\"");
    }

    [Fact]
    public async Task Lake_with_offsets_of_release_1_0_keeps_the_types_of_its_earlier_files()
    {
        await Harness.ProduceAsync("old", ("a", "{}"), ("b", """{"price":0.5}"""));

        // Lineage is the ID of the connector's stored offsets, which changes when they are reset.
        var connector =
            new ConnectorDescription("old", "lake", ConnectHarness.Settings("topics=old", "to=lake", "interval=0s")) { Lineage = "1" };
        await Harness.Catalog.PositionsOf(connector).WriteAsync("old-0", "1", default);

        await Harness.StatusAsync(await Harness.Catalog.PutAsync(connector), status => status.Records == 1);

        var row = Assert.Single(await Batches.ParquetAsync($"{Harness.Folder}/lake"));
        Assert.Equal((typeof(double), typeof(long)), (row["price"].GetType(), row["_timestamp"].GetType()));
    }

    private async Task<IEnumerable<string>> QueryAsync(string name, string sql)
    {
        await using var file = new SqliteTarget($"{Harness.Folder}/{name}.db");
        return (await file.QueryAsync(sql, default)).Select(row => row[0]!);
    }

    private sealed class BytesSink(ConcurrentQueue<byte[]> values) : SinkConnector
    {
        public override Task WriteAsync(SinkBatch batch, CancellationToken ct)
        {
            foreach (var record in batch.Records) values.Enqueue(record.Value);
            return Task.CompletedTask;
        }
    }
}
