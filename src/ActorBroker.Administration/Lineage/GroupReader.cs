using ActorBroker.Client;
using ActorBroker.Messages;
using ActorBroker.Messages.Delivery;

namespace ActorBroker.Administration.Lineage;

/// <summary>Reads the groups of the lineage map: their members, topics and lags.</summary>
internal sealed class GroupReader(LineageReader reader, IReadOnlyList<TopicDescription> topics, IReadOnlyList<NodeFacts> nodes)
{
    private const string Incomplete = "Some groups could not be read: they, their topics or their lags may be missing.";
    private const string Empty = "Empty", Dead = "Dead";

    private readonly BrokerAdmin _admin = reader.Admin;

    public async Task<IReadOnlyList<GroupFacts>> ReadAsync()
    {
        var published = nodes.SelectMany(node => node.Metrics?.Positions ?? []).ToLookup(each => each.GroupId);
        var listed = await ListAsync(published.Select(group => group.Key));
        var described = await reader.TryEachAsync(listed, DescribeAsync, Incomplete);
        var groups = listed.Zip(
            described,
            (summary, group) => group ?? new GroupDescription(summary.GroupId, summary.State, summary.ProtocolType, "", []))
            .Where(group => group.State != Dead).ToList();
        var offsets = await reader.TryEachAsync(groups, (group, ct) => OffsetsAsync(group, published[group.GroupId], ct), Incomplete);
        var progress = await ProgressAsync(groups, offsets);
        var deadLetters = await reader.TryEachAsync(groups, DeadLetterTopicAsync, Incomplete);
        var names = topics.Select(topic => topic.Name).ToHashSet();
        var topologies = await reader.TryEachAsync(
            groups,
            async (group, ct) => TopologyReader.IsTopology(group.GroupId, names.Contains)
                ? await TopologyReader.ReadAsync(await reader.ClientAsync(), group.GroupId, ct)
                : null,
            "Some topologies could not be read: the topics that they write may be missing.");
        return [.. groups.Select((group, i) => FactsOf(group, offsets[i] ?? [], progress[i]) with
        {
            DeadLetterTopic = deadLetters[i],
            Topology = topologies[i],
        })];
    }

    private static GroupFacts FactsOf(
        GroupDescription group, GroupOffset[] offsets, Dictionary<TopicPartition, PartitionProgress> progress)
    {
        (string ClientId, string Topic)[] members =
        [
            .. group.Members.SelectMany(
                member => member.Topics.Union(member.Partitions.Select(partition => partition.Topic)),
                (member, topic) => (member.ClientId, topic)).Distinct(),
        ];
        var lags = offsets.GroupBy(each => each.Partition.Topic)
            .ToDictionary(topic => topic.Key, topic => topic.Aggregate((long?)0, (sum, each) => sum + LagOf(each)));
        foreach (var (_, topic) in members) lags.TryAdd(topic, null);
        var isShare = group.ProtocolType == ShareGroupAdmin.ProtocolType;
        return new(group.GroupId, isShare, group.State.Length == 0 ? null : group.State, lags)
        {
            Members = members,
            Unread = isShare
                ? lags
                : progress.Values.GroupBy(each => each.Partition.Topic).ToDictionary(topic => topic.Key, PartitionProgress.UnreadOf),
        };

        long? LagOf(GroupOffset offset) => offset.Lag ?? progress.GetValueOrDefault(offset.Partition).Lag;
    }

    /// <summary>For each group, its progress in every partition of its topics; none if its offsets could not be read.</summary>
    private async Task<Dictionary<TopicPartition, PartitionProgress>[]> ProgressAsync(
        List<GroupDescription> groups, IReadOnlyList<GroupOffset[]?> offsets)
    {
        var partitionCounts = topics.ToDictionary(topic => topic.Name, topic => topic.Partitions.Length);
        var counted = groups.Zip(offsets, CommittedOf).ToArray();
        var wanted = counted.SelectMany(group => group.Keys).ToHashSet();
        var ends = await LogOffsetsAsync(wanted, OffsetSpec.Latest, leader => leader.HighWatermark);
        var starts = await LogOffsetsAsync(wanted, OffsetSpec.Earliest, leader => leader.LogStart);
        return Array.ConvertAll(counted, group => group.ToDictionary(
            each => each.Key,
            each => new PartitionProgress(each.Key, each.Value, starts.GetValueOrDefault(each.Key), ends.GetValueOrDefault(each.Key))));

        Dictionary<TopicPartition, long?> CommittedOf(GroupDescription group, GroupOffset[]? known)
        {
            if (known is null) return [];
            var committed = known.ToDictionary(each => each.Partition, long? (each) => each.Offset);
            var read = committed.Keys.Concat(group.Members.SelectMany(member => member.Partitions));
            return PartitionProgress.WithWholeTopics(read, partitionCounts.GetValueOrDefault)
                .ToDictionary(partition => partition, committed.GetValueOrDefault);
        }
    }

