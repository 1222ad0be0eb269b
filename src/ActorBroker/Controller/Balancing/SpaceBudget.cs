using ActorBroker.Cluster;
using ActorBroker.Controller.Balancing.Load;
using ActorBroker.Messages;
using ActorBroker.Storage;

namespace ActorBroker.Controller.Balancing;

/// <summary>The disk space that one plan may give to new replicas: what the nodes have reported, less the copies that are under way.
/// </summary>
/// <remarks>Reports are seconds old, so a target also guards itself: see <see cref="DiskSpace.TryTakeForCopy"/>.</remarks>
internal sealed class SpaceBudget(NodeReports reports)
{
    /// <summary>Indexes are not reported, and count as one part in this many of the records.</summary>
    private const int IndexShare = 32;

    private readonly Dictionary<NodeId, long> _taken = [];

    /// <summary>The replicas that have to be copied, and fit on none of the nodes that could take them.</summary>
    public List<SpaceWait> Waits { get; } = [];

    /// <summary>Something was refused for lack of room or of a report, so a later report may allow more.</summary>
    public bool HasRefused { get; private set; }

    /// <summary>The space that a new replica of the partition takes, as far as that is known.</summary>
    public long BytesOf(Guid topicId, PartitionImage partition)
    {
        var records = reports.RecordBytesOf(topicId, partition) ?? 0;
        return ReplicaSpace.Of(records + (records / IndexShare));
    }

    public void Take(Guid topicId, PartitionImage partition, NodeId node) =>
        _taken[node] = _taken.GetValueOrDefault(node) + MissingBytes(topicId, partition, node);

    /// <summary>Whether a copy that only balances may go to the node.</summary>
    public bool FitsToBalance(Guid topicId, PartitionImage partition, NodeId node)
    {
        var fits = IsInformed(topicId, partition, node)
            && MissingBytes(topicId, partition, node) <= RoomOn(node, static marks => marks.Balance);
        HasRefused |= !fits;
        return fits;
    }

    /// <summary>The candidates that have room for a replica that has to be copied.</summary>
    /// <param name="copies">The result is empty unless this many have room, or all.</param>
    /// <param name="reserved">Bytes that each has to keep for other replicas.</param>
    public NodeId[] WithRoom(Guid topicId, PartitionImage partition, NodeId[] candidates, int copies = 1, long reserved = 0)
    {
        var roomy = Array.FindAll(candidates, node => IsInformed(topicId, partition, node) && Fits(topicId, partition, node, reserved));
        if (roomy.Length >= Math.Min(copies, candidates.Length)) return roomy;
        HasRefused = true;
        if (FindWait(topicId, partition, candidates, copies, reserved) is { } wait) Waits.Add(wait);
        return [];
    }

    /// <summary>Why <see cref="WithRoom"/> finds too few nodes; null if it does not, or if further reports may change that.</summary>
    public SpaceWait? FindWait(Guid topicId, PartitionImage partition, NodeId[] candidates, int copies = 1, long reserved = 0)
    {
        var full = Array.FindAll(candidates, node => IsInformed(topicId, partition, node) && !Fits(topicId, partition, node, reserved));
        if (candidates.Length - full.Length >= Math.Min(copies, candidates.Length)) return null;
        var closest = full.MaxBy(RoomToStartOn);
        return new SpaceWait(BytesOf(topicId, partition), closest, Math.Max(0, RoomToStartOn(closest) - reserved));
    }

    private bool Fits(Guid topicId, PartitionImage partition, NodeId node, long reserved) =>
        MissingBytes(topicId, partition, node) + reserved <= RoomToStartOn(node);

    private long MissingBytes(Guid topicId, PartitionImage partition, NodeId node) =>
        Math.Max(0, BytesOf(topicId, partition) - (reports.OfDisk(node)?.BytesMinOf(topicId, partition.Number) ?? 0));

    private long RoomToStartOn(NodeId node) => RoomOn(node, static marks => marks.Start);

    private long RoomOn(NodeId node, Func<DiskMarks, long> markOf) => reports.OfDisk(node) is { Load.IsShortForCopies: false } report
        ? report.Load.FreeBytes - markOf(report.Load.Marks) - report.ArrivedBytes - _taken.GetValueOrDefault(node)
        : 0;

    /// <summary>A source that never reports must not prevent its own drain, so its replicas then count as empty.</summary>
    private bool IsInformed(Guid topicId, PartitionImage partition, NodeId node) =>
        reports.OfDisk(node) is not null && (reports.AreOverdue || reports.RecordBytesOf(topicId, partition) is not null);
}
