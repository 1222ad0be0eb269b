using System.Collections.Immutable;
using System.Text.Json.Serialization;
using ActorBroker.Cluster.Trash;
using ActorBroker.Messages;
using ActorBroker.Security.Access;
using ActorBroker.Storage.Disposal;
using ActorBroker.Topics;
using ActorBroker.Versions;

namespace ActorBroker.Cluster;

/// <summary>Immutable snapshot of the cluster's metadata. Only the controller publishes new ones.</summary>
/// <param name="Version">The metadata log offset after the last applied record.</param>
internal sealed record ClusterImage(
    long Version,
    Guid ClusterId,
    ImmutableDictionary<NodeId, NodeImage> Nodes,
    ImmutableDictionary<string, TopicImage> Topics,
    ImmutableDictionary<Guid, TopicImage> TopicsById)
{
    public static readonly ClusterImage Empty = new(
        0,
        Guid.Empty,
        ImmutableDictionary<NodeId, NodeImage>.Empty,
        ImmutableDictionary<string, TopicImage>.Empty,
        ImmutableDictionary<Guid, TopicImage>.Empty);

    /// <summary>Cluster-wide topic defaults. A topic's own settings override them.</summary>
    public ImmutableDictionary<string, string> TopicDefaults { get; init; } = ImmutableDictionary<string, string>.Empty;

    /// <summary>The per-node limits of each entity, by <see cref="QuotaKey"/>.</summary>
    public ImmutableDictionary<QuotaEntity, ImmutableDictionary<string, double>> Quotas { get; init; } =
        ImmutableDictionary<QuotaEntity, ImmutableDictionary<string, double>>.Empty;

    /// <summary>The SCRAM users by name.</summary>
    public ImmutableDictionary<string, UserImage> Users { get; init; } = ImmutableDictionary<string, UserImage>.Empty;

    /// <summary>The ACLs.</summary>
    public AclTable Access { get; init; } = AclTable.Empty;

    internal EndedSessions EndedSessions { get; init; } = EndedSessions.Empty;

    /// <summary>The groups that override settings.</summary>
    internal ImmutableDictionary<string, GroupConfigured> GroupConfigs { get; init; } = ImmutableDictionary<string, GroupConfigured>.Empty;

    /// <summary>The metadata version that all nodes support, from the latest <see cref="ClusterUpgraded"/>. It is 0 until all nodes support
    /// version 9, the first that is recorded. It never decreases.</summary>
    internal int ClusterVersion { get; init; }

    internal AgreedSettings Agreed { get; init; } = AgreedSettings.Empty;

    internal DeletedTopics Deleted { get; init; } = DeletedTopics.Empty;

    /// <summary>Null while no topic is hidden.</summary>
    internal HiddenTopics? Hidden { get; init; }

    /// <summary>The image that this one is the <see cref="ForClients"/> of, or else itself.</summary>
    internal ClusterImage WithHidden { get => field ?? this; private init; }

    internal IEnumerable<TopicImage> HiddenTopics =>
        (Hidden?.Ids.Values ?? []).SelectMany(ids => ids, (_, id) => WithHidden.TopicsById[id]);

    /// <summary>By topic ID.</summary>
    internal ImmutableDictionary<Guid, TrashEntry> Trash { get; init; } = ImmutableDictionary<Guid, TrashEntry>.Empty;

    /// <summary><see cref="SharedDefaults"/>, with the values in which all nodes agree.</summary>
    internal ImmutableDictionary<string, string> AllDefaults =>
        Agreed.Nodes is [var any, ..] ? any.Values.ToImmutableDictionary().SetItems(SharedDefaults) : SharedDefaults;

    /// <summary>What replaces a node's own topic defaults: the cluster-wide defaults, and else the agreed values.</summary>
    internal ImmutableDictionary<string, string> SharedDefaults =>
        Agreed.TopicOverrides.IsEmpty ? TopicDefaults : Agreed.TopicOverrides.SetItems(TopicDefaults);

    /// <summary>How often <see cref="IsrResets"/> have happened. An ISR report counts only if its sender has seen them all.</summary>
    internal long IsrResetCount { get; init; }

    /// <summary>The cluster's id as clients see it: 22 characters.</summary>
    public string ClusterIdText => TextOf(ClusterId);

    /// <summary>A cluster's id as clients see it: 22 characters.</summary>
    public static string TextOf(Guid clusterId) =>
        Convert.ToBase64String(clusterId.ToByteArray()).TrimEnd('=').Replace('+', '-').Replace('/', '_');

    public int PartitionCount => Topics.Values.Sum(topic => topic.Partitions.Length);

    /// <summary>The nodes that clients can reach.</summary>
    public IEnumerable<NodeImage> OnlineNodes => Nodes.Values.Where(node => node.IsOnline).OrderBy(node => node.Id.Value);

    /// <summary>The reassignments in progress from or to a node. Cost: one pass over the partitions.</summary>
    internal IEnumerable<PartitionMove> MovesOf(NodeId node) => Topics.Values.SelectMany(topic => topic.Partitions)
        .Select(partition => partition.Move).OfType<PartitionMove>().Where(move => move.From == node || move.To == node);

    /// <summary>The highest replication factor for a new partition. Offline nodes count unless drained or decommissioned, but a majority of
    /// the replicas must be online.</summary>
    public int PlaceableNodes
    {
        get
        {
            var online = Nodes.Values.Count(node => node.Status == NodeStatus.Online);
            return Math.Clamp((2 * online) - 1, 0, online + Nodes.Values.Count(node => node.IsAwaited));
        }
    }

    /// <summary>The partition's leader if it and a majority of the replicas are online; otherwise <see cref="NodeId.None"/>.</summary>
    /// <remarks>During a reassignment only the Raft group knows its voters, so an online leader is enough.</remarks>
    public NodeId LeaderOf(PartitionImage partition) =>
        partition.LeaderStatus == LeaderStatus.Elected && IsOnline(partition.Leader)
        && (partition.IsReassigning || IsMajorityOnline(partition.Replicas))
            ? partition.Leader
            : NodeId.None;

    /// <summary>The preferred leader: the first replica that is not on a drained node.</summary>
    public NodeId PreferredLeaderOf(PartitionImage partition) =>
        partition.PreferredLeader(node => Nodes.GetValueOrDefault(node)?.IsDrained == true);

    /// <summary>Whether the replica is online and in the ISR.</summary>
    public bool IsInSync(PartitionImage partition, NodeId replica) => IsOnline(replica) && !partition.IsOutOfSync(replica);

    public bool IsOnline(NodeId node) => Nodes.TryGetValue(node, out var image) && image.IsOnline;

    public TopicImage? Topic(string name) => Topics.GetValueOrDefault(name);

    public TopicImage? Topic(Guid id) => TopicsById.GetValueOrDefault(id);

    /// <summary>The topic's overrides on top of the cluster-wide defaults, which internal topics ignore. Other settings use the node's
    /// defaults.</summary>
    public ImmutableDictionary<string, string> ConfigsOf(TopicImage topic)
    {
        ArgumentNullException.ThrowIfNull(topic);
        return topic.IsInternal || SharedDefaults.IsEmpty ? topic.Configs : TopicSettings.Overlay(SharedDefaults, topic.Configs);
    }

    /// <summary>Null if the topic or the partition does not exist.</summary>
    public PartitionImage? Partition(TopicPartition name) => Topic(name.Topic)?.Partition(name.Partition);

    private bool IsMajorityOnline(ImmutableArray<NodeId> replicas)
    {
        var online = 0;
        foreach (var replica in replicas)
        {
            if (IsOnline(replica) && 2 * ++online > replicas.Length)
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>Whether every current and future node understands the feature's peer messages and records.</summary>
    internal bool Supports(ClusterFeature feature) => ClusterVersion >= feature.Version;

    /// <summary>The image without its hidden topics. The controller and the replicas treat those like all others.</summary>
    internal ClusterImage ForClients() =>
        Hidden is null ? this : this with { Topics = Hidden.VisibleByName, TopicsById = Hidden.VisibleById, WithHidden = this };

    internal bool HasHiddenTopic(string ownName) => Hidden?.Ids.ContainsKey(ownName) == true;

    /// <summary>The latest first.</summary>
    internal IEnumerable<TopicImage> HiddenTopicsNamed(string ownName)
    {
        var ids = Hidden?.Ids.GetValueOrDefault(ownName) ?? [];
        return Enumerable.Range(1, ids.Count).Select(back => WithHidden.TopicsById[ids[^back]]);
    }

    internal bool IsHidden(Guid topicId) => Hidden is not null && WithHidden.Topic(topicId) is { IsHidden: true };

    /// <summary>The name that a partition's directory is named after.</summary>
    internal TopicPartition StoredNameOf(TopicPartition name) =>
        WithHidden.Topic(name.Topic) is { } topic ? new(topic.StoredName, name.Partition) : name;

    internal TopicFate FateOf(Guid topicId) =>
        WithHidden.TopicsById.ContainsKey(topicId) ? TopicFate.Exists
        : Trash.ContainsKey(topicId) ? TopicFate.Trashed
        : Deleted.Contains(topicId) ? TopicFate.Deleted
        : TopicFate.Unknown;

    internal ClusterImage With(TopicImage topic) => this with
    {
        Topics = Topics.SetItem(topic.Name, topic),
        TopicsById = TopicsById.SetItem(topic.Id, topic),
        Hidden = (Hidden ?? (topic.IsHidden ? new([], Topics, TopicsById) : null))?.With(topic, isNew: !Topics.ContainsKey(topic.Name)),
    };

    internal ClusterImage Without(TopicImage topic) => WithoutName(topic) with { Deleted = Deleted.With(topic.Id) };

    /// <summary>Removes a topic that is about to be added under another name.</summary>
    internal ClusterImage WithoutName(TopicImage topic) => this with
    {
        Topics = Topics.Remove(topic.Name),
        TopicsById = TopicsById.Remove(topic.Id),
        Hidden = Hidden?.Without(topic),
    };
}

/// <summary>A node's status in the metadata.</summary>
internal enum NodeStatus
{
    Online,

    /// <summary>Serves clients but gets no new partitions: it is shutting down or being drained
    /// (<see cref="NodeImage.IsDrained"/>).</summary>
    Draining,

    /// <summary>Stopped or unreachable.</summary>
    Offline,
}

/// <summary>A node of the cluster.</summary>
/// <param name="Host">The host advertised to Kafka clients.</param>
/// <param name="AkkaAddress">The address of its actor system: <c>akka.tcp://system@host:port</c>.</param>
/// <param name="Incarnation">Incremented when the node restarts with an empty data directory.</param>
/// <param name="FolderId">The ID of its data directory.</param>
/// <param name="IsDrained">An operator has drained it. This lasts until the drain is undone.</param>
/// <param name="IsLeaving">It is shutting down and keeps its replicas.</param>
/// <param name="Listeners">The advertised addresses of its named listeners; null if it has none.</param>
/// <param name="Throttle">Null means <see cref="NodeThrottle.None"/>.</param>
/// <param name="IsGivenUp">It is offline and decommissioned. It is removed once it holds no replicas.</param>
internal sealed record NodeImage(
    NodeId Id,
    string Host,
    int Port,
    string? Rack,
    string AkkaAddress = "",
    int Incarnation = 0,
    Guid FolderId = default,
    NodeStatus Status = NodeStatus.Online,
    bool IsDrained = false,
    bool IsLeaving = false,
    ListenerAddress[]? Listeners = null,
    NodeThrottle? Throttle = null,
    bool IsGivenUp = false)
{
    public bool IsOnline => Status != NodeStatus.Offline;

    internal bool IsDecommissioned => IsGivenUp;

    /// <summary>The <see cref="Replication.ProcessId"/> of its latest <see cref="NodeStarted"/>; 0 if there was none.</summary>
    internal int Process { get; init; }

    /// <summary>It is offline or shutting down, and is expected back: it is neither drained nor decommissioned.</summary>
    public bool IsAwaited => Status != NodeStatus.Online && !IsDrained && !IsDecommissioned;
}

/// <summary>A topic.</summary>
/// <param name="Configs">The overridden settings; the others use the defaults.</param>
/// <param name="FirstEpoch">The initial leader epoch of its partitions.</param>
internal sealed record TopicImage(
    [property: JsonPropertyName("Id")] Guid Id,
    [property: JsonPropertyName("Name")] string Name,
    [property: JsonPropertyName("IsInternal")] bool IsInternal,
    [property: JsonPropertyName("Partitions")] ImmutableArray<PartitionImage> Partitions,
    [property: JsonPropertyName("Configs")] ImmutableDictionary<string, string> Configs,
    [property: JsonPropertyName("FirstEpoch")] int FirstEpoch = 1)
{
    /// <summary>Null unless the topic is hidden. Its <see cref="Name"/> is then a <see cref="TrashNames.HiddenNameOf"/>.</summary>
    internal TopicDeletion? Deletion { get; init; }

    /// <summary>Null unless a hidden topic had the directories of this name when this topic was created.</summary>
    internal string? FolderName { get; init; }

    /// <summary>Above the leader epochs of the topics that had its name while it was hidden. librdkafka ignores metadata with a lower
    /// epoch than it has seen for a name.</summary>
    internal int LeaderEpochMin { get; init; }

    /// <summary>It was created with the default replication factor in a small cluster, and no operator has chosen one since.</summary>
    internal bool HasDefaultFactor { get; init; }

    internal bool IsHidden => Deletion is not null;

    /// <summary>The name that clients know it by.</summary>
    internal string OwnName => Deletion?.Name ?? Name;

    /// <summary>What its directories and its replicas' hard states are named after. It never changes.</summary>
    internal string StoredName => FolderName ?? OwnName;

    /// <summary>Whether the partition still has its initial epoch, leader and replicas. Only then can a node start an empty replica from
    /// this metadata alone. After any change, an empty replica may lack records that the other replicas have.</summary>
    public bool IsAsCreated(PartitionImage partition)
    {
        ArgumentNullException.ThrowIfNull(partition);
        return partition.Epoch.Value == FirstEpoch && !partition.HasMoved;
    }

    /// <summary>Null if the partition does not exist.</summary>
    public PartitionImage? Partition(int number) => number >= 0 && number < Partitions.Length ? Partitions[number] : null;
}
