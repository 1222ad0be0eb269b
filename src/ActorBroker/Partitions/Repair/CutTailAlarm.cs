using ActorBroker.Log;
using ActorBroker.Storage;
using Akka.Event;

namespace ActorBroker.Partitions.Repair;

/// <summary>Reports records that are missing at the end of a log. A replica usually fetches them again. If the partition continues
/// without them instead, they count as open damage until an operator accepts the loss, also after a restart.</summary>
/// <remarks>Owner: <see cref="ReplicaRepair"/>.</remarks>
internal sealed class CutTailAlarm(PartitionContext context, PartitionLog log, ILoggingAdapter logger)
{
    private const string Problem = "no replica has them, and new records take their offsets, so reset the groups that had read them";

    private DamagedRange? _tail;
    private bool _hasReportedRecovery;

    public bool IsRaised => _tail is not null;

    public static void ReportFound(PartitionContext context, RecoveryReport recovery) => context.Storage.Damage.Report(
        new DamageEvent(DamageEventKind.Found, context.Name, RangeFrom(recovery.End, context), recovery.Reason ?? ""));

    /// <summary>Decides what has become of the records before <see cref="RecoveryReport.LostEnd"/>, once the replica has caught up or was
    /// elected. A follower has to decide too, because a leader that never had those records cannot know of them.</summary>
    /// <param name="firstEpoch">The first epoch whose leader may have lacked them.</param>
    /// <param name="lostEnd">The end of those that may have been acknowledged.</param>
    /// <exception cref="LogIOException">The decision could not be stored.</exception>
    public void OnCaughtUp(int firstEpoch, Offset lostEnd)
    {
        var continuedAt = log.Epochs.Where(each => each.Epoch.Value >= firstEpoch).Select(each => each.Start)
            .FirstOrDefault(log.Offsets.End);
        if (continuedAt < lostEnd)
        {
            Raise(continuedAt);
        }
        else if (!_hasReportedRecovery)
        {
            log.Damage.SetCutTail(log.Damage.CutTail);
            _hasReportedRecovery = true;
            context.Storage.Damage.Report(
                new DamageEvent(DamageEventKind.Repaired, context.Name, RangeFrom(log.Recovery.End, context), "from the leader"));
        }
    }

    /// <summary>Reports that the partition continues at this offset, without the records that recovery has missed.</summary>
    /// <exception cref="LogIOException">The alarm could not be stored.</exception>
    public void Raise(Offset from)
    {
        if (_hasReportedRecovery)
        {
            return;
        }

        // An earlier loss that is still open stays the one from which groups have to read again.
        log.Damage.SetCutTail(Offset.Min(log.Damage.CutTail ?? from, from));
        _hasReportedRecovery = true;
        Restore();
        context.Storage.Damage.Report(new DamageEvent(DamageEventKind.Unrepairable, context.Name, RangeFrom(from, context), Problem));
    }

    /// <summary>Raises the alarm that the log has stored, if any.</summary>
    public void Restore()
    {
        if (log.Damage.CutTail is not { } from || from == _tail?.From)
        {
            return;
        }

        Clear();
        _tail = RangeFrom(from, context);
        logger.Error(
            "{0}: acknowledged records from offset {1} on may have been lost in a crash: {2}. `actorbroker doctor` shows how to "
            + "end the alarm",
            context.Name, from, Problem);
        context.Storage.Damage.Set(new OpenDamage(context.TopicId, context.Name, _tail, IsUnrepairable: true, Problem)
        {
            IsLostTail = true,
        });
    }

    /// <returns>The outcome for an operator who asked for a repair; none if the alarm is not raised.</returns>
    /// <exception cref="LogIOException">The end of the alarm could not be stored.</exception>
    public DamageEvent[] OnRepair(LossPolicy loss)
    {
        if (_tail is not { } tail)
        {
            return [];
        }

        var kind = loss == LossPolicy.Keep ? DamageEventKind.Unrepairable : DamageEventKind.LossAccepted;
        var outcome = new DamageEvent(kind, context.Name, tail, $"{tail.Reason}; {Problem}");
        if (kind == DamageEventKind.LossAccepted)
        {
            log.Damage.SetCutTail(null);
            logger.Error(
                "{0}: the records that were cut off from offset {1} on are lost, as an operator has accepted", context.Name, tail.From);
            Clear();
            context.Storage.Damage.Report(outcome);
        }

        return [outcome];
    }

    /// <summary>Withdraws the alarm from the node's registry. The log still has it, unless the loss was accepted.</summary>
    public void Clear()
    {
        if (_tail is { } tail)
        {
            context.Storage.Damage.Remove(context.TopicId, context.Name, tail);
            _tail = null;
        }
    }

    /// <summary>Only the first offset is known.</summary>
    private static DamagedRange RangeFrom(Offset from, PartitionContext context) =>
        new(from, from + 1, context.Folder, 0, 0, "these and any later records were missing or unreadable after a crash");
}
