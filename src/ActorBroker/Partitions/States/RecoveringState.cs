using ActorBroker.Cluster;
using ActorBroker.Log;
using ActorBroker.Partitions.Disk;
using ActorBroker.Partitions.Hosting;
using ActorBroker.Partitions.Maintenance;
using ActorBroker.Partitions.Passivation;
using ActorBroker.Partitions.Replicas;
using ActorBroker.Raft;
using ActorBroker.Replication;
using ActorBroker.Topics;
using Akka.Actor;
using Akka.Event;

namespace ActorBroker.Partitions.States;

/// <summary>Waits for the assignment, opens the log, and makes the hard state durable with which the replica starts.</summary>
/// <remarks>A replica that has lost its data stays in this state, and keeps asking the controller to rebuild it.</remarks>
/// <param name="stored">The recovered hard state; null if there is none.</param>
internal sealed class RecoveringState(PartitionActor actor, ReplicaState? stored) : IPartitionState
{
    private readonly LostRecordsGate _gate = new(actor);
    private PartitionLog? _opened;
    private ReplicaAssignment? _afterCleaner;
    private int _lostTicks;

    /// <summary>The replica was the only voter and led a moment ago, so there is no other leader to wait for.</summary>
    public bool CampaignsAtOnce { get; init; }

    /// <summary>Set if the recovered state is that of a passivated replica.</summary>
    public ReplicaSummary? Summary { get; init; }

    private PartitionContext Identity => actor.Identity;

    public bool Handle(object message, IActorRef sender)
    {
        switch (message)
        {
            case CleaningCancelled when _afterCleaner is { } deferred:
                _afterCleaner = null;
                actor.Stash.UnstashAll();
                Start(deferred);
                return true;
            case not (BeginCleaning or CleanedStep or CleaningFailed or ClosePartition or DeletePartition) when _afterCleaner is not null:
                actor.Stash.Stash();
                return true;
            case ReplicaAssignment assignment:
                Start(assignment);
                return true;
            case ReplicaTick when _gate.IsWaiting:
                _gate.OnTick();
                return true;
            case ReplicaTick when _lostTicks > 0:
                ReportLost();
                return true;
            default:
                return false;
        }
    }

    public void Abandon(AppendError append, FetchError fetch) => _opened?.Dispose();

    /// <summary>Opening a log deletes unfinished compaction files, so the cleaner has to stop writing them first.</summary>
    public void Restart(ReplicaAssignment assignment, bool wasCompacting)
    {
        if (wasCompacting)
        {
            (_afterCleaner, actor.HasPeers) = (assignment, assignment.IsGroup);
            Identity.Cleaner.Tell(new CancelCleaning());
        }
        else
        {
            Start(assignment);
        }
    }

    private void Start(ReplicaAssignment assignment)
    {
        actor.HasPeers = assignment.IsGroup;
        if (actor.HasPeers)
        {
            StartWithPeers(assignment);
        }
        else
        {
            StartAlone(assignment);
        }
    }

    /// <summary>The replica's own vote is the majority, so it leads as soon as its term is durable.</summary>
    private void StartAlone(ReplicaAssignment assignment)
    {
        // The log is created before the first term is stored.
        var hadRecords = assignment.Passivated is { IsNew: false } before ? before.End > Offset.Zero : actor.DurableTerm > 0;
        var isGone = hadRecords && !Identity.Storage.Files.FolderExists(Identity.Folder);
        if (_gate.MustWait(assignment, isGone, isIncomplete: true))
        {
            return;
        }

        var log = OpenLog();
        if (_gate.MustWait(assignment, isLost: log.Offsets.End < assignment.Passivated?.End, isIncomplete: true))
        {
            return;
        }

        if (MayResumeTerm(assignment, log))
        {
            Lead();
        }
        else
        {
            actor.PersistThen(new TermStarted(NextTerm(assignment, log.LastEpoch), Identity.Node.Value), Lead);
        }

        void Lead()
        {
            if (actor.Topic.FlushPolicy == FlushPolicy.BeforeAck)
            {
                log.Flush();    // a killed process may have left unflushed records
            }

            var self = new ReplicaId(Identity.Node.Value);
            var state = HardState.Appointed(new Raft.Membership([self]), actor.DurableTerm, self);
            new Replica(actor, assignment, self, state, log, mayLackTail: false).Start(appointed: self, campaigns: false);
        }
    }

    /// <summary>A term survives passivation only if the log is unchanged: nothing that clients saw in that term may be missing.</summary>
    private bool MayResumeTerm(ReplicaAssignment assignment, PartitionLog log)
    {
        if (assignment.Passivated is not { IsNew: false } before)
        {
            return false;
        }

        var isUnchanged = before.Epoch.Value == actor.DurableTerm && log.Recovery.WasClean && before.End == log.Offsets.End;
        if (!isUnchanged)
        {
            actor.Logger.Warning(
                "{0}: was passivated in term {1} with log end {2}, but reopened in term {3} with log end {4}: starting a new term",
                Identity.Name, before.Epoch, before.End, actor.DurableTerm, log.Offsets.End);
        }

        return isUnchanged;
    }

    private int NextTerm(ReplicaAssignment assignment, LeaderEpoch logEpoch)
    {
        // The host announces the first term of an unused partition without activating it.
        if (assignment.Passivated is { IsNew: true, Epoch.Value: var announced }
            && announced > actor.DurableTerm && announced >= assignment.EpochMin.Value && logEpoch == LeaderEpoch.None)
        {
            return announced;
        }

        return checked(Math.Max(Math.Max(actor.DurableTerm, logEpoch.Value), assignment.EpochMin.Value) + 1);
    }

