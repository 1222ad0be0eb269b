using ActorBroker.Messages;

namespace ActorBroker.Cluster;

/// <summary>The steps left until a partition reaches its manual placement, including the one in progress.</summary>
/// <param name="Adding">Nodes that gain a replica.</param>
/// <param name="Removing">Nodes that lose their replica.</param>
/// <param name="Missing">Further replicas whose nodes are not chosen yet.</param>
internal sealed record Reassignment(IReadOnlyList<NodeId> Adding, IReadOnlyList<NodeId> Removing, int Missing)
{
    /// <returns>Null if nothing is left to do, or the partition waits for an offline node.</returns>
    public static Reassignment? Of(ClusterImage image, PartitionImage partition)
    {
        if (partition.MayBeBalanced)
        {
            return null;
        }

        var (adding, removing, missing) = partition.Placement == PlacementKind.Automatic ? ([], [], 0) : RemainingSteps(image, partition);
        if (partition.Move is { } move)
        {
            missing -= move.HasTarget && missing > 0 ? 1 : 0;
            Include(adding, move.To);
            Include(removing, move.From);
        }

        return adding.Count + removing.Count + missing == 0 ? null : new Reassignment(adding, removing, missing);
    }

    private static (List<NodeId> Adding, List<NodeId> Removing, int Missing) RemainingSteps(ClusterImage image, PartitionImage partition)
    {
        var (pinned, wanted) = (partition.PinnedReplicas ?? [], partition.TargetReplicaCount);
        List<NodeId> adding = [.. pinned.Where(node => !partition.Replicas.Contains(node) && StatusOf(image, node) == NodeStatus.Online)];
        var tooMany = Math.Max(0, partition.Replicas.Length + adding.Count - wanted);
        // Remove the least useful replicas first, and the preferred leader last.
        List<NodeId> removing = [.. partition.Replicas.Reverse().Where(node => !pinned.Contains(node))
            .OrderByDescending(node => node == partition.Move?.From).ThenByDescending(node => StatusOf(image, node))
            .ThenBy(node => image.IsInSync(partition, node)).ThenBy(node => node == partition.Leader).Take(tooMany)];

        // Any node may replace an assigned node that is decommissioned or drained. A node that is only offline is waited for.
        var unfilled = partition.Placement == PlacementKind.CountOnly ? wanted : pinned.Count(node => !partition.Replicas.Contains(node)
            && image.Nodes.GetValueOrDefault(node) is null or { IsDecommissioned: true } or { IsDrained: true });
        return (adding, removing, Math.Clamp(wanted - partition.Replicas.Length - adding.Count, 0, unfilled));
    }

    private static NodeStatus StatusOf(ClusterImage image, NodeId node) =>
        image.Nodes.GetValueOrDefault(node)?.Status ?? NodeStatus.Offline;

    private static void Include(List<NodeId> nodes, NodeId node)
    {
        if (node != NodeId.None && !nodes.Contains(node))
        {
            nodes.Add(node);
        }
    }
}
