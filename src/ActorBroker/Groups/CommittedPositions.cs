using System.Collections.Concurrent;
using ActorBroker.Cluster;
using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Observability;

namespace ActorBroker.Groups;

/// <summary>The positions of all groups that this node coordinates, for whoever wants to see them without asking a coordinator.</summary>
/// <remarks>Any thread. Each coordinator shows its own table while it has one.</remarks>
internal sealed class CommittedPositions
{
    private readonly ConcurrentDictionary<TopicPartition, GroupTable> _tables = new();

    public IEnumerable<(string Group, TopicPartition Partition, CommittedOffset Offset)> All => _tables.Values.SelectMany(table => table.Shown);

    /// <summary>Of the partitions that this node delivers to share groups.</summary>
    public ConcurrentDictionary<(string Group, TopicPartition Partition), ShareCounters> ShareCounters { get; } = new();

    /// <summary>The share groups' progress as committed offsets, so that lag is computed in the same way.</summary>
    public IEnumerable<(string Group, TopicPartition Partition, CommittedOffset Offset)> OfShareGroups(ClusterImage image) =>
        from share in _tables.Values.SelectMany(table => table.Shares.Groups)
        from stored in share.Offsets
        let topic = image.Topic(stored.Key.TopicId)
        where topic is not null && stored.Value.State.Start >= 0
        select (share.Id, new TopicPartition(topic.Name, stored.Key.Number),
            new CommittedOffset(new Offset(stored.Value.State.Progress), LeaderEpoch.None, "", 0, TopicId: topic.Id));

    /// <returns>Null unless the partition's coordinator is loaded.</returns>
    public GroupTable? Find(TopicPartition partition) => _tables.GetValueOrDefault(partition);

    /// <param name="partition">Of the topic that keeps the groups.</param>
    public void Show(TopicPartition partition, GroupTable table) => _tables[partition] = table;

    /// <summary>No effect when another coordinator shows its table already.</summary>
    public void Hide(TopicPartition partition, GroupTable table) => _tables.TryRemove(new(partition, table));
}
