using ActorBroker.Cluster;
using ActorBroker.Log;
using ActorBroker.Partitions.Hosting;
using ActorBroker.Partitions.Maintenance;
using ActorBroker.Partitions.Passivation;
using ActorBroker.Partitions.Recovery;
using ActorBroker.Partitions.Replicas;
using ActorBroker.Raft;
using ActorBroker.Replication;
using ActorBroker.Storage.Disposal;
using ActorBroker.Topics;
using Akka.Actor;
using Akka.Event;

namespace ActorBroker.Partitions.States;

/// <summary>Waits for the assignment, and carries out the verdict of the <see cref="RecoveryTable"/>.</summary>
/// <remarks>A replica that may not start stays in this state, keeps telling the controller, and decides again with each
/// assignment.</remarks>
/// <param name="stored">The recovered hard state; null if there is none.</param>
/// <param name="summary">Set if that state is of a passivated replica.</param>
/// <param name="hasOutdatedLog">See <see cref="LogEvidence.Outdated"/>.</param>
internal sealed class RecoveringState(
    PartitionActor actor, ReplicaState? stored, ReplicaSummary? summary = null, bool hasOutdatedLog = false) : IPartitionState
{
    private readonly RecoveringLog _recovering = new(actor, stored, summary, hasOutdatedLog);
    private ReplicaAssignment? _afterCleaner;
    private ReplicaLost? _loss;
    private string? _logged;
    private int _ticks;

    /// <summary>The replica was the only voter and led a moment ago, so there is no other leader to wait for.</summary>
    public bool CampaignsAtOnce { get; init; }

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
            case ReplicaTick when _loss is not null:
                ReportLoss();
                return true;
            default:
                return false;
        }
    }

    public void Abandon(AppendError append, FetchError fetch) => _recovering.Log?.Dispose();

    /// <summary>Opening a log deletes unfinished compaction files, so the cleaner has to stop writing them first.</summary>
    public void Restart(ReplicaAssignment assignment, bool wasCompacting)
    {
        if (wasCompacting)
        {
            (_afterCleaner, actor.HasPeers) = (assignment, assignment.HasPeers);
            PartitionContext.Cleaner.Tell(new CancelCleaning());
        }
        else
        {
            Start(assignment);
        }
    }

    private void Start(ReplicaAssignment assignment)
    {
        actor.HasPeers = assignment.HasPeers;
        if (actor.HasPeers && stored is { Boot: not null } && !_recovering.IsOutdated
            && LogFolders.HasFailedFlush(PartitionContext.Storage.Files, PartitionContext.Folder))
        {
            // Opening the log erases the record of the failed flush. Without its boot ID, every further attempt assumes a power failure.
            actor.Stored.PersistThen(stored with { Boot = null }, () => Decide(assignment));
        }
        else
        {
            Decide(assignment);
        }
    }

    private void Decide(ReplicaAssignment assignment)
    {
        var hasFiles = _recovering.HasFiles;
        var identity = actor.HasPeers
            ? ReplicaIdentity.Of(assignment, PartitionContext.Node, stored, hasFiles)
            : ReplicaIdentity.OfSoleVoter(assignment, PartitionContext.Node, actor.Stored.DurableTerm);
        var found = new RecoveryCase(
            identity.Origin, _recovering.Inspect(identity, assignment, hasFiles), VotersOf(identity), LossRecordOf(assignment));
        var verdict = RecoveryTable.Decide(found);
        if (verdict == RecoveryVerdict.Discard)
        {
            _recovering.Discard();
            Start(assignment);
            return;
        }

        if (verdict == RecoveryVerdict.Fail)
        {
            Check.That(_recovering.Failure is not null);
            throw _recovering.Failure;
        }

        Explain(found, assignment);
        if (verdict is RecoveryVerdict.Complete or RecoveryVerdict.Unsure)
        {
            Resume(assignment, identity, found, verdict);
            return;
        }

        var needsRebuild = verdict == RecoveryVerdict.Rebuild;
        _loss = new ReplicaLost(PartitionContext.Name, PartitionContext.TopicId)
        {
            NeedsRebuild = needsRebuild,
            HasUnusableLog = needsRebuild && found.Log >= LogEvidence.Worthless && stored is not null,
        };
        _ticks = 0;
        ReportLoss();
    }

    private Voters VotersOf(ReplicaIdentity identity) => !actor.HasPeers ? Voters.One
        : identity is { IsStored: true, State.Memberships: [.., { Membership.Voters.Length: 2 }] } ? Voters.Two
        : Voters.More;

    private LossRecord LossRecordOf(ReplicaAssignment assignment) => assignment.MayHaveLostRecords ? LossRecord.Majority
        : assignment is { HasLostLog: false, IsSoleSurvivor: false } && assignment.Replicas.Contains(PartitionContext.Node)
            ? LossRecord.Unaware
        : LossRecord.Acknowledged;

    private void Explain(RecoveryCase found, ReplicaAssignment assignment)
    {
        if (!ReplicaIdentity.IsLeaving(assignment, PartitionContext.Node)
            && RecoveryMessages.Of(found, PartitionContext.TopicForCommands, _recovering.Failure) is var (level, text) && text != _logged)
        {
            actor.Logger.Log(level, null, "{0}: {1}", PartitionContext.Name, _logged = text);
        }
    }

    private void ReportLoss()
    {
        if (_ticks++ % Replica.LostReportTicks == 0)
        {
            actor.TellHost(_loss!);
        }
    }

    private void Resume(ReplicaAssignment assignment, ReplicaIdentity identity, RecoveryCase found, RecoveryVerdict verdict)
    {
        var log = identity.IsAdded ? null : _recovering.Log;
        Check.That(identity.State is not null);
        Check.That(log is null == (found.Log is LogEvidence.Absent or LogEvidence.Missing or LogEvidence.Worthless));
        if (identity.IsAdded || found.Log == LogEvidence.Worthless)
        {
            _recovering.Log?.Dispose();
            PartitionContext.Storage.Disposal.RemoveFolder(
                PartitionContext.Folder, identity.IsAdded ? Removal.Unassigned : Removal.Unusable);
        }

        var isInterrupted = (verdict == RecoveryVerdict.Unsure && _recovering.WasInterrupted)
            || (log is not null && actor.Stored.Facts?.Flushing == Flushing.Interrupted);
        var start = new ReplicaStart(new ReplicaId(PartitionContext.Node.Value, identity.Incarnation), identity.State)
        {
            MayLackUnflushed = verdict == RecoveryVerdict.Unsure && log is not null && _recovering.AcknowledgedUnflushed,
            IsBlank = identity.Origin == Origin.Blank,
            IsSuperseded = _recovering.IsSuperseded(identity, assignment),
        };

        // A member without a log gets the root from its leader. A sole voter has no other way to its records in the object store.
        var (before, root) = (actor.Stored.Facts?.Flushing, log is null && actor.HasPeers ? null : actor.Stored.Facts?.Root);
        actor.Stored.Facts = new ReplicaFacts(
            log?.Facts, root, isInterrupted ? Flushing.Interrupted : Replica.FlushingOf(actor.Topic), actor.Stored.Facts?.Losses,
            actor.Stored.Facts?.CleanedByAll ?? 0);
        if (!actor.HasPeers)
        {
            Lead(assignment, start, log ?? _recovering.Create());
        }
        else if (verdict == RecoveryVerdict.Unsure)
        {
            var current = start.IsSuperseded ? identity.InEpochOf(assignment) : identity;
            var state = current.Distrusted(PartitionContext.Storage.Clock.GetUtcNow());
            state = found.Log == LogEvidence.BadTail ? GuessedEpochs.WithoutCommitOfDamagedTail(state, log!) : state;
            Join(assignment, start with { State = state }, log, isStored: false);
        }
        else
        {
            var role = identity.IsStored && summary?.Hard.Epoch == assignment.Suspended?.Epoch ? assignment.Suspended : null;
            start = start with { Appointed = identity.Origin == Origin.New ? start.State.Vote : null, Suspended = role };
            Join(assignment, start, log, identity.IsStored && (before is null || before == actor.Stored.Facts.Value.Flushing));
        }
    }

    /// <summary>The replica's own vote is the majority, so it leads as soon as its term is durable.</summary>
    private void Lead(ReplicaAssignment assignment, ReplicaStart start, PartitionLog log)
    {
        _recovering.Deferred?.Run();    // the log was opened for an activation that had to wait
        if (assignment is { Passivated: null, IsFirstEpoch: false, IsSoleSurvivor: false })
        {
            PartitionContext.Storage.Restore.OnSingleReplicaStarted(PartitionContext.Name, log.Offsets.End);
        }

        UncleanElectionAlarm.RaiseIfDue(actor, assignment, log.Offsets.End);

        // A resumed term is stored too, because that replaces the log's summary before the log can change.
        var term = MayResumeTerm(assignment, log) ? actor.Stored.DurableTerm : NextTerm(assignment, log.LastEpoch);
        actor.Stored.PersistThen(PartitionContext.StateOfTerm(term), () =>
        {
            if (actor.Topic.FlushPolicy == FlushPolicy.BeforeAck)
            {
                log.Flush();    // a killed process may have left unflushed records
            }

            Run(assignment, start with { State = ReplicaIdentity.SoleLeader(PartitionContext.Node, term), Appointed = start.Id }, log);
        });
    }

    /// <summary>Stores the state before the log can change. That replaces a summary, so that a restarted actor does not resume the role
    /// from before the passivation. It also stores the boot ID, so that a mere crash is not mistaken for a power failure.</summary>
    /// <param name="log">Null if it has yet to be created.</param>
    private void Join(ReplicaAssignment assignment, ReplicaStart start, PartitionLog? log, bool isStored)
    {
        var (boot, deferred) = (PartitionContext.Storage.Files.Boot, log is null ? null : _recovering.Deferred);
        start = start with { Campaigns = CampaignsAtOnce };
        if (isStored && summary is null && stored!.Boot == boot && actor.Stored.Unflushed == UnflushedLog.None
            && !log!.Recovery.HadFailedFlush)
        {
            Run(assignment, start, log);
            return;
        }

        var state = ReplicaState.Of(PartitionContext.TopicId, start.Id.Incarnation, start.State, boot) with
        {
            Unflushed = deferred is null ? UnflushedLog.None : summary!.IsEmpty ? UnflushedLog.Folder : UnflushedLog.Marker,
        };
        actor.Stored.PersistThen(state, () =>
        {
            if (deferred is not null)
            {
                actor.Stored.FlushLater(deferred);
            }

            Run(assignment, start, log ?? _recovering.Create());
        });
    }

    private void Run(ReplicaAssignment assignment, ReplicaStart start, PartitionLog log)
    {
        var replica = new Replica(actor, assignment, start, log);
        replica.Start(start.Appointed, start.Campaigns, start.Suspended);
        if (actor.HasPeers && assignment.LedEpoch == replica.Raft.Epoch && !replica.Raft.IsBusy)
        {
            replica.StepRaft<Action<RaftCore>>(static core => core.CampaignAsFormerLeader(), static (raft, input) => raft.Resume(input));
        }
    }

    /// <summary>A term survives passivation only if the log is unchanged: nothing that clients saw in that term may be missing.</summary>
    private bool MayResumeTerm(ReplicaAssignment assignment, PartitionLog log)
    {
        if (assignment.Passivated is not { IsNew: false } before)
        {
            return false;
        }

        var isUnchanged = before.Epoch.Value == actor.Stored.DurableTerm && log.Recovery.WasClean && before.End == log.Offsets.End;
        if (!isUnchanged)
        {
            actor.Logger.Warning(
                "{0}: its files changed while it was passivated (term {1}, log end {2}; now term {3}, log end {4}): starting a new term",
                PartitionContext.Name, before.Epoch, before.End, actor.Stored.DurableTerm, log.Offsets.End);
        }

        return isUnchanged;
    }

    private int NextTerm(ReplicaAssignment assignment, LeaderEpoch logEpoch)
    {
        // The host announces the first term of an unused partition without activating it.
        if (assignment.Passivated is { IsNew: true, Epoch.Value: var announced }
            && announced > actor.Stored.DurableTerm && announced >= assignment.EpochMin.Value && logEpoch == LeaderEpoch.None)
        {
            return announced;
        }

        return checked(Math.Max(Math.Max(actor.Stored.DurableTerm, logEpoch.Value), assignment.EpochMin.Value) + 1);
    }
}
