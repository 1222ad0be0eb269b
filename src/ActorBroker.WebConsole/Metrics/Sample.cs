using ActorBroker.Administration;
using ActorBroker.Client;
using ActorBroker.Cluster;
using ActorBroker.Messages;
using ActorBroker.Topics;

namespace ActorBroker.WebConsole.Metrics;

/// <summary>Records and bytes per second.</summary>
internal readonly record struct Rates(double RecordsIn, double BytesIn, double RecordsOut, double BytesOut)
{
    public static Rates operator +(Rates a, Rates b) =>
        new(a.RecordsIn + b.RecordsIn, a.BytesIn + b.BytesIn, a.RecordsOut + b.RecordsOut, a.BytesOut + b.BytesOut);
}

/// <summary>The metrics of a node that responded.</summary>
/// <param name="Rates">Without internal topics; null until the node has responded twice.</param>
/// <param name="Fenced">The number of its replicas that are offline after a storage error.</param>
internal sealed record NodeSample(NodeMetrics Metrics, Rates? Rates, long Bytes, int Fenced);

/// <param name="IsStale">The leader or the coordinator is unavailable, so the offsets are the last known ones.</param>
internal readonly record struct SampledProgress(PartitionProgress Progress, bool IsStale)
{
    public TopicPartition Partition => Progress.Partition;
}

/// <summary>The metrics of all nodes at one moment. Immutable.</summary>
internal sealed class Sample
{
    private readonly Dictionary<NodeId, NodeSample> _nodes = [];
    private readonly Dictionary<string, (Rates Rates, long Bytes)> _topics = [];
    private readonly Dictionary<TopicPartition, ReplicaMetrics> _leaders = [];
    private readonly Dictionary<(TopicPartition, NodeId), long> _replicaBytes = [];
    private readonly ClusterImage _image;

    /// <summary>The last report on each partition that no leader reports now.</summary>
    private readonly Dictionary<TopicPartition, ReplicaMetrics> _lastKnownLeaderMetrics;

    /// <param name="before">The sample that rates are computed against; null at first.</param>
    /// <param name="since">The time since <paramref name="before"/> was taken.</param>
    /// <param name="states">The group states by name; null unless all nodes reported them.</param>
    /// <param name="last">The latest sample, whose lags are used where the new ones are unknown.</param>
    public Sample(
        ClusterImage image,
        IReadOnlyDictionary<NodeId, NodeMetrics> nodes,
        IReadOnlyDictionary<string, string>? states,
        Sample? before,
        TimeSpan since,
        Sample? last)
    {
        _image = image;
        foreach (var (node, metrics) in nodes)
        {
            Add(node, metrics, before, since.TotalSeconds);
        }

        States = states ?? new Dictionary<string, string>();
        KnowsAllGroups = states is not null && (image.Topic(TopicNames.ConsumerOffsets)?.Partitions ?? [])
            .All(each => _nodes.ContainsKey(image.LeaderOf(each)) && _leaders.ContainsKey(new(TopicNames.ConsumerOffsets, each.Number)));
        _lastKnownLeaderMetrics = (last?._leaders.Concat(last._lastKnownLeaderMetrics) ?? [])
            .Where(each => !_leaders.ContainsKey(each.Key) && image.Partition(each.Key) is not null).ToDictionary();
        Lags = GroupLags.Of(
            nodes.Values.SelectMany(node => node.Positions), each => LeaderMetricsOf(each)?.HighWatermark, last?.Lags, MayExist,
            each => _lastKnownLeaderMetrics.TryGetValue(each, out var lost) ? lost.HighWatermark : null);

        // The last known lag of an offset that no node has reported is kept while any coordinator has not responded. It is also kept for
        // one more sample if the group is still listed, because its coordinator may have finished loading between the metrics request
        // and ListGroups.
        bool MayExist(PartitionLag missing) => image.Partition(missing.Partition) is not null
            && (!KnowsAllGroups || (States.ContainsKey(missing.GroupId) && !(missing.IsStale && last!.KnowsAllGroups)));
    }

    /// <summary>By group.</summary>
    public ILookup<string, PartitionLag> Lags { get; }

    /// <summary>Every group coordinator has responded.</summary>
    public bool KnowsAllGroups { get; }

    /// <summary>The rates of every online node are known.</summary>
    public bool HasAllRates => _image.OnlineNodes.All(node => Node(node.Id)?.Rates is not null);

    /// <summary>By group.</summary>
    public IReadOnlyDictionary<string, string> States { get; }

    public IReadOnlySet<string> ShareGroups { get; init; } = new HashSet<string>();

    public IEnumerable<string> Groups => States.Keys.Union(Lags.Select(group => group.Key));

    public IEnumerable<KeyValuePair<string, Rates>> TopicRates =>
        _topics.Select(topic => KeyValuePair.Create(topic.Key, topic.Value.Rates));

    /// <summary>Why the metrics of an online node are missing, or null.</summary>
    public string? Failure { get; init; }

    /// <summary>The nodes that did not respond.</summary>
    public IReadOnlyCollection<NodeId> Unresponsive { get; init; } = [];

