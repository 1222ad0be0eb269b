using System.Text.Json.Serialization;
using ActorBroker.Cluster.Trash;
using ActorBroker.Messages;
using ActorBroker.Replication;
using ActorBroker.Security.Sasl;

namespace ActorBroker.Cluster;

/// <summary>Event of the metadata log. Applied in order they give the <see cref="ClusterImage"/>.</summary>
internal interface IMetadataEvent : IStored;

/// <summary>Event: the cluster was bootstrapped.</summary>
internal sealed record ClusterCreated([property: JsonPropertyName("ClusterId")] Guid ClusterId) : IMetadataEvent;

/// <summary>Event: a node has registered with these addresses.</summary>
/// <param name="AkkaAddress">The address of its actor system.</param>
/// <param name="FolderId">The ID of its data directory.</param>
/// <param name="Incarnation">Incremented when the node restarts with an empty data directory.</param>
/// <param name="Listeners">Its other addresses for clients; null: none.</param>
internal sealed record NodeRegistered(
    [property: JsonPropertyName("Node")] int Node,
    [property: JsonPropertyName("Incarnation")] int Incarnation,
    [property: JsonPropertyName("FolderId")] Guid FolderId,
    [property: JsonPropertyName("Host")] string Host,
    [property: JsonPropertyName("Port")] int Port,
    [property: JsonPropertyName("Rack")] string? Rack,
    [property: JsonPropertyName("AkkaAddress")] string AkkaAddress,
    [property: JsonPropertyName("Listeners")] ListenerAddress[]? Listeners = null)
        : IMetadataEvent;

/// <summary>Event: a node's status has changed.</summary>
/// <param name="IsAlive">It can be reached.</param>
/// <param name="IsDrained">An operator has drained it.</param>
/// <param name="IsLeaving">It is shutting down.</param>
/// <param name="IsGivenUp">An operator has decommissioned it.</param>
internal sealed record NodeStatusChanged(
    [property: JsonPropertyName("Node")] int Node,
    [property: JsonPropertyName("IsAlive")] bool IsAlive,
    [property: JsonPropertyName("IsDrained")] bool IsDrained,
    [property: JsonPropertyName("IsLeaving")] bool IsLeaving,
    [property: JsonPropertyName("IsGivenUp")] bool IsGivenUp = false) : IMetadataEvent
{
    internal bool IsDecommissioned => IsGivenUp;
}

/// <summary>Event: sets a node's reassignment throttle; see <see cref="NodeThrottle"/>.</summary>
internal sealed record NodeThrottled(
    [property: JsonPropertyName("Node")] int Node,
    [property: JsonPropertyName("Throttle")] NodeThrottle Throttle) : IMetadataEvent;

/// <summary>Event: a node without replicas was removed, and its ID can be reused.</summary>
internal sealed record NodeRemoved([property: JsonPropertyName("Node")] int Node) : IMetadataEvent;

/// <summary>Event: a topic was created.</summary>
/// <param name="Replicas">The node IDs of each partition. The first is the preferred and the initial leader.</param>
/// <param name="FirstEpoch">The initial leader epoch. It exceeds those of deleted topics, so that clients notice a recreated topic.</param>
internal sealed record TopicCreated(
    [property: JsonPropertyName("TopicId")] Guid TopicId,
    [property: JsonPropertyName("Name")] string Name,
    [property: JsonPropertyName("IsInternal")] bool IsInternal,
    [property: JsonPropertyName("Replicas")] int[][] Replicas,
    [property: JsonPropertyName("Configs")] Dictionary<string, string> Configs,
    [property: JsonPropertyName("FirstEpoch")] int FirstEpoch = 1) : IMetadataEvent
{
    /// <inheritdoc cref="TopicImage.HasDefaultFactor"/>
    [JsonPropertyName("HasDefaultFactor")]
    [JsonInclude]
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    internal bool HasDefaultFactor { get; init; }
}

