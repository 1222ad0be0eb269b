using System.Collections.Immutable;
using ActorBroker.Replication;
using Akka.Actor;
using Akka.Cluster;

namespace ActorBroker.Membership;

/// <summary>Another node, as the transport knows it.</summary>
/// <param name="Link">Its <see cref="PeerLinkActor"/>.</param>
/// <param name="Endpoints">Of its Kafka listener; null until it has sent a <c>PeerTicket</c>, the credential for connecting to it.</param>
/// <param name="IsStopping">It has announced its shutdown, during which it closes its listener.</param>
internal sealed record MonitoredNode(ClusterMember Member, IActorRef Link, string? Endpoints, bool IsStopping);

/// <summary>Finds the broken links to running nodes, and routes peer links around them.</summary>
/// <remarks>Owner: <see cref="PeerTransportActor"/>. A healthy peer link costs nothing here: its own traffic shows that it works.</remarks>
internal sealed class LinkMonitor(PeerTransportSettings settings, RemoteControllers remote, IActorRef transport, IActorRef membersActor)
{
    public static readonly TimeSpan Tick = TimeSpan.FromMilliseconds(500);

    /// <summary>A silent link without a relay counts as broken after 10 s. By then Akka.Cluster has noticed if its node has stopped.
    /// </summary>
    private const int UnrelayedTicks = 20;

    private readonly MemberHeartbeats _heartbeats = new(settings.Address);
    private readonly SortedDictionary<int, Route> _routes = [];
    private IReadOnlyDictionary<int, MonitoredNode> _nodes = ImmutableDictionary<int, MonitoredNode>.Empty;
    private long _now;

    private int Self => settings.Identity.Node;

    /// <summary>The links to running nodes that have been broken for a few seconds.</summary>
    public ImmutableArray<BrokenLink> BrokenLinks { get; private set; } = [];

    public void UpdateMembers(MembershipView view, IReadOnlyDictionary<int, MonitoredNode> nodes)
    {
        _nodes = nodes;
        remote.KeepOnly(view.Members.Select(member => member.Address));
        _heartbeats.UpdateMembers(
            [.. view.Members.Where(member => !member.Address.Equals(settings.Address)
                && member.Status is not (MemberStatus.Down or MemberStatus.Removed or MemberStatus.Exiting))],
            _now);
    }

    /// <returns>Whether <see cref="BrokenLinks"/> has changed.</returns>
    public bool OnTick()
    {
        _now++;
        if (_heartbeats.OnTick(_now) is { } heartbeat)
        {
            foreach (var member in _heartbeats.Members)
            {
                remote.At(member).Tell(heartbeat, transport);
            }
        }

        foreach (var (node, route) in _routes)
        {
            route.Selector.OnTick(_now);
            var isRunning = _nodes.GetValueOrDefault(node) is { Member.IsLive: true, IsStopping: false };
            route.SilentTicks = route.Status == LinkStatus.Silent && isRunning ? route.SilentTicks + 1 : 0;
            ApplyRoute(node, route);
            Probe(node, route);
        }

        var before = BrokenLinks;
        BrokenLinks = [.. _nodes.Keys.Order().SelectMany(FindBrokenLinks)];
        return !before.SequenceEqual(BrokenLinks);
    }

    public bool IsHealthy(BrokenLink link) => _nodes.TryGetValue(link.Node, out var node)
        && (link.IsAkkaPort
            ? _heartbeats.IsHealthy(node.Member, _now)
            : _routes.GetValueOrDefault(link.Node)?.Status == LinkStatus.Responsive);

    public void OnHeartbeat(MemberHeartbeat heartbeat, Address from)
    {
        if (_heartbeats.OnHeartbeat(from, heartbeat, _now) is { } reached)
        {
            remote.At(from).Tell(reached, transport);
            membersActor.Tell(new GossipInFull(from), transport);
        }
    }

    public void OnReached(MembersReached report, Address from)
    {
        foreach (var member in _heartbeats.OnReached(from, report, _now))
        {
            membersActor.Tell(new MemberReachedIndirectly(member), transport);
        }
    }

