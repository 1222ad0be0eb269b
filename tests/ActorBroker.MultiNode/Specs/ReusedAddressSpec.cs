using ActorBroker.Client;
using ActorBroker.Messages;
using ActorBroker.MultiNode.Support;
using Xunit.Abstractions;

namespace ActorBroker.MultiNode.Specs;

/// <summary>A node is identified by its ID and its data directory, and not by its address.</summary>
[Trait(Tier.Name, Tier.Integration)]
public sealed class ReusedAddressSpec(ITestOutputHelper output)
{
    private static readonly TopicPartition Orders = new("orders", 0);

    [Fact]
    public Task A_lost_node_is_offline_and_can_be_decommissioned_while_a_new_node_has_its_address() => RunAsync(async cluster =>
    {
        using var admin = cluster[1].Admin();
        await admin.ReassignPartitionsAsync([Orders], [new NodeId(1), new NodeId(2), new NodeId(3)]);
        await cluster.Kill9Async(3);
        cluster[4].SwapAddressWith(cluster[3]);

        await cluster.StartAsync(4);

        await cluster.AwaitImagesAsync(
            image => (image.Node(3)?.Status, image.Node(4)?.Status) == ("Offline", "Online"), "node 3 is offline and node 4 online");
        await admin.RemoveNodeAsync(new NodeId(3));
        await cluster.AwaitImagesAsync(image => image.Node(3) is null && image.IsComplete(3), "node 3 is removed");
        await AssertReplicatedAsync(cluster, 1, 2, 4);
    });

    [Fact]
    public Task Nodes_move_to_a_new_address_before_their_loss_is_noticed_and_swap_addresses() => RunAsync(async cluster =>
    {
        await cluster.Kill9Async(2);
        cluster[2].SwapAddressWith(cluster[4]);
        await cluster.StartAsync(2);
        await AssertReplicatedAsync(cluster, 1, 2, 3);

        await Task.WhenAll(cluster.Kill9Async(2), cluster.Kill9Async(3));
        cluster[2].SwapAddressWith(cluster[3]);
        await cluster.StartAsync(2, 3);
        await AssertReplicatedAsync(cluster, 1, 2, 3);
    });

    private Task RunAsync(Func<Cluster, Task> spec) => Cluster.RunAsync(4, output, async cluster =>
    {
        await cluster.StartAsync(1, 2, 3);
        await cluster.AwaitVotersAsync(1, 2, 3);
        await cluster[1].CreateTopicAsync(Orders.Topic, replicas: 3);
        await cluster.ProduceAsync(Orders.Topic, Orders.Partition, "before");
        await spec(cluster);
    });

    private static async Task AssertReplicatedAsync(Cluster cluster, params int[] nodes)
    {
        await cluster.AwaitAllAsync(
            async node =>
            {
                using var admin = node.Admin();
                var partition = (await admin.DescribeTopicsAsync([Orders.Topic]))[0].Partitions[Orders.Partition];
                return partition.InSync.Select(replica => replica.Value).Order().SequenceEqual(nodes)
                    && (await admin.DescribeClusterAsync()).Nodes.All(each => each.Port == cluster[each.Id.Value].KafkaPort);
            },
            $"nodes {string.Join(", ", nodes)} are in sync, at their present addresses");
        Assert.Equal(["before"], await cluster.ConsumeAsync(Orders.Topic, Orders.Partition));
    }
}
