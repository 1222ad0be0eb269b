using ActorBroker.Log;
using ActorBroker.Partitions.Repair;
using ActorBroker.Topics;
using Akka.Actor;
using Akka.Event;

namespace ActorBroker.Partitions.Maintenance;

/// <summary>Schedules the compaction of a leader's or follower's log, and installs the segments that the node's <see cref="CleanerActor"/>
/// writes.</summary>
/// <remarks>Owner: the partition's actor; a new one each time the log is opened.</remarks>
internal sealed class CompactionScheduler(PartitionLog log, PartitionContext partition, ILoggingAdapter logger, IActorContext context)
{
    private static readonly TimeSpan RecheckMin = TimeSpan.FromSeconds(1), RecheckMax = TimeSpan.FromHours(1);

    private readonly IActorRef _self = context.Self;
    private ICancelable? _recheck;
    private LogCleaning? _cleaning;
    private bool _isErasing;
    private Offset _activeSegmentAtLastCheck = Offset.None;

    /// <summary>Whether the log is queued for compaction or is being compacted.</summary>
    public bool IsActive { get; private set; }

    /// <summary>Releases the cleaner when there is no log to compact.</summary>
    /// <returns>Whether the message was the cleaner's.</returns>
    public static bool Decline(object message, IActorRef cleaner)
    {
        if (message is not (BeginCleaning or CleaningStepDone or CleaningFailed))
        {
            return false;
        }

        ((message as CleaningStepDone)?.Step ?? (message as CleaningFailed)?.Step)?.Dispose();
        cleaner.Tell(EndCleaning.Instance);
        return true;
    }

    /// <summary>Queues the log with the cleaner if compaction is due.</summary>
    /// <param name="isTimedCheck">Check even if no segment has rolled, because time alone can make compaction due.</param>
    public void QueueIfDue(TopicSettings topic, Offset tombstonesMax, bool isTimedCheck)
    {
        if (!isTimedCheck && log.ActiveSegmentStart == _activeSegmentAtLastCheck)
        {
            return;
        }

        _activeSegmentAtLastCheck = log.ActiveSegmentStart;
        if (!IsActive && log.IsCleaningDue(RulesOf(topic, tombstonesMax)))
        {
            IsActive = true;
            partition.Cleaner.Tell(AwaitCleaning.Instance, _self);
        }

        ScheduleRecheck(topic);
    }

    /// <summary>An erasure takes the cleaner for one segment at a time, so that a large log holds up no other.</summary>
    public void QueueErasureStep()
    {
        if (!IsActive)
        {
            (IsActive, _isErasing) = (true, true);
            partition.Cleaner.Tell(AwaitCleaning.Instance, _self);
        }
    }

    public void CancelRecheck() => _recheck?.Cancel();

    public void OnBegin(BeginCleaning command, TopicSettings topic, Offset tombstonesMax, bool isAllowed)
    {
        var compacts = topic.IsCompacted && isAllowed && !_isErasing;
        _cleaning = compacts ? log.BeginCleaning(RulesOf(topic, tombstonesMax), command.KeysMax) : null;
        RunNextStep();
    }

    public void OnCleaned(CleaningStep step)
    {
        if (_cleaning is null)
        {
            log.Erasures.CompleteStep(step);    // which ignores one that began before the log was reopened
            End();
            return;
        }

        log.CompleteStep(_cleaning, step);
        RunNextStep();
    }

    public void OnFailed(CleaningFailed failed)
    {
        logger.Warning("{0}: {1} failed, will retry: {2}", partition.Name, _isErasing ? "an erasure" : "compaction", failed.Cause.Message);
        failed.Step.Dispose();
        if (failed.Cause is LogCorruptException damage)
        {
            _self.Tell(new ReadFailedVerification(damage), ActorRefs.NoSender);
        }

        End();
    }

    private CleaningRules RulesOf(TopicSettings topic, Offset tombstonesMax) => new(
        topic.DirtyRatioMin, topic.CompactionLagMin, topic.CompactionLagMax, topic.TombstoneRetention,
        Offset.Min(tombstonesMax, partition.FirstUncopied(topic)))
    { DirtyEndMax = partition.FirstUnreadVersion(topic) };

    /// <summary>Sets a timer for the next check, because a compaction lag or the tombstone retention can expire long before the node's next
    /// retention check.</summary>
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
        if ((_isErasing ? log.Erasures.NextStep() : _cleaning?.Next()) is { } step)
        {
            partition.Cleaner.Tell(new RunCleaning(step), _self);
            return;
        }

        if (_cleaning is { } done)
        {
            log.CompleteCleaning(done);
            logger.Debug("{0}: compacted up to offset {1}, {2} bytes less", partition.Name, log.CleanedTo, done.BytesFreed);
        }

        End();
    }

    private void End()
    {
        (_cleaning, IsActive, _isErasing, _activeSegmentAtLastCheck) = (null, false, false, Offset.None);
        partition.Cleaner.Tell(EndCleaning.Instance, _self);
    }
}

/// <summary>Time alone may have made compaction due.</summary>
internal sealed record CleaningTick : IDeadLetterSuppression
{
    public static readonly CleaningTick Instance = new();
}