    public void OnLinkStatus(LinkStatusChanged change, IActorRef link)
    {
        if (!_routes.TryGetValue(change.Node, out var route))
        {
            _routes[change.Node] = route = new Route(link);
        }

        route.Status = change.Status;
        route.LastFailure = change.Status == LinkStatus.Responsive ? route.LastFailure : change.Status;
        route.Selector.OnDirectStatus(change.Status != LinkStatus.Responsive, _now);
        if (route.Relay is null)
        {
            Probe(change.Node, route);
        }
    }

    public void OnProbe(RelayProbe probe, int from, int relay) =>
        SendThrough(relay, from, new RelayProbeResponse(probe.Tick, settings.Address.ToString()));

    public void OnProbeResponse(RelayProbeResponse response, int from, int relay)
    {
        if (_routes.TryGetValue(from, out var route) && _nodes.GetValueOrDefault(from)?.Member.Text == response.AkkaAddress)
        {
            route.Selector.OnProbeResponse(relay, response.Tick, _now);
            ApplyRoute(from, route);
        }
    }

    /// <summary>Passes on another node's message.</summary>
    public void Relay(RelayedRpc rpc)
    {
        if (_nodes.GetValueOrDefault(rpc.To) is { } target)
        {
            target.Link.Tell(rpc, transport);
        }
    }

    private void SendThrough(int relay, int to, IPeerMessage message)
    {
        var rpc = new InboundPeerRpc(settings.Serializer.Manifest(message), settings.Serializer.ToBinary(message));
        _nodes.GetValueOrDefault(relay)?.Link.Tell(new RelayedRpc(Self, to, rpc), transport);
    }

    private void Probe(int node, Route route)
    {
        if ((!route.Selector.IsSilent && route.Relay is null) || !_nodes.TryGetValue(node, out var target))
        {
            return;
        }

        target.Link.Tell(new PeerHeartbeat(node, PeerSession.None), transport);    // always sent directly
        var candidates = _nodes.Where(each => each.Key != node && _routes.GetValueOrDefault(each.Key)?.Selector.IsSilent != true);
        foreach (var relay in route.Selector.NextProbes([.. candidates.Select(each => each.Key).Order()]))
        {
            SendThrough(relay, node, new RelayProbe(_now));
        }
    }

    /// <summary>Messages on the old route may arrive after those on the new one. A new peer session makes the replicas drop them.</summary>
    private void ApplyRoute(int node, Route route)
    {
        var relay = route.Selector.Relay is { } chosen && _nodes.ContainsKey(chosen) ? chosen : (int?)null;
        if (relay is not null || route.Relay is not null)
        {
            route.Link.Tell(new UseRelay(relay is { } through ? _nodes[through].Link : null), transport);
        }

        if (relay != route.Relay)
        {
            route.Relay = relay;
            settings.Liveness?.Tell(new EndSession(node), transport);
        }
    }

    private IEnumerable<BrokenLink> FindBrokenLinks(int node)
    {
        var (member, _, endpoints, _) = _nodes[node];
        if (_heartbeats.IsBroken(member, _now))
        {
            yield return new BrokenLink(node, IsAkkaPort: true, $"{new PeerEndpoint(member.Address.Host!, member.Address.Port ?? 0)}");
        }

        if (_routes.TryGetValue(node, out var route) && endpoints is not null && route.LastFailure == LinkStatus.Silent
            && (route.Relay is not null || route.SilentTicks >= UnrelayedTicks))
        {
            yield return new BrokenLink(node, IsAkkaPort: false, endpoints, route.Relay);
        }
    }

    private sealed class Route(IActorRef link)
    {
        public IActorRef Link { get; } = link;

        public RelaySelector Selector { get; } = new();

        public LinkStatus Status { get; set; }

        /// <summary>The last status other than responsive. It is kept after the link recovers, because the relay stays in use for a
        /// while.</summary>
        public LinkStatus LastFailure { get; set; }

        /// <summary>The relay that the link was told to use.</summary>
        public int? Relay { get; set; }

        /// <summary>Consecutive ticks at which the link was silent although its node seemed to run.</summary>
        public int SilentTicks { get; set; }
    }
}
