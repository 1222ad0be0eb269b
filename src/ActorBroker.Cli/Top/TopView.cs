using ActorBroker.Administration;
using ActorBroker.Client;
using ActorBroker.Messages;

namespace ActorBroker.Cli.Top;

/// <summary>Records and bytes per second; null if unknown.</summary>
internal readonly record struct Traffic(double? RecordsIn, double? BytesIn, double? RecordsOut, double? BytesOut)
{
    public static Traffic operator +(Traffic a, Traffic b) =>
        new(Sum(a.RecordsIn, b.RecordsIn), Sum(a.BytesIn, b.BytesIn), Sum(a.RecordsOut, b.RecordsOut), Sum(a.BytesOut, b.BytesOut));

    public static Traffic Sum(IEnumerable<Traffic> all) => all.Aggregate(default(Traffic), (a, b) => a + b);

    private static double? Sum(double? a, double? b) => a is null ? b : a + (b ?? 0);
}

/// <param name="Status">online, draining, offline, or silent for a node that is in the cluster but does not respond to this client.</param>
internal sealed record NodeRow(NodeDescription Node, string Status, int Leads, Traffic Traffic, int? Connections, DiskMetrics? Disk);

/// <param name="Bytes">The size on disk of all replicas.</param>
internal sealed record TopicRow(string Name, int Partitions, Traffic Traffic, long? Bytes);

/// <summary>A group in one of its topics.</summary>
/// <param name="Lag">Null if the lag of any partition is unknown.</param>
/// <param name="Rate">How fast its committed offsets advance, in records per second.</param>
/// <param name="LagChange">How fast the lag grows, in records per second.</param>
/// <param name="Unread">Also counts the partitions without a commit. Null if it is unknown for any partition.</param>
internal sealed record GroupRow(string Group, string Topic, string? State, long? Lag, double? Rate, double? LagChange, long? Unread);

/// <summary>What <c>top</c> shows: the differences between samples of a cluster. The busiest topics and the groups with the most lag come
/// first. Pure.</summary>
internal sealed record TopView(
    ClusterState State, IReadOnlyList<NodeRow> Nodes, IReadOnlyList<TopicRow> Topics, IReadOnlyList<GroupRow> Groups)
{
    public Traffic Total => Traffic.Sum(Topics.Select(topic => topic.Traffic));

    /// <param name="before">The previous sample, for the rates of topics and nodes; null at first.</param>
    /// <param name="longBefore">An older sample, for the rates of groups, whose offsets advance only when they commit.</param>
    public static TopView Of(ClusterSample now, ClusterSample? before, ClusterSample? longBefore, TimeProvider clock)
    {
        var seconds = SecondsSince(before);
        var traffic = seconds > 0 ? TrafficOf(now, before!, seconds).ToArray() : [];
        var (byNode, byTopic) =
            (traffic.ToLookup(each => each.Node, each => each.Traffic), traffic.ToLookup(each => each.Topic, each => each.Traffic));
        var sizes = now.Metrics.Values.SelectMany(node => node.Topics)
            .ToLookup(topic => topic.Name, topic => topic.Replicas.Sum(replica => replica.Bytes));
        var nodes = now.State.Cluster.Nodes.Select(node => new NodeRow(
            node,
            now.Unresponsive.ContainsKey(node.Id) ? "silent" : now.State.StatusOf(node),
            now.State.LedBy(node.Id),
            Traffic.Sum(byNode[node.Id]),
            now.Metrics.GetValueOrDefault(node.Id)?.Connections,
            now.Metrics.GetValueOrDefault(node.Id)?.Disk));
        var topics = now.State.Topics.Where(topic => !topic.IsInternal)
            .Select(
                topic => new TopicRow(
                    topic.Name, topic.Partitions.Length, Traffic.Sum(byTopic[topic.Name]),
                    sizes.Contains(topic.Name) ? sizes[topic.Name].Sum() : null))
            .OrderByDescending(topic => (topic.Traffic.RecordsIn ?? 0) + (topic.Traffic.RecordsOut ?? 0));
        return new TopView(now.State, [.. nodes], [.. topics], GroupsOf(now, longBefore, SecondsSince(longBefore)));

        double SecondsSince(ClusterSample? then) => then is null ? 0 : clock.GetElapsedTime(then.Timestamp, now.Timestamp).TotalSeconds;
    }

    private static IEnumerable<(NodeId Node, string Topic, Traffic Traffic)> TrafficOf(
        ClusterSample now, ClusterSample before, double seconds)
    {
        var isInternal = now.State.Topics.Where(topic => topic.IsInternal).Select(topic => topic.Name).ToHashSet();
        foreach (var (node, metrics) in now.Metrics.Where(each => before.Metrics.ContainsKey(each.Key)))
        {
            var old = before.Metrics[node].Topics.ToLookup(topic => topic.Name);
            foreach (var topic in metrics.Topics.Where(topic => !isInternal.Contains(topic.Name)))
            {
                var was = old[topic.Name].FirstOrDefault() ?? topic;
                yield return (node, topic.Name, new Traffic(
                    Rate(topic.RecordsIn, was.RecordsIn), Rate(topic.BytesIn, was.BytesIn), Rate(topic.RecordsOut, was.RecordsOut),
                    Rate(topic.BytesOut, was.BytesOut)));
            }
        }

        foreach (var (topic, partition) in now.Metrics.Count > 0 ? [] : now.State.Partitions.Where(each => !each.Topic.IsInternal))
        {
            var name = new TopicPartition(topic.Name, partition.Number);
            if (now.Ends.TryGetValue(name, out var end) && before.Ends.TryGetValue(name, out var was))
            {
                yield return (partition.Leader, topic.Name, new Traffic(Rate(end, was), null, null, null));
            }
        }

        // Counters reset when their node restarts.
        double Rate(long count, long was) => Math.Max(0, count - was) / seconds;
    }

    private static GroupRow[] GroupsOf(ClusterSample now, ClusterSample? before, double seconds)
    {
        var states = now.Groups.ToDictionary(group => group.GroupId, group => group.State);
        var progress = now.Progress();
        var old = (seconds > 0 ? before!.CommittedOffsets : []).ToDictionary(position => (position.GroupId, position.Partition));
        return [.. now.CommittedOffsets.GroupBy(position => (position.GroupId, position.Partition.Topic)).Select(positions =>
        {
            var pairs = positions.Where(each => old.ContainsKey((each.GroupId, each.Partition)))
                .Select(each => (Now: each, Was: old[(each.GroupId, each.Partition)])).ToArray();
            return new GroupRow(
                positions.Key.GroupId,
                positions.Key.Topic,
                states.GetValueOrDefault(positions.Key.GroupId) is { Length: > 0 } state ? state : null,
                positions.All(each => now.LagOf(each) is not null) ? positions.Sum(now.LagOf) : null,
                pairs.Length == 0 ? null : pairs.Sum(pair => Math.Max(0, pair.Now.Offset - pair.Was.Offset)) / seconds,
                pairs.Length == 0 ? null : pairs.Sum(pair => now.LagOf(pair.Now) - before!.LagOf(pair.Was)) / seconds,
                PartitionProgress.UnreadOf(progress[positions.Key]));
        }).OrderByDescending(row => row.Unread ?? row.Lag).ThenBy(row => row.Group, StringComparer.Ordinal)
            .ThenBy(row => row.Topic, StringComparer.Ordinal)];
    }
}
