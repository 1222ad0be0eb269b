using ActorBroker.Client;
using ActorBroker.Messages;

namespace ActorBroker.Cli.Administration;

/// <summary>Chooses the replicas for a new replication factor. Apache Kafka leaves that to the client.</summary>
internal static class ReplicaPlacement
{
    /// <summary>Keeps existing replicas, in-sync ones first. New ones go to unused racks, and then to the least loaded brokers.</summary>
    /// <returns>The replicas of each partition, with the preferred leader first.</returns>
    /// <exception cref="CliException">Too few brokers are online.</exception>
    public static Dictionary<int, NodeId[]> Plan(TopicDescription topic, IReadOnlyList<NodeDescription> nodes, int factor)
    {
        var online = nodes.Where(node => !node.IsFenced).ToArray();
        if (online.Length < factor) throw new CliException($"{factor} replicas need as many brokers, and {online.Length} are online");
        var load = online.ToDictionary(node => node.Id, node => topic.Partitions.Count(partition => partition.Replicas.Contains(node.Id)));
        Dictionary<int, NodeId[]> plan = [];
        foreach (var partition in topic.Partitions)
        {
            var kept = partition.Replicas.OrderByDescending(node => partition.InSync.Contains(node)).Take(factor);
            var replicas = partition.Replicas.Intersect(kept).ToList();
            while (replicas.Count < factor)
            {
                var racks = nodes.Where(node => replicas.Contains(node.Id)).Select(node => node.Rack).ToHashSet();
                var next = online.Where(node => !replicas.Contains(node.Id)).MinBy(node => (racks.Contains(node.Rack), load[node.Id]))!.Id;
                replicas.Add(next);
                load[next]++;
            }

            plan[partition.Number] = [.. replicas];
        }

        return plan;
    }
}
