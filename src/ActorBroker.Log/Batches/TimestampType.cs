namespace ActorBroker.Log;

/// <summary>The source of a batch's timestamps. The value is bit 3 of the batch attributes.</summary>
internal enum TimestampType : byte
{
    /// <summary>The producer sets each record's timestamp.</summary>
    CreateTime = 0,

    /// <summary>The broker sets the timestamp: every record has the batch's max timestamp.</summary>
    LogAppendTime = 1,
}
