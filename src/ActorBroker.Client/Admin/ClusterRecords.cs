using System.Collections.Immutable;
using ActorBroker.Log;
using ActorBroker.Messages;

namespace ActorBroker.Client;

/// <summary>The cluster.</summary>
/// <param name="Controller">The active controller; <see cref="NodeId.None"/> while there is none.</param>
public sealed record ClusterDescription(string ClusterId, NodeId Controller, ImmutableArray<NodeDescription> Nodes)
{
    public override string ToString() => $"cluster {ClusterId}, controller {Controller}: {string.Join("; ", Nodes)}";
}

/// <summary>A node of the cluster.</summary>
/// <param name="Rack">"" when unknown.</param>
public sealed record NodeDescription(NodeId Id, string Host, int Port, string Rack)
{
    /// <summary>Whether the node is registered but offline.</summary>
    public bool IsFenced { get; init; }
}

/// <summary>The state of the metadata quorum.</summary>
/// <param name="HighWatermark">Entries before this offset are committed.</param>
/// <param name="Members">Voters by ID, then observers.</param>
public sealed record MetadataQuorum(NodeId Leader, LeaderEpoch Epoch, Offset HighWatermark, ImmutableArray<QuorumMember> Members)
{
    public override string ToString() => $"led by {Leader} in epoch {Epoch}, high watermark {HighWatermark}: {string.Join("; ", Members)}";
}

/// <summary>A voter or observer of the metadata quorum.</summary>
/// <param name="LogEnd">Its metadata log end offset.</param>
public sealed record QuorumMember(NodeId Node, bool IsVoter, Offset LogEnd)
{
    /// <summary>The time since it last had the leader's whole log; null if it never had it.</summary>
    internal TimeSpan? SinceCaughtUp { get; init; }

    /// <inheritdoc/>
    public bool Equals(QuorumMember? other) => other is not null && (Node, IsVoter, LogEnd) == (other.Node, other.IsVoter, other.LogEnd);

    /// <inheritdoc/>
    public override int GetHashCode() => HashCode.Combine(Node, IsVoter, LogEnd);
}

/// <summary>The outcome of a requested leader election.</summary>
/// <param name="Refusal">The reason for failure; null on success.</param>
public sealed record LeaderElection(TopicPartition Partition, string? Refusal);

/// <summary>A partition reassignment in progress.</summary>
/// <param name="From">Replicas being removed.</param>
/// <param name="To">Replicas being added.</param>
public sealed record PartitionMove(TopicPartition Partition, ImmutableArray<NodeId> From, ImmutableArray<NodeId> To)
{
    public override string ToString() => $"{Partition} from [{string.Join(", ", From)}] to [{string.Join(", ", To)}]";
}
