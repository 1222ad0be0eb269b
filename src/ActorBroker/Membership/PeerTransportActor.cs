using System.Collections.Immutable;
using System.Runtime.Serialization;
using ActorBroker.Cluster;
using ActorBroker.History;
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
/// <param name="Liveness">The node's <see cref="PeerLivenessActor"/>.</param>
/// <param name="PeerVersionMin">See <see cref="DataIdentity.PeerVersionMin"/>.</param>
internal sealed record PeerTransportSettings(
    PeerIdentity Identity, Address Address, Props Members, SerializerWithStringManifest Serializer, TimeProvider Clock,
    IActorRef? Liveness = null, EventRecorder? Events = null, int PeerVersionMin = 0);

/// <summary>Owns the links to other nodes, exchanges the tickets (credentials) that authenticate them, and routes inbound RPCs: an
/// <see cref="ICoordinatorRpc"/> to its parent, and the others to the controller.</summary>
/// <remarks>It uses no disk and outlives the controller. Partitions send to the links directly (<see cref="ReplicaPeers"/>).
/// <see cref="LinkMonitor"/> routes the links around network faults.</remarks>
internal sealed class PeerTransportActor : ReceiveActor, IWithTimers
{
    private readonly PeerTransportSettings _settings;
    private readonly ReplicaPeers _replicaPeers;
    private readonly ClusterPeers _peers;
    private readonly LinkMonitor _monitor;
    private readonly BrokenLinkLog _brokenLinks;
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
        replicaPeers.BrokenLinks = [];
        _monitor = new LinkMonitor(settings, new RemoteControllers(Context.System, RemoteControllers.TransportName), Self,
            Context.ActorOf(settings.Members, "members"));
        _brokenLinks = new BrokenLinkLog(Identity.Node, _log, settings.Events);

