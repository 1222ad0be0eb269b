namespace ActorBroker.Log;

/// <summary>Options for opening a log whose owner repairs damage. Such a log lists damaged ranges in <see cref="PartitionLog.Damage"/> and
/// serves everything else. Without these options, a damaged log fails to open.</summary>
/// <param name="HasKeptPower">The machine has not rebooted since the log was last opened, so no write can have been lost in a power
/// failure.</param>
/// <param name="EpochMax">The last leader epoch that the owner knows of. A batch with a later one counts as damaged, unless the next batch
/// or the note of the log's end confirms it: the owner's state is then older than the log.</param>
internal sealed record RecoveryOptions(bool HasKeptPower = false, int EpochMax = int.MaxValue)
{
    /// <summary>Receives the fsyncs of creating the log, and of invalidating its clean-close marker. Null runs them at once.</summary>
    public DeferredFlush? Deferred { get; init; }

    /// <summary>The log was last opened with a <see cref="Deferred"/> flush that may not have run, so it counts as not closed.</summary>
    public bool DistrustsCleanClose { get; init; }

    /// <summary>Batches that are missing at the log's end although <see cref="HasKeptPower"/> become a damaged range, so that their offsets
    /// are not used again. Needs <see cref="LogSettings.TracksWrittenEnd"/>. Only for a log that has no other replica: the leader epochs
    /// inside that range are unknown.</summary>
    public bool KeepsLostOffsets { get; init; }

    /// <summary>The log is not opened if damage has taken the producers of its deleted segments, because it would store their retries
    /// again. Only for a log whose earlier records still exist elsewhere, and that its owner can replace.</summary>
    public bool NeedsEarlierProducers { get; init; }

    /// <summary>Called on any thread with the path of each segment file that the log start has passed, just before the file is deleted.
    /// It may move the file away.</summary>
    public Action<string>? BeforeSegmentDeletion { get; init; }

    /// <summary>Where <see cref="LogSettings.TracksWrittenEnd"/> keeps its note, in an existing directory. Outside the log's folder, it
    /// also exposes an older copy of that folder. The owner deletes it together with the log. Null keeps it in the folder.</summary>
    public string? WrittenEndPath { get; init; }

    /// <summary>Allows <see cref="PartitionLog.TryBeginSharedFlush"/>. A log that has used it must be opened with it again, or after its
    /// <see cref="Log.SharedLog.Recover"/>.</summary>
    public SharedLog? SharedLog { get; init; }

    /// <summary>An earlier value of <see cref="PartitionLog.Facts"/>. It replaces the files that are missing, damaged or older.</summary>
    public byte[]? Facts { get; init; }

    /// <summary>An earlier log start and <see cref="PartitionLog.FirstBatch"/>, for an owner that has no <see cref="Facts"/>.</summary>
    public (Offset Start, Offset FirstBatch) KnownStart { get; init; }
}
