using ActorBroker.Client;
using ActorBroker.Client.Connectors;
using ActorBroker.Objects;
using Microsoft.Data.Sqlite;

namespace ActorBroker.Connect.Tests.Buckets;

/// <summary>Tests connectors, cluster links (connectors that mirror another cluster's topics) and delayed records after <c>cluster
/// restore</c>.</summary>
public sealed class ConnectorRestoreTests : IAsyncLifetime, IDisposable
{
    private readonly TemporaryFolder _folder = new();
    private readonly TemporaryFolder _files = new();
    private ObjectStoreHarness _harness = null!;

    private string Database => Path.Combine(_files.Path, "shop.db");

    public Task InitializeAsync() => Task.FromResult(_harness = new(new(_folder.Path)));

    public async Task DisposeAsync() => await _harness.DisposeAsync();

    public void Dispose()
    {
        _folder.Dispose();
        _files.Dispose();
    }

    [Fact]
    [Trait(Tier.Name, Tier.Integration)]
    public async Task Sink_that_was_ahead_of_the_uploads_and_a_link_come_back_paused_and_skip_nothing()
    {
        await using var primary = await ConnectHarness.StartAsync();
        await primary.ProduceAsync("linked", (null, "a"));
        var lost = await _harness.StartAsync();
        await _harness.RunAsync(lost, $"topics create orders --partitions 1 {ObjectStoreHarness.Tiered}");
        await using (var old = new ConnectHarness(lost.Bootstrap))
        await using (StartWorker(old))
        {
            await old.ProduceAsync("orders", ("1", """{"item":"kept"}"""));
            await _harness.UploadedAsync("orders", 0, 1);
            await _harness.RunAsync(lost, "topics alter orders --config remote.log.upload.interval.ms=3600000");
            await old.ProduceAsync("orders", ("2", """{"item":"not uploaded"}"""));
            await old.CreateAsync("copy", "sql", "topics=orders", $"to=sqlite:{Database}");
            await old.CreateAsync("standby", "link", $"from={primary.Node.Bootstrap}", "interval=100ms");
            await old.Catalog.PutAsync(new("shop", "postgres", ConnectHarness.Settings("tables=*")) { Goal = ConnectorGoal.Pause });
            await _harness.SnapshotsHaveAsync(lost, "\"orders-0\":\"2\"", "Following", "postgres", "\"Name\":\"linked\"", "positions.copy");
        }

        await _harness.StopAllAsync();
        var node = await _harness.StartAsync();
        var report = (await _harness.RunAsync(node, "cluster restore URL --force")).Error;

        Assert.Contains(
            $"sql connector copy is paused. After `actorbroker connect resume copy --bootstrap {node.Bootstrap}`, it repeats", report);
        Assert.Matches("postgres connector shop is paused.*with a truncate event", report);
        Assert.DoesNotContain("may be missing", report);
        await using var restored = new ConnectHarness(node.Bootstrap);
        await using var worker = StartWorker(restored);
        var connectors = await restored.Catalog.ListAsync();
        Assert.Equal(["copy Pause", "shop Pause", "standby Pause"], connectors.Values.Select(each => $"{each.Name} {each.Goal}").Order());
        await restored.ProduceAsync("orders", ("3", """{"item":"new"}"""));
        await primary.ProduceAsync("linked", (null, "b"));
        await _harness.RunAsync(node, "connect resume copy");
        await _harness.RunAsync(node, "connect resume standby");
        await Eventually.GetAsync(ItemsAsync, items => items == "kept,new,not uploaded", ConnectHarness.TimeLimit);
        Assert.Equal(["a", "b"], (await restored.ReadAsync("linked", 2)).Select(record => record.Value));
    }

