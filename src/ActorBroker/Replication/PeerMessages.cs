using System.Collections.Immutable;
using System.Text.Json.Serialization;

namespace ActorBroker.Replication;

/// <summary>Question of a node, to a member of its Akka cluster: how do I open a link to you? Answered by <see cref="PeerTicket"/>, at the address that
/// the asked one knows of the member, or not at all.</summary>
internal sealed record AskPeerTicket([property: JsonPropertyName("Node")] int Node) : IPeerMessage;

/// <summary>Reply: the way to the node that sends this, and what proves there who comes.</summary>
/// <param name="Places">To be tried in this order.</param>
/// <param name="Events">Which events of the metadata log the node knows, see <see cref="Cluster.MetadataState.EventsVersion"/>.</param>
/// <param name="KeepsReceipts">As metadata leader it recognises commands that other leaders have executed.</param>
/// <param name="For">The node that may use it; another may have taken over its address. Null before release 1.2.0.</param>
internal sealed record PeerTicket(
    [property: JsonPropertyName("Node")] int Node,
    [property: JsonPropertyName("Places")] ImmutableArray<PeerPlace> Places,
    [property: JsonPropertyName("Ticket")] byte[] Ticket,
    [property: JsonPropertyName("Events")] int Events = 0,
    [property: JsonPropertyName("KeepsReceipts")] bool KeepsReceipts = false,
    [property: JsonPropertyName("For")] int? For = null) : IPeerMessage;

/// <summary>Event to a <see cref="PeerLinkActor"/>: its node is now another process than the one that issued its ticket.</summary>
internal sealed record TicketRevoked;

/// <summary>Event: a link needs a <see cref="PeerTicket"/> of its node.</summary>
internal sealed record TicketWanted(int Node);

/// <summary>Event from a <see cref="PeerLinkActor"/> to its parent: the node does not answer, however often it is called. Repeated.</summary>
internal sealed record NodeUnheard(int Node, string Places, string Reason);

/// <summary>Event: a node has sent messages on its link to this one.</summary>
internal sealed record PeerDelivery(int From, ImmutableArray<PeerLetter> Letters);

/// <summary>A message as it travels.</summary>
/// <param name="Kind">The serializer's manifest.</param>
internal sealed record PeerLetter(string Kind, byte[] Body);
