using ActorBroker.Groups.Sharing;
using ActorBroker.History;
using ActorBroker.Messages;
using Akka.Event;

namespace ActorBroker.Shares;

/// <summary>
/// Reports why a share partition's records are redelivered, dead-lettered, skipped or held up: each kind at most once a minute.
/// </summary>
internal sealed class ShareHistory(ShareServices node, string group, TopicPartition partition, ILoggingAdapter log)
{
    private const int SuppressionMs = 60_000;

    private readonly Dictionary<string, long> _suppressedUntil = [];

    public void LocksExpired(string member, ShareGroupConfig config) => Add(
        "took back records of",
        $"member {member} did not acknowledge or renew them within {config.LockMs} ms (share.record.lock.duration.ms)",
        member);

    public void Exhausted(ShareGroupConfig config) => Add(
        "is dead-lettering records of",
        $"they were delivered {config.DeliveryLimit} times without being accepted (share.delivery.count.limit)");

    /// <summary>Call it before the window follows the log start.</summary>
    public void ReportDeleted(LockWindow window, long logStart)
    {
        if (logStart <= window.Start || (logStart <= window.Scanned && window.NextAvailable(window.Start, logStart) < 0))
        {
            return;
        }

        var cause = $"retention or DeleteRecords deleted offsets {window.Start} to {logStart - 1} before the group had finished them all";
        if (Add("skipped records of", cause))
        {
            log.Warning("{0}: share group {1} skipped records: {2}", partition, EventRecorder.TruncateName(group), cause);
        }
    }

    public void Stalled(LockWindow window) => Add(
        "cannot deliver new records of",
        $"offset {window.Start} is unfinished, and the window of {window.Config.LocksMax} is full (share.partition.max.record.locks)");

    public void DeadLettersWait(string problem, bool needsOperator)
    {
        if (Add(needsOperator ? "cannot write dead letters of" : "is retrying dead letters of", problem) && needsOperator)
        {
            log.Warning("{0}: share group {1} cannot write dead letters: {2}", partition, EventRecorder.TruncateName(group), problem);
        }
    }

    public void Failed(Exception failure)
    {
        if (Add("cannot read", failure.Message))
        {
            log.Error(failure, "{0}: share group {1} failed, and will reload its state", partition, EventRecorder.TruncateName(group));
        }
    }

    private bool Add(string what, string cause, string? member = null)
    {
        if (node.Now < _suppressedUntil.GetValueOrDefault(what))
        {
            return false;
        }

        _suppressedUntil[what] = node.Now + SuppressionMs;
        var text = $"{EventRecorder.TruncateName(group)} {what} {CausalEvent.PartitionsMark}";
        node.Settings.Events?.Add(
            new CausalEvent(EventKinds.Delivery, text, cause) { Group = group, Member = member, Partitions = [partition] });
        return true;
    }
}
