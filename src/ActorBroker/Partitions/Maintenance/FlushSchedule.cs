using ActorBroker.Log;
using ActorBroker.Replication;
using ActorBroker.Topics;
using Akka.Actor;

namespace ActorBroker.Partitions.Maintenance;

/// <summary>Flushes a log in the background: when a segment is full, and as the topic's flush.ms and flush.messages demand.</summary>
/// <remarks>Owner: the partition's actor, which forwards <see cref="FlushTick"/>. It avoids Akka's timers, which use memory even when none
/// is set.</remarks>
/// <param name="context">The context of the partition's actor.</param>
internal sealed class FlushSchedule(ReplicatedLog replica, PartitionLog log, IActorContext context)
{
    private Offset _activeSegmentAtLastFlush = log.ActiveSegmentStart;
    private Offset _endAtLastFlush = log.Offsets.End;
    private ICancelable? _tick;

    /// <summary>Compaction and tiering wait for a closed segment's flush. The number of segments does not show a roll, because compaction
    /// or retention may have removed another segment meanwhile.</summary>
    private bool HasUnflushedClosedSegment =>
        log.ActiveSegmentStart != _activeSegmentAtLastFlush || log.Offsets.Flushed < log.ActiveSegmentStart;

    public void AfterWrite(TopicSettings topic)
    {
        if (!replica.IsFlushing && (HasUnflushedClosedSegment || log.Offsets.End - _endAtLastFlush >= topic.FlushMessages))
        {
            Flush();
        }
        else if (topic.FlushesOnTimer && _tick is null)
        {
            _tick = context.System.Scheduler.ScheduleTellOnceCancelable(
                topic.FlushInterval, context.Self, new FlushTick(), ActorRefs.NoSender);
        }
    }

    public void OnTick()
    {
        _tick = null;
        Flush();
    }

    /// <summary>Cancels the timer.</summary>
    public void End() => _tick?.Cancel();

    public void Flush(bool evenIfFlushed = false)
    {
        if (!replica.IsFlushing)
        {
            _activeSegmentAtLastFlush = log.ActiveSegmentStart;
            _endAtLastFlush = log.Offsets.End;
            replica.Flush(evenIfFlushed);
        }
    }
}
