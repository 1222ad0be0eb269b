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

    /// <summary>See <see cref="CleanerCheckpoint"/>: the compacted offset, the first tombstone below it, and eight pairs of an offset and
    /// its compaction time in ms since 1970, padded with zeros.</summary>
    Cleaned = 4,

    /// <summary>Two values: the base and end offsets of a compacted segment that is being swapped in.</summary>
    Swap = 5,

    /// <summary>One value: no delayed record is pending below this offset. Without the file, none is pending.</summary>
    Waiting = 6,

    /// <summary>Three or four values: see <see cref="SmallLogClose"/>.</summary>
    SmallLogClose = 7,

    /// <summary>See <see cref="LogDamage"/>: the first offsets of damaged ranges, padded with −1.</summary>
    Damage = 8,

    /// <summary>Three values: the end offset after the last write, the epoch of its last batch, and the durable offset.</summary>
    WrittenEnd = 9,

    /// <summary>One value: see <see cref="LogDamage.CutTail"/>.</summary>
    CutTail = 10,

    /// <summary>One value: see <see cref="RecoveryReport.LostEnd"/>.</summary>
    LostEnd = 11,

    /// <summary>See <see cref="LogFacts"/>.</summary>
    Facts = 12,

    /// <summary>Two values: <see cref="LogErasures.AppliedTo"/>, and the end of an erasure. A higher end means a pending pass.</summary>
    Erased = 13,

    /// <summary>Three values: the sectors of the shared log's ring, the first one that is still needed, and its process.</summary>
    SharedLog = 14,

    /// <summary>Two values: see <see cref="SharedTailFile"/>.</summary>
    SharedTail = 15,

    /// <summary>One value: when a node last probed its disk.</summary>
    DiskProbe = 16,
}