/// <summary>Event: a topic and its data were deleted.</summary>
internal sealed record TopicDeleted(
    [property: JsonPropertyName("TopicId")] Guid TopicId,
    [property: JsonPropertyName("Name")] string Name) : IMetadataEvent;

/// <summary>Event: a topic has more partitions.</summary>
/// <param name="Replicas">Node ids of the new partitions, numbered on from the last one.</param>
internal sealed record PartitionsAdded(
    [property: JsonPropertyName("Name")] string Name,
    [property: JsonPropertyName("Replicas")] int[][] Replicas) : IMetadataEvent;

/// <summary>Event: replaces a topic's setting overrides.</summary>
/// <param name="Name">Empty for the cluster-wide topic defaults.</param>
internal sealed record TopicConfigured(
    [property: JsonPropertyName("Name")] string Name,
    [property: JsonPropertyName("Configs")] Dictionary<string, string> Configs) : IMetadataEvent;

/// <summary>Event: a node leads these partitions in these epochs. Stale epochs are ignored.</summary>
internal sealed record LeadersElected(
    [property: JsonPropertyName("Node")] int Node,
    [property: JsonPropertyName("Topics")] LedTopic[] Topics) : IMetadataEvent;

/// <summary>The partitions of one topic in <see cref="LeadersElected"/>; both arrays are of the same length.</summary>
internal sealed record LedTopic(
    [property: JsonPropertyName("TopicId")] Guid TopicId,
    [property: JsonPropertyName("Partitions")] int[] Partitions,
    [property: JsonPropertyName("Epochs")] int[] Epochs);

/// <summary>Event: the ISRs of these partitions have changed.</summary>
internal sealed record InSyncChanged([property: JsonPropertyName("Partitions")] LaggingReplicas[] Partitions) : IMetadataEvent;

/// <summary>One partition in <see cref="InSyncChanged"/>.</summary>
/// <param name="Epoch">The epoch of the reporting leader. Reports from stale epochs are ignored.</param>
/// <param name="Nodes">The replicas outside the ISR.</param>
internal sealed record LaggingReplicas(
    [property: JsonPropertyName("TopicId")] Guid TopicId,
    [property: JsonPropertyName("Partition")] int Partition,
    [property: JsonPropertyName("Epoch")] int Epoch,
    [property: JsonPropertyName("Nodes")] int[] Nodes);

/// <summary>Event: reassignments have started. Each moves, adds or removes one replica.</summary>
internal sealed record MovesStarted([property: JsonPropertyName("Moves")] StartedMove[] Moves) : IMetadataEvent;

/// <summary>One of <see cref="MovesStarted"/>.</summary>
/// <param name="From">−1: a replica is added.</param>
/// <param name="To">−1: a replica is removed, never the last one.</param>
internal sealed record StartedMove(
    [property: JsonPropertyName("TopicId")] Guid TopicId,
    [property: JsonPropertyName("Partition")] int Partition,
    [property: JsonPropertyName("Number")] long Number,
    [property: JsonPropertyName("From")] int From,
    [property: JsonPropertyName("To")] int To);

/// <summary>Event: the target has caught up and replaces the source as a replica.</summary>
/// <param name="Epoch">The epoch of the reporting leader.</param>
/// <param name="Leader">That leader. −1 occurs only in logs of earlier releases. It means that the target was copied from the only replica,
/// and is the new leader.</param>
internal sealed record MoveFinished(
    [property: JsonPropertyName("TopicId")] Guid TopicId,
    [property: JsonPropertyName("Partition")] int Partition,
    [property: JsonPropertyName("Number")] long Number,
    [property: JsonPropertyName("Epoch")] int Epoch,
    [property: JsonPropertyName("Leader")] int Leader = -1) : IMetadataEvent
{
    internal bool IsLegacyCopy => Leader < 0;
}

