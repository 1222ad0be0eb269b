using System.Collections.Immutable;
using ActorBroker.Cluster;
using ActorBroker.Messages;
using ActorBroker.Replication;
using Akka.Actor;

namespace ActorBroker.Membership;

/// <summary>Command to <see cref="PeerTransportActor"/>: send an RPC to another node. It may be lost.</summary>
internal sealed record SendToNode(NodeId Node, ICoordinatorRpc Rpc);

/// <summary>Command to <see cref="PeerTransportActor"/>: the sender receives <see cref="PeersChanged"/> and the other nodes' controller
/// messages from now on. Sent again whenever the registered nodes change.</summary>
internal sealed record AttachController(ImmutableDictionary<NodeId, NodeImage> Nodes);

/// <summary>Event: the transport has restarted, and needs <see cref="AttachController"/> again.</summary>
internal sealed record ControllerDetached;

/// <summary>Event: the transport's current view. The controller gets it before any peer message that the transport receives after the
/// change.</summary>
/// <param name="Links">One for each other node that is a member.</param>
internal sealed record PeersChanged(MembershipView Members, ImmutableDictionary<int, PeerLink> Links);

/// <param name="Actor">A <see cref="PeerLinkActor"/>.</param>
/// <param name="Address">The Akka address of the node at the other end.</param>
/// <param name="EventsVersion">See <see cref="ClusterMember.EventsVersion"/>.</param>
internal sealed record PeerLink(IActorRef Actor, Address Address, int EventsVersion)
{
    /// <summary>The node runs, but Akka.Remote does not reach it.</summary>
    public bool IsAkkaPortBroken { get; init; }
}
