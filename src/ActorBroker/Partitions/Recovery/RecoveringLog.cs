using ActorBroker.Log;
using ActorBroker.Log.Files;
using ActorBroker.Partitions.Disk;
using ActorBroker.Partitions.Hosting;
using ActorBroker.Partitions.Passivation;
using ActorBroker.Partitions.Repair;
using ActorBroker.Partitions.Tiering;
using ActorBroker.Replication;
using ActorBroker.Storage.Disposal;
using ActorBroker.Topics;
using Akka.Event;

namespace ActorBroker.Partitions.Recovery;

/// <summary>Opens the log of a starting replica, and collects the facts that <see cref="LogInspection"/> judges.</summary>
/// <remarks>Owner: <see cref="States.RecoveringState"/>. The log stays open while the replica waits, because recovery reports some findings
/// only once.</remarks>
/// <param name="stored">The recovered hard state; null if there is none.</param>
/// <param name="summary">Set if that state is of a passivated replica.</param>
/// <param name="isOutdated">See <see cref="LogEvidence.Outdated"/>.</param>
internal sealed class RecoveringLog(PartitionActor actor, ReplicaState? stored, ReplicaSummary? summary, bool isOutdated)
{
    public bool IsOutdated { get; private set; } = isOutdated;

    public PartitionLog? Log { get; private set; }

    /// <summary>The fsyncs that an activation has put off.</summary>
    public DeferredFlush? Deferred { get; private set; }

    /// <summary>Why the log cannot be opened.</summary>
    public LogCorruptException? Failure { get; private set; }

    /// <summary>A folder that was emptied counts as missing, because nothing in it tells what the log had.</summary>
    public bool HasFiles => Files.FolderExists(Context.Folder) && Files.ListFiles(Context.Folder).Count > 0;

    /// <summary>Whether unflushed writes were interrupted. On a system without boot IDs, any crash may have been a power failure.</summary>
    public bool WasInterrupted => Log is { Recovery: { WasClean: false } report } && AcknowledgedUnflushed
        && (report.HadFailedFlush || Files.Boot is null || (stored?.Boot is not null && MayHaveRebooted));

    /// <summary>The log is judged by the flush policy under which it was written. Until the journal has that, the current one is all
    /// that is known.</summary>
    public bool AcknowledgedUnflushed { get; } =
        actor.Stored.Facts is { } facts ? facts.Flushing != Flushing.BeforeAck : actor.Topic.FlushPolicy != FlushPolicy.BeforeAck;

    private PartitionContext Context => actor.PartitionContext;

    private ILogFiles Files => Context.Storage.Files;

    private WrittenEnds Notes => new(Files, Context.Storage.DataFolder);

    private bool MayHaveRebooted => stored?.Boot is null || stored.Boot != Files.Boot;

    public LogEvidence Inspect(ReplicaIdentity identity, ReplicaAssignment assigned, bool hasFiles)
    {
        if (IsOutdated)
        {
            return LogEvidence.Outdated;
        }

        if (identity.IsAdded)
        {
            return LogEvidence.Absent;
        }

        if (Log is null && !hasFiles && LogInspection.OfEmptyFolder(EmptyFolderOf(identity)) is { } absence)
        {
            return absence;
        }

        if (identity.State is not { } state)
        {
            return LogEvidence.Unusable;
        }

        try
        {
            var closed = actor.HasPeers ? summary?.Log : assigned.Passivated;
            var log = Log ?? Open(identity, closed?.Start);
            return LogInspection.OfOpenedLog(new OpenedLog(state, log.Recovery, log.Offsets.End, closed?.End)
            {
                HasPeers = actor.HasPeers,
                HasWrongEpochs = actor.HasPeers && GuessedEpochs.Contradict(state, log),
                HasStoredState = stored is not null,
                AcknowledgedUnflushed = AcknowledgedUnflushed,
                MayHaveRebooted = MayHaveRebooted,
                IsSuperseded = IsSuperseded(identity, assigned),
            });
        }
        catch (LogCorruptException damage) when (Log is null)
        {
            Failure = damage;
            return damage.IsWholeLog ? LogEvidence.Worthless : LogEvidence.Unusable;
        }
    }

    /// <summary>Whether the state claims a complete log that the metadata lists as lost, as when a volume returns after a late mount.
    /// A replica that this process has passivated has caught up, even if the metadata does not show that yet.</summary>
    public bool IsSuperseded(ReplicaIdentity identity, ReplicaAssignment assigned) => actor.HasPeers && Log is not null
        && assigned is { HasLostLog: true, Suspended: null } && identity is { IsStored: true, State.Power.MayLackTail: false };

    /// <summary>Removes the directory of an outdated log.</summary>
    public void Discard()
    {
        Check.That(IsOutdated);
        Check.That(Log is null);
        IsOutdated = false;
        Context.Storage.Disposal.RemoveFolder(Context.Folder, Removal.Outdated, Context.TopicId);
    }

    /// <summary>Begins an empty log.</summary>
    public PartitionLog Create()
    {
        Deferred = null;
        return Open(new RecoveryOptions(), isKnown: false);
    }

