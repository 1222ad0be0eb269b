using ActorBroker.Limits;
using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Partitions.Disk;
using ActorBroker.Partitions.Hosting;
using ActorBroker.Partitions.Keys;
using ActorBroker.Partitions.Maintenance;
using ActorBroker.Partitions.Passivation;
using ActorBroker.Partitions.Reads;
using ActorBroker.Partitions.Repair;
using ActorBroker.Partitions.Replicas;
using ActorBroker.Partitions.States;
using ActorBroker.Partitions.Tiering;
using ActorBroker.Replication;
using ActorBroker.Storage;
using ActorBroker.Storage.Disposal;
using ActorBroker.Storage.Sharing;
using ActorBroker.Topics;
using Akka.Actor;
using Akka.Event;
using Akka.Persistence;

namespace ActorBroker.Partitions;

/// <summary>One replica of a topic-partition, and the only owner of its <see cref="PartitionLog"/>.</summary>
/// <remarks>The actor persists the Raft hard state and passes each message to its current <see cref="IPartitionState"/>. Its public members
/// are for those states. A storage error leads to <see cref="FailedState"/>. Any other exception is a bug: the supervisor restarts the
/// actor, which recovers as after a crash.</remarks>
internal sealed class PartitionActor : UntypedPersistentActor, IReplicaView
{
    private static readonly OneForOneStrategy Escalation = new(static _ => Directive.Escalate);

    public PartitionActor(PartitionContext partitionContext)
    {
        (PartitionContext, Topic, Grace) = (partitionContext, partitionContext.Topic, new SlowDiskGrace(partitionContext.Storage.Clock));
        Stored = new ReplicaJournal(this);
        State = new RecoveringState(this, stored: null);
    }

    public override string PersistenceId => NodeStorage.PersistenceIdOf(PartitionContext.StoredName, PartitionContext.TopicId);

    public PartitionContext PartitionContext { get; }

    public IActorContext ActorContext { get; } = Context;

    public ReplicaJournal Stored { get; }

    public SlowDiskGrace Grace { get; }

    public ReopenBackoff Backoff => field ??= new ReopenBackoff(PartitionContext.Storage);

    public PartitionFlushes Flushers => field ??= new PartitionFlushes(ActorContext, PartitionContext.Flusher);

    public ILoggingAdapter Logger => Log;

    public IPartitionState State { get; private set; }

    public LeaderState? Leader => State as LeaderState;

    /// <summary>The topic's current settings.</summary>
    public TopicSettings Topic { get; set; }

    public PeerLiveness Peers { get; set; } = PeerLiveness.Empty;

    /// <summary>Whether the replica exchanges Raft messages and gets ticks. Otherwise it is a group of one, which needs neither.</summary>
    public bool HasPeers { get; set; }

    public bool IsClosing { get; private set; }

    public static Props Props(PartitionContext partitionContext) =>
        new(PartitionMailbox.DeploymentOf(partitionContext.Name), typeof(PartitionActor), partitionContext);

    public T Enter<T>(T state)
        where T : IPartitionState
    {
        StateInvariants.Verify(State, state, Stored.DurableTerm);
        State = state;
        (state as IActiveState)?.Replica.Chores.Mark();
        return state;
    }

    public void TellHost(object message) => Context.Parent.Tell(message, Self);

    public void Fail(LogIOException cause)
    {
        Stored.ForgetActivationFlush();
        Enter(FailedState.After(cause, this));
    }

    /// <summary>Leaves the current state and recovers in a new term. Requests are stashed until that is durable.</summary>
    /// <param name="stored">Needed only if the replica will have peers.</param>
    public void Reopen(ReplicaAssignment assignment, ReplicaState? stored = null)
    {
        var isCompacting = State is IActiveState { Replica.Maintenance.IsCompacting: true };
        Abandon();
        Enter(new RecoveringState(this, stored) { CampaignsAtOnce = true }).Restart(assignment with { Passivated = null }, isCompacting);
    }

    /// <summary>Leaves <see cref="FailedState"/>, and recovers from what is stored, as after a crash of the process.</summary>
    public void RecoverAgain(ReplicaAssignment assignment, bool wasCompacting)
    {
        Abandon();
        Enter(Stored.Recover()).Restart(assignment with { Suspended = null }, wasCompacting);    // its passivated role is out of date
    }

