using ActorBroker.Client;
using ActorBroker.Messages;

namespace ActorBroker.Administration;

/// <summary>A snapshot of the cluster's metrics. ActorBroker nodes report theirs in one response each; other brokers provide only
/// offsets.</summary>
/// <param name="Metrics">The metrics of the nodes that reported them.</param>
/// <param name="Unresponsive">The nodes that are not offline but did not respond, with the error.</param>
/// <param name="Ends">The known end offsets: of all partitions with a leader if there are no metrics, otherwise at least of those that
/// groups read.</param>
/// <param name="CommittedOffsets">One <c>PositionFigures</c> for each group and partition.</param>
/// <param name="Timestamp">The clock's timestamp when the metrics arrived.</param>
internal sealed record ClusterSample(
    ClusterState State,
    IReadOnlyDictionary<NodeId, NodeFigures> Metrics,
    IReadOnlyDictionary<NodeId, string> Unresponsive,
    IReadOnlyDictionary<TopicPartition, long> Ends,
    IReadOnlyList<PositionFigures> CommittedOffsets,
    IReadOnlyList<GroupSummary> Groups,
    long Timestamp)
{
    private const int GroupsAtOnce = 16;

    /// <summary>The consumer lag in records, or null if the partition's end offset is unknown.</summary>
    public long? LagOf(PositionFigures position) =>
        Ends.TryGetValue(position.Partition, out var end) ? Math.Max(0, end - position.Offset) : null;

    /// <summary>Nodes that are offline or do not respond. Without a quorum, the metadata marks no node as offline.</summary>
    public IEnumerable<NodeId> Absent =>
        State.Cluster.Nodes.Where(node => node.IsFenced || Unresponsive.ContainsKey(node.Id)).Select(node => node.Id);

    /// <summary>The partitions whose leader responds.</summary>
    public HashSet<TopicPartition> Reachable() => Reachable(State, Unresponsive);

    public static async Task<ClusterSample> ReadAsync(BrokerAdmin admin, CancellationToken ct)
    {
        var state = await ClusterState.ReadAsync(admin, allowPartial: true, ct);
        var timeout = TimeoutOf(admin);
        var responses = await Task.WhenAll(
            state.Cluster.Nodes.Where(node => !node.IsFenced).Select(node => FetchMetricsAsync(admin, node.Id, ct)));
        var timestamp = admin.Options.Clock.GetTimestamp();
        var metrics = responses.Where(each => each.Metrics is not null).ToDictionary(each => each.Node, each => each.Metrics!);
        var unresponsive = responses.Where(each => each.Error is not null).ToDictionary(each => each.Node, each => each.Error!);
        var groups = unresponsive.Count > 0 ? [] : await admin.ListGroupsAsync(timeout, ct).OrNullAsync() ?? [];
        IReadOnlyList<PositionFigures> positions = metrics.Count > 0
            ? [.. metrics.Values.SelectMany(node => node.Positions).DistinctBy(position => (position.GroupId, position.Partition))]
            : await CommittedOffsetsAsync(admin, groups, ct);

        var ends = EndsOf(metrics.Values);
        var unknown = Reachable(state, unresponsive);
        if (metrics.Count > 0) unknown.IntersectWith(positions.Select(position => position.Partition));
        unknown.ExceptWith(ends.Keys);
        if (unknown.Count > 0 && await admin.OffsetsAsync(unknown, OffsetSpec.Latest, timeout, ct).OrNullAsync() is { } found)
        {
            foreach (var (partition, end) in found) ends[partition] = end.Offset.Value;
        }

        return new ClusterSample(state, metrics, unresponsive, ends, positions, groups, timestamp);
    }

    /// <summary>The timeout per node, 5 s by default. It is short because the operator may be investigating an unresponsive node.</summary>
    public static TimeSpan TimeoutOf(BrokerAdmin admin) =>
        TimeSpan.FromSeconds(Math.Max(1, admin.Options.RequestTimeout.TotalSeconds / 6));

    private static HashSet<TopicPartition> Reachable(ClusterState state, IReadOnlyDictionary<NodeId, string> unresponsive) =>
    [
        .. state.Partitions.Where(each => each.Partition.Leader != NodeId.None && !unresponsive.ContainsKey(each.Partition.Leader))
            .Select(each => new TopicPartition(each.Topic.Name, each.Partition.Number)),
    ];

    private static Dictionary<TopicPartition, long> EndsOf(IEnumerable<NodeFigures> nodes)
    {
        Dictionary<TopicPartition, long> ends = [];
        foreach (var topic in nodes.SelectMany(node => node.Topics))
        {
            foreach (var replica in topic.Replicas.Where(replica => replica is { IsLeader: true, HighWatermark: >= 0 }))
            {
                ends[new TopicPartition(topic.Name, replica.Partition)] = replica.HighWatermark;
            }
        }

        return ends;
    }

    private static async Task<(NodeId Node, NodeFigures? Metrics, string? Error)> FetchMetricsAsync(
        BrokerAdmin admin, NodeId node, CancellationToken ct)
    {
        try
        {
            return (node, await admin.DescribeMetricsAsync(node, TimeoutOf(admin), ct), null);
        }
        catch (BrokerException failure)
        {
            return (node, null, failure is BrokerUnavailableException or BrokerTimeoutException ? failure.Message : null);
        }
    }

    private static async Task<List<PositionFigures>> CommittedOffsetsAsync(
        BrokerAdmin admin, IReadOnlyList<GroupSummary> groups, CancellationToken ct)
    {
        List<PositionFigures> positions = [];
        foreach (var chunk in groups.Chunk(GroupsAtOnce))
        {
            var found = await Task.WhenAll(
                chunk.Select(group => admin.GroupOffsetsAsync(group.GroupId, timeout: TimeoutOf(admin), ct: ct).OrNullAsync()));
            foreach (var (group, offsets) in chunk.Zip(found))
            {
                positions.AddRange(offsets?.Select(each => new PositionFigures(group.GroupId, each.Key, each.Value.Offset.Value)) ?? []);
            }
        }

        return positions;
    }
}
