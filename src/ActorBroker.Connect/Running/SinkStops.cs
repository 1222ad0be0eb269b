using ActorBroker.Log;
using ActorBroker.Messages;

namespace ActorBroker.Connect.Running;

/// <summary>The partitions that a sink does not read for now, because their target has a problem. Their offsets stay, so their records
/// wait in the log.</summary>
/// <param name="offsets">Receives the changes of the connector's offsets, which have the reasons for the status.</param>
internal sealed class SinkStops(CommonSettings common, Dictionary<string, string?> offsets)
{
    private const int ReasonLengthMax = 2000;
    private readonly HashSet<TopicPartition> _stopped = [];

    /// <summary>The end of the batch that failed. A retry has succeeded only when it gets there.</summary>
    private readonly Dictionary<TopicPartition, Offset> _failedAt = [];

    public static string NameOf(TopicPartition partition) => $"stopped {partition}";

    public bool IsStopped(TopicPartition partition) => _stopped.Contains(partition);

    public void Stop(TopicPartition partition, string reason, Offset failedAt)
    {
        _stopped.Add(partition);
        _failedAt[partition] = failedAt;
        reason = MessageFormat.Shorten(common.WithoutSecrets(reason), ReasonLengthMax).ReplaceLineEndings(" ");
        offsets[NameOf(partition)] = $"topic {partition.Topic} is stopped: {reason} (the sink retries by itself)";
    }

    /// <summary>Lets all partitions be read again. Their reasons stay until they <see cref="Advance"/>.</summary>
    public void Retry() => _stopped.Clear();

    /// <param name="next">The offset up to which the partition's target is written and checked.</param>
    public void Advance(TopicPartition partition, Offset next)
    {
        if (next < _failedAt.GetValueOrDefault(partition)) return;
        _failedAt.Remove(partition);
        offsets[NameOf(partition)] = null;
    }
}
