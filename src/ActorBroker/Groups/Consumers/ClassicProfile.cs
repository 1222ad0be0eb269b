using System.Collections.Immutable;

namespace ActorBroker.Groups.Consumers;

/// <summary>The additional metadata of a classic-protocol member of a <see cref="ConsumerGroup"/>.</summary>
internal sealed record ClassicProfile(TimeSpan SessionTimeout, ImmutableArray<GroupProtocol> Protocols)
{
    public bool Supports(string protocol) => Protocols.Any(known => known.Name == protocol);
}
