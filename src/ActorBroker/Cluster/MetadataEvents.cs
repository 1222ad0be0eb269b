using System.Text.Json.Serialization;
using ActorBroker.Messages;
using ActorBroker.Replication;
using ActorBroker.Security.Login;

namespace ActorBroker.Cluster;

/// <summary>Event of the metadata log. Applied in order they give the <see cref="ClusterImage"/>.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public interface IMetadataEvent : IStored;

/// <summary>Event: the cluster was founded.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record ClusterCreated(Guid ClusterId) : IMetadataEvent;

/// <summary>Event: a node has its place in the cluster, and serves clients at these addresses.</summary>
/// <param name="AkkaAddress">Where its actors are reached.</param>
/// <param name="FolderId">Of its data folder.</param>
/// <param name="Incarnation">Rises when the node begins anew with an empty folder.</param>
/// <param name="Listeners">Its other addresses for clients; null: none.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record NodeRegistered(
    int Node, int Incarnation, Guid FolderId, string Host, int Port, string? Rack, string AkkaAddress, ListenerAddress[]? Listeners = null) : IMetadataEvent;

/// <summary>Event: a node has come or gone, or is to be emptied.</summary>
/// <param name="IsAlive">It can be reached.</param>
/// <param name="IsDrained">A person wants it to be empty.</param>
/// <param name="IsLeaving">It is about to end.</param>
/// <param name="IsGivenUp">It is gone, and a person says that it does not come back.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record NodeStatusChanged(int Node, bool IsAlive, bool IsDrained, bool IsLeaving, bool IsGivenUp = false) : IMetadataEvent;

/// <summary>Event: partitions move from and to a node at these rates at most; see <see cref="NodeThrottle"/>.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record NodeThrottled(int Node, NodeThrottle Throttle) : IMetadataEvent;

/// <summary>Event: a node that held nothing is forgotten, its number is free.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record NodeRemoved(int Node) : IMetadataEvent;

/// <summary>Event: a topic exists.</summary>
/// <param name="Replicas">One list of node ids per partition, the preferred leader first: it leads from the beginning.</param>
/// <param name="FirstEpoch">In which new partitions are led: above those of deleted topics, so that a client that has read one of the same name notices.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record TopicCreated(
    Guid TopicId, string Name, bool IsInternal, int[][] Replicas, Dictionary<string, string> Configs, int FirstEpoch = 1) : IMetadataEvent;

/// <summary>Event: a topic is gone, with its data.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record TopicDeleted(Guid TopicId, string Name) : IMetadataEvent;

/// <summary>Event: a topic has more partitions.</summary>
/// <param name="Replicas">Node ids of the new partitions, numbered on from the last one.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record PartitionsAdded(string Name, int[][] Replicas) : IMetadataEvent;

/// <summary>Event: a topic's settings are these and no others.</summary>
/// <param name="Name">Empty: these are what all topics have that were given nothing else (since <see cref="MetadataState.TopicDefaultsSince"/>).</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record TopicConfigured(string Name, Dictionary<string, string> Configs) : IMetadataEvent;

/// <summary>Event: a node leads these partitions, in these epochs. What is older than what is known changes nothing.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record LeadersElected(int Node, LedTopic[] Topics) : IMetadataEvent;

/// <summary>The partitions of one topic in <see cref="LeadersElected"/>; both arrays are of the same length.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record LedTopic(Guid TopicId, int[] Partitions, int[] Epochs);

/// <summary>Event: leaders have found other followers to lag than before.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record InSyncChanged(LaggingReplicas[] Partitions) : IMetadataEvent;

/// <summary>One partition in <see cref="InSyncChanged"/>.</summary>
/// <param name="Epoch">Of the leader that says so; a later one's word stands against it.</param>
/// <param name="Nodes">Empty: all are in sync.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record LaggingReplicas(Guid TopicId, int Partition, int Epoch, int[] Nodes);

/// <summary>Event: replicas of partitions are to be on other nodes, or to be more, or fewer.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record MovesStarted(StartedMove[] Moves) : IMetadataEvent;

/// <summary>One of <see cref="MovesStarted"/>.</summary>
/// <param name="From">−1: a replica is added.</param>
/// <param name="To">−1: a replica is removed, and another is left.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record StartedMove(Guid TopicId, int Partition, long Number, int From, int To);

/// <summary>Event: the target has everything and is a replica from now on; the source is none any more.</summary>
/// <param name="Epoch">Of the leader that says so.</param>
/// <param name="Leader">That leader; −1: the target, which was a copy of the only replica. Of before moves changed groups: read, not written.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record MoveFinished(Guid TopicId, int Partition, long Number, int Epoch, int Leader = -1) : IMetadataEvent;

