using ActorBroker.Log;
using ActorBroker.Partitions.Disk;
using ActorBroker.Partitions.Passivation;
using ActorBroker.Partitions.Recovery;
using ActorBroker.Partitions.Repair;
using ActorBroker.Partitions.States;
using ActorBroker.Replication;
using Akka.Actor;
using Akka.Event;

namespace ActorBroker.Partitions;

/// <summary>What a replica has in the node's journal, and the order in which it is written.</summary>
/// <remarks>Owner: <see cref="PartitionActor"/>.</remarks>
internal sealed class ReplicaJournal(PartitionActor actor)
{
    /// <summary>The last event in the journal.</summary>
    private object? _stored;
    private ActivationFlush? _activationFlush;
    private int _persisting;

    /// <summary>The event that stores new <see cref="Facts"/> in the background; null if none is under way.</summary>
    private IWholeState? _refresh;

    /// <summary>The highest term that is on the disk.</summary>
    public int DurableTerm { get; private set; }

    /// <summary>The mark of the stored state.</summary>
    public UnflushedLog Unflushed => (_stored as ReplicaState)?.Unflushed ?? UnflushedLog.None;

    /// <summary>What the journal has, or gets with the next state, besides Raft's own. Null if nothing is known.</summary>
    public ReplicaFacts? Facts { get; set; }

    /// <summary>Whether facts are being stored in the background.</summary>
    public bool IsRefreshing => _refresh is not null;

    /// <summary>Whether <see cref="AfterMessage"/> may have something to store.</summary>
    public bool HasChores => _activationFlush is not null || (actor.State is IActiveState active && active.Replica.Facts != Facts);

    private PartitionContext PartitionContext => actor.PartitionContext;

    public void OnReplayed(object stored) => _stored = stored is PassivatedState { Bytes: var bytes } && SingleReplicaSummary.Is(bytes)
        ? new TermStarted(SingleReplicaSummary.Decode(bytes).Epoch.Value, PartitionContext.Node.Value)
        : stored;

    /// <summary>Returns to what is stored.</summary>
    public RecoveringState Recover(bool hasOutdatedLog = false)
    {
        var summary = _stored is PassivatedState passivated ? ReplicaSummary.Decode(passivated.Bytes) : null;
        var stored = summary is not null ? ReplicaState.Of(PartitionContext.TopicId, summary.Incarnation, summary.Hard)
            : _stored is null ? null
            : Decode(_stored);
        DurableTerm = Math.Max(DurableTerm, stored?.Epoch ?? 0);
        Facts = summary is null
            ? stored?.Facts
            : new ReplicaFacts(summary.LogFacts, summary.Log.Remote?.Encode(), Flushing.BeforeAck, CleanedByAll: summary.TombstonesMax);
        return new RecoveringState(actor, stored, summary, hasOutdatedLog);
    }

    /// <summary>Makes hard state durable and then continues. Messages are stashed meanwhile.</summary>
    public void PersistThen(IWholeState stored, Action next)
    {
        if (!TryCompleteActivation())
        {
            return;
        }

        var startedAt = actor.Grace.Now;
        stored = WithFacts(stored);
        _persisting++;
        actor.Persist(stored, _ =>
        {
            _persisting--;
            actor.Grace.OnWaitEnded(startedAt);
            _stored = stored;
            DurableTerm = Math.Max(DurableTerm, Decode(stored).Epoch);
            try
            {
                if (actor.State is not FailedState)
                {
                    next();
                    StoreChangedFacts();
                }
            }
            catch (LogIOException cause)
            {
                actor.Fail(cause);
            }
        });
    }

    /// <summary>The stored state has an <see cref="Unflushed"/> mark, which stays until this flush has run.</summary>
    public void FlushLater(DeferredFlush deferred) => _activationFlush = new ActivationFlush(actor, deferred, (ReplicaState)_stored!);

    public void ForgetActivationFlush()
    {
        _activationFlush?.Cancel();
        _activationFlush = null;
    }

    public void AfterMessage(object message)
    {
        _activationFlush?.AfterMessage(message);
        StoreChangedFacts(isDecision: message is RepairDamage);
    }

    /// <returns>Whether the replica can continue without the event. The log's own files still have the facts of a background write, and
    /// the next state gets them.</returns>
    public bool OnRejected(object rejected)
    {
        if (ReferenceEquals(rejected, _refresh))
        {
            EndRefresh();
            return true;
        }

        _persisting--;
        return false;
    }

    /// <summary>A group of one stores only its term, because the journal keeps the state of every passivated partition in memory.</summary>
    private ReplicaState Decode(object stored) =>
        stored is TermStarted term
            ? ReplicaState.Of(PartitionContext.TopicId, 0, ReplicaIdentity.SoleLeader(PartitionContext.Node, term.Term), term.Boot) with
            {
                Facts = term.Facts,
            }
            : (ReplicaState)stored;

    private IWholeState WithFacts(IWholeState state)
    {
        Facts = (actor.State as IActiveState)?.Replica.Facts ?? Facts;
        return state is TermStarted term ? term with { Facts = Facts } : (ReplicaState)state with { Facts = Facts };
    }

    /// <summary>Most facts are second copies, so requests do not wait for them.</summary>
    /// <param name="isDecision">An operator has made the change, and is told only when it is durable.</param>
    private void StoreChangedFacts(bool isDecision = false)
    {
        if (_persisting > 0 || actor.State is not IActiveState { Replica.Facts: var facts } || facts == Facts
            || _stored is not IWholeState last)
        {
            return;
        }

        if (isDecision || facts.Flushing != Facts?.Flushing || facts.Losses != Facts?.Losses)
        {
            PersistThen(last, static () => { });
        }
        else if (_refresh is null)
        {
            actor.PersistAsync(_refresh = WithFacts(last), stored =>
            {
                _stored = stored;
                EndRefresh();
            });
        }
    }

    private void EndRefresh()
    {
        _refresh = null;
        actor.Stash.UnstashAll();
        actor.ActorContext.Self.Tell(new FactsStored());    // they may have changed again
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
        catch (LogIOException cause) when (actor.IsClosing)
        {
            actor.LogUncleanClose(cause);
            actor.Stop();
            return false;
        }
    }

    public sealed record FactsStored : IDeadLetterSuppression;
}