    /// <summary>Gives up an outdated log, and recovers like any replica whose directory is missing.</summary>
    public void RecoverWithoutLog(ReplicaAssignment assignment, bool wasCompacting)
    {
        Logger.Warning("{0}: is older than the last compaction, as after a restore: copying it again", PartitionContext.Name);
        Abandon();
        Enter(Stored.Recover(hasOutdatedLog: true)).Restart(assignment with { Suspended = null }, wasCompacting);
    }

    /// <summary>A log that cannot be closed cleanly is only abandoned, because recovery repairs it.</summary>
    public void TryClose(Action close)
    {
        try
        {
            close();
        }
        catch (LogIOException cause)
        {
            LogUncleanClose(cause);
            Abandon(AppendError.DiskFailed, FetchError.DiskFailed);
        }
    }

    public void LogUncleanClose(LogIOException cause) =>
        Log.Warning("{0}: not closed cleanly, the next start runs log recovery: {1}", PartitionContext.Name, cause.Message);

    public void Stop()
    {
        Abandon();
        Context.Stop(Self);
    }

    protected override void OnRecover(object message)
    {
        if (message is ReplicaState or TermStarted or PassivatedState)
        {
            Stored.OnReplayed(message);
            Enter(Stored.Recover());
        }
        else if (message is RecoveryCompleted)
        {
            TellHost(new PartitionRecovered());
        }
    }

    /// <summary>Produce path 3/8 (a): passes each message to the current state. Next: <see cref="LeaderState.OnAppend"/>.</summary>
    protected override void OnCommand(object message)
    {
        if (Stored.IsRefreshing && message is Passivate or ClosePartition or DeletePartition)
        {
            Stash.Stash();    // or that write could replace the state that the shard stores next
            return;
        }

        IsClosing |= message is ClosePartition;
        try
        {
            if (message is ReplicaAssignment { HasPeers: false } assignment && DropsPeers(assignment))
            {
                OnUncleanElection(assignment);
            }
            else if (!State.Handle(message, Sender))
            {
                HandleByDefault(message);
            }

            if (State is IActiveState { Replica: var replica } && !replica.Chores.IsDueAfter(message))
            {
                replica.Maintenance.UpdateMetrics();
                return;
            }

            State.AfterMessage(message);
            Stored.AfterMessage(message);
            (State as IActiveState)?.Replica.Chores.OnChecked();
        }
        catch (LogCorruptException cause) when (cause.Range is { } range && message is FindOffset find)
        {
            // A search by timestamp has met damage. Only that request fails.
            Sender.Tell(new FetchRefused(find.Id, DamagedReads.ErrorFor(PartitionContext, range), Offset.None, Offset.None));
        }
        catch (LogIOException cause)
        {
            if (UnacknowledgedRequest(message) is { } id)
            {
                Sender.Tell(new FetchRefused(id, FetchError.DiskFailed, Offset.None, Offset.None));
            }

            Fail(cause);
            State.AfterMessage(message);
        }

        (State as IActiveState)?.Replica.CheckForDamage();
    }

    /// <summary>The children are a flusher and the worker of a key index, whose jobs a restart would lose.</summary>
    protected override SupervisorStrategy SupervisorStrategy() => Escalation;

    protected override void PostStop()
    {
        Abandon();
        base.PostStop();
    }

    protected override void PreRestart(Exception reason, object message)
    {
        Abandon();
        base.PreRestart(reason, message);
    }

    protected override void OnPersistFailure(Exception cause, object @event, long sequenceNr) =>
        Log.Error("{0}: hard state was not written: {1}", PartitionContext.Name, cause.Message);

    /// <summary>The journal rejects a write after a disk error, which unlike a failure leaves the actor running.</summary>
    protected override void OnPersistRejected(Exception cause, object @event, long sequenceNr)
    {
        if (Stored.OnRejected(@event))
        {
            OnPersistFailure(cause, @event, sequenceNr);
            return;
        }

        if (!IsClosing && State is not StoppedState && cause is LogIOException failure)
        {
            Fail(failure);
            return;
        }

        OnPersistFailure(cause, @event, sequenceNr);
        Stop();
    }

