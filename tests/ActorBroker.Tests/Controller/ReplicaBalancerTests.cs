using ActorBroker.Cluster;
using ActorBroker.Controller.Balancing;
using ActorBroker.Log;
using FsCheck.Fluent;

namespace ActorBroker.Tests.Controller;

public sealed class ReplicaBalancerTests
{
    [Fact]
    public void A_new_node_gets_followers_of_full_nodes()
    {
        var image = Images.OfNodes(3).WithPlacedTopic("orders", 8, 3).With(Images.Node(4));

        var moves = ReplicaBalancer.Plan(image, 100, 100);

        Assert.All(moves, move => Assert.Equal(4, move.To.Value));
        Assert.All(moves, move => Assert.NotEqual(image.Partition(move.Partition)!.Leader, move.From));
        Assert.InRange(moves.Count, 5, 6);
    }

    [Fact]
    public void A_topic_is_balanced_although_its_first_partition_has_one_replica()
    {
        var replicated = Enumerable.Range(1, 8).Select(number => Images.Partition(number, 1, 2, 3));
        var image = Images.OfNodes(4).WithTopic("orders", [Images.Partition(0, 1), .. replicated]);

        Assert.Equal([4], ReplicaBalancer.Plan(image, 100, 100).Select(move => move.To.Value).Distinct());
    }

    [Fact]
    public void Limits_hold_for_the_cluster_and_for_each_node()
    {
        var image = Images.OfNodes(3).WithPlacedTopic("orders", 60, 3).With(Images.Node(4)).With(Images.Node(5));

        Assert.Equal(5, ReplicaBalancer.Plan(image, 5, 100).Count);
        Assert.Equal(6, ReplicaBalancer.Plan(image, 100, 3).Count);
    }

    [Fact]
    public void Manually_assigned_replicas_stay()
    {
        var image = Images.OfNodes(3).WithPlacedTopic("orders", 8, 3).With(Images.Node(4));

        var pinned = image.WithTopic(
            "orders", [.. image.Partitions().Select(partition => partition with { Placed = [.. partition.Replicas] })]);

        Assert.Empty(ReplicaBalancer.Plan(pinned, 100, 100));
    }

    [Fact]
    public void Replicas_stay_on_different_racks()
    {
        var image = Images.Of(Images.Node(1, "a"), Images.Node(2, "b")).WithPlacedTopic("orders", 10, 2).With(Images.Node(3, "a"));

        Assert.All(ReplicaBalancer.Plan(image, 100, 100), move => Assert.Equal((1, 3), (move.From.Value, move.To.Value)));
    }

    [Fact]
    public void Every_partition_gets_a_replica_in_a_new_rack()
    {
        var image = Images.Of(Images.Node(1, "a"), Images.Node(2, "a"), Images.Node(3, "b"), Images.Node(4, "b"))
            .WithPlacedTopic("orders", 12, 3).With(Images.Node(5, "c"));

        image = ReplicaBalancer.Plan(image, 100, 100).Aggregate(image, Apply);

        Assert.All(image.Partitions(), each => Assert.Equal(["a", "b", "c"], each.Replicas.Select(node => image.Nodes[node].Rack).Order()));
    }

    [Fact]
    public void Replica_balancing_converges_to_equal_loads() => Images.Holds(
        Gen.Choose(3, 6).Zip(Gen.Choose(1, 4)).Zip(Gen.Choose(1, 30)), input =>
        {
            var ((nodes, more), partitions) = input;
            var image = Images.OfNodes(nodes).WithPlacedTopic("orders", partitions, 3).WithPlacedTopic("payments", 7, 2);
            for (var node = nodes + 1; node <= nodes + more; node++) image = image.With(Images.Node(node));
            var rounds = 0;
            while (ReplicaBalancer.Plan(image, 4, 2) is { Count: > 0 } moves)
            {
                Assert.True(++rounds < 200);
                image = moves.Aggregate(image, Apply);
            }

            Assert.InRange(image.Imbalance(), 0, 2);
            Assert.All(image.Partitions(), partition => Assert.Equal(partition.Replicas.Length, partition.Replicas.Distinct().Count()));
        });

    private static ClusterImage Apply(ClusterImage image, Balancer.PlannedReassignment move)
    {
        var topic = image.Topic(move.Partition.Topic)!;
        var partition = topic.Partitions[move.Partition.Partition];
        var replicas = partition.Replicas.Replace(move.From, move.To);
        return image.WithTopic(topic.Name, [.. topic.Partitions.SetItem(
            partition.Number,
            partition with
            {
                Replicas = replicas,
                Leader = replicas.Contains(partition.Leader) ? partition.Leader : replicas[0],
                Epoch = new LeaderEpoch(partition.Epoch.Value + 1),
            })]);
    }
}