    [Fact]
    [Trait(Tier.Name, Tier.Integration)]
    public async Task Connectors_of_a_backup_come_back_paused_and_neither_repeat_nor_skip_records()
    {
        var (backup, lines) = (Path.Combine(_folder.Path, "backup"), Path.Combine(_files.Path, "orders.jsonl"));
        await using var source = await BrokerNode.StartAsync();
        await using var target = await BrokerNode.StartAsync();
        await File.WriteAllTextAsync(lines, "{\"item\":\"a\"}\n");
        await using (var old = new ConnectHarness(source.Bootstrap))
        await using (StartWorker(old))
        {
            await old.CreateAsync("tail", "files", $"from={lines}", "topic=orders");
            await old.ReadAsync("orders", 1);
            var sink = await old.CreateAsync("copy", "sql", "topics=orders", $"to=sqlite:{Database}");
            await old.Catalog.PutAsync(new("shop", "postgres", ConnectHarness.Settings("tables=*")) { Goal = ConnectorGoal.Pause });
            await Eventually.TrueAsync(
                async () => (await old.Catalog.ReadPositionsAsync(sink)).ContainsKey("orders-0"), ConnectHarness.TimeLimit);
            await _harness.RunAsync(source, $"backup {backup}");
        }

        await using var restored = new ConnectHarness(target.Bootstrap);
        await restored.Catalog.PutAsync(new("own", "http", ConnectHarness.Settings("topics=x")) { Goal = ConnectorGoal.Pause });
        var report = (await _harness.RunAsync(target, $"restore {backup}")).Error;

        Assert.Matches("postgres connector shop is paused.*takes a new snapshot", report);
        var connectors = (await restored.Catalog.ListAsync()).Values;
        Assert.Equal(
            ["copy Pause", "own Pause", "shop Pause", "tail Pause"], connectors.Select(each => $"{each.Name} {each.Goal}").Order());
        await using var worker = StartWorker(restored);
        await File.AppendAllTextAsync(lines, "{\"item\":\"b\"}\n");
        await _harness.RunAsync(target, "connect resume copy");
        await _harness.RunAsync(target, "connect resume tail");
        await Eventually.GetAsync(ItemsAsync, items => items == "a,b", ConnectHarness.TimeLimit);
        Assert.Equal(2, (await restored.ReadAsync("orders", 2)).Count);
        var status = await restored.StatusAsync(
            (await restored.Catalog.ListAsync())["copy"], each => each is { Lag.Amount: 0, Records: > 0 });
        Assert.Equal((1, null), (status.Records, status.Lag!.Alarm));
    }

    [Fact]
    public async Task Connectors_without_a_snapshot_are_reported()
    {
        var lost = await _harness.StartAsync();
        await _harness.RunAsync(lost, $"topics create orders --partitions 1 {ObjectStoreHarness.Tiered}");
        await _harness.RunAsync(lost, "produce orders", "a\n");
        await using (var old = new ConnectHarness(lost.Bootstrap))
        {
            await old.Catalog.PutAsync(new("hook", "http", ConnectHarness.Settings("topics=orders")) { Goal = ConnectorGoal.Pause });
        }

        await _harness.SnapshotsHaveAsync(lost, "hook", "main.descriptions");
        var names = new ClusterObjects(lost.Health().ClusterId);
        await _harness.StopAllAsync();
        await _harness.Store.DeleteAsync(await _harness.NamesAsync($"{names.Snapshots}/connectors"), default);

        var restored = await _harness.RunAsync(await _harness.StartAsync(), "cluster restore URL --force");

        Assert.Contains("connectors and links of worker group main may be missing", restored.Error);
    }

    [Fact]
    public async Task Delayed_records_whose_transaction_markers_were_not_uploaded_are_delivered_only_if_they_were_committed()
    {
        var lost = await _harness.StartAsync();
        await _harness.RunAsync(lost, $"topics create later --partitions 1 {ObjectStoreHarness.Tiered}");
        await using (var old = new ConnectHarness(lost.Bootstrap))
        {
            await using var first = old.Client.CreateProducer<string, string>(new() { TransactionalId = "aborted" });
            await using var second = old.Client.CreateProducer<string, string>(new() { TransactionalId = "committed" });
            await using var third = old.Client.CreateProducer<string, string>(new() { TransactionalId = "open" });
            var (aborted, committed) = (await first.BeginTransactionAsync(), await second.BeginTransactionAsync());
            await using var open = await third.BeginTransactionAsync();
            await first.SendAsync(Delayed("aborted"));
            await second.SendAsync(Delayed("committed"));
            var uploadsEnd = (await third.SendAsync(new("later", null, "open"))).Offset;
            await aborted.AbortAsync();
            await committed.CommitAsync();
            await _harness.UploadedAsync("later", 0, uploadsEnd.Value);
            await _harness.SnapshotsHaveAsync(lost, "later");
            await _harness.RunAsync(lost, "topics alter later --config remote.log.copy.disable=true");
        }

        await _harness.StopAllAsync();
        var node = await _harness.StartAsync();
        await _harness.RunAsync(node, "cluster restore URL --force");

        await using var restored = new ConnectHarness(node.Bootstrap);
        Assert.Equal(["committed"], (await restored.ReadAsync("later", 1)).Select(record => record.Value));

        static ProducerRecord<string, string> Delayed(string value) =>
            new("later", null, value) { Headers = [new("deliver-after", "1ms"u8.ToArray())] };
    }

    private ConnectWorker StartWorker(ConnectHarness harness) =>
        ConnectWorker.Start(harness.System, harness.Options with { Folders = [_files.Path] });

    private async Task<string?> ItemsAsync()
    {
        await using var connection = new SqliteConnection($"Data Source={Database};Pooling=False");
        await connection.OpenAsync();
        await using var command = new SqliteCommand("SELECT group_concat(item) FROM (SELECT item FROM orders ORDER BY item)", connection);
        return (string?)await command.ExecuteScalarAsync();
    }
}
