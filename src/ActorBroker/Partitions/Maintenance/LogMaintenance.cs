using ActorBroker.Log;
using ActorBroker.Partitions.Replicas;
using ActorBroker.Partitions.States;
using ActorBroker.Partitions.Tiering;
using ActorBroker.Raft;
using ActorBroker.Replication;
using ActorBroker.Storage;
using Akka.Actor;

namespace ActorBroker.Partitions.Maintenance;

/// <summary>The background work on an open log in any role: compaction, erasure, delayed delivery and metrics.</summary>
/// <remarks>Each part is created on first use, because most partitions never need it.</remarks>
internal sealed class LogMaintenance(
    PartitionActor actor, ReplicatedLog raft, PartitionLog log, TieredLog tier, FlushSchedule flushes, Replica replica)
{
    private CompactionScheduler? _cleaning;
    private DelayScheduler? _delivery;
    private ErasureScheduler? _erasure;
    private ReplicaCompactionOffsets? _cleaned;
    private bool _awaitsRollFlush;

    /// <summary>The last <see cref="TombstonesMax"/> that this leader has sent to its followers.</summary>
    private Offset _announced;

    /// <summary>The log has to stay open to be compacted, or to have erased keys removed.</summary>
    public bool IsCompactionPending => IsErasurePending
        || (actor.Topic.IsCompacted && (IsCompacting || (!actor.Topic.IsHidden && HasCompactionLeft)));

    /// <summary>The log has to stay open to deliver its delayed records. Those of a hidden topic wait for its undelete.</summary>
    public bool IsDeliveryPending => log.DelayedRecords is not null
        && !(actor.Topic.IsHidden && (!actor.HasPeers || actor.PartitionContext.Storage.MaySummarizeDelayedRecords));

    /// <summary>A link or a restore can bring an erasure into a cluster that may still be rolled back.</summary>
    public bool IsErasurePending => log.Erasures.IsPending;

    /// <summary>Whether <see cref="AfterMessage"/> has more to do than updating the metrics.</summary>
    public bool HasChores => actor.Topic.IsCompacted || log.Erasures.IsPending || _erasure is not null || log.DelayedRecords is not null
        || _delivery is not null;

    public bool IsCompacting => _cleaning is { IsActive: true };

    private CompactionScheduler Cleaning => _cleaning ??= new(log, actor.PartitionContext, actor.Logger, actor.ActorContext);

    private ErasureScheduler Erasure => _erasure ??= new(actor, replica, Cleaning);

    /// <summary>See <see cref="ReplicaFacts.CleanedByAll"/>.</summary>
    public long CleanedByAll => _cleaned?.Known.Value ?? actor.Stored.Facts?.CleanedByAll ?? 0;

    private ReplicaCompactionOffsets Cleaned => _cleaned ??= new(Offset.Min(new Offset(CleanedByAll), log.CleanedTo));

    /// <summary>Tombstones stay from this offset on: other replicas or the remote tier may still hold what they delete.</summary>
    public Offset TombstonesMax => Offset.Min(
        actor.HasPeers ? ReplicasCleanedTo : new Offset(long.MaxValue), new Offset(tier.Active?.Summary.TombstonesEnd ?? long.MaxValue));

    /// <summary>No replica serves a record from its local log that a tombstone before this offset deletes.</summary>
    public Offset LocalCleanEnd => Offset.Max(log.Offsets.Start, actor.Topic.IsCompacted ? ReplicasCleanedTo : Offset.Zero);

    /// <summary>In an indexed topic, a tombstone also stays until its key's version is carried.</summary>
    private Offset RemovableTombstonesMax => replica.Keys is { } keys ? Offset.Min(TombstonesMax, keys.TombstonesMax) : TombstonesMax;

    private Offset ReplicasCleanedTo => actor.HasPeers ? Cleaned.TombstonesMax(raft, log.CleanedTo) : log.CleanedTo;

    private bool HasCompactionLeft => UncompactedTail.HasClosedSegments(log) || RemoteTombstonesAwaitFollowers;

    private bool RemoteTombstonesAwaitFollowers => raft.IsLeader && tier.Active?.Summary.TombstonesNext is { } next
        && next <= log.CleanedTo.Value && next > LocalCleanEnd.Value;

    /// <summary>Handles the messages of the node's <see cref="CleanerActor"/>, and the checks of erasures.</summary>
    public bool Handle(object message)
    {
        switch (message)
        {
            case BeginCleaning command when _cleaning is not null:
                _cleaning.OnBegin(command, actor.Topic, RemovableTombstonesMax, isAllowed: replica.Keys?.AllowsCompaction != false);
                return true;
            case CleaningStepDone done when _cleaning is not null:
                _cleaning.OnCleaned(done.Step);
                return true;
            case CleaningFailed failed when _cleaning is not null:
                _cleaning.OnFailed(failed);
                return true;
            case CheckErasure check:
                actor.ActorContext.Sender.Tell(Erasure.Check(check), actor.ActorContext.Self);
                return true;
            default:
                return false;
        }
    }

    /// <param name="leader">Null on a follower.</param>
    public void AfterMessage(object message, LeaderState? leader)
    {
        replica.Keys?.AfterMessage(message, leader);
        if (actor.Topic.IsCompacted)
        {
            AdvanceCompaction(message, leader);
        }

        (log.Erasures.IsPending ? Erasure : _erasure)?.AfterMessage(message);

        if (_delivery?.Waiting != log.DelayedRecords)
        {
            _delivery?.End();
            _delivery = log.DelayedRecords is { } waiting
                ? new DelayScheduler(waiting, actor.PartitionContext, actor.Logger, actor.ActorContext)
                : null;
        }

        _delivery?.AfterMessage(message, leader, flushes, actor.Topic);
        replica.Deferred.Advance();
        UpdateMetrics();
    }

    public void UpdateMetrics()
    {
        actor.PartitionContext.Metrics.Update(log);
        actor.PartitionContext.Metrics.Start = tier.Start.Value;
        actor.PartitionContext.Metrics.HasOpenTransaction = log.FirstOpenTransaction != Offset.None && !actor.Topic.Link.IsLinked;
    }

    /// <summary>Triggers a check for due delayed records. The check runs only after a message, and a replica that has just become the
    /// leader may receive no other.</summary>
    public void ScheduleDelivery()
    {
        if (log.DelayedRecords is not null)
        {
            actor.ActorContext.Self.Tell(DeliveryTick.Immediate);
        }
    }

    /// <summary>The compaction offset to send with a Raft message. The leader sends how far all replicas have compacted, and a follower
    /// sends how far its own log is compacted.</summary>
    public long CompactionOffsetFor(RaftMessage message) =>
        !actor.Topic.IsCompacted ? 0 : message is AppendRequest ? (_announced = TombstonesMax).Value : log.CleanedTo.Value;

    /// <summary>Whether this log ends before an offset to which all replicas have compacted, as a restored copy can. The tombstones in
    /// between may be gone, so catching up would keep the records that they have deleted.</summary>
    /// <remarks>A replica that is being filled from the start is that short too, but never got those records.</remarks>
    public bool HasMissedTombstones(ReplicaEnvelope received) =>
        received.CleanedTo > log.Offsets.End.Value && received.CleanedTo > log.CleanedTo.Value
        && received.Message is AppendRequest request && request.Epoch >= raft.Epoch
        && log.Recovery.End.Value > Math.Max(log.Offsets.Start.Value, received.LogStart)
        && raft.Membership.IsVoter(raft.Self) && (!replica.Assignment.HasLostLog || replica.WasSuperseded);

    public void OnPeerMessage(ReplicaEnvelope received)
    {
        if (received.CleanedTo > 0)
        {
            Cleaned.OnPeerMessage(received, raft);
        }
    }

    public void Stop()
    {
        _cleaning?.CancelRecheck();
        _delivery?.End();
        _erasure?.Stop();
        (_cleaning, _delivery, _erasure) = (null, null, null);
    }

    private void AdvanceCompaction(object message, LeaderState? leader)
    {
        // A log that has just been opened may have work left from before. A flush follows every segment roll.
        var isTime = _cleaning is null || message is ApplyRetention or CleaningTick or Reconfigure;
        if (isTime || message is Flushed)
        {
            if (isTime)
            {
                leader?.WriteStagedBatches();
                RollIfDue();
            }

            Cleaning.QueueIfDue(actor.Topic, RemovableTombstonesMax, isTime || _awaitsRollFlush);
            _awaitsRollFlush &= raft.IsFlushing;
        }

        // Replicas exchange their progress only in Raft messages, and a quiesced group sends none.
        if (leader is not null && actor.HasPeers && raft.IsQuiesced && !raft.IsBusy
            && (_announced < TombstonesMax || (isTime && ReplicasCleanedTo < log.CleanedTo && IsCompactionPending)))
        {
            _announced = TombstonesMax;
            leader.WriteStagedBatches();
            raft.Unquiesce();
        }
    }

    private void RollIfDue()
    {
        var storage = actor.PartitionContext.Storage;
        if (raft.IsBusy || raft.IsFlushing || log.StagedEnd > log.Offsets.HighWatermark || storage.Space.Pressure == DiskPressure.Critical
            || !UncompactedTail.Of(log).IsRollDue(actor.Topic, log.SizeInBytes, RetentionTime.Of(storage.Clock).DeletionMs))
        {
            return;
        }

        log.Roll();
        flushes.Flush(evenIfFlushed: true);    // the indexes are not, even if the records are
        _awaitsRollFlush = true;
    }
}
