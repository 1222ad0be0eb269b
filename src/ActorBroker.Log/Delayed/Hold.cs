namespace ActorBroker.Log;

/// <summary>Where a delayed record goes when it is due.</summary>
internal enum Destination : byte
{
    /// <summary>Appended to the log that holds it.</summary>
    Partition = 0,

    /// <summary>To the dead-letter log; the log's owner writes it there.</summary>
    DeadLetters = 1,

    /// <summary>The record is not delivered; it only cancels earlier ones.</summary>
    Nowhere = 2,
}

/// <summary>The destination and due time of a delayed record.</summary>
/// <param name="AtMs">Not before this time, in ms since 1970.</param>
/// <param name="AfterMs">The minimum delay after its batch was written or its transaction committed; or <see cref="NoDelay"/>.</param>
/// <param name="Cancels">Whether the record cancels the earlier delayed records that have the same key and the destination
/// <c>Partition</c>.</param>
internal readonly record struct Hold(Destination Destination, long AtMs, long AfterMs, bool Cancels)
{
    /// <summary>Makes the due time independent of the arrival time, which may come from a clock that was ahead. The value is negative
    /// enough to outweigh any Unix timestamp.</summary>
    public const long NoDelay = long.MinValue / 2;

    internal bool IsDeliverable => Destination != Destination.Nowhere;

    /// <param name="sinceMs">When its batch was written or its transaction committed, in ms since 1970.</param>
    public long DueMs(long sinceMs) => Math.Max(AtMs, sinceMs + AfterMs);
}
