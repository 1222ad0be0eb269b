namespace ActorBroker.Simulation.World;

/// <summary>A state that only some faults lead to. A long simulation that never reaches one has not tested it.</summary>
internal enum RareState
{
    /// <summary>A damaged range of a partition's log is repaired.</summary>
    RangeRepair,
    MetadataRepairFromPeer,
    MetadataRepairFromMemory,
    HardStateRepair,
    HardStateLoss,
    ShardRestart,
    ActorFailure,
    ReplicaRetry,
    ControllerRetry,
    ControllerRetryOnFreeSpace,
    TornWrite,
    /// <summary>A replica restarts with less than it had written.</summary>
    ShortenedLog,
    /// <summary>A replica restarts and may have lost the unflushed end of its log.</summary>
    UnsureVote,
    IsrShrink,
    ReplicaRebuild,
    VoterReplacement,
    Downing,
    SnapshotInstall,
    FollowerLogReset,
    /// <summary>A node reports a problem with its clock.</summary>
    ClockDistrust,
    /// <summary>As in a rolling disk replacement, the next node loses its data as soon as all replicas are back in the ISRs.</summary>
    OperatorStep,
    AddressSwap,
    LongFault,
    /// <summary>A start writes records from the shared log into their segments.</summary>
    Replay,
    /// <summary>They lie in sectors that an earlier lap of the ring has used.</summary>
    ReplayAfterWrap,

    // The power fails in the middle of this work. Only the generator `power` aims at all of them.
    CutInReplay,
    CutInSharedFlush,
    CutInReclaiming,
    CutInWiping,
    /// <summary>The shared log is being created.</summary>
    CutInCreation,
    /// <summary>The shared log is being emptied, at a stop or after an error.</summary>
    CutInRetirement,
    /// <summary>A replica begins or ceases to use the shared log.</summary>
    CutInEnrollment,
    CutInRoll,
    CutInTruncation,
    /// <summary>A compaction or an erasure rewrites segments.</summary>
    CutInCompaction,
    /// <summary>A replica is passivated, or its node stops.</summary>
    CutInClose,
    /// <summary>A replica's directory is deleted, or moved to the trash.</summary>
    CutInRemoval,
}
