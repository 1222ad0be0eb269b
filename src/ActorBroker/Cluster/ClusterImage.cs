using System.Collections.Immutable;
using ActorBroker.Messages;
using ActorBroker.Security.Access;

namespace ActorBroker.Cluster;

/// <summary>Immutable snapshot of the cluster's metadata. Everyone reads it; only the controller makes a new one.</summary>
/// <param name="Version">Offset of the metadata log behind the last record that it holds; rises with each change.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record ClusterImage(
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

    /// <summary>Settings that people gave all topics at once: each holds where a topic was not given it.</summary>
    public ImmutableDictionary<string, string> TopicDefaults { get; init; } = ImmutableDictionary<string, string>.Empty;

    /// <summary>Who may do how much, on each node: numbers by <see cref="QuotaKey"/>.</summary>
    public ImmutableDictionary<QuotaEntity, ImmutableDictionary<string, double>> Quotas { get; init; } =
        ImmutableDictionary<QuotaEntity, ImmutableDictionary<string, double>>.Empty;

    /// <summary>Who can log in with a password, by name.</summary>
    public ImmutableDictionary<string, UserImage> Users { get; init; } = ImmutableDictionary<string, UserImage>.Empty;

    /// <summary>Who may do what.</summary>
    public AccessBook Access { get; init; } = AccessBook.Empty;

    /// <summary>The groups that have settings of their own.</summary>
    internal ImmutableDictionary<string, GroupConfigured> GroupConfigs { get; init; } = ImmutableDictionary<string, GroupConfigured>.Empty;

    /// <summary>The version of the latest <see cref="ClusterUpgraded"/>; 0 until all nodes have version 9. It never decreases.</summary>
    internal int ClusterVersion { get; init; }

    /// <summary>How often <see cref="IsrResets"/> have happened. An ISR report counts only if its sender has seen them all.</summary>
    internal long IsrResetCount { get; init; }

    /// <summary>The cluster's id as clients see it: 22 characters.</summary>
    public string ClusterIdText => TextOf(ClusterId);

    /// <summary>A cluster's id as clients see it: 22 characters.</summary>
    public static string TextOf(Guid clusterId) => Convert.ToBase64String(clusterId.ToByteArray()).TrimEnd('=').Replace('+', '-').Replace('/', '_');

    public int PartitionCount => Topics.Values.Sum(topic => topic.Partitions.Length);

    /// <summary>The nodes that clients can reach.</summary>
    public IEnumerable<NodeImage> OnlineNodes => Nodes.Values.Where(node => node.IsOnline).OrderBy(node => node.Id.Value);

    /// <summary>How many replicas a new partition can have. Nodes that are away, and that nobody has emptied, are expected back; until then most replicas have to be
    /// there.</summary>
    public int PlaceableNodes
    {
        get
        {
            var online = Nodes.Values.Count(node => node.Status == NodeStatus.Online);
            return Math.Clamp((2 * online) - 1, 0, online + Nodes.Values.Count(node => node.IsAwaited));
        }
    }

    /// <summary>The node that serves a partition now: its leader while that node is online, and with it most replicas; otherwise <see cref="NodeId.None"/>.</summary>
    /// <remarks>While a replica moves only the group knows who has a vote, and the leader counts as one.</remarks>
    public NodeId LeaderOf(PartitionImage partition) =>
        IsOnline(partition.Leader) && !partition.IsLeaderless && (partition.Move is not null || IsMostOnline(partition.Replicas)) ? partition.Leader : NodeId.None;

    /// <summary>Who shall lead a partition: the first of its replicas, but for those on nodes that people want to be empty.</summary>
    public NodeId PreferredLeaderOf(PartitionImage partition) => partition.PreferredLeader(node => Nodes.GetValueOrDefault(node)?.IsDrained == true);

    /// <summary>Whether a replica has all that its leader has, give or take what is on its way.</summary>
    public bool IsInSync(PartitionImage partition, NodeId replica) => IsOnline(replica) && partition.OutOfSync?.Contains(replica) != true;

    public bool IsOnline(NodeId node) => Nodes.TryGetValue(node, out var image) && image.IsOnline;

    public TopicImage? Topic(string name) => Topics.GetValueOrDefault(name);

    public TopicImage? Topic(Guid id) => TopicsById.GetValueOrDefault(id);

    /// <summary>What a topic was given, itself or with all others; the broker's own ones share nothing. The rest has the node's defaults.</summary>
    public ImmutableDictionary<string, string> ConfigsOf(TopicImage topic)
    {
        ArgumentNullException.ThrowIfNull(topic);
        return topic.IsInternal || TopicDefaults.IsEmpty ? topic.Configs : TopicDefaults.SetItems(topic.Configs);
    }

    /// <summary>Null when there is no such topic, or no partition of that number in it.</summary>
    public PartitionImage? Partition(TopicPartition name) => Topic(name.Topic)?.Partition(name.Partition);

    private bool IsMostOnline(ImmutableArray<NodeId> replicas)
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

    /// <summary>Whether every node, now and later, understands the peer messages and records of a version from 9 on.</summary>
    internal bool Supports(int version) => ClusterVersion >= version;

    internal ClusterImage With(TopicImage topic) => this with
    {
        Topics = Topics.SetItem(topic.Name, topic),
        TopicsById = TopicsById.SetItem(topic.Id, topic),
    };

    internal ClusterImage Without(TopicImage topic) => this with
    {
        Topics = Topics.Remove(topic.Name),
        TopicsById = TopicsById.Remove(topic.Id),
    };
}

