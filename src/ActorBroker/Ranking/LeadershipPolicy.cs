using ActorBroker.Messages;

namespace ActorBroker.Ranking;

/// <summary>A follower that could take over: a reachable voter in the ISR.</summary>
internal readonly record struct Candidate(NodeId Node, NodeRank Rank);

internal enum TransferReason : byte
{
    None,
    BetterRank,
    PreferredReplica,
}

/// <param name="To">Meaningless without a reason.</param>
internal readonly record struct PlannedTransfer(TransferReason Reason, NodeId To);

/// <summary>Decides where a partition's leadership belongs, for active and passivated replicas alike.</summary>
/// <remarks>Each transfer improves the leader's rank, or keeps it and reaches the preferred replica. So transfers cannot cycle.</remarks>
internal static class LeadershipPolicy
{
    /// <param name="preferred"><see cref="NodeId.None"/> during a reassignment.</param>
    /// <param name="spread">See <see cref="Lot"/>.</param>
    public static PlannedTransfer Plan(NodeRank leader, ReadOnlySpan<Candidate> followers, NodeId preferred, int spread)
    {
        if (followers.IsEmpty)
        {
            return default;
        }

        var best = followers[0];
        foreach (var follower in followers[1..])
        {
            best = OrderOf(follower).CompareTo(OrderOf(best)) < 0 ? follower : best;
        }

        return best.Rank < leader ? new(TransferReason.BetterRank, best.Node)
            : best.Rank == leader && best.Node == preferred ? new(TransferReason.PreferredReplica, best.Node)
            : default;

        (NodeRank, bool, uint) OrderOf(Candidate each) => (each.Rank, each.Node != preferred, ~Lot(each.Node, spread));
    }

    /// <summary>Whether to follow an operator's or a balancer's request. A worse node would only give the leadership back.</summary>
    public static bool Allows(NodeRank leader, NodeRank requested) => requested <= leader;

    /// <summary>Among equal nodes the highest lot wins. All nodes draw the same lots.</summary>
    /// <param name="spread">Differs between partitions, so that their leaderships spread over the nodes.</param>
    public static uint Lot(NodeId node, int spread)
    {
        var hash = unchecked((uint)(spread + (node.Value << 20)) * 0x9E3779B1);
        return unchecked((hash ^ (hash >> 15)) * 0x85EBCA6B);
    }

    public static int SpreadOf(Guid topicId, int partition) => unchecked(topicId.GetHashCode() + partition);
}
