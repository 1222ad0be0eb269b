using ActorBroker.Cluster;
using ActorBroker.Controller.Nodes;
using ActorBroker.Messages;
using Akka.Actor;

namespace ActorBroker.Tests.Controller;

public sealed class IsolationDetectorTests
{
    [Fact]
    public void A_node_whose_metadata_has_no_other_node_looks_for_its_cluster_at_the_seeds_that_are_no_members()
    {
        var peers = new FakeMetadataLeader(nodes: 2).Peers;
        NodeImage[] registered = [new(new NodeId(1), "localhost", 9092, null, FakeMetadataLeader.AddressOf(1))];

        var probed = IsolationDetector.AddressesToProbe(registered, Enumerable.Range(1, 3).Select(FakeMetadataLeader.AddressOf), peers);

        Assert.Equal([Address.Parse(FakeMetadataLeader.AddressOf(3))], probed);
    }
}
