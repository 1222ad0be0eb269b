using System.Collections.Immutable;
using ActorBroker.Cluster;
using ActorBroker.Messages;
using Akka.Actor;

namespace ActorBroker.Membership;

/// <summary>The controller's copy of what <see cref="PeerTransportActor"/> knows, so that it can send to the links directly.</summary>
internal sealed class PeerLinks(ActorSystem system, IActorRef controller, IActorRef transport, ClusterPeers peers)
{
    private readonly RemoteControllers _remote = new(system);
    private ImmutableDictionary<int, PeerLink> _links = ImmutableDictionary<int, PeerLink>.Empty;
    private ImmutableDictionary<NodeId, NodeImage>? _nodes;

    /// <summary>Sends the registered nodes to the transport actor if they have changed.</summary>
    public void Attach(ClusterImage image)
    {
        if (_nodes != image.Nodes)
        {
            _nodes = image.Nodes;
            Reattach();
        }
    }

    public void Reattach() => transport.Tell(new AttachController(_nodes ?? ClusterImage.Empty.Nodes), controller);

    public void Update(PeersChanged changed)
    {
        _links = changed.Links;
        peers.UpdateMembers(changed.Members);
        _remote.KeepOnly(peers.OtherMembers);
        foreach (var (node, link) in _links)
        {
            peers.SetVersion(new NodeId(node), link.EventsVersion);
        }
    }

    /// <returns>Null if no other member has this node ID.</returns>
    public PeerLink? Find(int node) => _links.GetValueOrDefault(node);

    /// <summary>A node's controller through Akka.Remote, or through its link while its Akka port is out of reach.</summary>
    public IActorRef At(Address address) =>
        _links.Values.FirstOrDefault(link => link.IsAkkaPortBroken && link.Address.Equals(address))?.Actor ?? _remote.At(address);

    public bool IsReachable(int node) => Find(node) is { } link && peers.IsReachable(new NodeId(node), link.Address);

    public bool IsReachable(IActorRef link) => _links.Any(each => each.Value.Actor.Equals(link) && IsReachable(each.Key));
}
