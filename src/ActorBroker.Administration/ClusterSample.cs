using ActorBroker.Client;
using ActorBroker.Messages;

namespace ActorBroker.Administration;

/// <summary>A snapshot of the cluster's metrics. ActorBroker nodes report theirs in one response each; other brokers provide only
/// offsets.</summary>
/// <param name="Metrics">The metrics of the nodes that reported them.</param>
/// <param name="Unresponsive">The nodes that are not offline but did not respond, with the error.</param>
/// <param name="Ends">The known end offsets: of all partitions with a leader if there are no metrics, otherwise at least of the topics
/// that groups read.</param>
/// <param name="CommittedOffsets">One <c>CommittedOffsetMetrics</c> for each group and partition.</param>
/// <param name="Timestamp">The clock's timestamp when the metrics arrived.</param>
internal sealed record ClusterSample(
    ClusterState State,
    IReadOnlyDictionary<NodeId, NodeMetrics> Metrics,
    IReadOnlyDictionary<NodeId, string> Unresponsive,
    IReadOnlyDictionary<TopicPartition, long> Ends,
    IReadOnlyList<CommittedOffsetMetrics> CommittedOffsets,
    IReadOnlyList<GroupSummary> Groups,
    long Timestamp)
{
    private const int GroupsAtOnce = 16;

    /// <summary>The known log start offsets: at least of the partitions in which a group has unread records.</summary>
    public IReadOnlyDictionary<TopicPartition, long> Starts { get; init; } = new Dictionary<TopicPartition, long>();

    /// <summary>The consumer lag in records, or null if the partition's end offset is unknown.</summary>
    public long? LagOf(CommittedOffsetMetrics position) => ProgressOf(position.Partition, position.Offset).Lag;

    /// <summary>Each group's progress in the topics in which it has a commit.</summary>
    public ILookup<(string Group, string Topic), PartitionProgress> Progress()
    {
        var partitionCounts = State.Topics.ToDictionary(topic => topic.Name, topic => topic.Partitions.Length);
        var shareGroups = Groups.Where(group => group.ProtocolType == ShareGroupAdmin.ProtocolType).Select(group => group.GroupId)
            .ToHashSet();
        return CommittedOffsets.GroupBy(each => each.GroupId)
            .SelectMany(OfGroup, (group, progress) => (Group: group.Key, Progress: progress))
            .ToLookup(each => (each.Group, each.Progress.Partition.Topic), each => each.Progress);

        IEnumerable<PartitionProgress> OfGroup(IGrouping<string, CommittedOffsetMetrics> group)
        {
            var committed = group.ToDictionary(each => each.Partition, long? (each) => each.Offset);

            // A share group begins at the end of a partition by default, and stores its start before it reads.
            var partitions = shareGroups.Contains(group.Key)
                ? committed.Keys
                : PartitionProgress.WithWholeTopics(committed.Keys, partitionCounts.GetValueOrDefault);
            return partitions.Select(partition => ProgressOf(partition, committed.GetValueOrDefault(partition)));
        }
    }

    /// <summary>Nodes that are offline or do not respond. Without a quorum, the metadata marks no node as offline.</summary>
    public IEnumerable<NodeId> Absent =>
        State.Cluster.Nodes.Where(node => node.IsFenced || Unresponsive.ContainsKey(node.Id)).Select(node => node.Id);

    /// <summary>The partitions whose leader responds.</summary>
    public HashSet<TopicPartition> Reachable() =>
    [
        .. State.Partitions.Where(each => each.Partition.Leader != NodeId.None && !Unresponsive.ContainsKey(each.Partition.Leader))
            .Select(each => new TopicPartition(each.Topic.Name, each.Partition.Number)),
    ];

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
        IReadOnlyList<CommittedOffsetMetrics> positions = metrics.Count > 0
            ? [.. metrics.Values.SelectMany(node => node.Positions).DistinctBy(position => (position.GroupId, position.Partition))]
            : await CommittedOffsetsAsync(admin, groups, ct);

        Dictionary<TopicPartition, long> starts = [], ends = [];
        foreach (var (partition, leader) in PartitionProgress.LeadersOf(metrics.Values))
        {
            ends[partition] = leader.HighWatermark;
            if (leader.LogStart is { } start) starts[partition] = start;
        }

        var sample = new ClusterSample(state, metrics, unresponsive, ends, positions, groups, timestamp) { Starts = starts };
        var (reachable, readTopics) = (sample.Reachable(), positions.Select(position => position.Partition.Topic).ToHashSet());
        await AddMissingAsync(ends, reachable.Where(each => metrics.Count == 0 || readTopics.Contains(each.Topic)), OffsetSpec.Latest);
        var unfinished = sample.Progress().SelectMany(topic => topic).Where(each => each.Unread != 0).Select(each => each.Partition);
        await AddMissingAsync(starts, unfinished.Intersect(reachable), OffsetSpec.Earliest);
        return sample;

        async Task AddMissingAsync(Dictionary<TopicPartition, long> known, IEnumerable<TopicPartition> wanted, OffsetSpec spec)
        {
            TopicPartition[] missing = [.. wanted.Except(known.Keys)];
            if (missing.Length > 0 && await admin.OffsetsAsync(missing, spec, timeout, ct).OrNullAsync() is { } found)
            {
                foreach (var (partition, each) in found) known[partition] = each.Offset.Value;
            }
        }
    }

    /// <summary>The timeout per node, 5 s by default. It is short because the operator may be investigating an unresponsive node.</summary>
    public static TimeSpan TimeoutOf(BrokerAdmin admin) =>
        TimeSpan.FromSeconds(Math.Max(1, admin.Options.RequestTimeout.TotalSeconds / 6));

    private PartitionProgress ProgressOf(TopicPartition partition, long? committed) => new(
        partition, committed, Starts.TryGetValue(partition, out var start) ? start : null,
        Ends.TryGetValue(partition, out var end) ? end : null);

    private static async Task<(NodeId Node, NodeMetrics? Metrics, string? Error)> FetchMetricsAsync(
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

    private static async Task<List<CommittedOffsetMetrics>> CommittedOffsetsAsync(
        BrokerAdmin admin, IReadOnlyList<GroupSummary> groups, CancellationToken ct)
    {
        List<CommittedOffsetMetrics> positions = [];
        foreach (var chunk in groups.Chunk(GroupsAtOnce))
        {
            var found = await Task.WhenAll(
                chunk.Select(group => admin.GroupOffsetsAsync(group.GroupId, timeout: TimeoutOf(admin), ct: ct).OrNullAsync()));
            foreach (var (group, offsets) in chunk.Zip(found))
            {
                positions.AddRange(
                    offsets?.Select(each => new CommittedOffsetMetrics(group.GroupId, each.Key, each.Value.Offset.Value)) ?? []);
            }
        }

        return positions;
    }
}