    /// <summary>Whether the topic belongs to the brokers, the connectors or the schema registry.</summary>
    public static bool IsInternal(string topic) => InternalNames.HasPrefix(topic);

    /// <returns>Null if the node did not respond.</returns>
    public NodeSample? Node(NodeId node) => _nodes.GetValueOrDefault(node);

    /// <returns>Null if the rates of one of its leaders are unknown.</returns>
    public Rates? RatesOf(TopicImage topic) =>
        topic.Partitions.Select(_image.LeaderOf).All(leader => leader == NodeId.None || Node(leader)?.Rates is not null)
            ? _topics.GetValueOrDefault(topic.Name).Rates
            : null;

    /// <summary>The size on its leaders; null unless all of them have reported.</summary>
    public long? BytesOf(TopicImage topic) =>
        topic.Partitions.All(each => _leaders.ContainsKey(new(topic.Name, each.Number))) ? _topics[topic.Name].Bytes : null;

    /// <summary>The size of all its replicas; null unless all their nodes have reported.</summary>
    public long? BytesOnDiskOf(TopicImage topic) => topic.Partitions.All(each => each.Replicas.All(_nodes.ContainsKey))
        ? topic.Partitions.Sum(each => each.Replicas.Sum(node => BytesAt(new(topic.Name, each.Number), node)))
        : null;

    /// <returns>The leader's metrics of the partition, or null if no leader reported them.</returns>
    public ReplicaMetrics? LeaderMetricsOf(TopicPartition partition) => _leaders.TryGetValue(partition, out var metrics) ? metrics : null;

    /// <summary>A group's progress in the topics in which it has a commit or a member. A partition without a leader keeps its last known
    /// offsets.</summary>
    /// <param name="assigned">Its members' partitions, which a sample does not have.</param>
    public IEnumerable<SampledProgress> ProgressOf(string group, params IEnumerable<TopicPartition> assigned)
    {
        var committed = Lags[group].ToDictionary(each => each.Partition, PartitionLag? (each) => each);

        // A share group begins at the end of a partition by default, and stores its start before it reads.
        var partitions = ShareGroups.Contains(group)
            ? committed.Keys
            : PartitionProgress.WithWholeTopics(committed.Keys.Concat(assigned), topic => _image.Topic(topic)?.Partitions.Length ?? 0);
        foreach (var partition in partitions)
        {
            var (lag, current) = (committed.GetValueOrDefault(partition), LeaderMetricsOf(partition));
            var leader = current ?? (_lastKnownLeaderMetrics.TryGetValue(partition, out var last) ? last : null);
            yield return new(
                new(partition, lag?.Offset, leader?.LogStart, leader?.HighWatermark), IsStale: current is null || lag?.IsStale == true);
        }
    }

    public long BytesAt(TopicPartition partition, NodeId node) => _replicaBytes.GetValueOrDefault((partition, node));

    /// <summary>A topic in the trash may return with its counters.</summary>
    private bool Predates(string topic) => _image.Topic(topic) is null && !_image.HasHiddenTopic(topic);

    private void Add(NodeId node, NodeMetrics metrics, Sample? before, double seconds)
    {
        var earlier = before?.Node(node)?.Metrics.Topics.ToDictionary(topic => topic.Name);
        var (total, bytes, failed) = (default(Rates), 0L, 0);
        foreach (var topic in metrics.Topics)
        {
            var rates = earlier is null ? default : RatesBetween(BaselineOf(topic), topic, seconds);
            var sum = _topics.GetValueOrDefault(topic.Name);
            foreach (var replica in topic.Replicas)
            {
                var partition = new TopicPartition(topic.Name, replica.Partition);
                _replicaBytes[(partition, node)] = replica.Bytes;
                if (replica is { IsLeader: true, HighWatermark: >= 0 } && _leaders.TryAdd(partition, replica)) sum.Bytes += replica.Bytes;
                bytes += replica.Bytes;
                failed += replica.IsFenced ? 1 : 0;
            }

            _topics[topic.Name] = (sum.Rates + rates, sum.Bytes);
            total += IsInternal(topic.Name) ? default : rates;
        }

        _nodes[node] = new NodeSample(metrics, earlier is null ? null : total, bytes, failed);

        // A node reports a topic only while it has a replica, but keeps its counters. So only those of a new topic begin at 0.
        TopicMetrics? BaselineOf(TopicMetrics topic) =>
            earlier.GetValueOrDefault(topic.Name) ?? (before!.Predates(topic.Name) ? null : topic);
    }

    /// <summary>Returns 0 for a counter that has decreased, because counters reset when a node restarts or a topic is recreated.</summary>
    private static Rates RatesBetween(TopicMetrics? before, TopicMetrics now, double seconds)
    {
        return new(
            Rate(before?.RecordsIn, now.RecordsIn), Rate(before?.BytesIn, now.BytesIn), Rate(before?.RecordsOut, now.RecordsOut),
            Rate(before?.BytesOut, now.BytesOut));

        double Rate(long? from, long to) => Math.Round(Math.Max(0, to - (from ?? 0)) / Math.Max(seconds, 0.001), 2);
    }
}
