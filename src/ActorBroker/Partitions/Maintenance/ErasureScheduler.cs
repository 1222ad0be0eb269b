using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Partitions.Keys;
using ActorBroker.Partitions.Replicas;
using ActorBroker.Partitions.Tiering;
using ActorBroker.Storage;
using Akka.Actor;
using Akka.Event;

namespace ActorBroker.Partitions.Maintenance;

/// <summary>Request: apply an erasure now, and tell what is left. Answered by <see cref="ErasureChecked"/>, <see cref="ErasureRefused"/>
/// or <see cref="FetchRefused"/>.</summary>
/// <param name="Batches">The offsets and epochs of the erasure's batches, in ascending order.</param>
internal sealed record CheckErasure(RequestId Id, IReadOnlyList<(Offset Offset, LeaderEpoch Epoch)> Batches) : IPartitionMessage;

/// <param name="Pending">Why erased records may still be stored; null if they are gone.</param>
/// <param name="RewrittenFiles">The files of the trash from which this request has removed records.</param>
internal sealed record ErasureChecked(RequestId Id, string? Pending, int RewrittenFiles = 0) : IPartitionMessage, IReply;

/// <summary>Begins the passes that remove erased keys from a leader's or follower's log, and queues their steps with the cleaner.</summary>
/// <remarks>Owner: <see cref="LogMaintenance"/>.</remarks>
internal sealed class ErasureScheduler(IReplicaView actor, Replica replica, CompactionScheduler cleaner)
{
    private static readonly TimeSpan RetryPause = TimeSpan.FromSeconds(1), FailurePause = TimeSpan.FromSeconds(15);

    private readonly ErasureInterval _interval = new(actor.PartitionContext.Storage.Clock);
    private Offset _appliedTo = replica.Log.Erasures.AppliedTo;
    private long _wipe = actor.PartitionContext.Storage.SharedLog.LastWipe;
    private ICancelable? _timer;
    private bool _isPaused;

    private PartitionLog Log => replica.Log;

    private LogErasures Erasures => Log.Erasures;

    private bool IsDiskFull => actor.PartitionContext.Storage.Space.Pressure == DiskPressure.Critical;

    public void AfterMessage(object message)
    {
        if (message is CleaningFailed) WakeIn(FailurePause);
        _isPaused = message is CleaningFailed || (_isPaused && message is not Tick);

        var hasMoved = Erasures.AppliedTo != _appliedTo;
        if (hasMoved) OnMoved();
        if (!_isPaused && (hasMoved || message is Tick or CheckErasure or Reconfigure)) Stop();
        if (_isPaused || !replica.Maintenance.IsErasurePending) return;

        if (_timer is null) WakeIn(Prepare());
        if (Erasures.HasStep) cleaner.QueueErasureStep();
    }

    public IReply Check(CheckErasure request)
    {
        var end = request.Batches[^1].Offset + 1;
        if (actor.Leader is { } leader && leader.Epoch >= request.Batches[^1].Epoch && request.Batches.Any(IsLost))
        {
            return new ErasureRefused(request.Id, "the partition has lost the erasure: erase the keys again", false);
        }

        if (Log.Offsets.HighWatermark < end)
        {
            return new ErasureChecked(request.Id, "the replica is catching up");
        }

        Erasures.Expect(end);
        _interval.Hurry(end);
        actor.Leader?.Tiering?.HurryErasure(end);
        return new ErasureChecked(request.Id, WhyInLog(end) ?? actor.PartitionContext.Storage.WhyInSharedLog(_wipe) ?? WhyInBucket(end));
    }

    public void Stop()
    {
        _timer?.Cancel();
        _timer = null;
    }

    /// <summary>An accepted loss leaves a gap with the same epoch, and a pass would then find nothing to erase.</summary>
    private bool IsLost((Offset Offset, LeaderEpoch Epoch) batch)
    {
        if (batch.Offset < replica.Tier.LocalStart) return false;
        try
        {
            actor.Leader?.WriteStagedBatches();
            using var stored = Log.ReadBatch(batch.Offset);
            return stored is null || BatchView.Of(stored).Epoch != batch.Epoch || !VersionBatch.TryRead(BatchView.Of(stored), out _);
        }
        catch (LogCorruptException damage) when (damage.Range is not null)
        {
            return false;    // the pass waits for the repair
        }
    }

    private string? WhyInLog(Offset end) => Erasures.AppliedTo >= end && !Log.HasDeferredMaintenance ? null
        : Log.Damage.Ranges.Count > 0 ? $"the log is damaged: see `actorbroker topics repair {actor.PartitionContext.TopicForCommands}`"
        : IsDiskFull ? "the disk has no room for a rewritten segment"
        : _isPaused ? "a segment could not be rewritten: the node's log has the cause"
        : "the segments are being rewritten";

    private string? WhyInBucket(Offset end) => !RemoteErasure.MayHold(replica.Tier.Root, actor.Topic, end) ? null
        : actor.PartitionContext.Storage.Disposal.KeepsObjectsOf(actor.PartitionContext.TopicId)
            ? "the trash keeps the topic's old objects until its entry expires, or you run "
                + $"`actorbroker trash purge {actor.PartitionContext.Name.Topic} --kind {TrashNames.Retention}`"
        : actor.Leader?.Tiering?.Error ?? (replica.Tier.Root!.Erasure.AppliedTo < end.Value
            ? "the objects in the bucket are being rewritten"
            : "the old objects are being deleted, and for 30 s after a change of leader, so are its late uploads");

    private void OnMoved()
    {
        if (Erasures.AppliedTo < _appliedTo)
        {
            _interval.Hurry(_appliedTo);    // a repair may have brought records back
        }
        else
        {
            _interval.OnPassEnded();
            _wipe = actor.PartitionContext.Storage.SharedLog.RequestWipe();
            replica.Tier.ForgetCached();
            actor.Logger.Info("{0}: has applied the erasures before offset {1}", actor.PartitionContext.Name, Erasures.AppliedTo);
        }

        _appliedTo = Erasures.AppliedTo;
    }

    /// <summary>Begins a pass if one is due, and flushes the segment that it has closed.</summary>
    /// <returns>When to look again.</returns>
    private TimeSpan Prepare()
    {
        // Without an index, delayed records wait for the pass.
        if (!Erasures.HasPass && replica.Keys is not null && _interval.TimeLeft(Erasures.AppliedTo) is var left && left > TimeSpan.Zero)
        {
            return left;
        }

        if (!Erasures.HasStep && !replica.Raft.IsBusy && !IsDiskFull && Log.Damage.Ranges.Count == 0)
        {
            actor.Leader?.WriteStagedBatches();
            if (!Erasures.HasPass) Erasures.BeginPass();
            replica.Flushes.Flush(evenIfFlushed: true);
        }

        return RetryPause;
    }

    private void WakeIn(TimeSpan delay)
    {
        _timer?.Cancel();
        _timer = actor.ActorContext.System.Scheduler.ScheduleTellOnceCancelable(delay, actor.ActorContext.Self, new Tick(), null);
    }

    private sealed record Tick : IKeySignal;
}
