using System.Text.Json.Nodes;
using ActorBroker.Cli.Tests.Support;
using ActorBroker.Client;
using ActorBroker.Client.Connectors;
using ActorBroker.Connect.Tests.Buckets;
using ActorBroker.Objects;
using ActorBroker.Tables;

namespace ActorBroker.Connect.Tests.Tables;

public sealed class TableSurvivalTests
{
    private const string Enabled = "--config table.enable=true --config table.commit.interval.ms=100";

    [Theory]
    [InlineData(true), InlineData(false)]
    public async Task Key_files_that_are_deleted_or_cut_short_are_computed_again(bool isDeleted)
    {
        var store = new MemoryObjectStore();
        var table = new TableDriver(store, new(TableMode.Upsert));
        await table.CommitAsync(TableDriver.Record("a", """{"n":1}"""), TableDriver.Record("b", """{"n":2}"""));
        var keys = Assert.Single(store.Objects, each => each.Key.EndsWith(".keys", StringComparison.Ordinal));
        _ = isDeleted ? store.Remove(keys.Key) : store.Set(keys.Key, keys.Value[..16]);

        await table.CommitAsync(TableDriver.Record("b", """{"n":3}"""));

        using var written = await table.OpenAsync();
        Assert.Equal(["1", "3"], await table.RowsAsync());
        Assert.Equal(keys.Value, store.Objects[keys.Key]);
        Assert.Equal("false", (string?)JsonNode.Parse(written.Version!.Metadata)!["properties"]!["gc.enabled"]);
    }

    [Fact]
    public async Task Metadata_file_that_an_external_catalog_does_not_know_is_written_again()
    {
        var store = new MemoryObjectStore();
        var tables = new TableContext(store) { AfterCommit = (_, _) => Task.CompletedTask };
        await using var harness = await ConnectHarness.StartAsync(options => TableConnector.AddTo(options, tables));
        var topic = await harness.CreateTableTopicAsync("orders", 1);
        await harness.ProduceAsync("orders", (null, """{"n":0}"""));
        await TableConnector.EnsureAsync(harness.Catalog, [(topic.Name, topic.Id)], default);
        var current = (await harness.AwaitEntryAsync("orders", "offsets", "1"))["metadata"].Split('/')[^1];
        await Eventually.TrueAsync(() => store.Objects.Values.Any(bytes => bytes.AsSpan().IndexOf(Batches.Bytes(current)) >= 0));
        var paused = await harness.PauseAsync(await harness.TableOfAsync("orders"));

        foreach (var name in store.Objects.Keys.Where(name => name.EndsWith(".json", StringComparison.Ordinal))) store.Remove(name);
        await harness.ProduceAsync("orders", (null, """{"n":1}"""));
        await harness.Catalog.PutAsync(paused with { Goal = ConnectorGoal.Run });

        var entries = await harness.AwaitEntryAsync("orders", "offsets", "2");
        Assert.Equal(["0", "1"], await new TableDriver(store) { Url = entries["metadata"] }.RowsAsync());
    }

    [Fact]
    public async Task Restore_skips_a_version_without_its_files_and_applies_each_restore_once()
    {
        var store = new MemoryObjectStore();
        var (driver, stored) = (new TableDriver(store), new StoredTables(store, TableNames.ConnectorOf("items", Guid.Empty)));
        await new TableDriver(store).WriteAsync("""{"before":"a reset"}""");
        await driver.WriteAsync("""{"n":0}""", """{"n":1}""");
        await driver.WriteAsync("""{"n":2}""");
        var before = store.Objects.Keys;
        await new TableDriver(store) { Url = driver.Url }.WriteAsync("""{"n":-1}""");
        store.Remove(store.Objects.Keys.Except(before).Single(name => name.EndsWith(".parquet", StringComparison.Ordinal)));

        Assert.Equal("1", await RestoreAsync(new("second", [1]), new("third", [100])));
        await driver.WriteAsync("""{"n":3}""", """{"n":4}""");
        Assert.Equal("3", await RestoreAsync(new("third", [0]), new("fourth", [-1])));

        async Task<string> RestoreAsync(params TableRestore[] restores)
        {
            var options = new TableOptions("items", Guid.Empty, new());
            using var table = (await RestoredTables.OpenAsync(
                driver.TableContext, stored, restores, options, TimeProvider.System, default))!;
            driver.Url = (await table.PrepareAsync(driver.Retention, default)).MetadataUrl;
            return string.Join(',', table.Offsets);
        }
    }