/// <summary>Event: the partition stays where it is.</summary>
/// <param name="MustWithdraw">The group has to take away again what the move may have brought. False: of before moves changed groups; read, not written.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record MoveCancelled(Guid TopicId, int Partition, long Number, bool MustWithdraw = false) : IMetadataEvent;

/// <summary>Event: a person wants partitions on certain nodes, or does not mind any more.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record PartitionsPlaced(PlacedPartition[] Partitions) : IMetadataEvent;

/// <summary>One of <see cref="PartitionsPlaced"/>.</summary>
/// <param name="Node">−1: wherever the balancer puts it.</param>
/// <param name="Nodes">All of them, the preferred leader first; −1 for each: that many, wherever they are. Null: <paramref name="Node"/> alone.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record PlacedPartition(Guid TopicId, int Partition, int Node, int[]? Nodes = null);

/// <summary>Event: people have given up replicas that do not come back, and that these partitions cannot elect a leader without. Each goes on with what one node has.</summary>
/// <param name="Folders">Data folders of nodes that were given up together with most of those who kept the metadata: what they hold may contradict what has been done
/// since. Null: none.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record ReplicasGivenUp(RemainingReplica[] Partitions, Guid[]? Folders = null) : IMetadataEvent;

/// <summary>One partition in <see cref="ReplicasGivenUp"/>.</summary>
/// <param name="Node">Leads it from now on, alone until others have it again. Where it has nothing, the partition begins anew.</param>
/// <param name="Epoch">Above every one that somebody may have led in. If the partition is known to be led in it, or later, it is not given up.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record RemainingReplica(Guid TopicId, int Partition, int Node, int Epoch);

/// <summary>Event: what a client may do is limited to this, and to nothing else.</summary>
/// <param name="Limits">By <see cref="QuotaKey"/>; none: the entity has no quota any more.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record QuotaConfigured(QuotaEntity Entity, Dictionary<string, double> Limits) : IMetadataEvent;

/// <summary>Event: a user logs in with these passwords, and with no others.</summary>
/// <param name="Credentials">None: there is no such user any more.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record UserConfigured(string Name, ScramCredential[] Credentials) : IMetadataEvent;

/// <summary>Event: people and programs may do more, or less.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record AccessChanged(AccessRule[] Added, AccessRule[] Removed) : IMetadataEvent;

/// <summary>Event: producer ids below <paramref name="End"/> may have been handed out.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record ProducerIdsReserved(long End) : IMetadataEvent;

/// <summary>Everything that the events before an offset said.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record StoredCluster(
    Guid ClusterId, long ProducerIdsEnd, long MoveNumbersEnd, StoredNode[] Nodes, StoredTopic[] Topics, int DeletedEpochsEnd = 1, Guid[]? GivenUpFolders = null,
    Dictionary<string, string>? TopicDefaults = null, QuotaConfigured[]? Quotas = null, UserConfigured[]? Users = null, AccessRule[]? Access = null) : IStored
{
    [JsonPropertyName("Groups")]
    [JsonInclude]
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    internal GroupConfigured[]? Groups { get; init; }

    [JsonPropertyName("ClusterVersion")]
    [JsonInclude]
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    internal int ClusterVersion { get; init; }

    [JsonPropertyName("IsrResetCount")]
    [JsonInclude]
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    internal long IsrResetCount { get; init; }

    [JsonPropertyName("Emptied")]
    [JsonInclude]
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    internal EmptiedReplica[]? Emptied { get; init; }
}

/// <summary>A node of a <see cref="StoredCluster"/>.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record StoredNode(NodeRegistered Registration, NodeStatusChanged Status, NodeThrottle? Throttle = null)
{
    [JsonPropertyName("Process")]
    [JsonInclude]
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    internal int Process { get; init; }
}

/// <summary>A topic of a <see cref="StoredCluster"/>.</summary>
/// <param name="Leaders">One node per partition.</param>
/// <param name="Epochs">One per partition.</param>
/// <param name="Placed">Where a person wants each partition, −1 for anywhere; null when all may be anywhere. Of before there were several replicas: read, not written.</param>
/// <param name="Lagging">Of those partitions that have such replicas; null when none has.</param>
/// <param name="PlacedOn">Where people want each partition, nowhere for anywhere; null when all may be anywhere.</param>
/// <param name="Moved">Numbers of the partitions whose replicas are not those that they began with; null when there is none.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record StoredTopic(
    TopicCreated Topic, int[] Leaders, int[] Epochs, StartedMove[] Moves, int[]? Placed = null, LaggingReplicas[]? Lagging = null, int[][]? PlacedOn = null, int[]? Moved = null);
