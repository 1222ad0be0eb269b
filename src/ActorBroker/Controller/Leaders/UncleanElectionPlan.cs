using ActorBroker.Cluster;
using ActorBroker.Messages;

namespace ActorBroker.Controller.Leaders;

/// <summary>A partition that cannot elect a leader without the lost nodes.</summary>
/// <param name="RestartsEmpty">No replica survives, so it restarts empty.</param>
internal sealed record Loss(TopicPartition Partition, RemainingReplica Remaining, bool RestartsEmpty);

/// <summary>Finds the partitions that lose their majority with the lost nodes, and chooses the replica to continue from. Pure.</summary>
internal static class UncleanElectionPlan
{
    /// <summary>The epoch bump, which exceeds any plausible number of unreported elections.</summary>
    private const int EpochBump = 100;

    /// <summary>The affected partitions, in name order.</summary>
    /// <param name="isLost">The permanently lost nodes. Other offline nodes count as available.</param>
    /// <param name="damaged">Replicas with unreadable records. They rank after intact ones, unless those lag by an unknown amount.</param>
    public static IReadOnlyList<Loss> Of(
        ClusterImage image, Predicate<NodeId> isLost, IReadOnlySet<(TopicPartition, NodeId)>? damaged = null) =>
    [
        .. image.Topics.Values.OrderBy(topic => topic.Name, StringComparer.Ordinal)
            .SelectMany(topic => topic.Partitions, (topic, partition) => Of(image, topic, partition, isLost, damaged)).OfType<Loss>(),
    ];

    /// <returns>Null if a majority survives and can elect a leader.</returns>
    public static Loss? Of(
        ClusterImage image, TopicImage topic, PartitionImage partition, Predicate<NodeId> isLost,
        IReadOnlySet<(TopicPartition, NodeId)>? damaged)
    {
        if (partition.HasMajority(node => !isLost(node)))
        {
            return null;
        }

        // A reassignment's target may already have the whole log, whereas a replica being rebuilt may have nothing.
        var (from, to) = (partition.Move?.From ?? NodeId.None, partition.Move?.To ?? NodeId.None);
        NodeId[] left = [.. partition.Replicas.Append(to).Append(from).Distinct().Where(node => node != NodeId.None && !isLost(node))];
        var name = new TopicPartition(topic.Name, partition.Number);
        var node = left.Length > 0
            ? left.MaxBy(each => (
                image.IsOnline(each), !partition.ReplicasWithLostLog.Contains(each), each != to || from != to,
                each == partition.Leader || (partition.Replicas.Contains(each) && image.IsInSync(partition, each)),
                damaged?.Contains((name, each)) != true, each == partition.Leader))
            : AnyOf([.. image.OnlineNodes.Where(each => !isLost(each.Id))], partition.Number);
        return node is null ? null : new Loss(
            name,
            new RemainingReplica(topic.Id, partition.Number, node.Value.Value, checked(partition.Epoch.Value + EpochBump)),
            left.Length == 0);
    }

    /// <summary>For a partition that has no leader since replicas have lost their records: continues from an intact replica, or else from
    /// the one that has had the most time to catch up.</summary>
    /// <param name="absent">If the result is null, the offline node that has the best replica.</param>
    public static Loss? OfLostMajority(
        ClusterImage image, TopicImage topic, PartitionImage partition, IReadOnlySet<(TopicPartition, NodeId)> damaged, out NodeId absent)
    {
        var name = new TopicPartition(topic.Name, partition.Number);

        NodeId[] intact = [.. partition.Replicas
            .Where(node => !partition.ReplicasWithLostLog.Contains(node)
                && image.Nodes.GetValueOrDefault(node) is { IsDecommissioned: false })];

        // If only a minority has lost its log, the last leader may be the replica that lacks its unflushed records, so the ISR comes first.
        absent = (intact.Length > 0 ? intact : [.. partition.ReplicasWithLostLog]).MaxBy(node => (
            image.IsOnline(node), !partition.HasMajorityLostLog && !partition.IsOutOfSync(node),
            (intact.Length > 0 && node == partition.Leader) || !partition.IsOutOfSync(node), !damaged.Contains((name, node)),
            intact.Length > 0 && node == partition.Leader));
        var remaining = new RemainingReplica(topic.Id, partition.Number, absent.Value, checked(partition.Epoch.Value + EpochBump));
        return image.IsOnline(absent) ? new Loss(name, remaining, RestartsEmpty: false) : null;
    }

    /// <summary>Describes the losses to the operator: the partitions that continue from one replica, and those that restart
    /// empty.</summary>
    public static string TextOf(IReadOnlyList<Loss> losses)
    {
        var parts = losses.ToLookup(loss => loss.RestartsEmpty);
        return string.Join(", ", new[]
        {
            DescribeLosses(
                [.. parts[false]], "continue from one surviving replica, which may lack the latest records",
                "continues from one surviving replica, which may lack the latest records"),
            DescribeLosses([.. parts[true]], "restart empty", "restarts empty"),
        }.OfType<string>());

        static string? DescribeLosses(Loss[] losses, string many, string one) => losses.Length == 0 ? null
            : $"{MessageFormat.Count(losses.Length, "partition")} {(losses.Length == 1 ? one : many)} ({Names(losses)})";
    }

    public static string Names(IReadOnlyCollection<Loss> losses)
    {
        const int ShownMax = 10;
        var names = string.Join(", ", losses.Take(ShownMax).Select(loss => loss.Partition));
        return losses.Count > ShownMax ? $"{names} and {losses.Count - ShownMax} more" : names;
    }

    /// <summary>Prefers nodes that are not draining.</summary>
    private static NodeId? AnyOf(NodeImage[] nodes, int number)
    {
        NodeImage[] staying = [.. nodes.Where(node => node.Status == NodeStatus.Online)];
        var fit = staying.Length > 0 ? staying : nodes;
        return fit.Length == 0 ? null : fit[number % fit.Length].Id;
    }
}
