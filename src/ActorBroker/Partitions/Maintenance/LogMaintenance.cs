using ActorBroker.Log;
using ActorBroker.Partitions.States;
using ActorBroker.Partitions.Tiering;
using ActorBroker.Raft;
using ActorBroker.Replication;
using ActorBroker.Storage;
using Akka.Actor;

namespace ActorBroker.Partitions.Maintenance;

/// <summary>The background work on an open log in any role: compaction, delayed delivery and metrics.</summary>
/// <remarks>Each part is created on first use, because most partitions never need it.</remarks>
internal sealed class LogMaintenance(PartitionActor actor, ReplicatedLog raft, PartitionLog log, TieredLog tier, FlushSchedule flushes)
{
    private CompactionScheduler? _cleaning;
    private DelayScheduler? _delivery;

    /// <summary>The last <see cref="TombstonesMax"/> that this leader has sent to its followers.</summary>
    private Offset _announced;

    /// <summary>The log has to stay open to be compacted.</summary>
    public bool IsCompactionPending =>
        actor.Topic.IsCompacted && (IsCompacting || UncompactedTail.HasClosedSegments(log) || RemoteTombstonesAwaitFollowers);

    public bool IsCompacting => _cleaning is { IsActive: true };

    private CleanedReplicas Cleaned => field ??= new CleanedReplicas();

    /// <summary>Tombstones stay from this offset on: other replicas or the remote tier may still hold what they delete.</summary>
    public Offset TombstonesMax => Offset.Min(
        actor.HasPeers ? ReplicasCleanedTo : new Offset(long.MaxValue), new Offset(tier.Active?.Summary.TombstonesEnd ?? long.MaxValue));

    /// <summary>No replica serves a record from its local log that a tombstone before this offset deletes.</summary>
    public Offset LocalCleanEnd => Offset.Max(log.Offsets.Start, actor.Topic.IsCompacted ? ReplicasCleanedTo : Offset.Zero);

    private Offset ReplicasCleanedTo => actor.HasPeers ? Cleaned.TombstonesMax(raft, log.CleanedTo) : log.CleanedTo;

    private bool RemoteTombstonesAwaitFollowers => raft.IsLeader && tier.Active?.Summary.TombstonesNext is { } next
        && next <= log.CleanedTo.Value && next > LocalCleanEnd.Value;

    /// <summary>Handles the messages of the node's <see cref="CleanerActor"/>.</summary>
    public bool Handle(object message)
    {
        switch (message)
        {
            case BeginCleaning command when _cleaning is not null:
                _cleaning.OnBegin(command, actor.Topic, TombstonesMax);
                return true;
            case CleanedStep done when _cleaning is not null:
                _cleaning.OnCleaned(done.Step);
                return true;
            case CleaningFailed failed when _cleaning is not null:
                _cleaning.OnFailed(failed);
                return true;
            default:
                return false;
        }
    }

    /// <param name="leader">Null on a follower.</param>
    public void AfterMessage(object message, LeaderRequestHandler? leader)
    {
        if (actor.Topic.IsCompacted)
        {
            AdvanceCompaction(message, leader);
        }

        if (_delivery?.Waiting != log.Waiting)
        {
            _delivery?.End();
            _delivery = log.Waiting is { } waiting ? new DelayScheduler(waiting, actor.Identity, actor.Logger, actor.ActorContext) : null;
        }

        _delivery?.After(message, leader, flushes, actor.Topic);
        actor.Identity.Metrics.Show(log);
    }

    /// <summary>The replica may have become the leader, and no further message is certain to come.</summary>
    public void ScheduleDelivery()
    {
        if (log.Waiting is not null)
        {
            actor.ActorContext.Self.Tell(DeliveryTick.AtOnce);
        }
    }

    /// <summary>The leader sends how far all replicas have compacted, and a follower how far it has.</summary>
    public long CompactionOffsetFor(RaftMessage message) =>
        !actor.Topic.IsCompacted ? 0 : message is AppendRequest ? (_announced = TombstonesMax).Value : log.CleanedTo.Value;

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
        (_cleaning, _delivery) = (null, null);
    }

    private void AdvanceCompaction(object message, LeaderRequestHandler? leader)
    {
        // A log that has just been opened may have work left from before. A flush follows every segment roll.
        var isTime = _cleaning is null || message is ApplyRetention or CleaningTick or Reconfigure;
        if (isTime || message is Flushed)
        {
            if (isTime)
            {
                leader?.WriteCollected();
                RollIfDue();
            }

            _cleaning ??= new CompactionScheduler(log, actor.Identity, actor.Logger, actor.ActorContext);
            _cleaning.Consider(actor.Topic, TombstonesMax, isTime);
        }

        // Replicas exchange their progress only in Raft messages, and a quiesced group sends none.
        if (leader is not null && actor.HasPeers && raft.IsQuiet && !raft.IsBusy
            && (_announced < TombstonesMax || (isTime && ReplicasCleanedTo < log.CleanedTo && IsCompactionPending)))
        {
            _announced = TombstonesMax;
            leader.WriteCollected();
            raft.Wake();
        }
    }

    private void RollIfDue()
    {
        var storage = actor.Identity.Storage;
        if (raft.IsBusy || raft.IsFlushing || log.StagedEnd > log.Offsets.HighWatermark || storage.Space.Pressure == DiskPressure.Critical
            || !UncompactedTail.Of(log).IsRollDue(actor.Topic, log.SizeInBytes, UpkeepTime.Of(storage.Clock).DeletionMs))
        {
            return;
        }

        log.Roll();
        if (log.Offsets.Flushed < log.Offsets.End)
        {
            flushes.Flush();
        }
        else
        {
            log.Flush();    // only the indexes are left, for which no background flush starts
        }
    }
}
