using System.Collections.Immutable;
using ActorBroker.Cluster;
using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Partitions.Passivation;
using ActorBroker.Topics;

namespace ActorBroker.Partitions.Hosting;

/// <summary>Event from a <see cref="PartitionActor"/> to its parent: it has read its hard state and waits for
/// <see cref="ReplicaAssignment"/>. A restarted actor sends it too, so that it never acts on a stale assignment.</summary>
internal sealed record PartitionRecovered;

/// <summary>Command to a <see cref="PartitionActor"/>: its current assignment in the metadata. Idempotent.</summary>
/// <param name="EpochMin">New terms are above it, except a new partition's first term, which equals it.</param>
/// <param name="Move">The reassignment in progress, if any.</param>
/// <param name="IsFirstEpoch">The partition is still in its initial epoch, as far as is known.</param>
/// <param name="Passivated">The log at passivation. Its term resumes if the disk still matches. Null starts a new term.</param>
internal sealed record ReplicaAssignment(
    LeaderEpoch EpochMin, PartitionMove? Move, bool IsFirstEpoch = false, PassivatedLog? Passivated = null)
{
    /// <summary>The role of a passivated replica with peers. It resumes if the journal and the log still match.</summary>
    public SuspendedRole? Suspended { get; init; }

    /// <summary>The epoch that this replica led when its shard failed. If the replica is still in that epoch, it starts an election without
    /// waiting for the election timeout.</summary>
    public int? LedEpoch { get; init; }

    /// <summary>The nodes that hold the partition.</summary>
    public ImmutableArray<NodeId> Replicas { get; init; } = [];

    /// <summary>The initial leader, while <see cref="IsFirstEpoch"/>. It is not always the first replica, because leader balancing reorders
    /// the replicas.</summary>
    public NodeId FirstLeader { get; init; } = NodeId.None;

    /// <summary>See <see cref="ClusterImage.PreferredLeaderOf"/>.</summary>
    public NodeId PreferredLeader { get; init; } = NodeId.None;

    /// <summary>The replica set has not changed since the partition was created.</summary>
    public bool HasFirstReplicas { get; init; }

    /// <summary>The partition needs a Raft group; see <see cref="PartitionImage.HasPeers"/>. The actor is sent the value of
    /// <see cref="HostedPartition.HasPeers"/>.</summary>
    public bool HasPeers { get; init; }

    /// <summary>An unclean election has left this replica as the only voter; see <see cref="PartitionImage.IsSoleSurvivor"/>.</summary>
    public bool IsSoleSurvivor { get; init; }

    /// <summary>This node's replica has lost its log; see <see cref="PartitionImage.ReplicasWithLostLog"/>.</summary>
    public bool HasLostLog { get; init; }

    /// <summary>See <see cref="PartitionImage.MayHaveLostRecords"/>.</summary>
    public bool MayHaveLostRecords { get; init; }

    /// <summary>The partition must be active, so that its leader raises the epoch.</summary>
    public bool IsBelowEpochMinOf(TopicSettings topic) => topic.LeaderEpochMin > Math.Max(0, EpochMin.Value);
}
