using ActorBroker.Log;

namespace ActorBroker.Client;

/// <summary>A part of a partition, as <see cref="PartitionBatches"/> reads it.</summary>
/// <param name="Pieces">Non-empty runs of whole record batches (magic 2), in offset order. The memory stays valid.</param>
/// <param name="Next">The next offset to read. Equal to the requested offset if nothing is available.</param>
internal sealed record BatchSlice(IReadOnlyList<ReadOnlyMemory<byte>> Pieces, Offset Next)
{
    /// <summary>Whether the range has an empty batch in place of one of the broker's own, such as an erasure.</summary>
    public bool HasInternalBatches { get; init; }
}
