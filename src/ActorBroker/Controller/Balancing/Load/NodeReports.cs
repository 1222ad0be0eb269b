using ActorBroker.Cluster;
using ActorBroker.Messages;

namespace ActorBroker.Controller.Balancing.Load;

/// <summary>The latest report of each node, on the metadata leader.</summary>
/// <remarks>Owner: <see cref="ReassignmentManager"/>, for one term, so a new leader starts without reports.</remarks>
internal sealed class NodeReports(IMetadataLeader leadership)
{
    private readonly Dictionary<NodeId, NodeReport> _latest = [];
    private readonly TimeSpan _since = leadership.Now;

    /// <summary>Every running controller has had time to report. A node whose controller has stopped never does.</summary>
    public bool AreOverdue => leadership.Now - _since > leadership.Settings.Cluster.Load.ReportAgeMax;

    public void Add(ReportLoad report)
    {
        var node = new NodeId(report.Node);
        var earlier = Of(node);
        var copiedAt = earlier is null || earlier.Load.CopiedBytes != report.CopiedBytes ? leadership.Now : earlier.CopiedAt;
        _latest[node] = new NodeReport(report, leadership.Now, ProcessOf(node), report.CopiedBytes == 0 ? TimeSpan.Zero : copiedAt);
    }

    public NodeReport? Of(NodeId node) => _latest.GetValueOrDefault(node);

    /// <summary>Null unless the node's current process has reported, because it may have started with another disk.</summary>
    public NodeReport? OfDisk(NodeId node) => Of(node) is { } report && report.Process == ProcessOf(node) ? report : null;

    /// <summary>At least the records of the partition's largest replica; null if none of its nodes has reported.</summary>
    public long? RecordBytesOf(Guid topicId, PartitionImage partition) =>
        partition.Replicas.Max(node => Of(node)?.BytesMaxOf(topicId, partition.Number));

    private int ProcessOf(NodeId node) => leadership.ProposedState.Image.Nodes.GetValueOrDefault(node)?.Process ?? 0;
}

/// <param name="CopiedAt">When the node was last seen to receive records of a new replica.</param>
internal sealed record NodeReport(ReportLoad Load, TimeSpan At, int Process, TimeSpan CopiedAt)
{
    private readonly long _unlistedBytesMax = Load.UnlistedBytesMax;

    /// <summary>The replicas that the node has gained since, which its free space may not show.</summary>
    public long ArrivedBytes { get; set; }

    private Dictionary<(Guid, int), long> Sizes => field ??= Load.Largest.DistinctBy(each => (each.TopicId, each.Partition))
        .ToDictionary(each => (each.TopicId, each.Partition), each => each.Bytes);

    public long BytesMinOf(Guid topicId, int partition) => Sizes.GetValueOrDefault((topicId, partition));

    public long BytesMaxOf(Guid topicId, int partition) => Sizes.GetValueOrDefault((topicId, partition), _unlistedBytesMax);
}
