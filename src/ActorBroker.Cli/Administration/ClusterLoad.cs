using ActorBroker.Client;
using ActorBroker.Messages;

namespace ActorBroker.Cli.Administration;

/// <summary>The cluster in numbers, at one moment. Nodes of ActorBroker tell theirs in one answer each; other brokers are asked for offsets, and tell no bytes.</summary>
/// <param name="Figures">Of the nodes that have told them.</param>
/// <param name="Silent">Nodes that are not offline and have not answered, with why.</param>
/// <param name="Ends">Of partitions, as far as known: of all that have a leader where there are no figures, else at least of those that groups read.</param>
/// <param name="Timestamp">Of the clock, when the numbers came.</param>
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

    /// <summary>Records that a group has not come to; null: the partition's end is not known.</summary>
    public long? LagOf(PositionFigures position) => Ends.TryGetValue(position.Partition, out var end) ? Math.Max(0, end - position.Offset) : null;

    /// <summary>Nodes that the cluster misses, or that do not answer: without a majority nobody misses any.</summary>
    public IEnumerable<NodeId> Absent => State.Cluster.Nodes.Where(node => node.IsFenced || Silent.ContainsKey(node.Id)).Select(node => node.Id);

    /// <summary>Partitions whose leader can be asked.</summary>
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

    /// <summary>For one node, 5 s as a rule: who looks may do so because a node does not answer.</summary>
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
            return (node, await admin.DescribeFiguresAsync(node, PatienceOf(admin), ct), null);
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
