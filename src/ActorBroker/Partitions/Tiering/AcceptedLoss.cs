using System.Collections.Immutable;
using ActorBroker.Log;

namespace ActorBroker.Partitions.Tiering;

/// <summary>An operator's decision to give up undecodable uploaded batches, until a manifest without them is committed.</summary>
/// <param name="OnEnded">Runs in the partition's actor. Its argument is false if the leadership has ended first.</param>
internal sealed record AcceptedLoss(ImmutableArray<(Offset From, Offset End)> Ranges, Action<bool> OnEnded)
{
    public bool IsWritten { get; init; }
}
