namespace ActorBroker.Partitions.Recovery;

/// <summary>Everything on which the start of a replica depends.</summary>
internal readonly record struct RecoveryCase(Origin Origin, LogEvidence Log, Voters Voters, LossRecord Loss);

/// <summary>Where a replica's Raft state comes from.</summary>
internal enum Origin
{
    /// <summary>The partition has had no leader, or no record.</summary>
    New,

    /// <summary>A reassignment adds the replica as a new member.</summary>
    Added,

    /// <summary>The same, but the journal has lost a state, which may have been this member's.</summary>
    AddedAgain,

    /// <summary>The journal has the state.</summary>
    Stored,

    /// <summary>The journal has the state, but without the group's first members, so it is of no use without the log.</summary>
    Trimmed,

    /// <summary>An initial replica has neither a state nor a log. It has never run, or has lost both.</summary>
    Blank,

    /// <summary>The state is damaged or missing, and cannot be made anew.</summary>
    Lost,
}

/// <summary>What a log's files show, from the best to the worst.</summary>
internal enum LogEvidence
{
    Intact,

    /// <summary>It is intact, but the metadata says that the replica has run without it since, and may have voted and acknowledged
    /// records then.</summary>
    Superseded,

    /// <summary>A power failure or a failed flush may have taken acknowledged records.</summary>
    Unflushed,

    /// <summary>Its end is damaged, or differs from what was noted.</summary>
    BadTail,

    /// <summary>There is no log, and nothing shows that there was one.</summary>
    Absent,

    /// <summary>It is shorter than when it was closed.</summary>
    Shortened,

    /// <summary>There is no log, and the journal or the note of its end shows that there was one.</summary>
    Missing,

    /// <summary>It has no intact record from its start on.</summary>
    Worthless,

    /// <summary>It cannot be opened, or contradicts the Raft state.</summary>
    Unusable,

    /// <summary>The leader has found it older than the last compaction, so it may have records whose tombstones are gone.</summary>
    Outdated,
}

internal enum Voters
{
    One,

    /// <summary>The other voter cannot elect itself, so it could never rebuild this replica.</summary>
    Two,

    More,
}

/// <summary>What the metadata says about lost logs of the partition, from the best to the worst.</summary>
internal enum LossRecord
{
    /// <summary>It knows of this replica's loss, or does not need to.</summary>
    Acknowledged,

    /// <summary>It takes this replica to have its log.</summary>
    Unaware,

    /// <summary>No replica is known to hold every committed record.</summary>
    Majority,
}

internal enum RecoveryVerdict
{
    /// <summary>The replica has all that it has acknowledged.</summary>
    Complete,

    /// <summary>It starts, but until it has caught up, its vote counts only if all voters agree.</summary>
    Unsure,

    /// <summary>The controller replaces it with a new member on this node.</summary>
    Rebuild,

    /// <summary>It reports its loss, and the decision is repeated when the metadata has recorded that.</summary>
    AwaitMetadata,

    AwaitOperator,

    /// <summary>It fails with the log's error. A failed replica tries again, and so notices when the operator has restored its
    /// files.</summary>
    Fail,

    /// <summary>Its directory is removed, and the decision is repeated without it.</summary>
    Discard,
}
