using System.Collections.Immutable;
using ActorBroker.Client.Wire;

namespace ActorBroker.Client.Consuming;

/// <summary>A group member's offsets and identity, for a transactional commit.</summary>
/// <param name="InstanceId">The static member's ID, or empty.</param>
/// <param name="Positions">Offsets of the next records to read.</param>
internal sealed record GroupProgress(string GroupId, string InstanceId, GroupIdentity Member, ImmutableArray<GroupOffset> Positions)
{
    /// <summary>Whether a partition with delivered records has since been revoked, so that they will be redelivered.</summary>
    public Func<bool> IsLost { get; init; } = static () => false;
}
