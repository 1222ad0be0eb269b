using ActorBroker.Cli.Tests.Support;
using ActorBroker.Client;
using ActorBroker.Messages.Door;
using ActorBroker.Testing;
using Akka.Actor;

namespace ActorBroker.Node.Tests;

/// <summary>A single node with default settings loses its power, and everything that it has not flushed.</summary>
[Trait(Tier.Name, Tier.Integration)]
[Trait(Tier.Name, Tier.Gate)]
public sealed class PowerFailureTests : IDisposable
{
    private const string Settings = "akka.loglevel = OFF\nbroker.ingest { port = 0, write-keys.shop.topic = clicks }";
    private readonly TemporaryFolder _folder = new();
    private readonly MemoryDisk _disk = new() { HasWindowsRules = false };

    private BrokerNodeOptions Options => new() { DataFolder = Path.Combine(_folder.Path, "data"), Files = _disk.Direct, Config = Settings };

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task Everything_that_was_acknowledged_survives()
    {
        await AcknowledgeEachKindAndCutThePowerAsync();

        // No connector runs now, because it would write its output again.
        await using var node = await BrokerNode.StartAsync(Options);
        using var admin = new BrokerAdmin(node.Bootstrap);
        var positions = node.Topics.Keys.Single(name => name.StartsWith("__connect.main.positions.", StringComparison.Ordinal));
        (string Topic, string Text)[] records =
        [
            ("by-client", "apples"), ("by-tool", "apples"), ("by-gateway", "apples"), ("by-http", "apples"), ("by-key", "apples"),
            ("by-transaction", "apples"), ("by-connector", "apples"), ("clicks", "apples"), ("dlq.workers", "apples"),
            ("__schemas", "prices-value"), ("__connect.main.descriptions", "by-connector"), (positions, "fruit.csv"),
        ];
        List<string> lost = [];
        foreach (var (topic, text) in records)
        {
            if (!await HasCommittedAsync(node, topic, text)) lost.Add(topic);
        }

        var offsets = await admin.GroupOffsetsAsync("billing");
        if (offsets.Values.SingleOrDefault()?.Offset.Value != 1) lost.Add("the committed offset");
        if ((await admin.ShareGroupOffsetsAsync("workers")).Values.SingleOrDefault().Start.Value != 1) lost.Add("the share group's state");
        Assert.True(lost.Count == 0, $"lost: {string.Join(", ", lost)}");
    }

    private static async Task<bool> HasCommittedAsync(BrokerNode node, string topic, string text) =>
        (await CliRun.OfAsync("consume", topic, "--format", "%k %v", "-b", node.Bootstrap)).Ok().Output
            .Contains(text, StringComparison.Ordinal);

    private static async Task PostAsync(string url, string json)
    {
        using var http = new HttpClient();
        using var body = new StringContent(json, null, "application/json");
        using var response = await http.PostAsync(new Uri(url), body);
        Assert.True(response.IsSuccessStatusCode, await response.Content.ReadAsStringAsync());
    }

    private static async Task ProduceAsync(BrokerNode node, BrokerClient client)
    {
        await using var producer = client.CreateProducer<string, string>();
        await producer.SendAsync(new("by-client", "alice", "apples"));
        (await CliRun.OfAsync("topics", "create", "by-tool", "-b", node.Bootstrap)).Ok();
        (await CliRun.WithInputAsync("apples\n", "produce", "by-tool", "-b", node.Bootstrap)).Ok();
        await node.System.ActorSelection(BrokerGateway.Path).Ask<Messages.Door.Produced>(new Produce("by-gateway", "alice", "apples"));
        (await CliRun.OfAsync("topics", "create", "by-key", "--config", "key.index=true", "-b", node.Bootstrap)).Ok();
        await client.Keys("by-key").AppendAsync("alice"u8.ToArray(), expectedVersion: 0, [new KeyValue("apples"u8.ToArray())]);

        await using var transactional = client.CreateProducer<string, string>(new() { TransactionalId = "transfers" });
        await using var transaction = await transactional.BeginTransactionAsync();
        await transactional.SendAsync(new("by-transaction", "alice", "apples"));
        await transaction.CommitAsync();
    }

    private static async Task ConsumeAsync(BrokerNode node, BrokerClient client)
    {
        (await CliRun.OfAsync("consume", "by-client", "--group", "billing", "-b", node.Bootstrap)).Ok();

        await using var queue = client.CreateShareConsumer<string, string>(new() { GroupId = "workers", Topics = ["by-client"] });
        (await queue.ReceiveAsync())!.Reject();
        Assert.True(await queue.CommitAsync());

        // The start advances once the dead letter is stored.
        await Eventually.TrueAsync(async () => (await client.Admin.ShareGroupOffsetsAsync("workers")).Values.Single().Start.Value == 1);
    }

    private async Task ConnectAsync(BrokerNode node)
    {
        var file = Path.Combine(_folder.Path, "fruit.csv");
        await File.WriteAllTextAsync(file, "item\napples\n");
        (await CliRun.OfAsync("connect", "files", "--name", "fruit", "--from", file, "--topic", "by-connector", "-b", node.Bootstrap)).Ok();
        await Eventually.TrueAsync(
            async () => node.Topics.ContainsKey("by-connector") && await HasCommittedAsync(node, "by-connector", "apples"));
    }

    private async Task AcknowledgeEachKindAndCutThePowerAsync()
    {
        NodePorts? ports = null;
        await using var node = await BrokerNode.StartAsync(
            Options with { HttpPort = 0, Prepare = async settings => ports = await NodePorts.StartAsync(settings) });
        await using var listening = ports!;
        await using var services = new EmbeddedServices(node, listening.Http, new(Folders: [_folder.Path]), listening.Ingest);
        using (var application = ActorSystem.Create("shop", $"akka.loglevel = OFF\n{InternalClient.ContactPoints(node.Bootstrap)}"))
        {
            await ConnectAsync(node);
            await ProduceAsync(node, BrokerClient.Get(application));
            await ConsumeAsync(node, BrokerClient.Get(application));
        }

        (await CliRun.OfAsync("topics", "create", "by-http", "-b", node.Bootstrap)).Ok();
        (await CliRun.OfAsync("topics", "create", "clicks", "-b", node.Bootstrap)).Ok();
        await PostAsync($"http://{listening.Http!.Address}/topics/by-http", """{"item": "apples"}""");
        await PostAsync($"http://{listening.Http.Address}/subjects/prices-value/versions", """{"schema": "\"long\""}""");
        await PostAsync($"http://{listening.Ingest!.HttpAddress}/v1/track?writeKey=shop", """{"anonymousId": "a", "event": "apples"}""");

        // From here on, the node's files fail, so its shutdown cannot flush.
        _disk.Crash(CrashKind.LoseUnflushed, new Random(1));
    }
}
