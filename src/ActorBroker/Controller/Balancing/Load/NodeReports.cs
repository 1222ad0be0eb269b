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

    /// <summary>Why the directories of new partitions would make a node purge its trash; null if they would not. A node that is below
    /// that mark already is no reason, or one full disk would keep a cluster of three from creating any topic.</summary>
    public string? WhyNoRoomForDirectories(int[][] replicas) => (
        from count in replicas.SelectMany(nodes => nodes).CountBy(node => node)
        let report = OfDisk(new NodeId(count.Key))?.Load
        let room = report?.FreeBytes - report?.Marks.Purge
        let bytes = count.Value * ReplicaSpace.OverheadBytes
        where room > 0 && room < bytes
        select $"the directories of {MessageFormat.Count(count.Value, "replica")} need {MessageFormat.Size(bytes)} on node {count.Key}, "
            + $"which has room for {MessageFormat.Size(room ?? 0)}. Free disk space there, or ask for fewer partitions.")
        .FirstOrDefault();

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