    /// <summary>A listing needs every node. Without one, the groups that the other nodes have reported remain.</summary>
    private async Task<List<GroupSummary>> ListAsync(IEnumerable<string> published)
    {
        var listed = nodes.Any(node => node is { IsOnline: true, IsResponsive: false })
            ? null
            : await reader.TryAsync(ct => _admin.ListGroupsAsync(ct: ct), Incomplete);
        if (listed is null) reader.Warn(Incomplete);
        var active = nodes.SelectMany(node => node.Clients?.Entries ?? []).Where(entry => entry.Role == (sbyte)ClientRole.Group);
        var known = listed ?? published.Union(active.Select(entry => entry.Owner ?? "")).Select(id => new GroupSummary(id, "", ""));
        return [.. known.Where(group => !group.GroupId.StartsWith(InternalNames.ConnectPrefix, StringComparison.Ordinal))];
    }

    /// <summary>The group with the empty ID has offsets, but cannot be described.</summary>
    private async Task<GroupDescription?> DescribeAsync(GroupSummary group, CancellationToken ct) =>
        group.State == Empty || group.GroupId.Length == 0 ? null : await _admin.DescribeGroupAsync(group.GroupId, ct: ct);

    /// <summary>A node publishes no offsets of a coordinator that it has yet to load, and none to a caller that may not describe the
    /// cluster.</summary>
    private async Task<GroupOffset[]> OffsetsAsync(
        GroupDescription group, IEnumerable<CommittedOffsetMetrics> published, CancellationToken ct)
    {
        if (published.Any())
        {
            return [.. published.DistinctBy(each => each.Partition).Select(each => new GroupOffset(each.Partition, each.Offset))];
        }

        return group.ProtocolType == ShareGroupAdmin.ProtocolType
            ? [.. (await _admin.ShareGroupOffsetsAsync(group.GroupId, ct: ct))
                .Select(each => new GroupOffset(each.Key, each.Value.Start.Value, each.Value.Lag))]
            : [.. (await _admin.GroupOffsetsAsync(group.GroupId, ct: ct))
                .Select(each => new GroupOffset(each.Key, each.Value.Offset.Value))];
    }

    /// <summary>Prefers the nodes' metrics, because a request for offsets activates idle partitions.</summary>
    private async Task<Dictionary<TopicPartition, long?>> LogOffsetsAsync(
        HashSet<TopicPartition> wanted, OffsetSpec spec, Func<ReplicaMetrics, long?> reportedBy)
    {
        Dictionary<TopicPartition, long?> known = [];
        foreach (var (partition, leader) in PartitionProgress.LeadersOf(nodes.Select(node => node.Metrics).OfType<NodeMetrics>()))
        {
            if (reportedBy(leader) is { } offset) known[partition] = offset;
        }

        var responsive = nodes.Where(node => node.IsResponsive).Select(node => node.Id).ToHashSet();
        TopicPartition[] unknown =
        [
            .. from topic in topics
               from partition in topic.Partitions
               let name = new TopicPartition(topic.Name, partition.Number)
               where wanted.Contains(name) && !known.ContainsKey(name) && responsive.Contains(partition.Leader)
               select name,
        ];
        if (unknown.Length > 0
            && await reader.TryAsync(ct => _admin.OffsetsAsync(unknown, spec, ct: ct), Incomplete) is { } found)
        {
            foreach (var (partition, each) in found) known[partition] = each.Offset.Value;
        }

        return known;
    }

    private async Task<string?> DeadLetterTopicAsync(GroupDescription group, CancellationToken ct) =>
        group.ProtocolType != ShareGroupAdmin.ProtocolType ? null
        : (await _admin.DescribeGroupConfigsAsync(group.GroupId, ct: ct))
            .FirstOrDefault(setting => setting.Name == ShareSettingNames.DeadLetterTopic)?.Value;

    /// <param name="Lag">Known already for a share group.</param>
    private sealed record GroupOffset(TopicPartition Partition, long Offset, long? Lag = null);
}
