using System.Collections.Immutable;
using System.Runtime.Serialization;
using ActorBroker.Cluster;
using ActorBroker.Messages;
using ActorBroker.Replication;
using ActorBroker.Storage;
using Akka.Actor;
using Akka.Event;
using Akka.Serialization;

namespace ActorBroker.Membership;

/// <param name="Address">This node's Akka address.</param>
/// <param name="Members">The props of an actor that sends <see cref="MembershipView"/> to its parent.</param>
/// <param name="Serializer">For the RPCs on the links.</param>
internal sealed record PeerTransportSettings(
    PeerIdentity Identity, Address Address, Props Members, SerializerWithStringManifest Serializer, TimeProvider Clock);

/// <summary>Owns the links to other nodes, exchanges their tickets, and routes inbound RPCs: an <see cref="ICoordinatorRpc"/>
/// to its parent, and the others to the controller.</summary>
/// <remarks>It uses no disk and outlives the controller. Partitions send to the links directly (<see cref="ReplicaPeers"/>).</remarks>
internal sealed class PeerTransportActor : ReceiveActor
{
    private readonly PeerTransportSettings _settings;
    private readonly ReplicaPeers _replicaPeers;
    private readonly ClusterPeers _peers;
    private readonly RemoteControllers _remote = new(Context.System);
    private readonly Dictionary<int, PeerTicket> _tickets = [];
    private readonly Dictionary<int, (Address Address, Guid Folder)> _ticketIssuers = [];
    private readonly SortedSet<int> _awaitingTicket = [];
    private readonly HashSet<int> _preconnected = [];
    private readonly HashSet<int> _warnedOf = [];
    private readonly ILoggingAdapter _log = Context.GetLogger();
    private ImmutableDictionary<int, IActorRef> _links = ImmutableDictionary<int, IActorRef>.Empty;
    private ImmutableDictionary<NodeId, NodeImage> _registered = ClusterImage.Empty.Nodes;
    private MembershipView? _members;
    private IActorRef? _controller;

    public PeerTransportActor(PeerTransportSettings settings, ReplicaPeers replicaPeers)
    {
        (_settings, _replicaPeers, _peers) = (settings, replicaPeers, new ClusterPeers(settings.Address));
        replicaPeers.Publish(Self, _links);
        Context.ActorOf(settings.Members, "members");

        Receive<PeerDelivery>(OnDelivery);
        Receive<TellNode>(OnTellNode);
        Receive<ReplicaEnvelope>(OnRaftMessage);
        Receive<PeerHeartbeat>(heartbeat => LinkTo(heartbeat.Node).Tell(heartbeat));
        Receive<MembershipView>(OnMembers);
        Receive<AttachController>(OnAttach);
        Receive<TicketWanted>(OnTicketWanted);
        Receive<AskPeerTicket>(request => IssueTicket(request.Node));
        Receive<PeerTicket>(OnTicket);
        Receive<PeerUnreachable>(OnUnreachable);
    }

    private PeerIdentity Identity => _settings.Identity;

    /// <summary>Tickets wait for this: only its registered address tells a node from another member that claims its ID.</summary>
    private bool KnowsRegisteredNodes => _controller is not null;

    public static Props Props(PeerTransportSettings settings, ReplicaPeers replicaPeers) =>
        Akka.Actor.Props.Create(() => new PeerTransportActor(settings, replicaPeers)).WithDispatcher("broker.control-dispatcher");

    protected override SupervisorStrategy SupervisorStrategy() => new NodeSupervisor(mayRestart: _ => true);

    protected override void PreRestart(Exception reason, object message)
    {
        _controller?.Tell(new ControllerDetached());
        base.PreRestart(reason, message);
    }

    protected override void PostStop() => _replicaPeers.Publish(null, ImmutableDictionary<int, IActorRef>.Empty);

    /// <summary>The outbound link is given as the sender, so that a reply reaches the other node.</summary>
    private void OnDelivery(PeerDelivery delivery)
    {
        var link = LinkTo(delivery.From);
        foreach (var encoded in delivery.Messages)
        {
            try
            {
                var message = _settings.Serializer.FromBinary(encoded.Body, encoded.Kind);
                (message is ICoordinatorRpc ? Context.Parent : _controller)?.Tell(message, link);
            }
            catch (SerializationException cause)
            {
                _log.Warning("Node {0} sent a message that this node cannot deserialize: {1}", delivery.From, cause.Message);
            }
        }
    }

    private void OnTellNode(TellNode command)
    {
        if (AddressOf(command.Node.Value) is not null)
        {
            LinkTo(command.Node.Value).Tell(command.Letter);
        }
    }

    /// <summary>Partitions send here only while their peer has no link.</summary>
    private void OnRaftMessage(ReplicaEnvelope envelope)
    {
        if (envelope.Message.To.Node == Identity.Node)
        {
            envelope.Records?.Dispose();
        }
        else
        {
            LinkTo(envelope.Message.To.Node).Tell(envelope);
        }
    }

