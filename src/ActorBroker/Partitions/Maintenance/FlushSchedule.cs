using ActorBroker.Log;
using ActorBroker.Replication;
using ActorBroker.Topics;
using Akka.Actor;

namespace ActorBroker.Partitions.Maintenance;

/// <summary>Flushes a log in the background: when a segment is full, and as the topic's flush.ms and flush.messages demand.</summary>
/// <remarks>Owner: the partition's actor, which forwards <see cref="FlushTick"/>. It avoids Akka's timers, which use memory even when none
/// is set.</remarks>
/// <param name="context">The owner's.</param>
internal sealed class FlushSchedule(ReplicatedLog replica, PartitionLog log, IActorContext context)
{
    private int _segmentsAtLastFlush = log.SegmentCount;
    private Offset _endAtLastFlush = log.Offsets.End;
    private ICancelable? _tick;

    public void AfterWrite(TopicSettings topic)
    {
        if (!replica.IsFlushing && (log.SegmentCount != _segmentsAtLastFlush || log.Offsets.End - _endAtLastFlush >= topic.FlushMessages))
        {
            Flush();
        }
        else if (topic.FlushPolicy == FlushPolicy.Interval && _tick is null)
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

    public void Flush()
    {
        if (!replica.IsFlushing)
        {
            _segmentsAtLastFlush = log.SegmentCount;
            _endAtLastFlush = log.Offsets.End;
            replica.Flush();
        }
    }
}