    protected override void OnRecoveryFailure(Exception reason, object? message = null) =>
        Log.Error("{0}: hard state cannot be read: {1}", PartitionContext.Name, reason.Message);

    /// <summary>Requests that a storage error interrupts before they are queued anywhere.</summary>
    private static RequestId? UnacknowledgedRequest(object message) => message switch
    {
        Fetch fetch => fetch.Id,
        CompleteFetch complete => complete.Id,
        FindOffset find => find.Id,
        FindEpochEnd find => find.Id,
        FindScrubTarget find => find.Id,
        DeleteRecords delete => delete.Id,
        ReadKeys read => read.Id,
        EraseKeys erase => erase.Id,
        CheckErasure check => check.Id,
        _ => null,
    };

    /// <summary>Messages that need no response, and may arrive after the state that they were meant for.</summary>
    private static bool IsIgnorable(object message) =>
        message is TransactionChecked or CompleteFetch or AbandonFetch or MemoryAvailable or DrainTick or FlushTick or Flushed
            or SharedFlushEnded or FlushFailed or MaintenanceEnded or ColdReadEnded
            or ApplyRetention or CleaningTick or DeliveryTick or DeadLettersWritten or ReplicaAssignment or ReplicaTick
            or TransferLeadership
            or CleaningCancelled or TierTick or RetryTick or ActorIdentity or RanksChanged or IRepairSignal or IReplicaRpc
            or IKeySignal or DeferredFlushDue or DeferredFlushEnded or ReplicaJournal.FactsStored;

    private void HandleByDefault(object message)
    {
        switch (message)
        {
            case Reconfigure reconfigure:
                Topic = reconfigure.Settings;
                break;
            case PeerLiveness seen:
                Peers = seen;
                break;
            case FindScrubTarget request when State is IActiveState active:
                Sender.Tell(ScrubTarget.Of(request, active, PartitionContext.Storage.Files));
                break;
            case Passivate:
                Sender.Tell(new PassivationDeclined());
                break;
            case ClosePartition:
                Stop();
                break;
            case DeletePartition:
                Delete();
                break;
            default:
                if (!Refusals.Refuse(message, Sender, Self, AppendError.NotLeader, FetchError.NotLeader)
                    && !CompactionScheduler.Decline(message, Sender) && !IsIgnorable(message))
                {
                    Unhandled(message);
                }

                break;
        }
    }

    /// <summary>Whether an assignment without peers is an unclean election for this replica. A failed replica can be affected even if it
    /// knows no peers, because it may have failed before it learned of them.</summary>
    private bool DropsPeers(ReplicaAssignment assignment) =>
        HasPeers ? State is not StoppedState : State is FailedState && assignment.IsSoleSurvivor;

    /// <summary>The operator has dropped the other replicas: this one leads with whatever its log holds.</summary>
    private void OnUncleanElection(ReplicaAssignment assignment)
    {
        if (State is IActiveState active)
        {
            TryClose(() =>
            {
                active.BeforeRaftInput();
                active.Replica.Log.Close();
            });
        }

        Reopen(assignment);
    }

    /// <summary>The journal drops the hard state at its next compaction.</summary>
    private void Delete()
    {
        var isUnflushed = State is IActiveState { Replica.Log.Offsets: var offsets } && offsets.Durable < offsets.End;
        Abandon();
        try
        {
            PartitionContext.Storage.Disposal.RemoveFolder(PartitionContext.Folder, Removal.Unassigned, isUnflushed: isUnflushed);
        }
        catch (LogIOException cause)
        {
            Log.Info("{0}: its data is not deleted yet, and its shard tries again: {1}", PartitionContext.Name, cause.Message);
        }

        Self.Tell(PoisonPill.Instance);    // requests in the mailbox are refused first
    }

    private void Abandon(AppendError append = AppendError.NotLeader, FetchError fetch = FetchError.NotLeader)
    {
        Stored.ForgetActivationFlush();
        State.Abandon(append, fetch);
        Enter(StoppedState.Instance);
    }
}
