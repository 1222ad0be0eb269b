namespace ActorBroker.Simulation.Workload;

/// <summary>A bug that is injected to verify that the simulation detects it.</summary>
internal enum InjectedBug
{
    None,

    /// <summary>Disks report records as durable without flushing them.</summary>
    UnflushedRecords,

    /// <summary>Disks report votes and epochs as durable without flushing them.</summary>
    UnflushedVotes,

    /// <summary>A replica comes back without its latest vote, or epoch.</summary>
    ForgottenEpochs,

    /// <summary>A replica comes back without its last batch, whether that is committed or not.</summary>
    CutLogs,

    /// <summary>The followers on a node acknowledge records that they never get, so that leaders acknowledge what no majority
    /// has.</summary>
    EarlyAcknowledgements,

    /// <summary>A leader never learns of its successor, and all followers appear to acknowledge it.</summary>
    StaleLeaders,

    /// <summary>Every replica reports its log as compacted, so tombstones are removed while other replicas still have the deleted
    /// records.</summary>
    EarlyTombstones,

    /// <summary>A coordinator forgets a commit and sends an abort marker to one of the partitions.</summary>
    ForgottenCommits,

    /// <summary>Leaders treat read-committed fetches as read-uncommitted.</summary>
    DirtyReads,

    /// <summary>Leaders treat read-committed offset lookups as read-uncommitted.</summary>
    UnstableEnds,

    /// <summary>Members appear to the group coordinator to have revoked all their partitions.</summary>
    EarlyRevocations,

    /// <summary>The group coordinator receives offset 0 in every non-transactional commit, whatever the members commit.</summary>
    ForgottenPositions,

    /// <summary>Leaders acknowledge batches but drop their delayed records.</summary>
    ForgottenDelays,

    /// <summary>A node destroys its replicas of a deleted topic that is still in the trash.</summary>
    EarlyPurges,

    /// <summary>A node reports an erasure as finished while it still has the records.</summary>
    UnfinishedErasures,

    /// <summary>A node comes back without its alarms.</summary>
    ForgottenAlarms,

    /// <summary>A node comes back with alarms that name later offsets than the lost ones.</summary>
    MisplacedAlarms,

    /// <summary>The flush of the shared log does nothing.</summary>
    UnflushedSharedLog,

    /// <summary>The shared log gives up its entries without flushing their segments.</summary>
    UnflushedReclaiming,

    /// <summary>A start empties the shared log without flushing the segments that it has replayed.</summary>
    UnflushedReplay,

    /// <summary>The shared log keeps the records that it reports as overwritten.</summary>
    UnwipedSharedLog,
}
