using ActorBroker.Client.Wire;
using ActorBroker.Kafka.Messages;
using ActorBroker.Messages;

namespace ActorBroker.Client;

/// <summary>Node metrics for <see cref="BrokerAdmin"/>.</summary>
public static class FiguresAdmin
{
    /// <summary>Returns a node's current metrics without activating partitions. Requires Describe on the cluster, and covers the topics and
    /// groups that the client may describe.</summary>
    /// <returns>Null if the broker does not support this ActorBroker extension.</returns>
    public static Task<NodeFigures?> DescribeFiguresAsync(this BrokerAdmin admin, NodeId node, TimeSpan? timeout = null, CancellationToken ct = default)
    {
        var failure = $"Could not get the metrics of node {node}";
        return admin.Brokers.TryAsync(failure, async end =>
        {
            await admin.Brokers.MetadataAsync([], end).ConfigureAwait(false);
            var broker = await admin.Brokers.ToNodeAsync(node, end).ConfigureAwait(false);
            var response = await admin.Brokers.AskAsync<DescribeClusterResponse>(broker, new DescribeClusterRequest { IncludeFigures = true }, end).ConfigureAwait(false);
            Refusal.ThrowIf(response.ErrorCode, failure, response.ErrorMessage);
            return response.Figures is { } figures ? FiguresOf(figures) : null;
        }, timeout, ct);
    }

    private static NodeFigures FiguresOf(DescribeClusterResponse.FiguresData figures) => new(
        figures.DiskBytes < 0 ? null : new DiskFigures(figures.DiskBytes, figures.DiskFreeBytes, figures.IsDiskFull),
        figures.Connections,
        [.. figures.Topics.Select(topic => new TopicFigures(topic.Name, topic.RecordsIn, topic.BytesIn, topic.RecordsOut, topic.BytesOut, ReplicasOf(topic)))],
        [.. figures.Positions.Select(each =>
            new PositionFigures(each.GroupId, new TopicPartition(each.Topic, each.PartitionIndex), each.CommittedOffset))])
    {
        ObjectStoreProblem = figures.ObjectStoreProblem,
        ClockProblem = figures.ClockProblem,
    };

    private static ReplicaFigures[] ReplicasOf(DescribeClusterResponse.TopicData topic) =>
        [.. topic.Replicas.Select(ReplicaOf)];

    private static ReplicaFigures ReplicaOf(DescribeClusterResponse.ReplicaData replica) =>
        new(replica.PartitionIndex, replica.IsLeader, replica.IsFenced, replica.HighWatermark, replica.Bytes, replica.Waiting)
        {
            RemoteBytes = replica.RemoteBytes,
            UploadPendingBytes = replica.UploadPendingBytes,
            UploadLag = TimeSpan.FromMilliseconds(Math.Clamp(replica.UploadLagMs, 0, long.MaxValue / TimeSpan.TicksPerSecond)),
            LostObject = replica.LostObject,
        };
}

/// <summary>A snapshot of one node's metrics.</summary>
/// <param name="Disk">The disk of the data directory; null if it cannot be measured.</param>
/// <param name="Connections">Open connections, from clients and other nodes.</param>
/// <param name="Topics">The topics that have replicas on this node.</param>
/// <param name="Positions">Committed offsets of the groups that it coordinates.</param>
public sealed record NodeFigures(
    DiskFigures? Disk, int Connections, IReadOnlyList<TopicFigures> Topics, IReadOnlyList<PositionFigures> Positions)
{
    /// <summary>Why the node's uploads or snapshots fail; null while they succeed.</summary>
    public string? ObjectStoreProblem { get; init; }

    /// <summary>Why the node doubts its clock, such as skew or a jump; null while it trusts it.</summary>
    public string? ClockProblem { get; init; }
}

/// <param name="IsFull">Whether free space is so low that produce requests are rejected.</param>
public sealed record DiskFigures(long Bytes, long FreeBytes, bool IsFull);

/// <summary>A topic's traffic counters on one node, since that node started.</summary>
public sealed record TopicFigures(string Name, long RecordsIn, long BytesIn, long RecordsOut, long BytesOut, IReadOnlyList<ReplicaFigures> Replicas);

/// <param name="IsFenced">Whether the replica failed after a storage error.</param>
/// <param name="HighWatermark">The high watermark as this replica knows it; −1 if unknown.</param>
/// <param name="Bytes">The size of its segments.</param>
/// <param name="Waiting">Delayed and retry records that are not due yet.</param>
public readonly record struct ReplicaFigures(int Partition, bool IsLeader, bool IsFenced, long HighWatermark, long Bytes, long Waiting = 0)
{
    /// <summary>The partition's size in the object store. Valid on its leader.</summary>
    public long RemoteBytes { get; init; }

    /// <summary>Bytes of a tiered partition that are not uploaded yet; 0 on a follower.</summary>
    public long UploadPendingBytes { get; init; }

    /// <summary>How long the oldest upload that is due has waited; zero on a follower.</summary>
    public TimeSpan UploadLag { get; init; }

    /// <summary>Describes a missing or damaged object that a reader has hit; null if there is none, and on a follower.</summary>
    public string? LostObject { get; init; }
}

/// <param name="Offset">The committed offset: that of the next record to read.</param>
public readonly record struct PositionFigures(string GroupId, TopicPartition Partition, long Offset);
