namespace ActorBroker.Log;

/// <summary>A record found by its time.</summary>
/// <param name="Offset">The record's offset.</param>
/// <param name="Timestamp">The record's timestamp, in ms since 1970.</param>
/// <param name="Epoch">Leader epoch of its batch.</param>
internal readonly record struct TimestampHit(Offset Offset, long Timestamp, LeaderEpoch Epoch)
{
    /// <summary>Set if the batch's records cannot be decoded. The hit is then the first candidate offset and the header's max
    /// timestamp.</summary>
    public UnreadableBatch? Unreadable { get; init; }

    /// <summary>The first record in [start, end) with a timestamp of at least <paramref name="enough"/>, or else the newest.</summary>
    /// <param name="batches">Whole batches.</param>
    public static TimestampHit? Find(ReadOnlySpan<byte> batches, Offset start, Offset end, long enough) =>
        TimestampSearch.In(batches, start, end, enough);
}

/// <summary>A batch that is stored as its producer wrote it but whose records cannot be decoded.</summary>
/// <param name="ProducerId">−1: its producer had none.</param>
internal readonly record struct UnreadableBatch(Offset BaseOffset, long ProducerId, BatchError Error);
