using System.Collections.Immutable;
using System.Runtime.Serialization;
using ActorBroker.Cluster;
using ActorBroker.Messages;
using ActorBroker.Raft;
using ActorBroker.Replication;
using Akka.Actor;
using Akka.Event;
using Akka.Serialization;

namespace ActorBroker.Membership;

/// <summary>The ways to the controllers of other nodes: a <see cref="PeerLinkActor"/> for all that they tell each other, and Akka.Remote for finding
/// each other, until both know how to open a link.</summary>
/// <remarks>Owner: the controller, whose children the links are.</remarks>
internal sealed class PeerLinks(IUntypedActorContext context, PeerIdentity self, ClusterPeers peers, Func<ClusterImage> image, SerializerWithStringManifest serializer, TimeProvider clock,
    ReplicaPeers ways)
{
    private readonly Dictionary<Address, IActorRef> _controllers = [];
    private readonly HashSet<int> _warnedOf = [];
    private readonly Dictionary<int, bool> _keepsReceipts = [];
    private ImmutableDictionary<int, IActorRef> _links = ImmutableDictionary<int, IActorRef>.Empty;
    private readonly ILoggingAdapter _log = context.GetLogger();

    /// <summary>Lets the node's partitions use the links.</summary>
    public void Open() => ways.Publish(context.Self, _links);

    /// <summary>The links end with the controller.</summary>
    public void Close() => ways.Publish(null, ImmutableDictionary<int, IActorRef>.Empty);

    /// <summary>The link to the node that has the replica; null when no member says that it is that node.</summary>
    public IActorRef? Find(ReplicaId replica) => AddressOf(replica.Node) is null ? null : To(replica.Node);

    /// <summary>Its controller in its actor system; null when no member says that it is that node.</summary>
    public IActorRef? FindInCluster(int node) => AddressOf(node) is { } address ? At(address) : null;

    public IActorRef At(Address address)
    {
        if (!_controllers.TryGetValue(address, out var controller))
        {
            controller = ((ExtendedActorSystem)context.System).Provider.ResolveActorRef(new RootActorPath(address) / "user" / "broker" / "controller");
            _controllers[address] = controller;
        }

        return controller;
    }

    /// <summary>Forgets those who are gone.</summary>
    public void KeepMembers()
    {
        foreach (var gone in _controllers.Keys.Except(peers.Others).Where(address => !address.Equals(peers.Self)).ToArray())
        {
            _controllers.Remove(gone);
        }
    }

    /// <summary>Sends a partition's mail, the first one to its node: those that follow find the way by themselves.</summary>
    public void Send(ReplicaMail mail)
    {
        if (mail.Message.To.Node == self.Node)
        {
            mail.Records?.Dispose();
        }
        else
        {
            To(mail.Message.To.Node).Tell(mail);
        }
    }

    public void Send(PeerHeartbeat heartbeat) => To(heartbeat.Node).Tell(heartbeat);

    /// <summary>Tells a person, once, of a member that is there and does not answer. One that has ended is no news.</summary>
    public void Warn(NodeUnheard unheard)
    {
        if (AddressOf(unheard.Node) is { } address && peers.IsReachable(address.ToString()) && _warnedOf.Add(unheard.Node))
        {
            _log.Warning("Node {0} cannot be reached at {1}: {2}. Nodes talk to each other at their Kafka listeners, see broker.kafka.listeners",
                unheard.Node, unheard.Places, unheard.Reason);
        }
    }

    /// <summary>Opens links to all other nodes before anybody needs them: what has to be agreed on when a node is lost would wait for that.</summary>
    public void Meet()
    {
        foreach (var (node, known) in image().Nodes)
        {
            if (node.Value != self.Node && known.IsOnline && !_links.ContainsKey(node.Value))
            {
                Send(new PeerHeartbeat(node.Value, PeerSession.None));
            }
        }
    }

    /// <summary>Whether the node at the other end of a link is a member that is heard.</summary>
    public bool IsReachable(IActorRef link) =>
        _links.FirstOrDefault(each => each.Value.Equals(link)) is { Value: not null } found
        && AddressOf(found.Key) is { } address && peers.IsReachable(address.ToString());

    /// <summary>Gives a member what it needs to open a link. It is sent where the member is known to be, whoever has asked.</summary>
    public void GiveTicket(AskPeerTicket ask)
    {
        if (ask.Node != self.Node && FindInCluster(ask.Node) is { } controller)
        {
            controller.Tell(
                new PeerTicket(self.Node, self.Places, self.Key.TicketFor(ask.Node), MetadataState.EventsVersion, KeepsReceipts: true),
                context.Self);
        }
    }

    /// <summary>See <see cref="PeerTicket.KeepsReceipts"/>.</summary>
    public bool KeepsReceipts(int node) => _keepsReceipts.GetValueOrDefault(node);

    public void TakeTicket(PeerTicket ticket, Address from)
    {
        if (!ticket.Places.IsDefaultOrEmpty && from.Equals(AddressOf(ticket.Node)))
        {
            peers.Reads(new NodeId(ticket.Node), ticket.Events);
            _keepsReceipts[ticket.Node] = ticket.KeepsReceipts;
            To(ticket.Node).Tell(ticket);
        }
    }

    /// <summary>Tells the controller what has come on a link, as if the link had said it: an answer to it goes back that way.</summary>
    public void Deliver(PeerDelivery delivery)
    {
        var link = To(delivery.From);
        foreach (var letter in delivery.Letters)
        {
            try
            {
                context.Self.Tell(serializer.FromBinary(letter.Body, letter.Kind), link);
            }
            catch (SerializationException cause)
            {
                _log.Warning("Node {0} sent what this one cannot read: {1}", delivery.From, cause.Message);
            }
        }
    }

    private Address? AddressOf(int number)
    {
        var node = new NodeId(number);
        return peers.Find(node, image().Nodes.GetValueOrDefault(node)?.AkkaAddress ?? "");
    }

    private IActorRef To(int node)
    {
        if (!_links.TryGetValue(node, out var link))
        {
            var (identity, coding, time) = (self, serializer, clock);
            link = context.ActorOf(Props.Create(() => new PeerLinkActor(identity, node, coding, time)), $"node-{node}");
            _links = _links.Add(node, link);
            Open();
        }

        return link;
    }
}
