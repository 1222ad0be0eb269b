using ActorBroker.Messages;

namespace ActorBroker.Cluster;

/// <summary>Gives the nodes of an image the indexes 0 … n−1 in ID order, so that per-node counts fit in arrays.</summary>
internal sealed class NodeTable
{
    private readonly Dictionary<NodeId, int> _indexes;

    /// <param name="unfit">The nodes whose disks are full, slow or failing.</param>
    public NodeTable(ClusterImage image, IReadOnlySet<NodeId>? unfit = null)
    {
        Nodes = [.. image.Nodes.Values.OrderBy(node => node.Id.Value)];
        Online = [.. Enumerable.Range(0, Nodes.Length).Where(index => Nodes[index].Status == NodeStatus.Online)];
        Targets = Array.FindAll(Online, index => unfit?.Contains(Nodes[index].Id) != true) is [_, ..] fit ? fit : Online;
        _indexes = new Dictionary<NodeId, int>(Nodes.Length);
        for (var index = 0; index < Nodes.Length; index++) _indexes.Add(Nodes[index].Id, index);
    }

    public NodeImage[] Nodes { get; }

    /// <summary>The indexes of the nodes that can take partitions: neither draining nor offline.</summary>
    public int[] Online { get; }

    /// <summary>Those of <see cref="Online"/> to which replicas should move: the fit ones, or all if none is fit. A copy to a full disk
    /// would never finish, and would keep balancing by load from relieving that disk.</summary>
    public int[] Targets { get; }

    /// <summary>The node's index, or −1 if the node is not in the image.</summary>
    public int IndexOf(NodeId node) => _indexes.GetValueOrDefault(node, -1);

    public int[] NewCounts() => new int[Nodes.Length];

    /// <summary>Counts each node that holds the partition after its reassignment, if any, or before it was placed by load.</summary>
    public void CountReplicas(PartitionImage partition, int[] counts)
    {
        if (partition.CountedOn is { } counted)
        {
            foreach (var node in counted) CountOne(node, counts);
            return;
        }

        foreach (var node in partition.Replicas)
        {
            if (partition.Move is { } move && (node == move.From || node == move.To)) continue;
            CountOne(node, counts);
        }

        if (partition.Move is { To: var target }) CountOne(target, counts);
    }

    /// <summary>Counts the partition's preferred leader after its reassignment, if any, or before it was placed by load.</summary>
    public void CountPreferredLeader(PartitionImage partition, int[] counts)
    {
        if (partition.Replicas.IsEmpty) return;
        var first = partition.Replicas[0];
        CountOne(partition.CountedOn?[0] ?? (partition.Move is { } move && move.From == first ? move.To : first), counts);
    }

    private void CountOne(NodeId node, int[] counts)
    {
        var index = IndexOf(node);
        if (index >= 0) counts[index]++;
    }
}
