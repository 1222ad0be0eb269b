namespace ActorBroker.Simulation.Workload;

/// <summary>A promise that is broken on purpose, to see that a run finds it.</summary>
internal enum Lie
{
    None,

    /// <summary>Disks say that records are durable, and have not flushed them.</summary>
    UnflushedRecords,

    /// <summary>Disks say that votes and epochs are durable, and have not flushed them.</summary>
    UnflushedVotes,

    /// <summary>A replica comes back without its latest vote, or epoch.</summary>
    ForgottenEpochs,

    /// <summary>A replica comes back without its last batch, whether that is committed or not.</summary>
    CutLogs,

    /// <summary>The followers on a node acknowledge records that they never get, so that leaders acknowledge what no majority has.</summary>
    EarlyAcknowledgements,

    /// <summary>A leader does not hear that there is another one, and all seem to agree with it.</summary>
    StaleLeaders,

    /// <summary>Every replica says that it has compacted its log, so that tombstones go while others still have what they delete.</summary>
    EarlyTombstones,

    /// <summary>A coordinator has forgotten that it committed a transaction, and tells one of its partitions that it is aborted.</summary>
    ForgottenCommits,

    /// <summary>Leaders take readers of what is committed for those of everything.</summary>
    DirtyReads,

    /// <summary>Leaders do the same with those who ask where what is committed ends.</summary>
    UnstableEnds,

    /// <summary>The coordinator of a group hears that members have given up all that they have.</summary>
    EarlyRevocations,

    /// <summary>The coordinator of a group hears that members begin anew, whatever they commit.</summary>
    ForgottenPositions,

    /// <summary>Leaders acknowledge batches without the records in them that are to wait.</summary>
    ForgottenDelays,
}