    private void OnMembers(MembershipView members)
    {
        _members = members;
        _peers.Follow(members);
        _remote.KeepOnly(_peers.Others);
        RevokeReplacedTickets();
        Preconnect();
        UpdateController();
    }

    private void OnAttach(AttachController command)
    {
        (_controller, _registered) = (Sender, command.Nodes);
        RevokeReplacedTickets();
        Preconnect();
        UpdateController();
        foreach (var node in _awaitingTicket)
        {
            IssueTicket(node);
        }

        _awaitingTicket.Clear();
    }

    /// <summary>A link would stay connected to a process that has lost its node ID to another, for as long as that one runs.</summary>
    private void RevokeReplacedTickets()
    {
        foreach (var (node, issuer) in _ticketIssuers)
        {
            if (MemberOf(node) is { } member && (member.Address, member.Folder) != issuer)
            {
                _ticketIssuers.Remove(node);
                LinkTo(node).Tell(new TicketRevoked());
            }
        }
    }

    /// <summary>Connects before a link is needed, so that a failover does not wait for the handshake.</summary>
    private void Preconnect()
    {
        foreach (var (id, node) in _registered)
        {
            if (node.IsOnline && AddressOf(id.Value) is not null && _preconnected.Add(id.Value))
            {
                LinkTo(id.Value).Tell(new PeerHeartbeat(id.Value, PeerSession.None));
            }
        }
    }

    private void UpdateController()
    {
        if (_members is null)
        {
            return;
        }

        var links = ImmutableDictionary.CreateBuilder<int, PeerLink>();
        foreach (var node in _members.Members.Select(member => member.Node.Value))
        {
            if (AddressOf(node) is { } address)
            {
                var ticket = _tickets.GetValueOrDefault(node);
                links[node] = new PeerLink(LinkTo(node), address, ticket?.EventsVersion, ticket is { DeduplicatesCommands: true });
            }
        }

        _controller?.Tell(new PeersChanged(_members, links.ToImmutable()));
    }

    private void OnTicketWanted(TicketWanted wanted)
    {
        if (KnowsRegisteredNodes && AddressOf(wanted.Node) is { } address)
        {
            _remote.At(address).Tell(new AskPeerTicket(Identity.Node));
        }
    }

    /// <summary>The ticket goes to the member's known address, never to the sender of the request.</summary>
    private void IssueTicket(int node)
    {
        if (AddressOf(node) is not { } address)
        {
            return;
        }

        if (!KnowsRegisteredNodes)
        {
            _awaitingTicket.Add(node);
            return;
        }

        _remote.At(address).Tell(new PeerTicket(
            Identity.Node, Identity.Endpoints, Identity.Key.TicketFor(node), MetadataState.EventsVersion, DeduplicatesCommands: true,
            For: node));
    }

    private void OnTicket(PeerTicket ticket)
    {
        if (KnowsRegisteredNodes && !ticket.Endpoints.IsDefaultOrEmpty && (ticket.For ?? Identity.Node) == Identity.Node
            && MemberOf(ticket.Node) is { } issuer && Sender.Path.Address.Equals(issuer.Address))
        {
            _ticketIssuers[ticket.Node] = (issuer.Address, issuer.Folder);
            _tickets[ticket.Node] = ticket;
            UpdateController();
            LinkTo(ticket.Node).Tell(ticket);
        }
    }

    /// <summary>Warns once about a node that Akka.Cluster reaches and its link does not, which suggests a wrong listener address.</summary>
    private void OnUnreachable(PeerUnreachable failure)
    {
        if (MemberOf(failure.Node) is { IsLive: true } && _warnedOf.Add(failure.Node))
        {
            _log.Warning(
                "Node {0} cannot be reached at {1}: {2}. Nodes talk to each other at their Kafka listeners, see broker.kafka.listeners",
                failure.Node, failure.Endpoints, failure.Reason);
        }
    }

    private Address? AddressOf(int node) => MemberOf(node)?.Address;

    /// <returns>Null for this node, and for one that is no member.</returns>
    private ClusterMember? MemberOf(int node)
    {
        var id = new NodeId(node);
        return node == Identity.Node || id == NodeId.None ? null : _peers.Find(id, _registered.GetValueOrDefault(id));
    }

    private IActorRef LinkTo(int node)
    {
        if (!_links.TryGetValue(node, out var link))
        {
            // Props.Create compiles its expression unless all arguments are locals of one block.
            var (identity, peer, serializer, clock) = (Identity, node, _settings.Serializer, _settings.Clock);
            var props = Akka.Actor.Props.Create(() => new PeerLinkActor(identity, peer, serializer, clock));
            link = Context.ActorOf(props.WithDispatcher("broker.peer-link-dispatcher"), $"node-{node}");
            _links = _links.Add(node, link);
            _replicaPeers.Publish(Self, _links);
        }

        return link;
    }
}
