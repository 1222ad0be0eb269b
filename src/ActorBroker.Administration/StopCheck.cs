using ActorBroker.Messages;

namespace ActorBroker.Administration;

/// <summary>A partition, or the metadata quorum, that would become unavailable if a node stopped.</summary>
/// <param name="IsByDesign">The partition or quorum has too few replicas to tolerate the loss of any, so waiting does not help.</param>
internal sealed record StopBlocker(string Subject, string Reason, bool IsByDesign);

/// <summary>A partition as <see cref="StopCheck"/> needs it.</summary>
/// <param name="InSync">Only replicas whose nodes have just responded.</param>
internal sealed record ReplicaSet(
    TopicPartition Name, bool HasLeader, IReadOnlyCollection<NodeId> Replicas, IReadOnlyCollection<NodeId> InSync, int MinInSync)
{
    /// <summary>The nodes that a reassignment adds. They may vote already.</summary>
    public IReadOnlyCollection<NodeId> Adding { get; init; } = [];

    /// <summary>The nodes that a reassignment removes. They may still vote.</summary>
    public IReadOnlyCollection<NodeId> Removing { get; init; } = [];
}

/// <summary>Decides whether a node may be stopped. The methods have no side effects.</summary>
internal static class StopCheck
{
    public const string Quorum = "metadata quorum";

    /// <summary>A voter does not count as healthy if it last caught up with the leader longer ago than this.</summary>
    public static readonly TimeSpan VoterLagMax = TimeSpan.FromSeconds(2);

    public static StopBlocker NoMetadataLeader { get; } = new(Quorum, "it has no leader, so no ISR is known", IsByDesign: false);

    /// <param name="voters">A node that has lost its data directory is listed twice until its former voter is removed from the
    /// quorum.</param>
    /// <param name="healthy">The voters that respond and have caught up.</param>
    /// <param name="nodeCount">All nodes of the cluster.</param>
    public static StopBlocker? OfQuorum(NodeId node, IReadOnlyCollection<NodeId> voters, IEnumerable<NodeId> healthy, int nodeCount)
    {
        NodeId[] left = [.. healthy.Distinct().Where(voter => voter != node)];
        var isByDesign = nodeCount <= 2 && left.Length == nodeCount - 1;
        return left.Length > voters.Count / 2 ? null
            : new StopBlocker(Quorum, WouldLoseMajority(left, voters.Count, "voter"), isByDesign);
    }

    public static StopBlocker? OfPartition(NodeId node, ReplicaSet partition)
    {
        NodeId[] members = [.. partition.Replicas.Union(partition.Adding).Union(partition.Removing)];
        if (!members.Contains(node))
        {
            return null;
        }

        NodeId[] left = [.. partition.InSync.Where(replica => replica != node)];
        var isMoving = partition.Adding.Count + partition.Removing.Count > 0;
        var isByDesign = !isMoving && left.Length == members.Length - 1 && (partition.HasLeader || left.Length == 0);
        var remarks = (isMoving ? "; it is being reassigned" : "") + ClusterState.TrashAdviceFor(partition.Name.Topic);
        return Reason(partition, members.Length, left) is { } reason
            ? new StopBlocker($"{partition.Name}", reason + remarks, isByDesign)
            : null;
    }

    private static string? Reason(ReplicaSet partition, int members, NodeId[] left)
    {
        if (left.Length <= members / 2)
        {
            return WouldLoseMajority(left, members, "replica");
        }

        var staying = partition.Replicas.Except(partition.Removing).ToArray();
        if (staying.Length > 0 && left.Intersect(staying).ToArray() is var leftAfter && leftAfter.Length <= staying.Length / 2)
        {
            return WouldLoseMajority(leftAfter, staying.Length, "replica");
        }

        var required = Math.Min(partition.MinInSync, partition.Replicas.Count);
        if (left.Length < required)
        {
            return $"it would refuse acks=all: min.insync.replicas is {required}, and only {MessageFormat.Nodes(left)} would be in sync";
        }

        return partition.HasLeader ? null : "it has no leader";
    }

    private static string WouldLoseMajority(NodeId[] left, int count, string member) =>
        $"it would lose its majority: of {MessageFormat.Count(count, member)}, "
            + $"{(left.Length == 0 ? "none" : $"only {MessageFormat.Nodes(left)}")} "
        + "would be in sync";
}
