using ActorBroker.Client;
using ActorBroker.Messages;

namespace ActorBroker.Cli.Administration;

/// <summary>A snapshot of the cluster's metrics. ActorBroker nodes report theirs in one response each; other brokers provide only offsets.</summary>
/// <param name="Figures">The metrics of the nodes that reported them.</param>
/// <param name="Silent">The nodes that are not offline but did not respond, with the error.</param>
/// <param name="Ends">The known end offsets: of all partitions with a leader if there are no metrics, otherwise at least of those that groups read.</param>
/// <param name="Timestamp">The clock's timestamp when the metrics arrived.</param>
internal sealed record ClusterLoad(
    ClusterState State,
    IReadOnlyDictionary<NodeId, NodeFigures> Figures,
    IReadOnlyDictionary<NodeId, string> Silent,
    IReadOnlyDictionary<TopicPartition, long> Ends,
    IReadOnlyList<PositionFigures> Positions,
    IReadOnlyList<GroupSummary> Groups,
    long Timestamp)
{
    private const int GroupsAtOnce = 16;

    /// <summary>The consumer lag in records, or null if the partition's end offset is unknown.</summary>
    public long? LagOf(PositionFigures position) => Ends.TryGetValue(position.Partition, out var end) ? Math.Max(0, end - position.Offset) : null;

    /// <summary>Nodes that are offline or do not respond. Without a quorum, the metadata marks no node as offline.</summary>
    public IEnumerable<NodeId> Absent => State.Cluster.Nodes.Where(node => node.IsFenced || Silent.ContainsKey(node.Id)).Select(node => node.Id);

    /// <summary>The partitions whose leader responds.</summary>
    public HashSet<TopicPartition> Reachable() => Reachable(State, Silent);

    public static async Task<ClusterLoad> ReadAsync(BrokerAdmin admin, CancellationToken ct)
    {
        var state = await ClusterState.ReadAsync(admin, isPartEnough: true, ct);
        var patience = PatienceOf(admin);
        var answers = await Task.WhenAll(state.Cluster.Nodes.Where(node => !node.IsFenced).Select(node => AskAsync(admin, node.Id, ct)));
        var timestamp = admin.Options.Clock.GetTimestamp();
        var figures = answers.Where(each => each.Figures is not null).ToDictionary(each => each.Node, each => each.Figures!);
        var silent = answers.Where(each => each.Silence is not null).ToDictionary(each => each.Node, each => each.Silence!);
        var groups = silent.Count > 0 ? [] : await admin.ListGroupsAsync(patience, ct).OrNothingAsync() ?? [];
        IReadOnlyList<PositionFigures> positions = figures.Count > 0
            ? [.. figures.Values.SelectMany(node => node.Positions).DistinctBy(position => (position.GroupId, position.Partition))]
            : await PositionsAsync(admin, groups, ct);

        var ends = EndsOf(figures.Values);
        var unknown = Reachable(state, silent);
        if (figures.Count > 0) unknown.IntersectWith(positions.Select(position => position.Partition));
        unknown.ExceptWith(ends.Keys);
        if (unknown.Count > 0 && await admin.OffsetsAsync(unknown, OffsetSpec.Latest, patience, ct).OrNothingAsync() is { } found)
        {
            foreach (var (partition, end) in found) ends[partition] = end.Offset.Value;
        }

        return new ClusterLoad(state, figures, silent, ends, positions, groups, timestamp);
    }

    /// <summary>The timeout per node, 5 s by default. It is short because the operator may be investigating an unresponsive node.</summary>
    private static TimeSpan PatienceOf(BrokerAdmin admin) => TimeSpan.FromSeconds(Math.Max(1, admin.Options.RequestTimeout.TotalSeconds / 6));

    private static HashSet<TopicPartition> Reachable(ClusterState state, IReadOnlyDictionary<NodeId, string> silent) =>
    [
        .. state.Partitions.Where(each => each.Partition.Leader != NodeId.None && !silent.ContainsKey(each.Partition.Leader))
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

    private static async Task<(NodeId Node, NodeFigures? Figures, string? Silence)> AskAsync(BrokerAdmin admin, NodeId node, CancellationToken ct)
    {
        try
        {
            return (node, await admin.DescribeMetricsAsync(node, PatienceOf(admin), ct), null);
        }
        catch (BrokerException failure)
        {
            return (node, null, failure is BrokerUnavailableException or BrokerTimeoutException ? failure.Message : null);
        }
    }

    private static async Task<List<PositionFigures>> PositionsAsync(BrokerAdmin admin, IReadOnlyList<GroupSummary> groups, CancellationToken ct)
    {
        List<PositionFigures> positions = [];
        foreach (var some in groups.Chunk(GroupsAtOnce))
        {
            var found = await Task.WhenAll(some.Select(group => admin.GroupOffsetsAsync(group.GroupId, timeout: PatienceOf(admin), ct: ct).OrNothingAsync()));
            foreach (var (group, offsets) in some.Zip(found))
            {
                positions.AddRange(offsets?.Select(each => new PositionFigures(group.GroupId, each.Key, each.Value.Offset.Value)) ?? []);
            }
        }

        return positions;
    }
}
