using ActorBroker.Log;

namespace ActorBroker.Client;

/// <summary>A part of a partition, as <see cref="PartitionBatches"/> reads it.</summary>
/// <param name="Pieces">Whole record batches (magic 2), back to back in each piece; none is empty, their offsets rise. They stay valid.</param>
/// <param name="Next">The next offset to read. Equal to the requested offset if nothing is available.</param>
public sealed record BatchSlice(IReadOnlyList<ReadOnlyMemory<byte>> Pieces, Offset Next);
