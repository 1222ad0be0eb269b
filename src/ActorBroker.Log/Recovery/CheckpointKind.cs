namespace ActorBroker.Log;

/// <summary>What the numbers of a checkpoint file are.</summary>
internal enum CheckpointKind : byte
{
    /// <summary>One value: everything before this offset was flushed.</summary>
    RecoveryPoint = 1,

    /// <summary>One value: the log's start offset.</summary>
    LogStart = 2,

    /// <summary>Five values: end offset, base offset of the last segment, sizes of its log, offset index and time index.</summary>
    CleanClose = 3,

    /// <summary>See <see cref="CleanMarks"/>: the offset up to which the log is compacted, the first tombstone before it, and eight times an offset and
    /// since when the log is compacted up to there, in ms since 1970; zeros where there are fewer.</summary>
    Cleaned = 4,

    /// <summary>Two values: the first offset of a compacted segment that is taking its place, and the one after its last.</summary>
    Swap = 5,

    /// <summary>One value: no record waits before this offset. Without the file none does at all.</summary>
    Waiting = 6,

    /// <summary>Three values: see <see cref="SmallLogClose"/>.</summary>
    SmallLogClose = 7,
}