        Receive<PeerDelivery>(OnDelivery);
        Receive<SendToNode>(OnSendToNode);
        Receive<ReplicaEnvelope>(OnRaftMessage);
        Receive<PeerHeartbeat>(heartbeat => LinkTo(heartbeat.Node).Tell(heartbeat));
        Receive<MembershipView>(OnMembers);
        Receive<AttachController>(OnAttach);
        Receive<TicketNeeded>(OnTicketWanted);
        Receive<PeerTicketRequest>(request => IssueTicket(request.Node));
        Receive<PeerTicket>(OnTicket);
        Receive<PeerUnreachable>(OnUnreachable);
        Receive<PeerDown>(OnDown);
        Receive<LinkStatusChanged>(change => _monitor.OnLinkStatus(change, LinkTo(change.Node)));
        Receive<MemberHeartbeat>(heartbeat => _monitor.OnHeartbeat(heartbeat, Sender.Path.Address));
        Receive<MembersReached>(report => _monitor.OnReached(report, Sender.Path.Address));
        Receive<MonitorTick>(_ => OnMonitorTick());
    }

    public ITimerScheduler Timers { get; set; } = null!;

    private PeerIdentity Identity => _settings.Identity;

    /// <summary>Whether the controller has sent the registered nodes. Until then no ticket is issued or accepted, because only a node's
    /// registered address distinguishes it from another member that claims its ID.</summary>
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

    private void OnDelivery(PeerDelivery delivery)
    {
        foreach (var encoded in delivery.Messages)
        {
            try
            {
                if (encoded.Kind == RelayedRpc.Kind)
                {
                    OnRelayed(RelayedRpc.Decode(encoded.Body), delivery.From);
                }
                else
                {
                    Dispatch(_settings.Serializer.FromBinary(encoded.Body, encoded.Kind), delivery.From);
                }
            }
            catch (SerializationException cause)
            {
                _log.Warning("Node {0} sent a message that this node cannot deserialize: {1}", delivery.From, cause.Message);
            }
        }
    }

    /// <summary>The outbound link is given as the sender, so that a reply reaches the other node.</summary>
    private void Dispatch(object message, int from) =>
        (message is ICoordinatorRpc ? Context.Parent : _controller)?.Tell(message, LinkTo(from));

    /// <param name="peer">The node whose link has delivered it: its origin, or the relay.</param>
    private void OnRelayed(RelayedRpc relayed, int peer)
    {
        if (relayed.From == peer && relayed.To != Identity.Node)
        {
            _monitor.Relay(relayed);
            return;
        }

        if (relayed.To != Identity.Node || MemberOf(relayed.From) is null)
        {
            return;
        }

        switch (_settings.Serializer.FromBinary(relayed.Rpc.Body, relayed.Rpc.Kind))
        {
            case RelayProbe probe:
                _monitor.OnProbe(probe, relayed.From, peer);
                break;
            case RelayProbeResponse response:
                _monitor.OnProbeResponse(response, relayed.From, peer);
                break;
            case RelayedHeartbeat heartbeat:
                var pressure = (DiskPressure)Math.Clamp(heartbeat.DiskPressure, (int)DiskPressure.None, (int)DiskPressure.Critical);
                Context.System.GetExtension<NodeStorage>()?.Space.SetPressureOf(relayed.From, pressure);
                var session = new PeerSession(heartbeat.ReceiverNumber, heartbeat.SenderNumber);
                _settings.Liveness?.Tell(new PeerHeartbeat(relayed.From, session));
                break;
            case var message:
                Dispatch(message, relayed.From);
                break;
        }
    }

    private void OnMonitorTick()
    {
        if (_monitor.OnTick())
        {
            _replicaPeers.BrokenLinks = _monitor.BrokenLinks;
            _brokenLinks.Report(_monitor.BrokenLinks, _monitor.IsHealthy);
            UpdateController();
        }

        ScheduleMonitorTick();
    }

    /// <summary>The timer is not periodic, so that ticks do not pile up while this node is paused. A node without peers needs no
    /// ticks.</summary>
    private void ScheduleMonitorTick()
    {
        if ((_peers.OtherMembers.Any() || !_monitor.BrokenLinks.IsEmpty) && !Timers.IsTimerActive(nameof(MonitorTick)))
        {
            Timers.StartSingleTimer(nameof(MonitorTick), new MonitorTick(), LinkMonitor.Tick);
        }
    }

    private void OnSendToNode(SendToNode command)
    {
        if (AddressOf(command.Node.Value) is not null)
        {
            LinkTo(command.Node.Value).Tell(command.Rpc);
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
        _peers.UpdateMembers(members);
        _remote.KeepOnly(_peers.OtherMembers);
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

    /// <summary>Revokes a link's ticket when another process has taken over the node ID. The link would otherwise stay connected to the old
    /// process for as long as it runs.</summary>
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
        Dictionary<int, MonitoredNode> monitored = [];
        foreach (var node in _members.Members.Select(member => member.Node.Value))
        {
            if (MemberOf(node) is { } member)
            {
                // A node whose Akka port is out of reach sends no ticket.
                var ticket = _tickets.GetValueOrDefault(node);
                links[node] = new PeerLink(LinkTo(node), member.Address, member.EventsVersion)
                {
                    IsAkkaPortBroken = _monitor.BrokenLinks.Any(link => link.Node == node && link.IsAkkaPort),
                };
                monitored[node] = new MonitoredNode(
                    member, LinkTo(node), ticket is null ? null : string.Join(", ", ticket.Endpoints),
                    IsStopping: _registered.GetValueOrDefault(member.Node)?.IsLeaving == true);
            }
        }

        _monitor.UpdateMembers(_members, monitored);
        ScheduleMonitorTick();
        _controller?.Tell(new PeersChanged(_members, links.ToImmutable()));
    }

    private void OnTicketWanted(TicketNeeded wanted)
    {
        if (KnowsRegisteredNodes && AddressOf(wanted.Node) is { } address)
        {
            _remote.At(address).Tell(new PeerTicketRequest(Identity.Node));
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

        _remote.At(address).Tell(new PeerTicket(Identity.Node, Identity.Endpoints, Identity.Key.TicketFor(node), For: node));
    }

    private void OnTicket(PeerTicket ticket)
    {
        if (KnowsRegisteredNodes && !ticket.Endpoints.IsDefaultOrEmpty && ticket.For == Identity.Node
            && MemberOf(ticket.Node) is { } issuer && Sender.Path.Address.Equals(issuer.Address))
        {
            _ticketIssuers[ticket.Node] = (issuer.Address, issuer.Folder);
            _tickets[ticket.Node] = ticket;
            UpdateController();
            LinkTo(ticket.Node).Tell(ticket);
        }
    }

    private void OnDown(PeerDown down)
    {
        _replicaPeers.Outages.OnDown(down.Node, _settings.Clock);
        _settings.Liveness?.Tell(down);
        _controller?.Tell(down);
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

    /// <returns>Null for this node, for one that is no member, and for one that is too old for the cluster or for this node's data. A
    /// node that was not upgraded, or was rolled back too late, thus gets no link, and so no data that it would misread.</returns>
    private ClusterMember? MemberOf(int node)
    {
        var id = new NodeId(node);
        var member = node == Identity.Node || id == NodeId.None ? null : _peers.Find(id, _registered.GetValueOrDefault(id));
        return member?.EventsVersion >= Math.Max(_replicaPeers.ClusterVersion, _settings.PeerVersionMin) ? member : null;
    }

    private IActorRef LinkTo(int node)
    {
        if (!_links.TryGetValue(node, out var link))
        {
            // Props.Create compiles its expression unless all arguments are locals of one block.
            var (identity, peer, serializer, clock) = (Identity, node, _settings.Serializer, _settings.Clock);
            Action<int, PeerOutbox> publish = _replicaPeers.Publish;
            var props = Akka.Actor.Props.Create(() => new PeerLinkActor(identity, peer, serializer, clock, publish));
            link = Context.ActorOf(props.WithDispatcher("broker.peer-link-dispatcher"), $"node-{node}");
            _links = _links.Add(node, link);
            _replicaPeers.Publish(Self, _links);
        }

        return link;
    }

    private sealed record MonitorTick;
}
