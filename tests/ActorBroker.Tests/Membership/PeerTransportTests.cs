using ActorBroker.Cluster;
using ActorBroker.Controller;
using ActorBroker.Membership;
using ActorBroker.Messages;
using ActorBroker.Partitions;
using ActorBroker.Replication;
using ActorBroker.Tests.Controller;
using ActorBroker.Tests.Support;
using Akka.Actor;
using Akka.Cluster;
using Akka.TestKit;
using Akka.TestKit.TestActors;
using Akka.TestKit.Xunit2;

namespace ActorBroker.Tests.Membership;

/// <summary>The peer has the address of the test's actor system, so a probe receives the Akka messages that are sent to the peer. A ticket
/// is the credential that a node requests from a peer before it opens a link to that peer.</summary>
public sealed class PeerTransportTests : TestKit
{
    private const int Peer = LinkedNodes.Receiver;

    private readonly ControllerSerializer _serializer = new(null!) { IsForLinks = true };
    private readonly ReplicaPeers _replicas = new(image: new());
    private readonly TestProbe _broker;
    private readonly TestProbe _controller;
    private readonly TestProbe _peer;
    private readonly IActorRef _transport;

    public PeerTransportTests()
        : base(TestKitConfig.VirtualTime + "\nbroker.peer-link-dispatcher.type = Dispatcher")
    {
        (_broker, _controller, _peer) = (CreateTestProbe(), CreateTestProbe(), CreateTestProbe());
        var identity = new PeerIdentity(LinkedNodes.Sender, new PeerKey(new byte[PeerKey.Bytes]), [], null!);
        var settings = new PeerTransportSettings(identity, Address.AllSystems, BlackHoleActor.Props, _serializer, TimeProvider.System);
        var transport = Props.Create(() => new PeerTransportActor(settings, _replicas));
        Sys.ActorOf(Props.Create(() => new Parent(transport, _broker, _peer)), "broker");
        _transport = _broker.ExpectMsg<IActorRef>();
        _transport.Tell(
            new MembershipView([new ClusterMember(_peer.Ref.Path.Address, new NodeId(Peer), MemberStatus.Up, IsReachable: true)]));
    }

    [Fact]
    public void Only_controller_messages_reach_the_controller_and_an_unreadable_one_is_skipped()
    {
        var link = Attach(ClusterImage.Empty).Links[Peer].Actor;
        IPeerMessage[] data =
            [new TransactionCheckResponded(1, 0), new DeadLettersForwarded(default, null), new ForwardedWriteCompleted("t", 0, 1, 2)];
        var control = new LeaveNode(Peer, IsGone: false);

        _transport.Tell(new PeerDelivery(Peer, [new InboundPeerRpc("unknown", []), .. data.Append(control).Select(Encode)]));

        Assert.All(data, message => _broker.ExpectMsgFrom(link, message));
        _controller.ExpectMsgFrom(link, control);

        InboundPeerRpc Encode(IPeerMessage message) => new(_serializer.Manifest(message), _serializer.ToBinary(message));
    }

    [Fact]
    public void A_raft_message_opens_its_link()
    {
        Attach(ClusterImage.Empty);

        _replicas.Send(LinkedNodes.Append(0, [1]));

        _peer.ExpectMsg(new PeerTicketRequest(LinkedNodes.Sender));
    }

    [Fact]
    public void A_link_opens_as_soon_as_its_node_is_online()
    {
        Attach(Images.Of(Images.Node(Peer, status: NodeStatus.Offline)));
        _transport.Tell(new PeerTicketRequest(Peer));
        _peer.ExpectMsg<PeerTicket>();

        Attach(Images.Of(Images.Node(Peer)));
        _peer.ExpectMsg(new PeerTicketRequest(LinkedNodes.Sender));
    }

    [Fact]
    public void A_ticket_goes_only_to_a_member_and_only_when_the_registered_nodes_are_known()
    {
        _transport.Tell(new PeerTicketRequest(9), TestActor);
        _transport.Tell(new PeerTicketRequest(Peer), TestActor);
        _transport.Tell(new TicketNeeded(Peer));
        _transport.Tell(new PeerTicket(Peer, [new PeerEndpoint("peer", 1)], [1], For: LinkedNodes.Sender), _peer);
        _transport.Tell(new Identify(0), TestActor);
        ExpectMsg<ActorIdentity>();
        Sys.ActorSelection("/user/broker/controller").Tell("nothing was sent before this");
        _peer.ExpectMsg<string>();

        Attach(ClusterImage.Empty);

        Assert.Equal(new PeerKey(new byte[PeerKey.Bytes]).TicketFor(Peer), _peer.ExpectMsg<PeerTicket>().Ticket);
        Assert.False(_peer.HasMessages || HasMessages);
    }

    [Fact]
    public void A_restarted_controller_gets_the_links_of_its_predecessor()
    {
        Attach(ClusterImage.Empty);
        _transport.Tell(new PeerTicket(Peer, [new PeerEndpoint("peer", 1)], [1], For: LinkedNodes.Sender), _peer);
        var link = _controller.ExpectMsg<PeersChanged>().Links[Peer];

        Assert.Equal(link, Attach(ClusterImage.Empty).Links[Peer]);
    }

    [Fact]
    public void A_ticket_for_the_previous_node_at_this_address_is_ignored()
    {
        Attach(ClusterImage.Empty);

        _transport.Tell(new PeerTicket(Peer, [new PeerEndpoint("peer", 1)], [1], For: 9), _peer);

        Attach(ClusterImage.Empty).Links[Peer].Actor.Tell(new LeaveProgress(1, true));
        _peer.ExpectMsg(new PeerTicketRequest(LinkedNodes.Sender));
    }

    [Fact]
    public void A_link_needs_a_new_ticket_when_another_process_has_become_its_node()
    {
        Attach(ClusterImage.Empty);
        _transport.Tell(new PeerTicket(Peer, [new PeerEndpoint("peer", 1)], [1], For: LinkedNodes.Sender), _peer);
        var link = _controller.ExpectMsg<PeersChanged>().Links[Peer].Actor;

        var replacement = new ClusterMember(_peer.Ref.Path.Address, new NodeId(Peer), MemberStatus.Up, IsReachable: true, Guid.NewGuid());
        _transport.Tell(new MembershipView([replacement]));
        _controller.ExpectMsg<PeersChanged>();
        link.Tell(new LeaveProgress(1, true));

        _peer.ExpectMsg(new PeerTicketRequest(LinkedNodes.Sender));
    }

    [Fact]
    public void A_failed_link_is_restarted()
    {
        var link = Attach(ClusterImage.Empty).Links[Peer].Actor;

        link.Tell(Kill.Instance);
        link.Tell(new LeaveProgress(1, true));

        _peer.ExpectMsg(new PeerTicketRequest(LinkedNodes.Sender));
    }

    private PeersChanged Attach(ClusterImage image)
    {
        _transport.Tell(new AttachController(image.Nodes), _controller);
        return _controller.ExpectMsg<PeersChanged>();
    }

    private sealed class Parent : ReceiveActor
    {
        public Parent(Props transport, IActorRef broker, IActorRef peer)
        {
            Context.ActorOf(ForwardActor.Props(peer), RemoteControllers.ActorName);
            broker.Tell(Context.ActorOf(transport, "transport"));
            ReceiveAny(broker.Forward);
        }
    }
}
