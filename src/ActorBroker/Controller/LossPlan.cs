using ActorBroker.Cluster;
using ActorBroker.Messages;

namespace ActorBroker.Controller;

/// <summary>A partition that cannot elect a leader without nodes that do not come back.</summary>
/// <param name="BeginsAnew">Nobody has anything of it.</param>
internal sealed record Loss(TopicPartition Partition, RemainingReplica Remaining, bool BeginsAnew);

/// <summary>Says which partitions are lost with nodes that do not come back, and who goes on with each. Pure.</summary>
internal static class LossPlan
{
    /// <summary>More than there can have been elections that nobody has been told of.</summary>
    private const int EpochsUnknown = 100;

    /// <summary>In the order of their names.</summary>
    /// <param name="isLost">Nodes that do not come back. Those that are only offline count as if they were there.</param>
    public static IReadOnlyList<Loss> Of(ClusterImage image, Predicate<NodeId> isLost) =>
    [
        .. image.Topics.Values.OrderBy(topic => topic.Name, StringComparer.Ordinal)
            .SelectMany(topic => topic.Partitions, (topic, partition) => Of(image, topic, partition, isLost)).OfType<Loss>(),
    ];

    /// <returns>Null: most of its replicas are left, and elect a leader by themselves.</returns>
    public static Loss? Of(ClusterImage image, TopicImage topic, PartitionImage partition, Predicate<NodeId> isLost)
    {
        if (partition.HasMajority(node => !isLost(node)))
        {
            return null;
        }

        // Who comes may have all of it already, and who gets it anew has nothing for certain.
        var (from, to) = (partition.Move?.From ?? NodeId.None, partition.Move?.To ?? NodeId.None);
        NodeId[] left = [.. partition.Replicas.Append(to).Append(from).Distinct().Where(node => node != NodeId.None && !isLost(node))];
        var node = left.Length > 0
            ? left.MaxBy(each => (
                image.IsOnline(each), !partition.Emptied.Contains(each), each != to || from != to, each == partition.Leader,
                partition.Replicas.Contains(each) && image.IsInSync(partition, each)))
            : AnyOf([.. image.OnlineNodes.Where(each => !isLost(each.Id))], partition.Number);
        return node is null ? null : new Loss(
            new TopicPartition(topic.Name, partition.Number),
            new RemainingReplica(topic.Id, partition.Number, node.Value.Value, checked(partition.Epoch.Value + EpochsUnknown)),
            left.Length == 0);
    }

    /// <summary>For a partition whose majority has lost its records: continues from an intact replica, or else from the one that has had
    /// the most time to catch up.</summary>
    /// <param name="absent">If the result is null, the offline node that has the best replica.</param>
    public static Loss? OfEmptied(ClusterImage image, TopicImage topic, PartitionImage partition, out NodeId absent)
    {
        NodeId[] intact = [.. partition.Replicas
            .Where(node => !partition.Emptied.Contains(node) && image.Nodes.GetValueOrDefault(node) is { IsGivenUp: false })];
        absent = (intact.Length > 0 ? intact : [.. partition.Emptied])
            .MaxBy(node => (image.IsOnline(node), intact.Length > 0 && node == partition.Leader, !partition.IsOutOfSync(node)));
        var remaining = new RemainingReplica(topic.Id, partition.Number, absent.Value, checked(partition.Epoch.Value + EpochsUnknown));
        return image.IsOnline(absent) ? new Loss(new TopicPartition(topic.Name, partition.Number), remaining, BeginsAnew: false) : null;
    }

    /// <summary>What people have to know before it is done: <c>2 partitions go on with what one node has (orders-0, orders-4), 1 begins anew, empty (audit-0)</c>.</summary>
    public static string TextOf(IReadOnlyList<Loss> losses)
    {
        var parts = losses.ToLookup(loss => loss.BeginsAnew);
        return string.Join(", ", new[]
        {
            Part([.. parts[false]], "continue from one surviving replica, which may lack the latest records", "continues from one surviving replica, which may lack the latest records"),
            Part([.. parts[true]], "restart empty", "restarts empty"),
        }.OfType<string>());

        static string? Part(Loss[] losses, string many, string one) => losses.Length == 0 ? null
            : $"{Words.Count(losses.Length, "partition")} {(losses.Length == 1 ? one : many)} ({Names(losses)})";
    }

    public static string Names(IReadOnlyCollection<Loss> losses)
    {
        const int Shown = 10;
        var names = string.Join(", ", losses.Take(Shown).Select(loss => loss.Partition));
        return losses.Count > Shown ? $"{names} and {losses.Count - Shown} more" : names;
    }

    /// <summary>One that stays, where there is any.</summary>
    private static NodeId? AnyOf(NodeImage[] nodes, int number)
    {
        NodeImage[] staying = [.. nodes.Where(node => node.Status == NodeStatus.Online)];
        var fit = staying.Length > 0 ? staying : nodes;
        return fit.Length == 0 ? null : fit[number % fit.Length].Id;
    }
}
