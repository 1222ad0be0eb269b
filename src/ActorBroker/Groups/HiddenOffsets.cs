using ActorBroker.Cluster;
using ActorBroker.Cluster.Trash;
using ActorBroker.Messages;

namespace ActorBroker.Groups;

/// <summary>Keeps a group's offsets in a hidden topic. They stay under the topic's own name, until a commit for a namesake displaces them
/// to its hidden name. After an undelete they count under either name, and move back.</summary>
/// <param name="offsets">Of one group.</param>
/// <param name="image">Includes the hidden topics.</param>
internal readonly struct HiddenOffsets(IReadOnlyDictionary<TopicPartition, CommittedOffset> offsets, ClusterImage image)
{
    /// <summary>The hidden topics' offsets that commits for these partitions would replace, under their new keys.</summary>
    public List<(TopicPartition Partition, CommittedOffset Offset)> DisplacedBy(IEnumerable<TopicPartition> partitions)
    {
        List<(TopicPartition, CommittedOffset)> displaced = [];
        foreach (var partition in image.Hidden is null ? [] : partitions)
        {
            if (offsets.TryGetValue(partition, out var stored) && image.IsHidden(stored.TopicId))
            {
                displaced.Add((partition.AsHidden(stored.TopicId), stored));
            }
        }

        return displaced;
    }

    /// <summary>The displaced offsets of undeleted topics.</summary>
    /// <returns>The key of each, the key that it belongs under, and whether a later commit is there already.</returns>
    public List<(TopicPartition From, TopicPartition To, bool IsOutdated)> FindReturned()
    {
        List<(TopicPartition, TopicPartition, bool)> returned = [];
        foreach (var (key, offset) in offsets)
        {
            if (TrashNames.IsHiddenName(key.Topic) && image.Topic(offset.TopicId) is { IsHidden: false } topic)
            {
                var own = key with { Topic = topic.Name };
                var there = offsets.GetValueOrDefault(own);

                // An image that is older than the namesake's commit may also be older than the deletion.
                if (there?.IsAheadOf(image) != true) returned.Add((key, own, there?.TopicId == topic.Id));
            }
        }

        return returned;
    }

    /// <summary>Whether an offset must not expire, because its topic is hidden or it has yet to move back.</summary>
    public bool IsKept(TopicPartition key, CommittedOffset offset) =>
        image.Topic(offset.TopicId) is { } topic && (topic.IsHidden || TrashNames.IsHiddenName(key.Topic));
}
