using ActorBroker.Log;
using ActorBroker.Replication;
using Akka.Actor;

namespace ActorBroker.Partitions.Disk;

/// <summary>Completes an activation that has put off the fsyncs of its log: runs them in the background, and then removes the
/// <see cref="UnflushedLog"/> mark from the replica's stored state.</summary>
/// <remarks>Owner: <see cref="PartitionActor"/>, from when the marked state is durable until another state replaces it.</remarks>
internal sealed class ActivationFlush
{
    /// <summary>Long enough for a burst of activations to be over.</summary>
    public static readonly TimeSpan DelayMin = TimeSpan.FromSeconds(10);

    /// <summary>Spreads the partitions of a topic, which are usually activated together.</summary>
    private const int SpreadMs = 5000, StepMs = 317;

    private readonly PartitionActor _actor;
    private readonly ReplicaState _marked;
    private readonly ICancelable _timer;

    public ActivationFlush(PartitionActor actor, DeferredFlush deferred, ReplicaState marked)
    {
        (_actor, Deferred, _marked) = (actor, deferred, marked);
        var delay = DelayMin + TimeSpan.FromMilliseconds((long)actor.PartitionContext.Name.Partition * StepMs % SpreadMs);
        _timer = actor.ActorContext.System.Scheduler.ScheduleTellOnceCancelable(
            delay, actor.ActorContext.Self, new DeferredFlushDue(deferred), ActorRefs.NoSender);
    }

    public DeferredFlush Deferred { get; }

    /// <summary>Called after each message, because any flush of the log also runs the deferred one.</summary>
    /// <exception cref="LogIOException">The deferred flush has failed.</exception>
    public void AfterMessage(object message)
    {
        if (Deferred.IsDone)
        {
            _actor.Stored.PersistThen(_marked with { Unflushed = UnflushedLog.None }, static () => { });
        }
        else if (message is DeferredFlushDue due && due.Flush == Deferred)
        {
            Deferred.Seal();
            _actor.PartitionContext.Flusher.Tell(new RunDeferredFlush(Deferred), _actor.ActorContext.Self);
        }
        else if (message is DeferredFlushEnded { Failure: { } failure } ended && ended.Flush == Deferred)
        {
            throw failure;
        }
    }

    public void Cancel() => _timer.Cancel();
}

/// <summary>The timer of an <see cref="ActivationFlush"/>.</summary>
internal sealed record DeferredFlushDue(DeferredFlush Flush);

/// <summary>Command to a <see cref="FlushActor"/>. Answered by <see cref="DeferredFlushEnded"/>.</summary>
internal sealed record RunDeferredFlush(DeferredFlush Flush);

/// <param name="Failure">Null if it succeeded.</param>
internal sealed record DeferredFlushEnded(DeferredFlush Flush, LogIOException? Failure);
