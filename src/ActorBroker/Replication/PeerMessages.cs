using System.Collections.Immutable;
using System.Text.Json.Serialization;

namespace ActorBroker.Replication;

/// <summary>Request to an Akka cluster member for a link ticket. The member sends <see cref="PeerTicket"/> to the address that it knows for
/// the requester, or nothing.</summary>
internal sealed record PeerTicketRequest([property: JsonPropertyName("Node")] int Node) : IPeerMessage;

/// <summary>Reply: the sender's addresses, and the ticket that authenticates a link to it.</summary>
/// <param name="Endpoints">To be tried in this order.</param>
/// <param name="For">The node that may use it; another may have taken over its address.</param>
internal sealed record PeerTicket(
    [property: JsonPropertyName("Node")] int Node,
    [property: JsonPropertyName("Places")] ImmutableArray<PeerEndpoint> Endpoints,
    [property: JsonPropertyName("Ticket")] byte[] Ticket,
    [property: JsonPropertyName("For")] int For = 0) : IPeerMessage
{
    /// <summary>Without it, a node of 1.5.0 would not repeat a command when this node becomes the metadata leader.</summary>
    [JsonPropertyName("KeepsReceipts")]
    public bool KeepsReceipts { get; } = true;
}

/// <summary>Event to a <see cref="PeerLinkActor"/>: its node is now another process than the one that issued its ticket.</summary>
internal sealed record TicketRevoked;

/// <summary>Event: a link needs a <see cref="PeerTicket"/> of its node.</summary>
internal sealed record TicketNeeded(int Node);

/// <summary>Event from a <see cref="PeerLinkActor"/> to its parent: connecting to the node keeps failing. Repeated.</summary>
internal sealed record PeerUnreachable(int Node, string Endpoints, string Reason);

/// <summary>Event from a <see cref="PeerLinkActor"/>, which the transport passes on: the node's process seems to have ended. See
/// <see cref="ReconnectProbe"/>.</summary>
/// <param name="At">A timestamp of the node's clock.</param>
internal sealed record PeerDown(int Node, long At);

/// <summary>Event: a node has sent messages on its link to this one.</summary>
internal sealed record PeerDelivery(int From, ImmutableArray<InboundPeerRpc> Messages);

/// <summary>A serialized peer message.</summary>
/// <param name="Kind">The serializer's manifest.</param>
internal sealed record InboundPeerRpc(string Kind, byte[] Body);