/// <summary>What is known of a node's state.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public enum NodeStatus
{
    Online,

    /// <summary>Serves clients and gets no new partitions. It ends, or hands over those that it has (<see cref="NodeImage.IsDrained"/>).</summary>
    Draining,

    /// <summary>Ended, or not heard of. What only it holds cannot be reached until it is back.</summary>
    Offline,
}

/// <summary>A node of the cluster.</summary>
/// <param name="Host">Where Kafka clients reach it.</param>
/// <param name="AkkaAddress">Where its actors are reached: <c>akka.tcp://system@host:port</c>.</param>
/// <param name="Incarnation">Rises when the node begins anew with an empty data folder.</param>
/// <param name="FolderId">Of the data folder that holds what the node has.</param>
/// <param name="IsDrained">A person wants it to be empty, until it is told otherwise.</param>
/// <param name="IsLeaving">It ends; it keeps what it has.</param>
/// <param name="Listeners">Where clients reach it that come through listeners with a name; null: as all others.</param>
/// <param name="Throttle">Null as <see cref="NodeThrottle.None"/>.</param>
/// <param name="IsGivenUp">It is offline, and a person says that it does not come back: it is forgotten as soon as it holds nothing any more.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record NodeImage(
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

    /// <summary>The <see cref="Replication.ProcessId"/> of its latest <see cref="NodeStarted"/>; 0 if there was none.</summary>
    internal int Process { get; init; }

    /// <summary>It is away, or about to be, and nobody has said that it does not come back.</summary>
    public bool IsAwaited => Status != NodeStatus.Online && !IsDrained && !IsGivenUp;
}

/// <summary>A topic.</summary>
/// <param name="Configs">The settings that were given; the rest has the node's defaults.</param>
/// <param name="FirstEpoch">The one that its partitions began in.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record TopicImage(
    Guid Id, string Name, bool IsInternal, ImmutableArray<PartitionImage> Partitions, ImmutableDictionary<string, string> Configs, int FirstEpoch = 1)
{
    /// <summary>Whether, for all that is known, a partition is in the epoch that it began in, led by who leads it according to the image, which nobody had to elect. Only then can
    /// a replica that has nothing yet take part without being told more: one that comes later may lack what others have.</summary>
    public bool IsAsCreated(PartitionImage partition)
    {
        ArgumentNullException.ThrowIfNull(partition);
        return partition.Epoch.Value == FirstEpoch && !partition.HasMoved;
    }

    /// <summary>Null when there is no partition of that number.</summary>
    public PartitionImage? Partition(int number) => number >= 0 && number < Partitions.Length ? Partitions[number] : null;
}