    [Fact]
    public async Task Table_that_was_ahead_of_the_log_keeps_its_alarm_when_the_log_catches_up()
    {
        var store = new MemoryObjectStore();
        await using var harness = await ConnectHarness.StartAsync(options => TableConnector.AddTo(options, new(store)));
        var topic = await harness.CreateTableTopicAsync("orders", 1);
        using var ahead = TableWriter.Create(new(store), new(topic.Name, topic.Id, new()), TimeProvider.System);
        ahead.Rewind([1]);
        await ahead.PrepareAsync(TimeSpan.Zero, default);
        await new StoredTables(store, TableNames.ConnectorOf(topic.Name, topic.Id)).AddRestoreAsync(new("unknown end", [-1]), default);
        await TableConnector.EnsureAsync(harness.Catalog, [(topic.Name, topic.Id)], default);
        await harness.StatusAsync(await harness.TableOfAsync("orders"), status => status.Lag?.Alarm is not null);

        await harness.ProduceAsync("orders", (null, """{"n":0}"""), (null, """{"n":1}"""));

        var entries = await harness.AwaitEntryAsync("orders", "offsets", "2");
        var table = new TableDriver(store) { Url = entries["metadata"] };
        Assert.Contains("ahead of the log", await table.AlarmAsync(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Table_notices_that_its_last_record_was_replaced_although_the_log_has_overtaken_it()
    {
        var store = new MemoryObjectStore();
        await using var harness = await ConnectHarness.StartAsync(options => TableConnector.AddTo(options, new(store)));
        var topic = await harness.CreateTableTopicAsync("orders", 1);
        await harness.ProduceAsync("orders", (null, """{"n":0}"""), (null, """{"n":1}"""));
        var epoch = (await harness.ReadAsync("orders", 2))[0].LeaderEpoch.Value;
        using var table = TableWriter.Create(new(store), new(topic.Name, topic.Id, new()), TimeProvider.System);
        table.Rewind([1]);
        table.State.LastRecords[0] = new(0, epoch);
        var afterFailover = topic with { Partitions = [topic.Partitions[0] with { Epoch = new(epoch + 1) }] };
        Assert.False(await LogRewrites.FindAsync(table, afterFailover, [2], harness.Client, TimeProvider.System, default));

        table.State.LastRecords[0] = new(0, epoch + 7);
        await table.PrepareAsync(TimeSpan.Zero, default);
        await new StoredTables(store, TableNames.ConnectorOf(topic.Name, topic.Id)).AddRestoreAsync(new("unknown end", [-1]), default);
        await TableConnector.EnsureAsync(harness.Catalog, [(topic.Name, topic.Id)], default);

        var driver = new TableDriver(store) { Url = (await harness.AwaitEntryAsync("orders", "offsets", "2"))["metadata"] };
        Assert.Contains("ahead of the log", await driver.AlarmAsync(), StringComparison.Ordinal);
        using var continued = await driver.OpenAsync();
        Assert.Equal(new(1, epoch), continued.State.LastRecords[0]);
    }

    [Fact]
    [Trait(Tier.Name, Tier.Integration)]
    public async Task Restored_cluster_continues_its_tables_and_a_reset_still_starts_a_new_one()
    {
        using var folder = new TemporaryFolder();
        await using var harness = new ObjectStoreHarness(new(folder.Path));
        var lost = await harness.StartAsync();
        await harness.RunAsync(lost, $"topics create plain --partitions 1 {Enabled}");
        await harness.RunAsync(lost, $"topics create tiered --partitions 1 {Enabled} {ObjectStoreHarness.Tiered}");
        await harness.RunAsync(lost, $"topics create gone --partitions 1 {Enabled}");
        foreach (var topic in (string[])["plain", "tiered", "gone"]) await harness.RunAsync(lost, $"produce {topic}", Lines(0, 2));
        await WithTablesAsync(harness, lost, async client =>
        {
            foreach (var topic in (string[])["plain", "tiered", "gone"]) await client.AwaitEntryAsync(topic, "rows", "2");
        });
        await harness.RunAsync(lost, "topics delete gone");
        await harness.RunAsync(lost, "topics create marker");
        await harness.UploadedAsync("tiered", 0, 2);
        await harness.SnapshotsHaveAsync(lost, "marker");
        await harness.StopAllAsync();
        var node = await harness.StartAsync();

        var report = (await harness.RunAsync(node, "cluster restore URL --force")).Error;

        Assert.Matches(@"table gone is not continued from \S+metadata.json \(rows: 2\): its topic had been deleted", report);
        Assert.Matches(@"table plain continues from \S+ \(rows: 2\): it is 2 offsets ahead", report);
        Assert.Matches(@"table tiered continues from \S+ \(rows: 2\)\r?\n", report);

        // These records overtake the table's offsets before its writer starts.
        foreach (var topic in (string[])["plain", "tiered"]) await harness.RunAsync(node, $"produce {topic}", Lines(2, 3));
        await WithTablesAsync(harness, node, async client =>
        {
            await client.AwaitEntryAsync("plain", "offsets", "3");
            await client.AwaitEntryAsync("plain", "rows", "5");
            await client.AwaitEntryAsync("tiered", "offsets", "5");
            await client.AwaitEntryAsync("tiered", "rows", "5");
            var reset = $"connect offsets {(await client.TableOfAsync("plain")).Name} --reset";
            var refused = (await CliRun.OfAsync([.. reset.Split(' '), "--bootstrap", node.Bootstrap])).FailedWith(1);
            await harness.RunAsync(node, refused.Error.Split('`')[1]["actorbroker ".Length..]);
            await client.AwaitEntryAsync("plain", "rows", "3");
        });
    }

    [Theory]
    [InlineData(true), InlineData(false)]
    [Trait(Tier.Name, Tier.Integration)]
    public async Task Table_keeps_its_history_in_a_copy_of_its_object_store(bool isEnabled)
    {
        using var folder = new TemporaryFolder();
        using FolderObjectStore before = new(Path.Combine(folder.Path, "a")), after = new(Path.Combine(folder.Path, "b"));
        await using var harness = await ConnectHarness.StartAsync(options => TableConnector.AddTo(options, new(before)));
        var topic = await harness.CreateTableTopicAsync("orders", 1);
        await harness.ProduceAsync("orders", (null, """{"n":0}"""), (null, """{"n":1}"""));
        await TableConnector.EnsureAsync(harness.Catalog, [(topic.Name, topic.Id)], default);
        await harness.AwaitEntryAsync("orders", "offsets", "2");
        await harness.Client.Admin.DeleteRecordsAsync(new("orders", 0), new(2));
        await harness.StopWorkerAsync();
        await harness.Client.Admin.AlterConfigsAsync("orders", ConnectHarness.Settings($"table.enable={isEnabled}"));

        Directory.Move(Path.Combine(folder.Path, "a"), Path.Combine(folder.Path, "b"));
        await using var worker = ConnectWorker.Start(harness.System, TableConnector.AddTo(new(), new(after)));

        var entries = await Eventually.GetAsync(
            () => harness.AwaitEntryAsync("orders", "offsets", "2"), each => after.NameOf(each["metadata"]) is not null,
            ConnectHarness.TimeLimit);
        Assert.Equal(["0", "1"], await new TableDriver(after) { Url = entries["metadata"] }.RowsAsync());
    }

    private static string Lines(int first, int count) => string.Concat(Enumerable.Range(first, count).Select(n => $"{{\"n\":{n}}}\n"));

    private static async Task WithTablesAsync(ObjectStoreHarness harness, BrokerNode node, Func<ConnectHarness, Task> work)
    {
        await using var client = new ConnectHarness(node.Bootstrap);
        await using var worker = ConnectWorker.Start(client.System, TableConnector.AddTo(client.Options, new(harness.Store)));
        var topics = (await client.Client.Admin.ListTopicsAsync()).Where(topic => topic.Name is "plain" or "tiered" or "gone");
        await TableConnector.EnsureAsync(client.Catalog, topics.Select(topic => (topic.Name, topic.Id)), default);
        await work(client);
    }
}
