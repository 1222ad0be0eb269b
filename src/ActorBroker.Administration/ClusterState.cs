using ActorBroker.Client;
using ActorBroker.Messages;

namespace ActorBroker.Administration;

/// <summary>The cluster's metadata, gathered by several consecutive requests.</summary>
/// <param name="Topics">Sorted by name, including internal topics.</param>
internal sealed record ClusterState(
    ClusterDescription Cluster, IReadOnlyList<TopicDescription> Topics, IReadOnlyList<PartitionMove> Reassignments,
    IReadOnlySet<NodeId> Draining)
{
    private const string LostTopicsSetting = "node.lost.topics";

    /// <summary>Topics with partitions that stay offline until the operator accepts data loss, each with the nodes that have lost their
    /// replicas of it.</summary>
    public ILookup<string, NodeId> LostTopics { get; init; } = Array.Empty<NodeId>().ToLookup(_ => "");

    /// <summary>The release to which nodes can return, if the node that responded has an upgrade that is not finalized.</summary>
    public string? RollbackRelease { get; init; }

    public int PartitionCount => Topics.Sum(topic => topic.Partitions.Length);

    /// <summary>The cluster id, or null if it has none.</summary>
    public string? Id => Cluster.ClusterId.Length == 0 ? null : Cluster.ClusterId;

    public IEnumerable<(TopicDescription Topic, PartitionDescription Partition)> Partitions =>
        Topics.SelectMany(topic => topic.Partitions, (topic, partition) => (topic, partition));

    /// <summary>Partitions without a leader.</summary>
    public IEnumerable<(TopicDescription Topic, PartitionDescription Partition)> Offline =>
        Partitions.Where(each => each.Partition.Leader == NodeId.None);

    /// <summary>Partitions that have a leader and a replica outside the ISR.</summary>
    public IEnumerable<(TopicDescription Topic, PartitionDescription Partition)> UnderReplicated =>
        Partitions.Where(each => each.Partition.Leader != NodeId.None && each.Partition.InSync.Length < each.Partition.Replicas.Length);

    /// <summary>Partitions with replication factor 1.</summary>
    public IEnumerable<(TopicDescription Topic, PartitionDescription Partition)> SingleReplicas =>
        Partitions.Where(each => each.Partition.Replicas.Length == 1);

    /// <summary>Partitions that should have more replicas, but are already on every usable node. The cluster lists such a partition as a
    /// reassignment (<c>PartitionMove</c>) that neither adds nor removes a node.</summary>
    public IEnumerable<(TopicDescription Topic, PartitionDescription Partition)> PartitionsShortOfNodes
    {
        get
        {
            var wanted = Reassignments.Where(move => move.From.IsEmpty && move.To.IsEmpty).Select(move => move.Partition).ToHashSet();
            return Partitions.Where(
                each => wanted.Contains(new TopicPartition(each.Topic.Name, each.Partition.Number))
                    && UsableNodes.All(node => each.Partition.Replicas.Contains(node)));
        }
    }

    /// <summary>The nodes that can receive partitions.</summary>
    public IEnumerable<NodeId> UsableNodes =>
        Cluster.Nodes.Where(node => !node.IsFenced && !Draining.Contains(node.Id)).Select(node => node.Id);

    public static Task<ClusterState> ReadAsync(BrokerAdmin admin, CancellationToken cancellationToken) =>
        ReadAsync(admin, allowPartial: false, cancellationToken);

    /// <param name="allowPartial">Omits reassignments and draining nodes, instead of failing, if they cannot be read.</param>
    public static Task<ClusterState> ReadAsync(BrokerAdmin admin, bool allowPartial, CancellationToken cancellationToken) =>
        ReadAsync(admin, allowPartial, withHidden: false, cancellationToken);

    /// <summary>Includes the deleted topics in the trash, whose replicas matter before a node is stopped or removed.</summary>
    public static Task<ClusterState> ReadWithHiddenAsync(BrokerAdmin admin, CancellationToken cancellationToken) =>
        ReadAsync(admin, allowPartial: false, withHidden: true, cancellationToken);

    /// <summary>For a message about a topic: how to get it out of the way if it is in the trash, and else nothing.</summary>
    public static string TrashAdviceFor(string topic) => TrashNames.IsHiddenName(topic)
        ? $"; it is a deleted topic, which `actorbroker trash purge {topic}` gives up"
        : "";

    private static async Task<ClusterState> ReadAsync(
        BrokerAdmin admin, bool allowPartial, bool withHidden, CancellationToken cancellationToken)
    {
        var topics = await (withHidden
            ? admin.ListTopicsWithHiddenAsync(cancellationToken)
            : admin.ListTopicsAsync(withInternal: true, ct: cancellationToken));
        var cluster = await admin.DescribeClusterAsync(ct: cancellationToken);
        var settings = await Optional(admin.DescribeConfigsAsync([.. cluster.Nodes.Select(node => node.Id)], ct: cancellationToken));
        var draining = settings?.Where(node => node.Value.Any(setting => setting is { Name: ClusterAdmin.DrainSetting, Value: "true" }))
            .Select(node => node.Key);
        var moves = await Optional(admin.ReadReassignmentsAsync(withHidden, timeout: null, cancellationToken)) ?? [];
        (NodeId Node, string Topics)[] lost = [.. settings?.SelectMany(
            node => node.Value.Where(setting => setting.Name == LostTopicsSetting), (node, setting) => (node.Key, setting.Value ?? ""))
                ?? []];
        return new ClusterState(cluster, topics, moves, (draining ?? []).ToHashSet())
        {
            RollbackRelease = settings?.Values.SelectMany(node => node)
                .FirstOrDefault(setting => setting is { Name: UpgradeNames.RollbackRelease, Value.Length: > 0 })?.Value,
            LostTopics = lost
                .SelectMany(each => each.Topics.Split(',', StringSplitOptions.RemoveEmptyEntries), (each, topic) => (topic, each.Node))
                .OrderBy(each => each.Node.Value).ToLookup(each => each.topic, each => each.Node),
        };

        Task<T?> Optional<T>(Task<T> response)
            where T : class => allowPartial ? response.OrNullAsync() : response.IfSupportedAsync();
    }

    /// <summary>online, draining or offline (known, but not reachable).</summary>
    public string StatusOf(NodeDescription node) => node.IsFenced ? "offline" : Draining.Contains(node.Id) ? "draining" : "online";

    public int LedBy(NodeId node) => Partitions.Count(each => each.Partition.Leader == node);

    /// <summary>Counts the partitions that have a replica on one of the nodes, or whose Raft group has yet to remove one of the
    /// nodes.</summary>
    public int CountOn(IReadOnlyCollection<NodeId> nodes) => Partitions
        .Where(each => each.Partition.Replicas.Any(nodes.Contains))
        .Select(each => new TopicPartition(each.Topic.Name, each.Partition.Number))
        .Union(Reassignments.Where(move => move.From.Any(nodes.Contains)).Select(move => move.Partition)).Count();

    public PartitionMove? ReassignmentOf(string topic, int partition) =>
        Reassignments.FirstOrDefault(move => move.Partition == new TopicPartition(topic, partition));
}
