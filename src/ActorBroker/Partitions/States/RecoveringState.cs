using ActorBroker.Cluster;
using ActorBroker.Log;
using ActorBroker.Partitions.Disk;
using ActorBroker.Partitions.Hosting;
using ActorBroker.Partitions.Maintenance;
using ActorBroker.Partitions.Passivation;
using ActorBroker.Partitions.Repair;
using ActorBroker.Partitions.Replicas;
using ActorBroker.Raft;
using ActorBroker.Replication;
using ActorBroker.Storage.Disposal;
using ActorBroker.Topics;
using ActorBroker.Versions;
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
    private DeferredFlush? _deferred;
    private ReplicaAssignment? _afterCleaner;
    private int _lostTicks;

    /// <summary>See <see cref="ReplicaLost.HasUnusableLog"/>.</summary>
    private bool _hasUnusableLog;

    /// <summary>The log has no intact record, and counts as missing. It is deleted when the replica starts without it.</summary>
    private bool _discardsLog;

    /// <summary>The replica was the only voter and led a moment ago, so there is no other leader to wait for.</summary>
    public bool CampaignsAtOnce { get; init; }

    /// <summary>Set if the recovered state is that of a passivated replica.</summary>
    public ReplicaSummary? Summary { get; init; }

    /// <summary>See <see cref="TermStarted.Boot"/>. Null if the recovered state is not that of an active single replica.</summary>
    public string? TermBoot { get; init; }

    private PartitionContext PartitionContext => actor.PartitionContext;

    public bool Handle(object message, IActorRef sender)
    {
        switch (message)
        {
            case CleaningCancelled when _afterCleaner is { } deferred:
                _afterCleaner = null;
                actor.Stash.UnstashAll();
                Start(deferred);
                return true;
            case not (BeginCleaning or CleaningStepDone or CleaningFailed or ClosePartition or DeletePartition)
                when _afterCleaner is not null:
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
            // IsGroup: the partition has several replicas or a reassignment, and so needs a Raft group.
            (_afterCleaner, actor.HasPeers) = (assignment, assignment.IsGroup);
            PartitionContext.Cleaner.Tell(new CancelCleaning());
        }
        else
        {
            Start(assignment);
        }
    }

    private void Start(ReplicaAssignment assignment)
    {
        actor.HasPeers = assignment.IsGroup;
        if (!actor.HasPeers)
        {
            StartAsSoleVoter(assignment);
            return;
        }

        try
        {
            StartWithPeers(assignment);
        }
        catch (LogCorruptException damage) when (damage.IsWholeLog && _opened is null && actor.State == this && IsNeededForMajority())
        {
            actor.Logger.Warning("{0}: its log has no intact record: {1}: {2}", PartitionContext.Name, damage.Path, damage.Reason);
            _discardsLog = true;
            StartWithPeers(assignment);
        }
        catch (LogCorruptException damage) when (_opened is null && actor.State == this)
        {
            actor.Logger.Error(
                "{0}: its log cannot be opened: {1}: damaged at byte {2}: {3}. It is rebuilt once a majority of the replicas is in sync",
                PartitionContext.Name, damage.Path, damage.Position, damage.Reason);
            _hasUnusableLog = true;
            ReportLost();
        }
    }

    /// <summary>The other one of two voters cannot elect itself, so it could never rebuild this replica. The replica has to keep its vote
    /// and start with an empty log, which <see cref="LostRecordsGate"/> makes safe.</summary>
    private bool IsNeededForMajority() => PartitionContext.Peers.Supports(ClusterFeature.IsrResets)
        && stored?.ToHardState() is { KnowsFirstMembers: true, Memberships: [.., { Membership.Voters.Length: 2 }] };

    /// <summary>The replica's own vote is the majority, so it leads as soon as its term is durable.</summary>
    private void StartAsSoleVoter(ReplicaAssignment assignment)
    {
        // The log is created before the first term is stored.
        var hadRecords = assignment.Passivated is { IsNew: false } before ? before.End > Offset.Zero : actor.DurableTerm > 0;
        var isGone = hadRecords && !HasFiles();
        if (_gate.MustWait(assignment, isGone, isIncomplete: true))
        {
            return;
        }

        var log = OpenLog(new RecoveryOptions(HasKeptPower: !MayHaveRebooted(TermBoot)) { KeepsLostOffsets = true });
        _deferred?.Run();    // the log was opened for an activation that had to wait
        if (_gate.MustWait(assignment, isLost: log.Offsets.End < assignment.Passivated?.End, isIncomplete: true))
        {
            return;
        }

        // A resumed term is stored too, because that replaces the log's summary before the log can change.
        var term = MayResumeTerm(assignment, log) ? actor.DurableTerm : NextTerm(assignment, log.LastEpoch);
        actor.PersistThen(PartitionContext.StateOfTerm(term), BecomeLeader);

        void BecomeLeader()
        {
            if (actor.Topic.FlushPolicy == FlushPolicy.BeforeAck)
            {
                log.Flush();    // a killed process may have left unflushed records
            }

            var self = new ReplicaId(PartitionContext.Node.Value);

            // Appointed: the state of a new group, as if every replica had voted for its first leader.
            var state = HardState.Appointed(new Raft.Membership([self]), actor.DurableTerm, self);
            var replica = new Replica(actor, assignment, self, state, log, mayLackTail: false)
            {
                MayLackUnflushed = !log.Recovery.WasClean && assignment.Passivated?.End != log.Offsets.End
                    && (MayHaveRebooted(TermBoot) || log.Recovery.HadFailedFlush),
            };
            replica.Start(appointed: self, campaigns: false);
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
                "{0}: its files changed while it was passivated (term {1}, log end {2}; now term {3}, log end {4}): starting a new term",
                PartitionContext.Name, before.Epoch, before.End, actor.DurableTerm, log.Offsets.End);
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
        var (files, now) = (PartitionContext.Storage.Files, PartitionContext.Storage.Clock.GetUtcNow());
        var mayLackFolder = Summary is { IsEmpty: true } || (actor.Unflushed == UnflushedLog.Folder && MayHaveRebooted(stored?.Boot));
        var hasLog = !_discardsLog && (mayLackFolder || HasFiles());
        var start = ReplicaStart.Of(assignment, PartitionContext.Node, stored, hasLog, now);
        var isGone = !hasLog && !start.MustDelete;
        if (_gate.MustWait(assignment, isLost: isGone && (_discardsLog || HadLog()), isIncomplete: isGone))
        {
            return;
        }

        if (start.LogMessage is { } logMessage)
        {
            var level = start.State is not null && stored is null ? LogLevel.InfoLevel : LogLevel.WarningLevel;
            actor.Logger.Log(level, null, "{0}: {1}", PartitionContext.Name, logMessage);
        }

        if (start.MustDelete || _discardsLog)
        {
            PartitionContext.Storage.Disposal.RemoveFolder(PartitionContext.Folder, _discardsLog ? Removal.Unusable : Removal.Unassigned);
        }

        if (start.State is not { } state)
        {
            _hasUnusableLog = hasLog && stored is { IsLost: true };
            ReportLost();
        }
        else if (start.IsStored && Summary is { } summary)
        {
            Activate(assignment, start, summary);
        }
        else if (start.IsStored && stored is { Boot: not null } && LogFolders.HasFailedFlush(files, PartitionContext.Folder))
        {
            // Opening the log erases the record of the failed flush, so the boot ID is removed first. Every further attempt then assumes a
            // power failure, until Raft has stored that records may be missing.
            actor.PersistThen(stored with { Boot = null }, () => Join(assignment, start, state, storedBoot: null));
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

    /// <summary>A folder that was emptied counts as missing, because nothing in it tells what the log had.</summary>
    private bool HasFiles() => PartitionContext.Storage.Files.FolderExists(PartitionContext.Folder)
        && PartitionContext.Storage.Files.ListFiles(PartitionContext.Folder).Count > 0;

    /// <summary>Whether the hard state shows that there was a log. Only a replica that begins passivated creates its log before it stores
    /// its first state, so any other may have crashed in between.</summary>
    private bool HadLog() => stored?.ToHardState() is { } state
        && (state.CommitHint > 0
            // Power tracks whether a power failure may have cost the replica unflushed entries.
            || (!state.Power.MayLackTail && PartitionContext.Settings.IdleTimeout is not null
                && !TopicNames.IsInternal(PartitionContext.Name.Topic)));

    /// <summary>Replaces the summary in the journal before the log can change. A restarted actor then finds no summary, and so does not
    /// resume the role from before the passivation.</summary>
    /// <remarks>That write, which all activations share, is the only fsync that the first records wait for. Those of the log are deferred,
    /// and the stored state is marked until they have run. With <c>before-ack</c>, the first records need them anyway.</remarks>
    private void Activate(ReplicaAssignment assignment, ReplicaStart start, ReplicaSummary summary)
    {
        _deferred ??= actor.Topic.FlushPolicy == FlushPolicy.BeforeAck || _opened is not null
            ? null
            : new DeferredFlush(PartitionContext.Storage.Files);
        var log = OpenLog(new RecoveryOptions { Deferred = _deferred });
        var (isUnchanged, isShorter) = (log.Offsets.End == summary.Log.End, log.Offsets.End < summary.Log.End);
        if (_gate.MustWait(assignment, isLost: isShorter, isIncomplete: isShorter))
        {
            return;
        }

        if (!isUnchanged)
        {
            actor.Logger.Warning(
                "{0}: was passivated with log end {1}, but reopened with log end {2}: catching up from the other replicas",
                PartitionContext.Name, summary.Log.End, log.Offsets.End);
        }

        var state = isUnchanged ? summary.Hard : summary.Hard.WithoutLog();
        var role = isUnchanged && assignment.Suspended?.Epoch == state.Epoch ? assignment.Suspended : null;
        var unflushed = _deferred is null ? UnflushedLog.None : summary.IsEmpty ? UnflushedLog.Folder : UnflushedLog.Marker;
        actor.PersistThen(Encode(start, state) with { Unflushed = unflushed }, () =>
        {
            if (_deferred is not null)
            {
                actor.FlushLater(_deferred);
            }

            var replica = new Replica(
                actor, assignment, new ReplicaId(PartitionContext.Node.Value, start.Incarnation), state, log, mayLackTail: false);
            replica.Start(appointed: null, campaigns: false, role);
            CampaignIfFormerLeader(replica);
        });
    }

    /// <param name="storedBoot">The machine's boot id when the hard state was written.</param>
    private void Join(ReplicaAssignment assignment, ReplicaStart start, HardState state, string? storedBoot)
    {
        var boot = PartitionContext.Storage.Files.Boot;
        var mayHaveRebooted = MayHaveRebooted(storedBoot);

        // A newly created hard state says nothing about the log.
        var log = OpenLog(start.IsStored && !state.Power.MayLackTail ? new RecoveryOptions(!mayHaveRebooted, state.Epoch) : null);
        if (GuessedEpochs.Contradict(state, log))
        {
            actor.Logger.Error(
                "{0}: the leader epochs of its damaged records are lost. It is rebuilt once a majority of the replicas is in sync",
                PartitionContext.Name);
            _hasUnusableLog = true;
            ReportLost();
        }
        else if (log.Recovery.MayLackTail || MissingTail.IsShownBy(state, log.Recovery))
        {
            actor.Logger.Warning(
                "{0}: the end of the log is damaged or missing: catching up from the other replicas", PartitionContext.Name);
            state = GuessedEpochs.WithoutCommitOfDamagedTail(state, log);
            StartReplica(mayLackTail: true);
        }
        else if (log.Recovery.HadFailedFlush && actor.Topic.FlushPolicy != FlushPolicy.BeforeAck)
        {
            actor.Logger.Info("{0}: a flush had failed: unflushed records may be missing", PartitionContext.Name);
            StartReplica(mayLackTail: true);
        }
        else if (mayHaveRebooted && !log.Recovery.WasClean && actor.Topic.FlushPolicy != FlushPolicy.BeforeAck)
        {
            actor.Logger.Info(
                "{0}: the machine rebooted, and the log was not closed: unflushed records may be missing", PartitionContext.Name);
            StartReplica(mayLackTail: true);
        }
        else if ((mayHaveRebooted && boot is not null) || actor.Unflushed != UnflushedLog.None)
        {
            // With the current boot id stored, a mere process crash is not mistaken for a power failure. Opening has flushed the log.
            actor.PersistThen(Encode(start, state), () => StartReplica(mayLackTail: false));
        }
        else
        {
            StartReplica(mayLackTail: false);
        }

        void StartReplica(bool mayLackTail)
        {
            var replica = new Replica(
                actor, assignment, new ReplicaId(PartitionContext.Node.Value, start.Incarnation), state, log, mayLackTail);
            replica.Start(start.InitialLeader, CampaignsAtOnce);
            CampaignIfFormerLeader(replica);
        }
    }

    private bool MayHaveRebooted(string? storedBoot) => storedBoot is null || storedBoot != PartitionContext.Storage.Files.Boot;

    private static void CampaignIfFormerLeader(Replica replica)
    {
        if (replica.Assignment.LedEpoch == replica.Raft.Epoch && !replica.Raft.IsBusy)
        {
            replica.StepRaft<Action<RaftCore>>(static core => core.CampaignAsFormerLeader(), static (raft, input) => raft.Resume(input));
        }
    }

    private ReplicaState Encode(ReplicaStart start, HardState state) =>
        ReplicaState.Of(PartitionContext.TopicId, start.Incarnation, state, PartitionContext.Storage.Files.Boot);

    private void ReportLost()
    {
        if (_lostTicks++ % Replica.LostReportTicks == 0)
        {
            actor.TellHost(new ReplicaLost(PartitionContext.Name, PartitionContext.TopicId) { HasUnusableLog = _hasUnusableLog });
        }
    }

    private void ClaimFolder()
    {
        // An earlier activation may have created the folder without flushing it.
        var mayBeUnflushed = Summary is { IsEmpty: true } || actor.Unflushed == UnflushedLog.Folder;
        var (files, hasState) = (PartitionContext.Storage.Files, stored is not null || actor.DurableTerm > 0);
        var flush = mayBeUnflushed ? _deferred ?? new DeferredFlush(files) : null;
        if (FolderIdentity.Claim(PartitionContext.Storage, PartitionContext.Folder, PartitionContext.TopicId, hasState, flush))
        {
            actor.Logger.Warning("{0}: the file that names its topic was damaged, and is written again", PartitionContext.Name);
        }

        if (_deferred is null)
        {
            flush?.Run();
        }
    }

    private PartitionLog OpenLog(RecoveryOptions? options = null)
    {
        if (_opened is not null)
        {
            return _opened;    // it was opened before the replica had to wait
        }

        ClaimFolder();
        var settings = actor.Topic.ToLogSettings() with { TracksWrittenEnd = true };
        _opened = PartitionLog.Open(
            PartitionContext.Storage.Files, PartitionContext.Folder, settings, PartitionContext.Storage.Clock,
            (options ?? new RecoveryOptions()) with
            {
                DistrustsCleanClose = actor.Unflushed != UnflushedLog.None,
                BeforeSegmentDeletion = PartitionContext.Storage.Disposal.SegmentRemoverOf(PartitionContext.TopicId),
            });
        var report = _opened.Recovery;
        if (report.HasCutDamage)
        {
            CutTailAlarm.ReportFound(PartitionContext, report);
        }

        if (report.LostEnd is { } lostEnd)
        {
            actor.Logger.Warning(
                "{0}: the end of the log is damaged or missing: it had reached offset {1}, and now ends at {2}",
                PartitionContext.Name, lostEnd, report.End);
        }
        else if (report.CutBytes > 0)
        {
            actor.Logger.Warning("{0}: cut {1} bytes from offset {2} on, in {3} at byte {4}: {5}. Every batch before it is whole.",
                PartitionContext.Name, report.CutBytes, report.End, report.File, report.Position, report.Reason);
        }
        else if (!report.WasClean && report.BytesScanned > 0 && _opened.Damage.Ranges.Count == 0)
        {
            actor.Logger.Info("{0}: was not closed cleanly; checked {1} bytes and found no damage, log end {2}",
                PartitionContext.Name, report.BytesScanned, report.End);
        }

        return _opened;
    }
}
