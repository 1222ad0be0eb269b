using System.Collections.Concurrent;
using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Messages.Connectors;
using ActorBroker.Topics;

namespace ActorBroker.Storage;

/// <summary>A sink as one node has last read it.</summary>
/// <param name="WasOffered">Whether a topic, by its ID, has been there for the sink to find. If it has not found it, its worker's user may
/// not see it.</param>
internal sealed record KnownSink(SinkHold Hold, Func<Guid, bool> WasOffered);

/// <summary>How far the sinks of all worker groups have read. Retention and compaction wait for them.</summary>
/// <remarks>Any thread. An old reading only holds more, because a sink's offsets grow.</remarks>
/// <param name="isIncomplete">Whether there may be other sinks. Any topic could be one of theirs, so all wait.</param>
internal sealed class SinkHolds(IReadOnlyList<KnownSink> sinks, Func<bool> isIncomplete)
{
    public static readonly SinkHolds None = new([], () => false);

    private static readonly Offset Unlimited = new(long.MaxValue);

    private readonly ConcurrentDictionary<(Guid Topic, int Partition), Offset> _found = new();

    /// <summary>The first offset that some sink has not read; beyond any log if no sink reads the partition.</summary>
    public Offset FirstUnread(TopicPartition partition, Guid topicId)
    {
        if (isIncomplete() && !IsOwnState(partition.Topic)) return Offset.Zero;
        if (sinks.Count == 0) return Unlimited;
        var key = (topicId, partition.Partition);
        return _found.TryGetValue(key, out var known) ? known : _found[key] = Find(partition, topicId);
    }

    private static bool IsOwnState(string topic) =>
        TopicNames.IsInternal(topic) || topic.StartsWith(InternalNames.ConnectPrefix, StringComparison.Ordinal);

    private Offset Find(TopicPartition partition, Guid topicId) => new(sinks
        .Where(sink => sink.Hold.Holds(partition.Topic) && (sink.Hold.HasFound(partition.Topic) || !sink.WasOffered(topicId)))
        .Select(sink => sink.Hold.FirstUnread(partition, topicId)).DefaultIfEmpty(Unlimited.Value).Min());
}
