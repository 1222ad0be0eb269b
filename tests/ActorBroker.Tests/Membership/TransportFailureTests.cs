using Akka.Actor;

namespace ActorBroker.Tests.Membership;

public sealed class TransportFailureTests
{
    [Fact]
    public async Task A_node_whose_transport_stops_ends_so_that_its_host_restarts_it()
    {
        await using var node = await BrokerNode.StartAsync(new BrokerNodeOptions());

        node.System.ActorSelection("/user/broker/transport").Tell(PoisonPill.Instance);

        await node.Ended.WaitAsync(TimeSpan.FromSeconds(40));
        Assert.True(node.WasExpelled);
    }
}