    private void StartWithPeers(ReplicaAssignment assignment)
    {
        var (files, now) = (Identity.Storage.Files, Identity.Storage.Clock.GetUtcNow());
        var hasLog = Summary is { IsEmpty: true } || files.FolderExists(Identity.Folder);
        var start = ReplicaStart.Of(assignment, Identity.Node, stored, hasLog, now);
        var isGone = !hasLog && !start.MustDelete;
        if (_gate.MustWait(assignment, isLost: isGone && HadLog(), isIncomplete: isGone))
        {
            return;
        }

        if (start.Remark is { } remark)
        {
            var level = start.State is not null && stored is null ? LogLevel.InfoLevel : LogLevel.WarningLevel;
            actor.Logger.Log(level, null, "{0}: {1}", Identity.Name, remark);
        }

        if (start.MustDelete)
        {
            LogFolders.Delete(files, Identity.Folder);
        }

        if (start.State is not { } state)
        {
            ReportLost();
        }
        else if (start.IsStored && Summary is { } summary)
        {
            Activate(assignment, start, summary);
        }
        else if (start.IsStored)
        {
            Join(assignment, start, state, stored?.Boot);
        }
        else
        {
            actor.PersistThen(Encode(start, state), () => Join(assignment, start, state, files.Boot));
        }
    }

    /// <summary>Whether the hard state shows that there was a log. Only a replica that begins passivated creates its log before it stores
    /// its first state, so any other may have crashed in between.</summary>
    private bool HadLog() => stored?.ToHardState() is { } state
        && (state.CommitHint > 0
            || (!state.Power.MayLackTail && Identity.Settings.IdleTimeout is not null && !TopicNames.IsInternal(Identity.Name.Topic)));

    /// <summary>Replaces the summary in the journal before the log can change. That also keeps a restarted actor from resuming.</summary>
    private void Activate(ReplicaAssignment assignment, ReplicaStart start, ReplicaSummary summary)
    {
        var log = OpenLog();
        var (isUnchanged, isShorter) = (log.Offsets.End == summary.Log.End, log.Offsets.End < summary.Log.End);
        if (_gate.MustWait(assignment, isLost: isShorter, isIncomplete: isShorter))
        {
            return;
        }

        if (!isUnchanged)
        {
            actor.Logger.Warning(
                "{0}: was passivated with log end {1}, but reopened with log end {2}: catching up from the other replicas",
                Identity.Name, summary.Log.End, log.Offsets.End);
        }

        var state = isUnchanged ? summary.Hard : summary.Hard.WithoutLog();
        var role = isUnchanged && assignment.Suspended?.Epoch == state.Epoch ? assignment.Suspended : null;
        actor.PersistThen(Encode(start, state), () =>
            new Replica(actor, assignment, new ReplicaId(Identity.Node.Value, start.Incarnation), state, log, mayLackTail: false)
                .Start(appointed: null, campaigns: false, role));
    }

    /// <param name="storedBoot">The machine's boot id when the hard state was written.</param>
    private void Join(ReplicaAssignment assignment, ReplicaStart start, HardState state, string? storedBoot)
    {
        var log = OpenLog();
        var boot = Identity.Storage.Files.Boot;
        var mayHaveRebooted = storedBoot is null || storedBoot != boot;
        if (mayHaveRebooted && !log.Recovery.WasClean && actor.Topic.FlushPolicy != FlushPolicy.BeforeAck)
        {
            actor.Logger.Info("{0}: the machine rebooted, and the log was not closed: unflushed records may be missing", Identity.Name);
            StartReplica(mayLackTail: true);
        }
        else if (log.Recovery.HadFailedFlush && actor.Topic.FlushPolicy != FlushPolicy.BeforeAck)
        {
            actor.Logger.Info("{0}: a flush had failed: unflushed records may be missing", Identity.Name);
            StartReplica(mayLackTail: true);
        }
        else if (mayHaveRebooted && boot is not null)
        {
            // With the current boot id stored, a mere process crash is not mistaken for a power failure.
            actor.PersistThen(Encode(start, state), () => StartReplica(mayLackTail: false));
        }
        else
        {
            StartReplica(mayLackTail: false);
        }

        void StartReplica(bool mayLackTail) =>
            new Replica(actor, assignment, new ReplicaId(Identity.Node.Value, start.Incarnation), state, log, mayLackTail)
                .Start(start.Appointed, CampaignsAtOnce);
    }

    private ReplicaState Encode(ReplicaStart start, HardState state) =>
        ReplicaState.Of(Identity.TopicId, start.Incarnation, state, Identity.Storage.Files.Boot);

    private void ReportLost()
    {
        if (_lostTicks++ % Replica.LostReportTicks == 0)
        {
            actor.TellHost(new ReplicaLost(Identity.Name, Identity.TopicId));
        }
    }

    private PartitionLog OpenLog()
    {
        if (_opened is not null)
        {
            return _opened;    // it was opened before the replica had to wait
        }

        FolderIdentity.Claim(Identity.Storage.Files, Identity.Folder, Identity.TopicId);
        _opened = PartitionLog.Open(Identity.Storage.Files, Identity.Folder, actor.Topic.ToLogSettings(), Identity.Storage.Clock);
        var report = _opened.Recovery;
        if (report.CutBytes > 0)
        {
            actor.Logger.Warning("{0}: cut {1} bytes after offset {2} in {3} at byte {4}: {5}. Every batch before it is whole.",
                Identity.Name, report.CutBytes, report.End, report.File, report.Position, report.Reason);
        }
        else if (!report.WasClean && report.BytesScanned > 0)
        {
            actor.Logger.Info("{0}: was not closed cleanly; checked {1} bytes, nothing is lost, log end {2}",
                Identity.Name, report.BytesScanned, report.End);
        }

        return _opened;
    }
}