/// <summary>Event: a reassignment was cancelled.</summary>
/// <param name="MustWithdraw">The Raft group must remove the replica that the reassignment may have added. False occurs only in logs of
/// earlier releases.</param>
internal sealed record MoveCancelled(
    [property: JsonPropertyName("TopicId")] Guid TopicId,
    [property: JsonPropertyName("Partition")] int Partition,
    [property: JsonPropertyName("Number")] long Number,
    [property: JsonPropertyName("MustWithdraw")] bool MustWithdraw = false) : IMetadataEvent;

/// <summary>Event: sets or clears the manual placement of partitions.</summary>
internal sealed record PartitionsPlaced([property: JsonPropertyName("Partitions")] PlacedPartition[] Partitions) : IMetadataEvent;

/// <summary>One of <see cref="PartitionsPlaced"/>.</summary>
/// <param name="Node">−1: wherever the balancer puts it.</param>
/// <param name="Nodes">The replicas, preferred leader first. All −1: that many replicas on any nodes. Null: only
/// <paramref name="Node"/>.</param>
internal sealed record PlacedPartition(
    [property: JsonPropertyName("TopicId")] Guid TopicId,
    [property: JsonPropertyName("Partition")] int Partition,
    [property: JsonPropertyName("Node")] int Node,
    [property: JsonPropertyName("Nodes")] int[]? Nodes = null);

/// <summary>Event: an unclean leader election. Each partition drops its other replicas and continues from one node's log.</summary>
/// <param name="Folders">The data directories of the nodes dropped by an unsafe recovery of the metadata quorum. Their contents may
/// conflict with later changes. Null: none.</param>
internal sealed record ReplicasGivenUp(
    [property: JsonPropertyName("Partitions")] RemainingReplica[] Partitions,
    [property: JsonPropertyName("Folders")] Guid[]? Folders = null) : IMetadataEvent;

/// <summary>One partition in <see cref="ReplicasGivenUp"/>.</summary>
/// <param name="Node">The new leader, and the only replica until others are rebuilt. If it has no data, the partition restarts
/// empty.</param>
/// <param name="Epoch">Above every epoch that may have had a leader. The entry is ignored if the partition has already reached it.</param>
internal sealed record RemainingReplica(
    [property: JsonPropertyName("TopicId")] Guid TopicId,
    [property: JsonPropertyName("Partition")] int Partition,
    [property: JsonPropertyName("Node")] int Node,
    [property: JsonPropertyName("Epoch")] int Epoch);

/// <summary>Event: replaces an entity's quotas.</summary>
/// <param name="Limits">By <see cref="QuotaKey"/>; none: the entity has no quota any more.</param>
internal sealed record QuotaConfigured(
    [property: JsonPropertyName("Entity")] QuotaEntity Entity,
    [property: JsonPropertyName("Limits")] Dictionary<string, double> Limits) : IMetadataEvent;

/// <summary>Event: replaces a user's SCRAM credentials.</summary>
/// <param name="Credentials">Empty: the user is deleted.</param>
internal sealed record UserConfigured(
    [property: JsonPropertyName("Name")] string Name,
    [property: JsonPropertyName("Credentials")] ScramCredential[] Credentials) : IMetadataEvent;

/// <summary>Event: ACLs were added or removed.</summary>
internal sealed record AccessChanged(
    [property: JsonPropertyName("Added")] AccessRule[] Added,
    [property: JsonPropertyName("Removed")] AccessRule[] Removed) : IMetadataEvent;

/// <summary>Event: producer ids below <paramref name="End"/> may have been allocated.</summary>
internal sealed record ProducerIdsReserved([property: JsonPropertyName("End")] long End) : IMetadataEvent;

