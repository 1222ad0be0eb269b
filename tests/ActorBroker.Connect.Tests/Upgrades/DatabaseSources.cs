using ActorBroker.Client.Connectors;

namespace ActorBroker.Connect.Tests.Upgrades;

/// <summary>The sources that write change events: each with default settings, and PostgreSQL's also with transforms and with a pause.
/// </summary>
internal sealed class DatabaseSources(UpgradedNode node, UpgradeServers servers, Items items) : Scenario
{
    public const string PostgresTopic = "postgres.public.items", PartitionedTopic = "partitioned.public.items";
    private const string PausedTopic = "paused.public.items", MaskedTopic = "masked.public.items";
    private ChangeEvent[] _beforePause = [];

    public override async Task CreateAsync()
    {
        await RunSqlAsync("CREATE TABLE items (id int PRIMARY KEY, name varchar(20), region varchar(20), email varchar(40)); "
            + InsertOf([.. Items.Initial]));
        await servers.MongoShop.InsertAsync("items", [.. Items.Initial.Select(DocumentOf)]);
        string[] shop = [$"from={servers.Shop.Address}", "tables=items"];
        await node.CreateAsync(
            ["postgres", "postgres", .. shop],
            ["partitioned", "postgres", .. shop, "partitions=3", "encoding=avro"],
            ["masked", "postgres", .. shop, "mask=email", "filter=region = 'north'"],
            ["routed", "postgres", .. shop, "route=routed-{field:region}", "moved-rows=keep"],
            ["paused", "postgres", .. shop],
            ["scan", "scan", .. shop, "interval=1s"],
            ["mariadb", "mysql", $"from={servers.MariaDb.Address}", "tables=items"],
            ["mysql", "mysql", $"from={servers.MySql.Address}", "tables=items"],
            ["mongodb", "mongodb", $"from={servers.UrlOf(servers.MongoShop)}", "tables=items"]);
        await CheckAsync();
    }

    /// <summary>The delete comes first: it has only its key, so a route needs the targets that the other release has stored.</summary>
    public override async Task ChangeAsync(Round round)
    {
        var (deleted, updated, mongo) = (round.DeletedId, round.Updated, servers.MongoShop);
        await RunSqlAsync($"DELETE FROM items WHERE id = {deleted}; UPDATE items SET name = '{updated.Name}' WHERE id = {updated.Id}; "
            + InsertOf(round.Inserted));
        await mongo.RunAsync($$"""{ delete: "items", deletes: [{ q: { _id: {{deleted}} }, limit: 1 }] }""");
        await mongo.RunAsync($$"""{ update: "items", updates: [{ q: { _id: {{updated.Id}} }, u: {{DocumentOf(updated)}} }] }""");
        await mongo.InsertAsync("items", DocumentOf(round.Inserted));
    }

    public override async Task CheckAsync()
    {
        string[] topics =
        [
            PostgresTopic, PartitionedTopic, PausedTopic, "scan.items", $"mariadb.{servers.MariaDb.Name}.items",
            $"mysql.{servers.MySql.Name}.items", "mongodb.shop.items",
        ];
        foreach (var topic in topics) await node.AwaitEventsAsync(topic, items.Events);
        foreach (var region in Item.Regions) await AwaitRegionAsync($"routed-{region}", region);
        await AwaitRegionAsync(MaskedTopic, "north");
        var rows = (await node.ValuesAsync(MaskedTopic)).Select(value => value["after"]).Where(row => row is not null);
        Assert.All(rows, row => Assert.Equal("***", (string?)row!["email"]));
    }

    public override async Task BeforeSwitchAsync()
    {
        await node.RunToolAsync("connect", "pause", "paused");
        _beforePause = [.. items.Events];
    }

    public override async Task AfterSwitchAsync()
    {
        await node.StatusAsync("paused", status => status.State == ConnectorState.Paused);
        await node.AwaitEventsAsync(PostgresTopic, items.Events);
        await node.AwaitEventsAsync(PausedTopic, _beforePause);
        await node.RunToolAsync("connect", "resume", "paused");
    }

    private static string InsertOf(params Item[] rows) =>
        $"INSERT INTO items VALUES {string.Join(", ", rows.Select(row => $"({row.Id}, '{row.Name}', '{row.Region}', '{row.Email}')"))}";

    private static string DocumentOf(Item row) => $$"""{ _id: {{row.Id}}, name: "{{row.Name}}" }""";

    private async Task RunSqlAsync(string sql) =>
        await Task.WhenAll(servers.Shop.RunAsync(sql), servers.MariaDb.RunAsync(sql), servers.MySql.RunAsync(sql));

    /// <summary>Without a row's old values, the source also deletes it from regions that never had it.</summary>
    private Task AwaitRegionAsync(string topic, string region) => Arrivals.AwaitEachOnceAsync(
        topic, items.Events.Where(each => Item.RegionOf(each.Id) == region),
        async () => (await node.EventsAsync(topic)).Where(each => each.Op != "d" || Item.RegionOf(each.Id) == region));
}
