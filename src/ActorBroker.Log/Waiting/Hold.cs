namespace ActorBroker.Log;

/// <summary>Where a record goes when its time has come.</summary>
public enum Destination : byte
{
    /// <summary>To the end of the log in which it waits.</summary>
    Partition = 0,

    /// <summary>To another log, by the hands of the owner.</summary>
    DeadLetters = 1,

    /// <summary>Nowhere: it only cancels.</summary>
    Nowhere = 2,
}

/// <summary>Why and for how long a record waits.</summary>
/// <param name="AtMs">Not before this time, in ms since 1970.</param>
/// <param name="AfterMs">Not before so long after its batch was written, or its transaction committed; or <see cref="NoDelay"/>.</param>
/// <param name="Cancels">Earlier records of its key that wait for the partition are not released.</param>
public readonly record struct Hold(Destination Destination, long AtMs, long AfterMs, bool Cancels)
{
    /// <summary>When it came does not count: the clock that says so may have been ahead. Less than any time is from 1970.</summary>
    public const long NoDelay = long.MinValue / 2;

    /// <param name="sinceMs">When it began to wait, in ms since 1970.</param>
    public long DueMs(long sinceMs) => Math.Max(AtMs, sinceMs + AfterMs);
}
