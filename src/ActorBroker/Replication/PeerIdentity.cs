using System.Collections.Immutable;

namespace ActorBroker.Replication;

/// <summary>A node's identity, key and addresses for peer links.</summary>
/// <param name="Endpoints">The addresses of its Kafka listener, in the order that peers try them.</param>
/// <param name="Network">Opens its connections to them.</param>
internal sealed record PeerIdentity(int Node, PeerKey Key, ImmutableArray<PeerEndpoint> Endpoints, IPeerNetwork Network);
