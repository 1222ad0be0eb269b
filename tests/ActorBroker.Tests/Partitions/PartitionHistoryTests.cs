using ActorBroker.History;
using ActorBroker.Messages;
using ActorBroker.Partitions;
using ActorBroker.Ranking;
using ActorBroker.Replication;
using ActorBroker.Tests.Controller;
using ActorBroker.Tests.Sessions;

namespace ActorBroker.Tests.Partitions;

public sealed class PartitionHistoryTests : SessionKit
{
    [Fact]
    public void A_transfer_names_the_rank_of_the_former_leader()
    {
        var (former, node) = (new NodeId(1), new NodeId(2));
        var image = Images.OfNodes(2).WithTopic("t", Images.Partition(0, 1));
        var elected = new LeaderElected(new TopicPartition("t", 0), image.Topic("t")!.Id, node, new(2))
        {
            ElectionContext = new ElectionContext(former, IsTransferred: true, PeerLiveness.Empty),
        };

        var causes = Array.ConvertAll(Enum.GetValues<NodeRank>(), rank =>
        {
            new EventRecorder(Client, node, Node().Clock).AddElection(elected, image, each => each == former ? rank : NodeRank.Healthy);
            return Client.ExpectMsg<WriteEvent>().Event.Cause;
        });

        Assert.Distinct(causes);
        Assert.Contains("node 1 transferred leadership, as its disk is slow", causes);
    }

    [Fact]
    public void The_election_that_begins_a_reassignment_is_not_reported_as_a_restart()
    {
        var node = new NodeId(1);
        var image = Images.OfNodes(2).WithTopic("t", Images.Partition(0, 1).Moving(to: 2));
        var elected = new LeaderElected(new TopicPartition("t", 0), image.Topic("t")!.Id, node, new(2))
        {
            ElectionContext = new ElectionContext(NodeId.None, IsTransferred: false, PeerLiveness.Empty),
        };

        new EventRecorder(Client, node, Node().Clock).AddElection(elected, image, _ => NodeRank.Healthy);

        Assert.Equal("a reassignment of a single replica starts with a new epoch", Client.ExpectMsg<WriteEvent>().Event.Cause);
    }
}
