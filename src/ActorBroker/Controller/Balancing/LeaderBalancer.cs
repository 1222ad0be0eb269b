using System.Collections.Immutable;
using ActorBroker.Cluster;
using ActorBroker.Messages;

namespace ActorBroker.Controller.Balancing;

/// <summary>Plans changes of preferred leaders to balance leadership, first per topic and then overall. Without it, partitions that were
/// created while the cluster had few nodes would keep their leaders on those nodes forever. No data is copied.</summary>
/// <remarks>Repeated planning converges: each change improves its topic's balance, or keeps it and improves the overall balance.</remarks>
internal static class LeaderBalancer
{
    /// <summary>Two nodes' leader counts may differ by this number or a tenth of the mean, whichever is larger.</summary>
    private const int ToleratedDifference = 2;

    /// <param name="changesMax">The limit per round, because clients must follow each leader change.</param>
    public static IReadOnlyList<(TopicPartition Partition, ImmutableArray<NodeId> Replicas)> Plan(ClusterImage image, int changesMax)
    {
        List<(TopicPartition, ImmutableArray<NodeId>)> changes = [];
        var leads = image.Nodes.Keys.ToDictionary(node => node, _ => 0);
        foreach (var partition in image.Topics.Values.SelectMany(topic => topic.Partitions))
        {
            leads[CountedLeader(partition)] = leads.GetValueOrDefault(CountedLeader(partition)) + 1;
        }

        var tolerable = Math.Max(ToleratedDifference, leads.Values.DefaultIfEmpty().Average() / 10);    // a new cluster has no node yet
        foreach (var topic in image.Topics.Values.Where(topic => topic.Partitions.Any(MayChangeLeader))
            .OrderBy(topic => topic.Name, StringComparer.Ordinal))
        {
            var inTopic = topic.Partitions.CountBy(CountedLeader).ToDictionary();
            foreach (var partition in topic.Partitions.Where(MayChangeLeader))
            {
                var from = partition.Replicas[0];
                var (to, topicDifference, overallDifference) = partition.Replicas.Skip(1)
                    .Where(node => image.Nodes[node].Status == NodeStatus.Online)
                    .Select(node => (node, inTopic.GetValueOrDefault(from) - inTopic.GetValueOrDefault(node), leads[from] - leads[node]))
                    .DefaultIfEmpty().MaxBy(each => (each.Item2, each.Item3));
                if (topicDifference < 1 || (topicDifference == 1 && overallDifference <= tolerable))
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

        bool MayChangeLeader(PartitionImage partition) =>
            partition is { MayBeBalanced: true, CountedOn: null, OutOfSync: null, Replicas.Length: > 1 }
                && image.LeaderOf(partition) != NodeId.None;
    }

    private static NodeId CountedLeader(PartitionImage partition) => partition.CountedOn?[0] ?? partition.Replicas[0];
}