/// <summary>The metadata state in a snapshot.</summary>
internal sealed record StoredCluster(
    [property: JsonPropertyName("ClusterId")] Guid ClusterId,
    [property: JsonPropertyName("ProducerIdsEnd")] long ProducerIdsEnd,
    [property: JsonPropertyName("MoveNumbersEnd")] long MoveNumbersEnd,
    [property: JsonPropertyName("Nodes")] StoredNode[] Nodes,
    [property: JsonPropertyName("Topics")] StoredTopic[] Topics,
    [property: JsonPropertyName("DeletedEpochsEnd")] int DeletedEpochsEnd = 1,
    [property: JsonPropertyName("GivenUpFolders")] Guid[]? GivenUpFolders = null,
    [property: JsonPropertyName("TopicDefaults")] Dictionary<string, string>? TopicDefaults = null,
    [property: JsonPropertyName("Quotas")] QuotaConfigured[]? Quotas = null,
    [property: JsonPropertyName("Users")] UserConfigured[]? Users = null,
    [property: JsonPropertyName("Access")] AccessRule[]? Access = null) : IStored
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
    internal ReplicaWithLostLog[]? ReplicasWithLostLog { get; init; }

    [JsonPropertyName("Balanced")]
    [JsonInclude]
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    internal BalancedPartition[]? Balanced { get; init; }

    [JsonPropertyName("NodeSettings")]
    [JsonInclude]
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    internal NodeSettingsDeclared[]? NodeSettings { get; init; }

    [JsonPropertyName("Trash")]
    [JsonInclude]
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    internal TrashEntry[]? Trash { get; init; }

    [JsonPropertyName("DeletedTopics")]
    [JsonInclude]
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    internal Guid[]? DeletedTopics { get; init; }

    [JsonPropertyName("EndedSessions")]
    [JsonInclude]
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    internal SessionEnded[]? EndedSessions { get; init; }
}

/// <summary>A node of a <see cref="StoredCluster"/>.</summary>
internal sealed record StoredNode(
    [property: JsonPropertyName("Registration")] NodeRegistered Registration,
    [property: JsonPropertyName("Status")] NodeStatusChanged Status,
    [property: JsonPropertyName("Throttle")] NodeThrottle? Throttle = null)
{
    [JsonPropertyName("Process")]
    [JsonInclude]
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    internal int Process { get; init; }
}

/// <summary>A topic of a <see cref="StoredCluster"/>.</summary>
/// <param name="Leaders">One node per partition.</param>
/// <param name="Epochs">One per partition.</param>
/// <param name="Placed">Set only in snapshots of earlier releases: the manually assigned node of each partition, or −1. Null if no
/// partition has one.</param>
/// <param name="Lagging">The partitions with replicas outside the ISR; null if none.</param>
/// <param name="PlacedOn">The manual placement of each partition, or empty. Null if no partition has one.</param>
/// <param name="Moved">The partitions whose replica set has changed since creation; null if none.</param>
internal sealed record StoredTopic(
    [property: JsonPropertyName("Topic")] TopicCreated Topic,
    [property: JsonPropertyName("Leaders")] int[] Leaders,
    [property: JsonPropertyName("Epochs")] int[] Epochs,
    [property: JsonPropertyName("Moves")] StartedMove[] Moves,
    [property: JsonPropertyName("Placed")] int[]? Placed = null,
    [property: JsonPropertyName("Lagging")] LaggingReplicas[]? Lagging = null,
    [property: JsonPropertyName("PlacedOn")] int[][]? PlacedOn = null,
    [property: JsonPropertyName("Moved")] int[]? Moved = null)
{
    [JsonPropertyName("Deletion")]
    [JsonInclude]
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    internal TopicDeletion? Deletion { get; init; }

    /// <summary>See <see cref="TopicImage.FolderName"/>.</summary>
    [JsonPropertyName("HasIdInFolders")]
    [JsonInclude]
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    internal bool HasIdInFolders { get; init; }

    /// <summary>See <see cref="TopicImage.LeaderEpochMin"/>.</summary>
    [JsonPropertyName("LeaderEpochMin")]
    [JsonInclude]
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    internal int LeaderEpochMin { get; init; }
}
