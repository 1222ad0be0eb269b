using System.Collections.Immutable;
using ActorBroker.Cluster;
using ActorBroker.Messages;
using ActorBroker.Replication;
using Akka.Actor;

namespace ActorBroker.Membership;

/// <summary>Command to <see cref="PeerTransportActor"/>: send an RPC to another node. It may be lost.</summary>
internal sealed record TellNode(NodeId Node, ICoordinatorRpc Letter);

/// <summary>Command to <see cref="PeerTransportActor"/>: the sender receives <see cref="PeersChanged"/> and the other nodes' controller
/// messages from now on. Sent again whenever the registered nodes change.</summary>
internal sealed record AttachController(ImmutableDictionary<NodeId, NodeImage> Nodes);

/// <summary>Event: the transport has restarted, and needs <see cref="AttachController"/> again.</summary>
internal sealed record ControllerDetached;

/// <summary>Event: the transport's current view. It arrives before any message that was received later.</summary>
/// <param name="Links">One for each other node that is a member.</param>
internal sealed record PeersChanged(MembershipView Members, ImmutableDictionary<int, PeerLink> Links);

/// <param name="Actor">A <see cref="PeerLinkActor"/>.</param>
/// <param name="Address">Of the member that is this node.</param>
/// <param name="EventsVersion">See <see cref="PeerTicket.EventsVersion"/>; null until the node has sent a ticket.</param>
/// <param name="DeduplicatesCommands">See <see cref="PeerTicket.DeduplicatesCommands"/>.</param>
internal sealed record PeerLink(IActorRef Actor, Address Address, int? EventsVersion, bool DeduplicatesCommands);
