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
    public void Messages_use_the_peer_link_or_the_transport_until_one_exists()
    {
        var (transport, link) = (CreateTestProbe(), CreateTestProbe());
        var envelope = LinkedNodes.Append(0, [1]);
        _peers.Publish(transport, ImmutableDictionary<int, IActorRef>.Empty);

        _peers.Send(envelope);
        transport.ExpectMsg(envelope);

        _peers.Publish(transport, ImmutableDictionary<int, IActorRef>.Empty.Add(LinkedNodes.Receiver, link));
        _peers.Send(envelope);
        link.ExpectMsg(envelope);
        Assert.False(transport.HasMessages);
        envelope.Records!.Dispose();
    }

    [Fact]
    public void Undeliverable_records_are_released()
    {
        var envelope = LinkedNodes.Append(0, [1]);

        _peers.Send(envelope);

        Assert.Throws<ObjectDisposedException>(() => envelope.Records!.Bytes);
    }
}
