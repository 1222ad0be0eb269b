namespace ActorBroker.Log;

/// <summary>The outcome of an append. Only the first value means that the batch was written.</summary>
internal enum AppendVerdict
{
    Appended,

    /// <summary>A retry of a batch that is already in the log. Respond with success and the original offset.</summary>
    Duplicate,

    /// <summary>The producer's sequence numbers do not continue what the log has.</summary>
    OutOfOrderSequence,

    /// <summary>A producer with a newer epoch has taken over.</summary>
    InvalidProducerEpoch,

    /// <summary>The producer's transaction is open here, and the batch is not part of it.</summary>
    OutsideOfTransaction,

    /// <summary>Larger than a whole segment may be.</summary>
    TooLargeForSegment,

    /// <summary>Its sequence numbers belong to other records, such as those of a transaction that has ended.</summary>
    SequenceReused,
}
