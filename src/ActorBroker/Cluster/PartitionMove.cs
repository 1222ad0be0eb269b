using System.Text.Json.Serialization;
using ActorBroker.Messages;

namespace ActorBroker.Cluster;

internal enum MoveKind
{
    Add,

    /// <summary>Adds the target. A <see cref="Cleanup"/> of the source follows.</summary>
    Replace,

    /// <summary>Replaces a replica that has lost its data by a new member on the same node.</summary>
    Rebuild,

    Remove,

    /// <summary>The last phase of a finished or cancelled step: the list of replicas is final, and the Raft group removes its surplus
    /// member on the source. If that node is still a replica, it has an old and a new member, and keeps one of them.</summary>
    Cleanup,
}

/// <summary>One reassignment step: moves, adds or removes a replica.</summary>
/// <param name="Number">Unique in the cluster, and increasing. It is negated for the last phase, so that a late report of the first
/// cannot end it.</param>
/// <param name="From">The node that loses its replica; <see cref="NodeId.None"/> if a replica is only added.</param>
/// <param name="To">The node that gains a replica; <see cref="NodeId.None"/> if a replica is only removed.</param>
internal sealed record PartitionMove(
    [property: JsonPropertyName("Number")] long Number,
    [property: JsonPropertyName("From")] NodeId From,
    [property: JsonPropertyName("To")] NodeId To)
{
    /// <inheritdoc cref="MoveKind.Cleanup"/>
    public bool IsWithdrawal => Number < 0;

    internal MoveKind Kind =>
        !HasTarget ? IsWithdrawal ? MoveKind.Cleanup : MoveKind.Remove
        : From == NodeId.None ? MoveKind.Add
        : From == To ? MoveKind.Rebuild
        : MoveKind.Replace;

    /// <summary>Whether a node gains a replica.</summary>
    internal bool HasTarget => To != NodeId.None;

    /// <summary>The incarnation of the Raft member that the step adds. It is the same in both phases.</summary>
    internal long Incarnation => Math.Abs(Number);

    internal PartitionMove CleanupOn(NodeId node) => new(-Number, node, NodeId.None);
}
