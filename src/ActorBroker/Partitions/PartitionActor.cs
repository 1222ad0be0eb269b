using ActorBroker.Limits;
using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Partitions.Disk;
using ActorBroker.Partitions.Hosting;
using ActorBroker.Partitions.Keys;
using ActorBroker.Partitions.Maintenance;
using ActorBroker.Partitions.Passivation;
using ActorBroker.Partitions.Reads;
using ActorBroker.Partitions.Recovery;
using ActorBroker.Partitions.Repair;
using ActorBroker.Partitions.Replicas;
using ActorBroker.Partitions.States;
using ActorBroker.Partitions.Tiering;
using ActorBroker.Replication;
using ActorBroker.Storage;
using ActorBroker.Storage.Disposal;
using ActorBroker.Topics;
using ActorBroker.Versions;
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

    /// <summary>The last event in the journal.</summary>
    private object? _stored;
    private ActivationFlush? _activationFlush;
    private bool _isClosing;
    private int _persisting;

    /// <summary>The event that stores new <see cref="Facts"/> in the background; null if none is under way.</summary>
    private IWholeState? _refresh;

    public PartitionActor(PartitionContext partitionContext)
    {
        (PartitionContext, Topic, Grace) = (partitionContext, partitionContext.Topic, new SlowDiskGrace(partitionContext.Storage.Clock));
        State = new RecoveringState(this, stored: null);
    }

    public override string PersistenceId => NodeStorage.PersistenceIdOf(PartitionContext.Name, PartitionContext.TopicId);

    public PartitionContext PartitionContext { get; }

    public IActorContext ActorContext { get; } = Context;

    public SlowDiskGrace Grace { get; }

    public ReopenBackoff Backoff => field ??= new ReopenBackoff(PartitionContext.Storage);

    public ILoggingAdapter Logger => Log;

    public IPartitionState State { get; private set; }

    public LeaderState? Leader => State as LeaderState;

    /// <summary>The topic's current settings.</summary>
    public TopicSettings Topic { get; set; }

    public PeerLiveness Peers { get; set; } = PeerLiveness.Empty;

    /// <summary>Whether the replica exchanges Raft messages and gets ticks. Otherwise it is a group of one, which needs neither.</summary>
    public bool HasPeers { get; set; }

    /// <summary>The highest term that is on the disk.</summary>
    public int DurableTerm { get; private set; }

    /// <summary>The mark of the stored state.</summary>
    public UnflushedLog Unflushed => (_stored as ReplicaState)?.Unflushed ?? UnflushedLog.None;

    /// <summary>What the journal has, or gets with the next state, besides Raft's own. Null if nothing is known.</summary>
    public ReplicaFacts? Facts { get; set; }

    public static Props Props(PartitionContext partitionContext) =>
        new(PartitionMailbox.DeploymentOf(partitionContext.Name), typeof(PartitionActor), partitionContext);

    public T Enter<T>(T state)
        where T : IPartitionState
    {
        StateInvariants.Verify(State, state, DurableTerm);
        State = state;
        return state;
    }

    public void TellHost(object message) => Context.Parent.Tell(message, Self);

    /// <summary>Makes hard state durable and then continues. Messages are stashed meanwhile.</summary>
    public void PersistThen(IWholeState stored, Action next)
    {
        if (!TryCompleteActivation())
        {
            return;
        }

        var startedAt = Grace.Now;
        stored = WithFacts(stored);
        _persisting++;
        Persist(stored, _ =>
        {
            _persisting--;
            Grace.OnWaitEnded(startedAt);
            _stored = stored;
            DurableTerm = Math.Max(DurableTerm, Decode(stored).Epoch);
            try
            {
                if (State is not FailedState)
                {
                    next();
                    StoreChangedFacts();
                }
            }
            catch (LogIOException cause)
            {
                Fail(cause);
            }
        });
    }

    /// <summary>The stored state has an <see cref="Unflushed"/> mark, which stays until this flush has run.</summary>
    public void FlushLater(DeferredFlush deferred) => _activationFlush = new ActivationFlush(this, deferred, (ReplicaState)_stored!);

    public void Fail(LogIOException cause)
    {
        ForgetActivationFlush();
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
        EnterRecovering().Restart(assignment with { Suspended = null }, wasCompacting);    // a role from its passivation is out of date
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

    public void Stop()
    {
        Abandon();
        Context.Stop(Self);
    }

    protected override void OnRecover(object message)
    {
        if (message is ReplicaState or TermStarted or PassivatedState)
        {
            _stored = message is PassivatedState { Bytes: var bytes } && SingleReplicaSummary.Is(bytes)
                ? new TermStarted(SingleReplicaSummary.Decode(bytes).Epoch.Value, PartitionContext.Node.Value)
                : message;
            EnterRecovering();
        }
        else if (message is RecoveryCompleted)
        {
            TellHost(new PartitionRecovered());
        }
    }

    /// <summary>Produce path 3/8 (a): passes each message to the current state. Next: <see cref="LeaderState.OnAppend"/>.</summary>
    protected override void OnCommand(object message)
    {
        if (_refresh is not null && message is Passivate or ClosePartition or DeletePartition)
        {
            Stash.Stash();    // or that write could replace the state that the shard stores next
            return;
        }

        _isClosing |= message is ClosePartition;
        try
        {
            // IsGroup: the partition has several replicas or a reassignment, and so needs a Raft group.
            if (message is ReplicaAssignment { IsGroup: false } assignment && DropsPeers(assignment))
            {
                OnUncleanElection(assignment);
            }
            else if (!State.Handle(message, Sender))
            {
                HandleByDefault(message);
            }

            State.AfterMessage(message);
            _activationFlush?.AfterMessage(message);
            StoreChangedFacts();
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

    /// <summary>The only child is the worker of a key index, whose jobs a restart would lose.</summary>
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
        if (ReferenceEquals(@event, _refresh))
        {
            OnPersistFailure(cause, @event, sequenceNr);    // the log's own files still have the facts, and the next state gets them
            EndRefresh();
            return;
        }

        _persisting--;
        if (!_isClosing && State is not StoppedState && cause is LogIOException failure)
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
        _ => null,
    };

    /// <summary>Messages that need no response, and may arrive after the state that they were meant for.</summary>
    private static bool IsIgnorable(object message) =>
        message is TransactionChecked or CompleteFetch or AbandonFetch or MemoryAvailable or DrainTick or FlushTick or Flushed
            or FlushFailed or MaintenanceEnded or ColdReadEnded
            or ApplyRetention or CleaningTick or DeliveryTick or DeadLettersWritten or ReplicaAssignment or ReplicaTick
            or TransferLeadership
            or CleaningCancelled or TierTick or RetryTick or ActorIdentity or RanksChanged or IRepairSignal or IReplicaRpc
            or IKeySignal or DeferredFlushDue or DeferredFlushEnded or FactsStored;

    /// <summary>A group of one stores only its term, because the journal keeps the state of every passivated partition in memory.</summary>
    private ReplicaState Decode(object stored) =>
        stored is TermStarted term
            ? ReplicaState.Of(PartitionContext.TopicId, 0, ReplicaIdentity.SoleLeader(PartitionContext.Node, term.Term), term.Boot) with
            {
                Facts = term.Facts,
            }
            : (ReplicaState)stored;

    private RecoveringState EnterRecovering()
    {
        var summary = _stored is PassivatedState passivated ? ReplicaSummary.Decode(passivated.Bytes) : null;
        var stored = summary is not null ? ReplicaState.Of(PartitionContext.TopicId, summary.Incarnation, summary.Hard)
            : _stored is null ? null
            : Decode(_stored);
        DurableTerm = Math.Max(DurableTerm, stored?.Epoch ?? 0);
        Facts = summary is null ? stored?.Facts : new ReplicaFacts(Log: null, summary.Log.Remote?.Encode(), Flushing.BeforeAck);
        return Enter(new RecoveringState(this, stored, summary));
    }

    private IWholeState WithFacts(IWholeState state)
    {
        Facts = (State as IActiveState)?.Replica.Facts ?? Facts;
        return !PartitionContext.Peers.Supports(ClusterFeature.ReplicaFacts) ? state
            : state is TermStarted term ? term with { Facts = Facts }
            : (ReplicaState)state with { Facts = Facts };
    }

    /// <summary>Most facts are second copies, so requests do not wait for them.</summary>
    private void StoreChangedFacts()
    {
        if (_persisting > 0 || State is not IActiveState { Replica.Facts: var facts } || facts == Facts || _stored is not IWholeState last
            || !PartitionContext.Peers.Supports(ClusterFeature.ReplicaFacts))
        {
            return;
        }

        if (facts.Flushing != Facts?.Flushing || facts.Losses != Facts?.Losses)
        {
            PersistThen(last, static () => { });
        }
        else if (_refresh is null)
        {
            PersistAsync(_refresh = WithFacts(last), stored =>
            {
                _stored = stored;
                EndRefresh();
            });
        }
    }

    private void EndRefresh()
    {
        _refresh = null;
        Stash.UnstashAll();
        Self.Tell(new FactsStored());    // they may have changed again
    }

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
        // IsLeftAlone: an unclean election has made one replica the sole voter.
        HasPeers ? State is not StoppedState : State is FailedState && assignment.IsLeftAlone;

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
        var isUnflushed = Topic.FlushPolicy != FlushPolicy.BeforeAck && State is IActiveState { Replica.Log.Offsets: var offsets }
            && offsets.Flushed < offsets.End;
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

    /// <summary>Any new state replaces the <see cref="Unflushed"/> mark, so the deferred flush has to come first.</summary>
    /// <returns>False if it failed while the replica is closing, which then stops.</returns>
    private bool TryCompleteActivation()
    {
        try
        {
            _activationFlush?.Deferred.Run();
            ForgetActivationFlush();
            return true;
        }
        catch (LogIOException cause) when (_isClosing)
        {
            LogUncleanClose(cause);
            Stop();
            return false;
        }
    }

    private void ForgetActivationFlush()
    {
        _activationFlush?.Cancel();
        _activationFlush = null;
    }

    private void LogUncleanClose(LogIOException cause) =>
        Log.Warning("{0}: not closed cleanly, the next start runs log recovery: {1}", PartitionContext.Name, cause.Message);

    private void Abandon(AppendError append = AppendError.NotLeader, FetchError fetch = FetchError.NotLeader)
    {
        ForgetActivationFlush();
        State.Abandon(append, fetch);
        Enter(StoppedState.Instance);
    }

    private sealed record FactsStored : IDeadLetterSuppression;
}
