using ActorBroker.Client.Connectors;
using ActorBroker.Connect;
using Microsoft.Data.Sqlite;
using static Microsoft.Playwright.Assertions;

namespace ActorBroker.WebConsole.Tests.Browser;

[Collection(ConsoleFixture.Name)]
[Trait(Tier.Name, Tier.Integration)]
public sealed class ConnectorStateTests(ConsoleFixture fixture)
{
    private const string FourRecordsAndADeadLetter = "{}\n{}\nno JSON\n{}\n{}\n";

    [SkippableFact]
    public async Task Counts_and_the_error_survive_a_pause()
    {
        var browser = await fixture.BrowserAsync();
        await using var cluster = await TestCluster.StartAsync();
        await cluster.WriteFileAsync("items.jsonl", FourRecordsAndADeadLetter);
        await cluster.PutConnectorAsync("items", "files", "from=items.jsonl", "topic=items");
        await using var tab = await browser.OpenAsync(cluster, "connectors");
        await tab.SeeFactAsync("items", "Records", "4");

        // The settings are valid, so only a run finds the error.
        var items = await cluster.ConnectorAsync("items");
        var strict = new Dictionary<string, string>(items.Settings) { ["dead-letters"] = "off" };
        await cluster.Catalog.PutAsync(items with { Settings = strict });
        await Eventually.GetAsync(() => cluster.Catalog.ReadStatusesAsync(), all => all["items"]!.Revision != items.Revision);
        await File.AppendAllTextAsync(Path.Combine(cluster.Files, "items.jsonl"), "nor this\n");
        await tab.SeeStateAsync("items", "failing");
        var error = await tab.Card("items").Locator("[role=alert]").InnerTextAsync();

        await tab.ControlAsync("Pause", "items");

        await tab.SeeStateAsync("items", "paused");
        await tab.SeeFactAsync("items", "Records", "4");
        await tab.SeeFactAsync("items", "Dead letters", "1");
        await Expect(tab.Card("items").Locator("[role=alert]")).ToHaveTextAsync(error);
        await tab.InspectAsync("connector-paused");
    }

    [SkippableFact]
    public async Task Counts_survive_a_move_to_another_worker()
    {
        var browser = await fixture.BrowserAsync();
        await using var cluster = await TestCluster.StartAsync();
        var options = new ConnectOptions { Group = "edge", Folders = [cluster.Files] };
        await cluster.WriteFileAsync("items.jsonl", FourRecordsAndADeadLetter);
        await new ConnectorCatalog(cluster.Client, "edge").PutAsync(
            new("items", "files", new Dictionary<string, string> { ["from"] = "items.jsonl", ["topic"] = "items" }));
        await using var tab = await browser.OpenAsync(cluster, "connectors");
        await using (ConnectWorker.Start(cluster.System, options with { Worker = "first" }))
        {
            await tab.SeeFactAsync("items", "Records", "4");
        }

        await File.AppendAllTextAsync(Path.Combine(cluster.Files, "items.jsonl"), "{}\n");
        await using var second = ConnectWorker.Start(cluster.System, options with { Worker = "second" });

        await tab.SeeAsync("on second");
        await tab.SeeFactAsync("items", "Records", "5");
        await tab.SeeFactAsync("items", "Dead letters", "1");
    }

    [SkippableFact]
    public async Task Scan_whose_only_table_was_dropped_has_a_warning_state_and_falls_behind()
    {
        var browser = await fixture.BrowserAsync();
        await using var cluster = await TestCluster.StartAsync();
        await RunAsync("CREATE TABLE items (id integer PRIMARY KEY); INSERT INTO items VALUES (1)");
        await cluster.PutConnectorAsync("shop", "scan", "from=sqlite:shop.db", "tables=items", "interval=1s", "heartbeat=1s");
        await using var tab = await browser.OpenAsync(cluster, "connectors");
        await tab.SeeFactAsync("shop", "Records", "1");

        await RunAsync("DROP TABLE items");

        await Expect(tab.Card("shop").Locator(".badge.warning")).ToBeVisibleAsync();
        await Expect(tab.Card("shop")).ToContainTextAsync("items cannot be read");
        await Expect(tab.Card("shop").Locator("dd").First).Not.ToHaveTextAsync("0 seconds");
        await tab.InspectAsync("connector-alarm");

        async Task RunAsync(string statements)
        {
            await using var database = new SqliteConnection($"Data Source={Path.Combine(cluster.Files, "shop.db")};Pooling=False");
            await database.OpenAsync();
            await using var command = new SqliteCommand(statements, database);
            await command.ExecuteNonQueryAsync();
        }
    }

    [SkippableFact]
    public async Task Lag_of_a_sink_counts_neither_transaction_markers_nor_aborted_records()
    {
        var browser = await fixture.BrowserAsync();
        await using var cluster = await TestCluster.StartAsync();
        await cluster.CreateAsync("orders");
        await cluster.PutConnectorAsync("copy", "sql", "topics=orders", "to=sqlite:copy.db");
        await using var tab = await browser.OpenAsync(cluster, "connectors");
        await tab.ControlAsync("Pause", "copy");
        await tab.SeeStateAsync("copy", "paused");

        await using var producer = cluster.Client.CreateProducer<string, string>(new() { TransactionalId = "till" });
        foreach (var isCommitted in new[] { false, true })
        {
            await using var transaction = await producer.BeginTransactionAsync();
            await producer.SendAsync(new("orders", null, """{"id": 1}"""));
            await (isCommitted ? transaction.CommitAsync() : transaction.AbortAsync());
        }

        await tab.SeeFactAsync("copy", "Lag", "1 record");
    }

    [SkippableFact]
    public async Task Lineage_map_shows_the_state_of_each_connector_also_without_a_topic()
    {
        var browser = await fixture.BrowserAsync();
        await using var cluster = await TestCluster.StartAsync();
        await cluster.WriteFileAsync("items.csv", "id\n1\n");
        var source = await cluster.PutConnectorAsync("items", "files", "from=items.csv", "topic=items");
        await cluster.PutConnectorAsync("absent", "files", "from=absent.csv", "topic=absent");
        await cluster.PutConnectorAsync("broken", "lake", "topics=items", "to=../outside");
        await cluster.PutConnectorAsync("copy", "sql", "topics=items", "to=sqlite:copy.db");
        await Eventually.GetAsync(() => cluster.Catalog.ReadStatusesAsync(), all => all.GetValueOrDefault("copy")?.Records == 1);
        await cluster.Catalog.PutAsync(source with { Goal = ConnectorGoal.Pause });

        await using var tab = await browser.OpenAsync(cluster, "lineage");

        foreach (var caption in new[] { "files · paused", "files · running with alarm", "lake · failing", "sql · running" })
        {
            await Expect(tab.Page.Locator(".lineage").GetByText(caption, new() { Exact = true })).ToBeVisibleAsync();
        }

        await Expect(tab.Page.Locator(".lineage .edge.troubled")).ToHaveCountAsync(2);
        await Expect(tab.Page.Locator(".lineage .edge.error")).ToHaveCountAsync(1);
        await tab.SeeRowsAsync("Connectors to check", "there is no text file", "is outside of what connectors may use", "paused");
        await tab.InspectAsync("lineage-connectors");

        await tab.Page.Locator(".lineage a.topic").ClickAsync();
        await tab.SeeRowsAsync("Upstream", "paused");
        await Expect(tab.Rows("Downstream").Filter(new() { HasText = "broken" })).ToContainTextAsync("failing");
        await tab.InspectAsync("lineage-topic-connectors");
    }
}
