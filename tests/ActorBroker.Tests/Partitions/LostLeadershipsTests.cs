using ActorBroker.Cluster;
using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Partitions;
using ActorBroker.Tests.Controller;
using Akka.Actor;

namespace ActorBroker.Tests.Partitions;

/// <summary>The metadata names node 1 as the leader of a partition.</summary>
public sealed class LostLeadershipsTests
{
    private readonly PartitionDirectory _directory = new();
    private readonly ClusterImage _image = Images.OfNodes(3).WithTopic("orders", Images.Partition(0, 1, 2, 3));
    private readonly LostLeaderships _leaderships;

    public LostLeadershipsTests() => _leaderships = new LostLeaderships(new NodeId(1), _directory);

    [Fact]
    public void Partition_leaderless_for_longer_than_an_election_is_reported()
    {
        Is(PartitionRole.Follower, NodeId.None);
        Assert.Empty(_leaderships.Scan(_image));

        var lost = Assert.Single(_leaderships.Scan(_image));
        Assert.Equal(("orders-0", 0), (lost.Partition.ToString(), lost.Epoch.Value));
        Assert.Equal(_image.Topic("orders")!.Partitions[0].Replicas, lost.OutOfSync);    // no replica is in sync

        var known = _image.WithTopic("orders", _image.Topic("orders")!.Partitions[0] with { OutOfSync = [new NodeId(1)] });
        Assert.Empty(_leaderships.Scan(known));
    }

    [Theory]
    [InlineData(PartitionRole.Leader, -1)]
    [InlineData(PartitionRole.Follower, 2)]
    internal void Partition_with_a_leader_is_not_reported(PartitionRole role, int followed)
    {
        Assert.Empty(_leaderships.Scan(_image));    // it is still being opened
        Is(role, new NodeId(followed));
        Assert.Empty(_leaderships.Scan(_image));
    }

    [Fact]
    public void Partition_not_expected_on_this_node_is_not_reported()
    {
        var elsewhere = new LostLeaderships(new NodeId(2), _directory);
        Assert.Empty(elsewhere.Scan(_image));
        Assert.Empty(elsewhere.Scan(_image));
    }

    private void Is(PartitionRole role, NodeId followed) => _directory.Set(
        new TopicPartition("orders", 0),
        new PartitionRoute(
            ActorRefs.Nobody, role, new LeaderEpoch(1), _image.Topic("orders")!.Id,
            BrokerSettings.Read(NodeConfig.Build(new BrokerNodeOptions())).TopicDefaults, null)
        { Followed = followed });
}
