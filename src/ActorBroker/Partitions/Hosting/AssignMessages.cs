using System.Collections.Immutable;
using ActorBroker.Cluster;
using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Partitions.Passivation;

namespace ActorBroker.Partitions.Hosting;

/// <summary>Event from a <see cref="PartitionActor"/> to its parent: it has read its hard state and does nothing until it is told what by
/// <see cref="Assign"/>. A restarted one asks in the same way, so that it never acts on what was true before.</summary>
internal sealed record PartitionRecovered;

/// <summary>Command to a <see cref="PartitionActor"/>: what the cluster's metadata says of it now. Repeated: no effect.</summary>
/// <param name="EpochMin">New terms are above it; the first one of a new partition has it.</param>
/// <param name="Move">By which its group gets other members; null: it stays as it is.</param>
/// <param name="IsFirstEpoch">The partition is, for all that is known, in the epoch that it began in.</param>
/// <param name="Passivated">The log at passivation. Its term resumes if the disk still matches. Null starts a new term.</param>
internal sealed record Assign(LeaderEpoch EpochMin, PartitionMove? Move, bool IsFirstEpoch = false, PassivatedLog? Passivated = null)
{
    /// <summary>The role of a passivated replica with peers. It resumes if the journal and the log still match.</summary>
    public SuspendedRole? Suspended { get; init; }

    /// <summary>The nodes that hold the partition.</summary>
    public ImmutableArray<NodeId> Replicas { get; init; } = [];

    /// <summary>Who leads in the epoch that the partition began in, while <see cref="IsFirstEpoch"/>. Not always the first replica: that changes as soon as another one leads less.</summary>
    public NodeId FirstLeader { get; init; } = NodeId.None;

    /// <summary>See <see cref="ClusterImage.PreferredLeaderOf"/>.</summary>
    public NodeId PreferredLeader { get; init; } = NodeId.None;

    /// <summary>People want its node to be empty: another one leads as soon as it can.</summary>
    public bool IsDrained { get; init; }

    /// <summary>They are those that the partition began with.</summary>
    public bool HasFirstReplicas { get; init; }

    /// <summary>See <see cref="PartitionImage.IsGroup"/>. The actor is sent <see cref="HostedPartition.IsGroup"/>.</summary>
    public bool IsGroup { get; init; }

    /// <summary>See <see cref="PartitionImage.IsLeftAlone"/>.</summary>
    public bool IsLeftAlone { get; init; }

    /// <summary>This node is in <see cref="PartitionImage.Emptied"/>.</summary>
    public bool IsEmptied { get; init; }

    /// <summary>See <see cref="PartitionImage.MayHaveLostRecords"/>.</summary>
    public bool MayHaveLostRecords { get; init; }
}
