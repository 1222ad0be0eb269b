using System.Text.Json;
using ActorBroker.Client;
using ActorBroker.Client.Connectors;
using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Streams;
using static ActorBroker.WebConsole.Tests.Support.TestCluster;

namespace ActorBroker.WebConsole.Tests.Browser;

/// <summary>A workload on three nodes: orders are produced, one group keeps up and three lag, a topology counts, one connector runs and one
/// fails.</summary>
internal sealed class Shop(TestCluster cluster) : IAsyncDisposable
{
    private static readonly string[] Customers = ["alice", "bob", "carol", "dave", "erin", "frank", "grace"];
    private static readonly string[] Items = ["green tea", "oat milk", "figs", "rye bread", "honey"];
    private readonly CancellationTokenSource _end = new();
    private readonly List<Task> _running = [];
    private int _orders;
    private int _rounds;

    public TestCluster Cluster => cluster;

    public async Task OpenAsync()
    {
        foreach (var (topic, partitions) in new[] { ("orders", 6), ("payments", 3), ("page-views", 3), ("customers", 1), ("sales", 1) })
        {
            await cluster.CreateAsync(topic, partitions);
        }

        await SellAsync();
        foreach (var (group, topic, partitions) in new[]
        {
            ("billing", "orders", 6),
            ("fraud-check", "payments", 3),
            ("analytics", "page-views", 3),
        })
        {
            await cluster.Admin.AlterGroupOffsetsAsync(
                group, Enumerable.Range(0, partitions).ToDictionary(each => new TopicPartition(topic, each), _ => Offset.Zero));
        }

        var topology = new Topology("best-sellers").WithDeadLetters();
        topology.Stream<string, string>("orders").Where(order => order.Value.Contains("\"paid\":true", StringComparison.Ordinal))
            .KeyBy(order => Items.First(order.Value.Contains), "item").Count("sold").To("sales");
        _running.AddRange([topology.RunAsync(cluster.System, ct: _end.Token), ShipAsync("shipping-1"), ShipAsync("shipping-2")]);

        var catalog = new ConnectorCatalog(cluster.Client);
        await File.WriteAllTextAsync(Path.Combine(cluster.Files, "customers.csv"), $"name\n{string.Join('\n', Customers)}\n");
        await catalog.PutAsync(
            new("customers", "files", new Dictionary<string, string> { ["from"] = "customers.csv", ["topic"] = "customers" }));
        await catalog.PutAsync(new("suppliers", "files", new Dictionary<string, string> { ["topic"] = "customers" }));
    }

    /// <summary>Produces orders at a varying rate until a condition holds.</summary>
    public Task SellUntilAsync<T>(Func<Task<T>> value, Func<T, bool> isWanted) => Eventually.GetAsync(
        async () =>
        {
            await SellAsync();
            return await value();
        },
        isWanted,
        TimeSpan.FromMinutes(2));

    /// <summary>Stops the consumers and the topology.</summary>
    public async Task CloseAsync()
    {
        await _end.CancelAsync();
        await Task.WhenAll(_running).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    public async ValueTask DisposeAsync()
    {
        await CloseAsync();
        await cluster.DisposeAsync();
        _end.Dispose();
    }

    private Task SellAsync()
    {
        var count = (int)(60 + (25 * Math.Sin(++_rounds / 30.0)));
        return cluster.SendAsync(Enumerable.Range(0, count).Select(_ => ++_orders).SelectMany(id => new[]
        {
            Record(
                "orders", Customers[id % 7], JsonSerializer.Serialize(
                    new { id, item = Items[id % 5], quantity = 1 + (id % 3), paid = id % 4 > 0 })) with { Partition = id % 6 },
            Record(id % 3 == 0 ? "payments" : "page-views", $"{id}", "{}"),
        }));
    }

    private async Task ShipAsync(string client)
    {
        await using var consumer = cluster.Client.CreateConsumer<string, string>(
            new() { GroupId = "shipping", ClientId = client, OffsetReset = OffsetReset.Earliest });
        consumer.Subscribe("orders");
        await consumer.CountAsync(_end.Token);
    }
}
