using ActorBroker.Cluster;
using ActorBroker.Messages;

namespace ActorBroker.Controller.Balancing.Load;

/// <summary>The load of each node, from the reports and the metadata. The planner changes it step by step.</summary>
/// <remarks>A listed partition counts where the metadata places it now, whichever node has measured it. Earlier steps therefore show at
/// once, and a temporary leader does not look overloaded.</remarks>
internal sealed class ClusterLoad
{
    private readonly ClusterImage _image;
    private readonly Dictionary<NodeId, NodeLoad> _nodes;
    private readonly Dictionary<(Guid TopicId, int Partition), PartitionLoad> _partitions = [];

    /// <param name="reports">One from each node of the image.</param>
    public ClusterLoad(ClusterImage image, IReadOnlyCollection<ReportLoad> reports)
    {
        _image = image;
        Nodes = [.. reports.OrderBy(report => report.Node).Select(report => new NodeLoad(image.Nodes[new NodeId(report.Node)], report))];
        _nodes = Nodes.ToDictionary(node => node.Id);
        foreach (var report in reports)
        {
            Add(report);
        }

        // Use an order that does not depend on hash codes.
        foreach (var partition in _partitions.Values
            .OrderBy(each => each.Topic.Name, StringComparer.Ordinal).ThenBy(each => each.Image.Number))
        {
            Locate(partition);
        }
    }

    public NodeLoad[] Nodes { get; }

    private void Add(ReportLoad report)
    {
        foreach (var served in report.Served)
        {
            if (Find(served.TopicId, served.Partition) is { } partition)
            {
                partition.Traffic += served.Traffic;
            }
        }

        foreach (var replica in report.Largest)
        {
            if (Find(replica.TopicId, replica.Partition) is { } partition)
            {
                partition.DiskBytes = Math.Max(partition.DiskBytes, replica.Bytes);
                partition.ListedBy.Add(new NodeId(report.Node));
            }
        }
    }

    /// <returns>Null if the topic has been deleted.</returns>
    private PartitionLoad? Find(Guid topicId, int number)
    {
        if (!_partitions.TryGetValue((topicId, number), out var partition)
            && _image.Topic(topicId) is { } topic && topic.Partition(number) is { } image)
        {
            _partitions[(topicId, number)] = partition = new PartitionLoad(topic, image);
        }

        return partition;
    }

    private void Locate(PartitionLoad partition)
    {
        var image = partition.Image;
        partition.Replicas = [.. image.Replicas.Where(_nodes.ContainsKey).Select(node => _nodes[node])];
        foreach (var node in partition.Replicas)
        {
            node.Held.Add(partition);
            node.DiskBytes += partition.ListedBy.Contains(node.Id) || partition.DiskBytes > node.UnlistedBytesMax ? partition.DiskBytes : 0;
        }

        partition.Preferred = _nodes.GetValueOrDefault(_image.PreferredLeaderOf(image));
        partition.Leader = partition.Preferred is { CanLead: true } preferred && _image.IsInSync(image, preferred.Id)
            ? preferred
            : _nodes.GetValueOrDefault(image.Leader);
        partition.Leader?.Traffic += partition.Traffic;

        // Moving an internal partition would interrupt its coordinator.
        partition.IsMovable = image is { MayBeBalanced: true, OutOfSync: null } && !partition.Topic.IsInternal
            && _image.LeaderOf(image) != NodeId.None && partition.Replicas.Length == image.Replicas.Length;
    }
}

/// <summary>A node in <see cref="ClusterLoad"/>.</summary>
internal sealed class NodeLoad(NodeImage image, ReportLoad report)
{
    public NodeId Id => image.Id;

    public string? Rack => image.Rack;

    /// <summary>It is neither drained nor stopping.</summary>
    public bool IsInService => image.Status == NodeStatus.Online;

    public bool CanLead => IsInService && !report.HasDiskProblem;

    public bool MayReceive => CanLead && !report.HasBrokenLinks;

    /// <summary>The free bytes that balancing may use.</summary>
    public long RoomBytes => report.FreeBytes - report.Marks.Balance;

    /// <inheritdoc cref="ReportLoad.UnlistedBytesMax"/>
    public long UnlistedBytesMax { get; } = report.UnlistedBytesMax;

    /// <summary>The listed partitions of which it has a replica.</summary>
    public List<PartitionLoad> Held { get; } = [];

    public Traffic Traffic { get; set; } = report.OtherTraffic;

    public long DiskBytes { get; set; } = report.OtherDiskBytes;

    /// <summary>The planned reassignments from or to this node.</summary>
    public int Reassignments { get; set; }

    public long IncomingBytes { get; set; }
}

/// <summary>A partition that a report lists.</summary>
internal sealed class PartitionLoad(TopicImage topic, PartitionImage image)
{
    public TopicImage Topic => topic;

    public PartitionImage Image => image;

    public TopicPartition Name => new(topic.Name, image.Number);

    public Traffic Traffic { get; set; }

    public long DiskBytes { get; set; }

    /// <summary>The nodes that have reported its size.</summary>
    public List<NodeId> ListedBy { get; } = [];

    /// <summary>As before the plan.</summary>
    public NodeLoad[] Replicas { get; set; } = [];

    public NodeLoad? Preferred { get; set; }

    /// <summary>The node that its traffic counts for: the preferred leader, unless that cannot lead.</summary>
    public NodeLoad? Leader { get; set; }

    /// <summary>False also once the plan has a step for it.</summary>
    public bool IsMovable { get; set; }
}
