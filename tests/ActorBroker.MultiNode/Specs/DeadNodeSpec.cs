using ActorBroker.Kafka;
using ActorBroker.Kafka.Messages;
using ActorBroker.MultiNode.Links;
using ActorBroker.MultiNode.Support;
using ActorBroker.Tests.Support;
using Xunit.Abstractions;

namespace ActorBroker.MultiNode.Specs;

/// <summary>A node is killed or paused, and its partitions have no other replica.</summary>
[Trait(Tier.Name, Tier.Integration)]
public sealed class DeadNodeSpec(ITestOutputHelper output)
{
    private const int Partitions = 6;
    private const int Dead = 2;

    [Fact]
    public Task Partitions_of_a_killed_node_have_no_leader_until_it_is_back_with_their_data() =>
        Cluster.RunAsync(3, output, async cluster =>
    {
        var lost = await StartAsync(cluster);
        await cluster.Kill9Async(Dead);
        await cluster.AwaitImagesAsync(
            image => image.Topic("orders")!.Partitions.All(partition => partition.Leader == -1 == lost.Contains(partition.Number)),
            "its partitions alone have no leader");
        foreach (var node in cluster.Nodes.Where(node => node.IsUp))
        {
            await AssertMetadataAsync(node, lost);
        }

        foreach (var partition in (await cluster[1].ImageAsync()).Topic("orders")!.Partitions.Where(partition => partition.Leader > 0))
        {
            await using var client = await cluster[partition.Leader].ConnectAsync();
            Assert.Equal(1, await client.ProduceAsync("orders", partition.Number, "meanwhile"));
        }

        await cluster.StartAsync(Dead);
        await AssertBackAsync(cluster, lost);
    });

    /// <summary>The pause is long enough to make the node unreachable, but too short for it to be downed.</summary>
    [Fact]
    public Task A_paused_node_resumes_with_its_partitions() => Cluster.RunAsync(3, output, async cluster =>
    {
        var held = await StartAsync(cluster);
        cluster.Pause(Dead);
        await cluster.AwaitImagesAsync(image => image.Node(Dead)?.Status == "Offline", "it is missed");
        cluster.Resume(Dead);
        await AssertBackAsync(cluster, held);
        Assert.Equal(1, await cluster[Dead].StartCountAsync());
    }, Cluster.NoDowning);

    /// <summary>A dead node's unreachability reports persist. They must not cause other nodes to be downed. Two nodes report each other as
    /// unreachable only if no third node can relay between them, so the test cuts links until the four nodes form a chain.</summary>
    [Fact]
    public Task A_killed_node_that_could_not_reach_another_does_not_get_it_downed() => Cluster.RunAsync(4, output, async cluster =>
    {
        await cluster.StartAsync();
        await cluster.AwaitImagesAsync(image => image.IsComplete(4), "four nodes");
        await cluster.AwaitMembersAsync(1, 2, 3, 4);
        await cluster.AwaitVotersAsync(1, 2, 3, 4);
        var controller = cluster[await cluster.MetadataLeaderAsync()];
        var (killed, between, other) = (controller.Id % 4 + 1, (controller.Id + 1) % 4 + 1, (controller.Id + 2) % 4 + 1);
        cluster.SetFault(killed, other, LinkFault.Blackhole);
        cluster.SetFault(killed, controller.Id, LinkFault.Blackhole);
        cluster.SetFault(between, other, LinkFault.Blackhole);
        await cluster.AwaitAllAsync(
            async node => node != controller || (await node.MembersAsync()).Length == 2,
            "it has heard from both that they do not reach each other");
        await cluster.Kill9Async(killed);
        await cluster.AwaitImagesAsync(image => image.Node(killed)?.Status == "Offline", "it is missed");
        Assert.Equal("Online", (await controller.ImageAsync()).Node(other)?.Status);
    }, Cluster.NoDowning);

    /// <returns>The partitions of the node that will fail. Each has one record.</returns>
    private static async Task<HashSet<int>> StartAsync(Cluster cluster)
    {
        await cluster.StartAsync();
        await cluster.AwaitVotersAsync(1, 2, 3);
        await cluster[1].CreateSpreadTopicAsync("orders", Partitions);
        await cluster.AwaitImagesAsync(
            image => image.IsComplete(3) && image.Topic("orders")?.IsSpreadOver(3) == true, "three nodes with a topic");
        var partitions = (await cluster[1].ImageAsync()).Topic("orders")!.Partitions;
        foreach (var partition in partitions)
        {
            await using var client = await cluster[partition.Leader].ConnectAsync();
            Assert.Equal(0, await client.ProduceAsync("orders", partition.Number, "before"));
        }

        return [.. partitions.Where(partition => partition.Leader == Dead).Select(partition => partition.Number)];
    }

    private static async Task AssertMetadataAsync(ClusterNode node, HashSet<int> lost)
    {
        await using var client = await node.ConnectAsync();
        var metadata = await client.AskAsync<MetadataResponse>(new MetadataRequest { Topics = [new() { Name = "orders" }] }, 9);
        foreach (var partition in metadata.Topics[0].Partitions)
        {
            var isLost = lost.Contains(partition.PartitionIndex);
            Assert.Equal(isLost ? ErrorCode.LeaderNotAvailable : ErrorCode.None, (ErrorCode)partition.ErrorCode);
            Assert.Equal(isLost, partition.LeaderId == -1);
        }
    }

    private static async Task AssertBackAsync(Cluster cluster, HashSet<int> partitions)
    {
        await cluster.AwaitImagesAsync(
            image => image.IsComplete(3) && image.Topic("orders")!.Partitions.All(
                partition => partition.Leader == Dead == partitions.Contains(partition.Number) && partition.Leader > 0),
            "it leads what it had");
        await using var client = await cluster[Dead].ConnectAsync();
        foreach (var partition in partitions)
        {
            Assert.Equal(["before"], await client.ConsumeAsync("orders", partition));
            Assert.Equal(1, await client.ProduceAsync("orders", partition, "afterwards"));
        }
    }
}
