using ActorBroker.Kafka.Messages;
using ActorBroker.Messages;

namespace ActorBroker.Client;

/// <summary>Node metrics for <see cref="BrokerAdmin"/>. In the names of fields, "positions" are committed offsets.</summary>
internal static class MetricsAdmin
{
    /// <summary>The start of the year 10000, which <see cref="DateTimeOffset"/> cannot hold.</summary>
    private const long TimeMaxMs = 253_402_300_800_000;

    /// <summary>Returns a node's current metrics, without restarting the actors of partitions that were passivated for being idle. Requires
    /// Describe on the cluster, and covers the topics and groups that the client may describe.</summary>
    /// <returns>Null if the broker does not support this ActorBroker extension.</returns>
    public static async Task<NodeMetrics?> DescribeMetricsAsync(
        this BrokerAdmin admin, NodeId node, TimeSpan? timeout = null, CancellationToken ct = default)
    {
        var response = await admin.AskNodeAsync<DescribeNodeMetricsResponse>(
            node, $"Could not get the metrics of node {node}", new DescribeNodeMetricsRequest(), timeout, ct).ConfigureAwait(false);
        return response.Metrics is { } metrics ? MetricsOf(metrics) : null;
    }

    private static NodeMetrics MetricsOf(DescribeClusterResponse.MetricsData metrics) => new(
        metrics.DiskBytes < 0 ? null : new DiskMetrics(metrics.DiskBytes, metrics.DiskFreeBytes, metrics.IsDiskFull),
        metrics.Connections,
        [.. metrics.Topics.Select(
            topic => new TopicMetrics(topic.Name, topic.RecordsIn, topic.BytesIn, topic.RecordsOut, topic.BytesOut, ReplicasOf(topic)))],
        [.. metrics.Positions.Select(each =>
            new CommittedOffsetMetrics(each.GroupId, new TopicPartition(each.Topic, each.PartitionIndex), each.CommittedOffset))])
    {
        ObjectStoreProblem = metrics.ObjectStoreProblem,
        ClockProblem = metrics.ClockProblem,
        SlowDisk = metrics.SlowDisk,
        Notices = [.. metrics.Notices.Select(notice => (notice.Kind, notice.Subject, notice.Text))],
        Alarms = metrics.Alarms,
        DamageFound = metrics.DamageFound,
        DamageRepaired = metrics.DamageRepaired,
        RepairedBeforeCleanScrub = metrics.RepairedBeforeCleanScrub,
        LastScrub = metrics.LastScrubMs is > 0 and < TimeMaxMs ? DateTimeOffset.FromUnixTimeMilliseconds(metrics.LastScrubMs) : null,
        BrokenLinks = [.. metrics.BrokenLinks.Select(link => new BrokenLinkMetrics
        {
            Node = new NodeId(link.BrokerId),
            IsAkkaPort = link.IsAkkaPort,
            Address = link.Address,
            Relay = link.RelayId < 0 ? null : new NodeId(link.RelayId),
        })],
    };

    private static ReplicaMetrics[] ReplicasOf(DescribeClusterResponse.TopicData topic) =>
        [.. topic.Replicas.Select(ReplicaOf)];

    private static ReplicaMetrics ReplicaOf(DescribeClusterResponse.ReplicaData replica) =>
        new(replica.PartitionIndex, replica.IsLeader, replica.IsFenced, replica.HighWatermark, replica.Bytes, replica.Waiting)
        {
            RemoteBytes = replica.RemoteBytes,
            UploadPendingBytes = replica.UploadPendingBytes,
            UploadLag = TimeSpan.FromMilliseconds(Math.Clamp(replica.UploadLagMs, 0, long.MaxValue / TimeSpan.TicksPerSecond)),
            LostObject = replica.LostObject,
            Damage = replica.Damage,
            DamagedRanges = replica.DamagedRanges,
            Damaged = (replica.DamagedFrom, replica.DamagedEnd),
            HasOpenTransaction = replica.HasOpenTransaction,
            LogStart = replica.LogStartOffset < 0 ? null : replica.LogStartOffset,
        };
}
