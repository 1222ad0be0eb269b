using ActorBroker.Client;
using ActorBroker.Messages;
using ActorBroker.Tests.Support;
using Xunit.Abstractions;

namespace ActorBroker.MultiNode.Specs;

/// <summary>A cluster grows and shrinks.</summary>
[Trait(Tier.Name, Tier.Integration)]
public sealed class ScaleSpec(ITestOutputHelper output)
{
    private const int Partitions = 12;

    [Fact]
    public Task Partitions_are_rebalanced_when_nodes_join_and_leave() => Cluster.RunAsync(5, output, async cluster =>
    {
        await cluster.StartAsync(1);
        await cluster[1].CreateTopicAsync("orders", Partitions);
        await using (var client = await cluster[1].ConnectAsync())
        {
            for (var partition = 0; partition < Partitions; partition++)
            {
                await client.ProduceAsync("orders", partition, [.. Values(partition)]);
            }
        }

        await cluster.StartAsync(2, 3);
        await AwaitSpreadAsync(cluster, 3);
        await cluster.StartAsync(4, 5);
        await AwaitSpreadAsync(cluster, 5);
        await AssertReadableAsync(cluster);

        using (var admin = cluster[1].Admin())
        {
            await admin.DrainNodeAsync(new NodeId(4));
            await admin.DrainNodeAsync(new NodeId(5));
        }

        await cluster.AwaitImagesAsync(image => image.Topic("orders")?.IsSpreadOver(3) == true, "all partitions are spread over 3 nodes");
        await Task.WhenAll(cluster.StopAsync(4), cluster.StopAsync(5));
        await cluster.AwaitImagesAsync(image => image.IsComplete(3), "3 nodes");
        await cluster.AwaitVotersAsync(1, 2, 3);
        await AssertReadableAsync(cluster);
    }, "broker.cluster.balance-delay = 1s");

    private static IEnumerable<string> Values(int partition) =>
        Enumerable.Range(0, 50).Select(number => FormattableString.Invariant($"{partition}-{number}"));

    private static Task AwaitSpreadAsync(Cluster cluster, int nodes) => cluster.AwaitImagesAsync(
        image => image.IsComplete(nodes) && image.Topic("orders")?.IsSpreadOver(nodes) == true,
        $"all partitions are spread over {nodes} nodes");

    private static async Task AssertReadableAsync(Cluster cluster)
    {
        foreach (var partition in (await cluster[1].ImageAsync()).Topic("orders")!.Partitions)
        {
            await using var client = await cluster[partition.Leader].ConnectAsync();
            Assert.Equal(Values(partition.Number), await client.ConsumeAsync("orders", partition.Number));
        }
    }
}
