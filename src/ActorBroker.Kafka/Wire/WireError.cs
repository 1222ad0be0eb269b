namespace ActorBroker.Kafka.Wire;

/// <summary>Why a message cannot be read.</summary>
internal enum WireError
{
    None,

    /// <summary>A field reaches beyond the end of the frame.</summary>
    EndOfFrame,

    /// <summary>A length that is negative where null is not allowed, or below −1.</summary>
    NegativeLength,

    /// <summary>The declared element count exceeds what the rest of the frame could hold.</summary>
    CountExceedsFrame,

    /// <summary>A variable-length integer longer than its type.</summary>
    VarIntTooLong,

    /// <summary>The tags are not in strictly ascending order.</summary>
    TagsOutOfOrder,

    /// <summary>A tagged field's content does not match its declared size.</summary>
    TagSizeMismatch,

    /// <summary>The version of the message is not known.</summary>
    UnknownVersion,
}