    private EmptyFolder EmptyFolderOf(ReplicaIdentity identity) => new()
    {
        HasPeers = actor.HasPeers,
        MayBeUnflushed = actor.Stored.Unflushed == UnflushedLog.Folder && MayHaveRebooted,
        HasNote = Notes.Exists(Context.TopicId, Context.Name.Partition),
        WasPassivatedEmpty = summary is { IsEmpty: true },
        Stored = identity.IsStored ? identity.State : null,
        BeginsPassivated = Context.Settings.IdleTimeout is not null && !TopicNames.IsInternal(Context.Name.Topic),
    };

    /// <summary>The journal's write, which all activations share, is the only fsync that an activation's first records wait for. With
    /// <c>before-ack</c>, they need those of the log anyway.</summary>
    private PartitionLog Open(ReplicaIdentity identity, Offset? closedStart)
    {
        var isActivation = actor.HasPeers && summary is not null;
        Deferred = isActivation && actor.Topic.FlushPolicy != FlushPolicy.BeforeAck ? new DeferredFlush(Files) : null;

        // The state of a replica that is still catching up says nothing about its log.
        var isCurrent = stored is { IsLost: false, Power: not { MayLackTail: true } };

        // After a rollback, a batch of a later epoch is newer than the journal, and not damaged.
        var epochMax = isCurrent && actor.HasPeers && !Context.Storage.Disposal.IsSuspended ? identity.State!.Epoch : int.MaxValue;
        var options = new RecoveryOptions(isCurrent && !MayHaveRebooted, epochMax)
        {
            Deferred = Deferred,
            KeepsLostOffsets = !actor.HasPeers,
            NeedsEarlierProducers = actor.Topic.Tiering.IsEnabled && identity.State!.Memberships is [.., { Membership.Voters.Length: > 2 }],
            Facts = actor.Stored.Facts?.Log,
            KnownStart = closedStart is { } start ? (start, new Offset(summary?.RaftLog.Start ?? start.Value)) : default,
        };
        return Open(options, isKnown: HasFiles);
    }

    /// <param name="isKnown">False if a note of the log's end can only be that of an earlier log.</param>
    private PartitionLog Open(RecoveryOptions options, bool isKnown)
    {
        var (notes, number) = (Notes, Context.Name.Partition);
        if (!isKnown)
        {
            notes.Delete(Context.TopicId, number);
        }

        ClaimFolder();
        var settings = actor.Topic.ToLogSettings() with { TracksWrittenEnd = true };
        Log = PartitionLog.Open(Files, Context.Folder, settings, Context.Storage.Clock, options with
        {
            DistrustsCleanClose = actor.Stored.Unflushed != UnflushedLog.None,
            BeforeSegmentDeletion = Context.Storage.Disposal.SegmentRemoverOf(Context.TopicId, TieredLog.UploadedOffsetsIn),
            SharedLog = Context.Storage.SharedLog,
            WrittenEndPath = notes.Prepare(Context.TopicId, number),
        });
        Report(Log, Log.Recovery);
        Context.Storage.Disposal.KeepCutFiles(Log);
        return Log;
    }

    private void ClaimFolder()
    {
        // An earlier activation may have created the folder without flushing it.
        var mayBeUnflushed = summary is { IsEmpty: true } || actor.Stored.Unflushed == UnflushedLog.Folder;
        var flush = mayBeUnflushed ? Deferred ?? new DeferredFlush(Files) : null;
        var hasState = stored is not null || actor.Stored.DurableTerm > 0;
        if (FolderIdentity.Claim(Context.Storage, Context.Folder, Context.TopicId, hasState, flush))
        {
            actor.Logger.Warning("{0}: the file that names its topic was damaged, and is written again", Context.Name);
        }

        if (Deferred is null)
        {
            flush?.Run();
        }
    }

    private void Report(PartitionLog log, RecoveryReport report)
    {
        if (report.HasCutDamage)
        {
            CutTailAlarm.ReportFound(Context, report);
        }

        if (report.LostEnd is { } lostEnd)
        {
            actor.Logger.Warning(
                "{0}: the end of the log is damaged or missing: it had reached offset {1}, and now ends at {2}",
                Context.Name, lostEnd, report.End);
        }
        else if (report.CutBytes > 0)
        {
            actor.Logger.Warning("{0}: cut {1} bytes from offset {2} on, in {3} at byte {4}: {5}. Every batch before it is whole.",
                Context.Name, report.CutBytes, report.End, report.File, report.Position, report.Reason);
        }
        else if (report is { SetAside.Count: > 0, Reason: null })
        {
            actor.Logger.Warning(
                "{0}: set aside {1} leftover segments that compaction had replaced, as after a copy that deletes no files",
                Context.Name, report.SetAside.Count);
        }
        else if (!report.WasClean && report.BytesScanned > 0 && log.Damage.Ranges.Count == 0)
        {
            actor.Logger.Info("{0}: was not closed cleanly; checked {1} bytes and found no damage, log end {2}",
                Context.Name, report.BytesScanned, report.End);
        }
    }
}
