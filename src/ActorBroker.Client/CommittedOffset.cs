using ActorBroker.Client.Groups;
using ActorBroker.Log;

namespace ActorBroker.Client;

/// <summary>How far a group has come in a partition.</summary>
/// <param name="Offset">Of the next record to read.</param>
/// <param name="Epoch">Leadership of the last record read; <see cref="LeaderEpoch.None"/> when unknown.</param>
/// <param name="Metadata">What the consumer wanted to be kept with it.</param>
public sealed record CommittedOffset(Offset Offset, LeaderEpoch Epoch, string Metadata)
{
    /// <summary>The same position in a copy of the partition, whose offsets are others. What this library has noted about offsets is left out.</summary>
    public static CommittedOffset InCopy(Offset offset, string metadata) => new(offset, LeaderEpoch.None, ProgressNote.IsOne(metadata) ? "" : metadata);
}
