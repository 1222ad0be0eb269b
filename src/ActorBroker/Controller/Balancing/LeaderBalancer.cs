using System.Collections.Immutable;
using ActorBroker.Cluster;
using ActorBroker.Messages;

namespace ActorBroker.Controller.Balancing;

/// <summary>Plans changes of preferred leaders to balance leadership, first per topic and then overall. Otherwise partitions created on a
/// few nodes would be led there forever. No data is copied.</summary>
/// <remarks>Repeated planning converges: each change improves its topic's balance, or keeps it and improves the overall balance.</remarks>
internal static class LeaderBalancer
{
    /// <summary>Two nodes' leader counts may differ by this number or a tenth of the mean, whichever is larger.</summary>
    private const int Tolerable = 2;

    /// <param name="changesMax">The limit per round, because clients must follow each leader change.</param>
    public static IReadOnlyList<(TopicPartition Partition, ImmutableArray<NodeId> Replicas)> Plan(ClusterImage image, int changesMax)
    {
        List<(TopicPartition, ImmutableArray<NodeId>)> changes = [];
        var leads = image.Nodes.Keys.ToDictionary(node => node, _ => 0);
        foreach (var partition in image.Topics.Values.SelectMany(topic => topic.Partitions))
        {
            leads[partition.Replicas[0]] = leads.GetValueOrDefault(partition.Replicas[0]) + 1;
        }

        var tolerable = Math.Max(Tolerable, leads.Values.DefaultIfEmpty().Average() / 10);    // a new cluster has no node yet
        foreach (var topic in image.Topics.Values.Where(topic => topic.Partitions.Any(IsFree))
            .OrderBy(topic => topic.Name, StringComparer.Ordinal))
        {
            var inTopic = topic.Partitions.CountBy(partition => partition.Replicas[0]).ToDictionary();
            foreach (var partition in topic.Partitions.Where(IsFree))
            {
                var from = partition.Replicas[0];
                var (to, inTopicLess, inAllLess) = partition.Replicas.Skip(1).Where(node => image.Nodes[node].Status == NodeStatus.Online)
                    .Select(node => (node, inTopic.GetValueOrDefault(from) - inTopic.GetValueOrDefault(node), leads[from] - leads[node]))
                    .DefaultIfEmpty().MaxBy(each => (each.Item2, each.Item3));
                if (inTopicLess < 1 || (inTopicLess == 1 && inAllLess <= tolerable))
                {
                    continue;
                }

                changes.Add((new TopicPartition(topic.Name, partition.Number), [to, .. partition.Replicas.Remove(to)]));
                (inTopic[from], inTopic[to]) = (inTopic[from] - 1, inTopic.GetValueOrDefault(to) + 1);
                (leads[from], leads[to]) = (leads[from] - 1, leads[to] + 1);
                if (changes.Count == changesMax)
                {
                    return changes;
                }
            }
        }

        return changes;

        bool IsFree(PartitionImage partition) =>
            partition is { Move: null, Placed: null, OutOfSync: null, Replicas.Length: > 1 } && image.LeaderOf(partition) != NodeId.None;
    }
}
