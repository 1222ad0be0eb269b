using ActorBroker.Client;
using ActorBroker.Messages;
using ActorBroker.MultiNode.Links;
using ActorBroker.MultiNode.Roles;
using ActorBroker.MultiNode.Support;
using ActorBroker.Tests.Support;
using Xunit.Abstractions;

namespace ActorBroker.MultiNode.Specs;

/// <summary>Partition reassignments run alongside other traffic between the same nodes.</summary>
[Trait(Tier.Name, Tier.Integration)]
public sealed class ReassignmentSpec(ITestOutputHelper output)
{
    private const int Partitions = 32;
    private const int BatchesEach = 3;

    /// <summary>100 Mbit/s.</summary>
    private static readonly LinkFault SlowLink = new(BytesPerSecond: 12_500_000);

    /// <summary>Reassignment traffic shares its connections with the metadata leader's heartbeats.</summary>
    [Fact]
    public Task Reassignments_over_slow_links_cause_no_metadata_election() => Cluster.RunAsync(3, output, async cluster =>
    {
        await cluster.StartAsync(1);
        await cluster[1].CreateTopicAsync("orders", Partitions);
        await using var client = await cluster[1].ConnectAsync();
        var value = new string('x', 900_000);
        for (var i = 0; i < Partitions * BatchesEach; i++)
        {
            await client.ProduceAsync("orders", i % Partitions, value);
        }

        await cluster.StartAsync(2, 3);
        await cluster.AwaitVotersAsync(1, 2, 3);
        cluster.SetFault(1, 2, SlowLink);
        cluster.SetFault(1, 3, SlowLink);

        await cluster.AssertNoElectionAsync(async round =>
        {
            int Target(int partition) => round % 2 == 0 ? 2 + (partition % 2) : 1;
            await ReassignAsync(cluster[1], Partitions, partition => Target(partition));
            await cluster.AwaitImagesAsync(
                image => image.Topic("orders")!.Partitions.All(partition => partition.Leader == Target(partition.Number)),
                "all partitions have moved");
        });

        var leader = (await cluster[1].ImageAsync()).Topic("orders")!.Partitions[0].Leader;
        await using var other = await cluster[leader].ConnectAsync();
        Assert.Equal(Enumerable.Repeat(value, BatchesEach), await other.ConsumeAsync("orders", 0));
    }, "broker.cluster.balance-delay = 1h");

    [Fact]
    public Task Manually_placed_partitions_stay_while_the_balancer_reassigns_the_others() => Cluster.RunAsync(2, output, async cluster =>
    {
        await cluster.StartAsync(1);
        await cluster[1].CreateTopicAsync("orders", 6);
        await ReassignAsync(cluster[1], 4, _ => 1);

        await cluster.StartAsync(2);
        await cluster.AwaitImagesAsync(image => Leaders(image).SequenceEqual([1, 1, 1, 1, 2, 2]), "the two that may move are on node 2");

        await ReassignAsync(cluster[1], 4, _ => null);
        await cluster.AwaitImagesAsync(image => Leaders(image).Count(leader => leader == 2) == 3, "each node has three");
    }, "broker.cluster.balance-delay = 100ms");

    private static IEnumerable<int> Leaders(ImageSummary image) => image.Topic("orders")!.Partitions.Select(partition => partition.Leader);

    /// <param name="target">Returns the target node, or null to let the cluster choose.</param>
    private static async Task ReassignAsync(ClusterNode node, int partitions, Func<int, int?> target)
    {
        using var admin = node.Admin();
        foreach (var same in Enumerable.Range(0, partitions).ToLookup(target, partition => new TopicPartition("orders", partition)))
        {
            if (same.Key is { } to) await admin.ReassignPartitionsAsync([.. same], [new NodeId(to)]);
            else Assert.Equal(same, await admin.CancelReassignmentsAsync([.. same]));
        }
    }
}
