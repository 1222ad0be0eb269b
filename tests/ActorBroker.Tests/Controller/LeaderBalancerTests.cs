using ActorBroker.Cluster;
using ActorBroker.Controller.Balancing;
using ActorBroker.Messages;
using FsCheck.Fluent;

namespace ActorBroker.Tests.Controller;

public sealed class LeaderBalancerTests
{
    [Fact]
    public void Cluster_without_registered_nodes_needs_no_change() => Assert.Empty(LeaderBalancer.Plan(ClusterImage.Empty, 10));

    [Fact]
    public void Leadership_of_partitions_created_on_one_node_spreads_to_all_replicas()
    {
        var image = Images.OfNodes(3).WithTopic("orders", [.. Enumerable.Range(0, 6).Select(number => Images.Partition(number, 1, 2, 3))]);

        Assert.Equal([2, 2, 2], Balanced(image).Partitions().CountBy(partition => partition.Replicas[0]).Select(each => each.Value));
    }

    [Fact]
    public void Leadership_of_single_partition_topics_is_spread_too()
    {
        var image = Enumerable.Range(0, 9)
            .Aggregate(Images.OfNodes(3), (image, number) => image.WithTopic($"t{number}", Images.Partition(0, 1, 2, 3)));

        Assert.All(Balanced(image).Partitions().CountBy(partition => partition.Replicas[0]), each => Assert.InRange(each.Value, 2, 4));
    }

    [Fact]
    public void Manually_assigned_lagging_and_reassigning_partitions_keep_their_leader()
    {
        var partition = Images.Partition(0, 1, 2, 3);
        var image = Images.OfNodes(3).WithTopic(
            "orders",
            partition with { Placed = [.. partition.Replicas] },
            partition with { Number = 1, OutOfSync = [new NodeId(2)] },
            partition with { Number = 2, Move = new PartitionMove(1, new NodeId(1), new NodeId(4)) });

        Assert.Empty(LeaderBalancer.Plan(image, 10));
    }

    [Fact]
    public void Leader_balancing_converges_and_barely_changes_new_topics() => Images.Holds(
        Gen.Choose(3, 6).Zip(Gen.Choose(1, 30)).Zip(Gen.Choose(1, 30)), input =>
        {
            var ((nodes, first), second) = input;
            var image = Images.OfNodes(nodes).WithPlacedTopic("orders", first, 3).WithPlacedTopic("payments", second, 2);
            Assert.InRange(LeaderBalancer.Plan(image, 100).Count, 0, 1 + ((first + second) / 10));

            Balanced(image.WithTopic("old", [.. Enumerable.Range(0, first).Select(number => Images.Partition(number, 1, 2, 3))]));
        });

    private static ClusterImage Balanced(ClusterImage image)
    {
        for (var rounds = 0; LeaderBalancer.Plan(image, 2) is { Count: > 0 } changes; rounds++)
        {
            Assert.True(rounds < 200);
            foreach (var (name, replicas) in changes)
            {
                var topic = image.Topic(name.Topic)!;
                Assert.Equal(topic.Partitions[name.Partition].Replicas.OrderBy(node => node.Value), replicas.OrderBy(node => node.Value));
                image = image.WithTopic(
                    topic.Name,
                    [.. topic.Partitions.SetItem(name.Partition, topic.Partitions[name.Partition] with { Replicas = replicas })]);
            }
        }

        return image;
    }
}
