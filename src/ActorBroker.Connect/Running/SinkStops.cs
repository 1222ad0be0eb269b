using ActorBroker.Log;
using ActorBroker.Messages;

namespace ActorBroker.Connect.Running;

/// <summary>The partitions that a sink does not read for now, because their target has a problem or is busy. Their offsets stay, so their
/// records wait in the log.</summary>
/// <param name="offsets">Receives the changes of the connector's offsets, which have the reasons for the status.</param>
internal sealed class SinkStops(CommonSettings common, StateChanges offsets)
{
    private const int ReasonLengthMax = 2000;
    private readonly HashSet<TopicPartition> _stopped = [];

    /// <summary>The end of the batch that failed. A retry has succeeded only when it gets there.</summary>
    private readonly Dictionary<TopicPartition, Offset> _failedAt = [];

    /// <summary>The stopped partitions whose targets were only busy, with the timestamp of that.</summary>
    private readonly Dictionary<TopicPartition, long> _busy = [];

    public bool IsStopped(TopicPartition partition) => _stopped.Contains(partition);

    public void Stop(TopicPartition partition, string reason, Offset failedAt)
    {
        _stopped.Add(partition);
        _busy.Remove(partition);
        (_failedAt[partition], offsets[SinkState.BusyTargets[partition]]) = (failedAt, null);
        reason = MessageFormat.Shorten(common.WithoutSecrets(reason), ReasonLengthMax).ReplaceLineEndings(" ");
        offsets[SinkState.Stops[partition]] = $"topic {partition.Topic} is stopped: {reason} (the sink retries by itself)";
    }

    /// <summary>Stops a partition for a moment, and without an alarm.</summary>
    public void Defer(TopicPartition partition, string wait, Offset failedAt, long timestamp)
    {
        _stopped.Add(partition);
        (_failedAt[partition], _busy[partition], offsets[SinkState.BusyTargets[partition]]) = (failedAt, timestamp, wait);
    }

    /// <summary>Lets all partitions be read again. Their reasons stay until they <see cref="Advance"/>.</summary>
    public void Retry()
    {
        _stopped.Clear();
        _busy.Clear();
    }

    /// <param name="isDue">Gets the timestamp at which a target was busy.</param>
    public void RetryBusy(Func<long, bool> isDue)
    {
        foreach (var (partition, _) in _busy.Where(each => isDue(each.Value)).ToArray())
        {
            _stopped.Remove(partition);
            _busy.Remove(partition);
        }
    }

    /// <param name="next">The offset up to which the partition's target is written and checked.</param>
    public void Advance(TopicPartition partition, Offset next)
    {
        if (next < _failedAt.GetValueOrDefault(partition)) return;
        _failedAt.Remove(partition);
        offsets[SinkState.Stops[partition]] = offsets[SinkState.BusyTargets[partition]] = null;
    }
}
