using System.Collections.Immutable;
using ActorBroker.Membership;
using ActorBroker.Tests.Support;
using Akka.Actor;
using Akka.TestKit.Xunit2;

namespace ActorBroker.Tests.Membership;

public sealed class ReplicaPeersTests() : TestKit("akka.loglevel = OFF")
{
    private readonly ReplicaPeers _peers = new(image: new());

    [Fact]
    public void Mail_goes_to_the_link_of_its_node_and_by_the_transport_where_there_is_none_yet()
    {
        var (transport, link) = (CreateTestProbe(), CreateTestProbe());
        var mail = LinkedNodes.Append(0, [1]);
        _peers.Publish(transport, ImmutableDictionary<int, IActorRef>.Empty);

        _peers.Send(mail);
        transport.ExpectMsg(mail);

        _peers.Publish(transport, ImmutableDictionary<int, IActorRef>.Empty.Add(LinkedNodes.Receiver, link));
        _peers.Send(mail);
        link.ExpectMsg(mail);
        Assert.False(transport.HasMessages);
        mail.Records!.Dispose();
    }

    [Fact]
    public void Records_that_nobody_could_take_are_given_back()
    {
        var mail = LinkedNodes.Append(0, [1]);

        _peers.Send(mail);

        Assert.Throws<ObjectDisposedException>(() => mail.Records!.Bytes);
    }
}
