using System.Collections.Concurrent;
using ActorBroker.Client.Wire;
using ActorBroker.Log;
using ActorBroker.Messages;

namespace ActorBroker.Client.Consuming;

/// <summary>The IDs of the topics that a consumer has read. Applications name partitions, and a name outlives its topic.</summary>
/// <remarks>Thread-safe. Only the <c>ConsumerEngineActor</c> writes.</remarks>
internal sealed class ReadTopics
{
    private readonly ConcurrentDictionary<TopicPartition, Reading> _latest = [];
    private readonly ConcurrentDictionary<string, (Guid Id, int Partitions)> _first = new(StringComparer.Ordinal);

    /// <summary>Ties an assignment, and so its offsets, to one topic.</summary>
    /// <param name="topicId">Empty if it is not known, which changes nothing.</param>
    /// <returns>Whether the partition was read from another topic of that name before.</returns>
    public bool Bind(AssignedPartition partition, Guid topicId)
    {
        if (partition.TopicId != Guid.Empty || topicId == Guid.Empty)
        {
            return false;
        }

        partition.TopicId = topicId;
        var before = _latest.GetValueOrDefault(partition.Partition);
        var replaced = before?.Of is { } earlier && earlier.TopicId != topicId ? earlier : null;
        _latest[partition.Partition] = new Reading(partition, replaced is null ? before?.Deleted : (replaced.TopicId, replaced.ReadEnd));
        return replaced is { IsTopicConfirmed: true };
    }

    /// <summary>Notes that a broker has served the assignment, so that its topic ID did not come from outdated metadata.</summary>
    /// <param name="topic">Its topic in the client's metadata, or null.</param>
    public void Confirm(AssignedPartition partition, ClusterTopic? topic)
    {
        partition.IsTopicConfirmed = true;
        if (topic is { Error: SessionError.None } && topic.Id == partition.TopicId)
        {
            _first.TryAdd(topic.Name, (topic.Id, topic.Partitions.Length));
        }
    }

    /// <summary>Whether the partition was added, or its topic recreated, since this consumer first read that name.</summary>
    public bool IsNew(TopicPartition partition, Guid topicId) =>
        _first.TryGetValue(partition.Topic, out var first)
        && ((topicId != Guid.Empty && first.Id != topicId) || partition.Partition >= first.Partitions);

    /// <summary>Finds the topic of an offset that the application commits by name.</summary>
    public GroupOffset ToCommit(TopicPartition partition, Offset next, string metadata = "") =>
        new(partition, next, LeaderEpoch.None, metadata) { TopicId = _latest.GetValueOrDefault(partition)?.TopicIdOf(next) ?? Guid.Empty };

    /// <param name="Deleted">The previous topic of that name, and how far it was read.</param>
    private sealed record Reading(AssignedPartition Of, (Guid Id, Offset ReadEnd)? Deleted)
    {
        /// <summary>An offset that only the deleted topic has reached was kept from there.</summary>
        public Guid TopicIdOf(Offset next) =>
            Deleted is { } deleted && next > Of.ReadEnd && next <= deleted.ReadEnd ? deleted.Id : Of.TopicId;
    }
}
