using System.Text.Json.Nodes;
using ActorBroker.Connect.Tests.Http;

namespace ActorBroker.Connect.Tests.Upgrades;

/// <summary>A sink of each kind, and SQL sinks with two tasks and with a route by a field.</summary>
internal sealed class Sinks(UpgradedNode node, UpgradeServers servers, Items items, WebServer webhook) : Scenario, IAsyncDisposable
{
    private const string Topic = DatabaseSources.PostgresTopic;
    private static readonly string[] SearchKinds = ["elasticsearch", "opensearch"];
    private string[] _names = [];
    private int _recordsBeforeSwitch;

    public static async Task<Sinks> StartAsync(UpgradedNode node, UpgradeServers servers, Items items) =>
        new(node, servers, items, await WebServer.StartAsync(_ => new(200)));

    public override async Task CreateAsync()
    {
        var (topics, copy, search) = ($"topics={Topic}", $"to={servers.Copy.Address}", await servers.Search.SearchAsync());
        string[][] connectors =
        [
            ["sql", "sql", topics, copy],
            ["tasks", "sql", $"topics={DatabaseSources.PartitionedTopic}", copy, "tasks=2"],
            ["regions", "sql", topics, copy, "route=region_{field:region}"],
            ["redis", "redis", topics, $"to={servers.Redis.Url}"],
            ["mongodb-sink", "mongodb-sink", topics, $"to={servers.UrlOf(servers.MongoCopy)}", "route=items"],
            .. SearchKinds.Select(kind => (string[])[kind, kind, topics, $"to={search}", $"route={kind}"]),
            ["lake", "lake", topics, "to=lake", "interval=1s"],
            ["webhook", "http", topics, $"to={webhook.Address}"],
        ];
        _names = [.. connectors.Select(each => each[0])];
        await node.CreateAsync(connectors);
    }

    public override async Task CheckAsync()
    {
        await AwaitTableAsync("postgres_public_items", items.Rows);
        await AwaitTableAsync("partitioned_public_items", items.Rows);
        foreach (var region in Item.Regions) await AwaitTableAsync($"region_{region}", items.Rows.Where(row => row.Region == region));
        await Arrivals.AwaitRowsAsync("Redis", items.Rows, ReadRedisAsync);
        await Arrivals.AwaitRowsAsync(
            "MongoDB", items.Rows, async () => (await servers.MongoCopy.AllAsync("items")).Select(row => $"{row["_id"]}|{row["name"]}"));
        foreach (var index in SearchKinds)
        {
            await Arrivals.AwaitRowsAsync(
                index, items.Rows, async () => (await servers.Search.FindAsync(index)).Values.Select(Arrivals.RowOf));
        }

        string[] offsets = [.. (await node.Harness.ReadAsync(Topic, countMin: 1)).Select(record => $"{record.Offset}")];
        await Arrivals.AwaitEachOnceAsync("the lake", offsets, ReadLakeAsync);
        await Arrivals.AwaitEachOnceAsync(
            "the webhook", offsets, () => Task.FromResult(webhook.Requests.Select(request => request.Headers["record-offset"])));
        await AssertReadOnlyNewRecordsAsync(offsets.Length - _recordsBeforeSwitch);
    }

    public override async Task BeforeSwitchAsync() => _recordsBeforeSwitch = (await node.RecordsAsync(Topic)).Count();

    public ValueTask DisposeAsync() => webhook.DisposeAsync();

    /// <summary>A sink that writes idempotently would also have the right rows if it had lost its offsets.</summary>
    private async Task AssertReadOnlyNewRecordsAsync(int count)
    {
        foreach (var name in _names)
        {
            var status = await node.StatusAsync(name, status => status.Lag?.Amount == 0 && status.Records >= count);
            Assert.Equal((name, count, name == "tasks" ? 2 : 1), (name, (int)status.Records, status.Tasks));
        }
    }

    private async Task AwaitTableAsync(string table, IEnumerable<Item> rows)
    {
        await servers.Copy.AwaitResultAsync("t", $"SELECT to_regclass('{table}') IS NOT NULL");
        await Arrivals.AwaitRowsAsync(table, rows, async () => (await servers.Copy.RunAsync($"SELECT id, name FROM {table}")).Split('\n'));
    }

    private async Task<IEnumerable<string>> ReadRedisAsync()
    {
        const string Script = "local rows = redis.call('KEYS', ARGV[1]) for i, key in ipairs(rows) do rows[i] = redis.call('GET', key) end "
            + "return rows";
        var rows = await servers.Redis.RunAsync("EVAL", Script, "0", $"{Topic}:*");
        return rows.Split('|', StringSplitOptions.RemoveEmptyEntries).Select(row => Arrivals.RowOf(JsonNode.Parse(row)!));
    }

    private async Task<IEnumerable<string>> ReadLakeAsync()
    {
        var folder = Path.Combine(node.Folder, "lake");
        return Directory.Exists(folder) ? (await Batches.ParquetAsync(folder)).Select(row => $"{row["_offset"]}") : [];
    }
}
