using System.Collections.Immutable;
using ActorBroker.Cluster;
using ActorBroker.Messages;

namespace ActorBroker.Controller;

/// <summary>Says which partitions should prefer to be led by another of their replicas, so that the nodes lead as much of each topic, and then as much in all: what was created on
/// few nodes would be led by these for ever. Nothing is copied.</summary>
/// <remarks>Each change makes the spread of its topic better, or leaves it and makes that of all better: carrying out what is planned, again and again, ends.</remarks>
internal static class LeaderBalancer
{
    /// <summary>Of all topics together, two nodes may differ by so many, and by a tenth of the mean, before clients have to follow a leader.</summary>
    private const int Tolerable = 2;

    /// <param name="changesMax">At one time: clients have to follow each.</param>
    public static IReadOnlyList<(TopicPartition Partition, ImmutableArray<NodeId> Replicas)> Plan(ClusterImage image, int changesMax)
    {
        List<(TopicPartition, ImmutableArray<NodeId>)> changes = [];
        var leads = image.Nodes.Keys.ToDictionary(node => node, _ => 0);
        foreach (var partition in image.Topics.Values.SelectMany(topic => topic.Partitions))
        {
            leads[partition.Replicas[0]] = leads.GetValueOrDefault(partition.Replicas[0]) + 1;
        }

        var tolerable = Math.Max(Tolerable, leads.Values.DefaultIfEmpty().Average() / 10);    // a new cluster has no node yet
        foreach (var topic in image.Topics.Values.Where(topic => topic.Partitions.Any(IsFree)).OrderBy(topic => topic.Name, StringComparer.Ordinal))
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
