using ActorBroker.Log;
using ActorBroker.Topics;
using Akka.Actor;
using Akka.Event;

namespace ActorBroker.Partitions.Maintenance;

/// <summary>Schedules the compaction of a leader's or follower's log, and installs the segments that the node's <see cref="CleanerActor"/>
/// writes.</summary>
/// <remarks>Owner: the partition's actor; a new one each time the log is opened.</remarks>
internal sealed class CompactionScheduler(PartitionLog log, PartitionContext identity, ILoggingAdapter logger, IActorContext context)
{
    private static readonly TimeSpan RecheckMin = TimeSpan.FromSeconds(1), RecheckMax = TimeSpan.FromHours(1);

    private readonly IActorRef _self = context.Self;
    private ICancelable? _recheck;
    private LogCleaning? _cleaning;
    private int _segments = -1;

    /// <summary>It waits for its turn, or has it.</summary>
    public bool IsActive { get; private set; }

    /// <summary>Releases the cleaner when there is no log to compact.</summary>
    /// <returns>Whether the message was the cleaner's.</returns>
    public static bool Decline(object message, IActorRef cleaner)
    {
        if (message is not (BeginCleaning or CleanedStep or CleaningFailed))
        {
            return false;
        }

        ((message as CleanedStep)?.Step ?? (message as CleaningFailed)?.Step)?.Dispose();
        cleaner.Tell(EndCleaning.Instance);
        return true;
    }

    /// <summary>Queues the log with the cleaner if compaction is due.</summary>
    /// <param name="isTime">Check even if no segment has rolled, because time alone can make compaction due.</param>
    public void Consider(TopicSettings topic, Offset tombstonesMax, bool isTime)
    {
        if (!isTime && log.SegmentCount == _segments)
        {
            return;
        }

        _segments = log.SegmentCount;
        if (!IsActive && log.IsCleaningDue(RulesOf(topic, tombstonesMax)))
        {
            IsActive = true;
            identity.Cleaner.Tell(AwaitCleaning.Instance, _self);
        }

        ScheduleRecheck(topic);
    }

    public void CancelRecheck() => _recheck?.Cancel();

    public void OnBegin(BeginCleaning command, TopicSettings topic, Offset tombstonesMax)
    {
        _cleaning = topic.IsCompacted ? log.BeginCleaning(RulesOf(topic, tombstonesMax), command.KeysMax) : null;
        RunNextStep();
    }

    public void OnCleaned(CleaningStep step)
    {
        if (_cleaning is null)
        {
            step.Dispose();    // it began before the log was reopened
            End();
            return;
        }

        log.CompleteStep(_cleaning, step);
        RunNextStep();
    }

    public void OnFailed(CleaningFailed failed)
    {
        logger.Warning("{0}: compaction failed, will retry: {1}", identity.Name, failed.Cause.Message);
        failed.Step.Dispose();
        End();
    }

    /// <summary>A table that missed a tombstone would keep the deleted row.</summary>
    private CleaningRules RulesOf(TopicSettings topic, Offset tombstonesMax) => new(
        topic.DirtyRatioMin, topic.CompactionLagMin, topic.CompactionLagMax, topic.TombstoneRetention,
        Offset.Min(tombstonesMax, topic.Table.KeptFrom(identity.TopicId, identity.Name.Partition)));

    /// <summary>A lag or a tombstone retention can end long before the node's next retention check.</summary>
    private void ScheduleRecheck(TopicSettings topic)
    {
        CancelRecheck();
        TimeSpan[] limits =
            [topic.CompactionLagMin, topic.CompactionLagMax ?? RecheckMax, topic.TombstoneRetention, topic.SegmentAge, RecheckMax];
        var shortest = limits.Where(limit => limit > TimeSpan.Zero).Min();
        if (shortest < RecheckMax)
        {
            var delay = shortest / 2 > RecheckMin ? shortest / 2 : RecheckMin;
            _recheck = context.System.Scheduler.ScheduleTellOnceCancelable(delay, _self, CleaningTick.Instance, ActorRefs.NoSender);
        }
    }

    private void RunNextStep()
    {
        if (_cleaning?.Next() is { } step)
        {
            identity.Cleaner.Tell(new RunCleaning(step), _self);
            return;
        }

        if (_cleaning is { } done)
        {
            log.CompleteCleaning(done);
            logger.Debug("{0}: compacted up to offset {1}, {2} bytes less", identity.Name, log.CleanedTo, done.BytesFreed);
        }

        End();
    }

    private void End()
    {
        (_cleaning, IsActive, _segments) = (null, false, -1);
        identity.Cleaner.Tell(EndCleaning.Instance, _self);
    }
}

/// <summary>Time alone may have made compaction due.</summary>
internal sealed record CleaningTick : IDeadLetterSuppression
{
    public static readonly CleaningTick Instance = new();
}
