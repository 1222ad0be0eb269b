using System.Collections.Immutable;
using ActorBroker.Log;
using ActorBroker.Messages;

namespace ActorBroker.Cluster;

/// <summary>A partition of a topic.</summary>
/// <param name="Replicas">Nodes that hold it, the preferred leader first.</param>
/// <param name="Leader">The last elected leader, online or not (see <see cref="ClusterImage.LeaderOf"/>). <see cref="NodeId.None"/> after
/// an unclean election, until the remaining replica leads.</param>
/// <param name="Move">The reassignment in progress, if any.</param>
/// <param name="Placed">The manual placement, preferred leader first. All <see cref="NodeId.None"/>: a replica count that is not reached
/// yet, on any nodes. Null: the balancer decides.</param>
/// <param name="OutOfSync">The replicas outside the ISR; null if none (see <see cref="ClusterImage.IsInSync"/>). If it includes the leader,
/// see <see cref="IsLeaderless"/>.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record PartitionImage(
    int Number, ImmutableArray<NodeId> Replicas, NodeId Leader, LeaderEpoch Epoch, PartitionMove? Move = null, NodeId[]? Placed = null,
    NodeId[]? OutOfSync = null)
{
    /// <summary>Its replica set has changed since creation. Reordering does not count.</summary>
    public bool HasMoved { get; init; }

    /// <summary>The replicas that have lost their records and have not caught up since, in the order of their losses. They are also in
    /// <see cref="OutOfSync"/>.</summary>
    internal ImmutableArray<NodeId> Emptied { get; init; } = [];

    /// <summary>Enough replicas to commit a record have lost their records.</summary>
    internal bool HasEmptiedMajority => Emptied.Length > Replicas.Length / 2;

    /// <summary>No replica is known to hold every committed record. The partition stays offline until the operator accepts the loss, or
    /// until the replicas that have kept or regained their records elect a leader by themselves.</summary>
    internal bool MayHaveLostRecords => HasEmptiedMajority && Emptied.Contains(Leader);

    /// <summary>Whether it has several replicas or a reassignment, and so needs a Raft group.</summary>
    public bool IsGroup => Replicas.Length > 1 || Move is not null;

    /// <summary>An unclean election has dropped its other replicas. The remaining one leads alone, whatever its Raft membership
    /// was.</summary>
    public bool IsLeftAlone => Leader == NodeId.None && !IsGroup;

    /// <summary>It has no leader, although its nodes may be online: a majority of the replicas is unresponsive or has lost its
    /// data.</summary>
    public bool IsLeaderless => OutOfSync?.Contains(Leader) == true;

    /// <summary>Whether the node is a replica, or the source or target of the reassignment.</summary>
    public bool IsWith(NodeId node) => Replicas.Contains(node) || Move?.To == node || Move?.From == node;

    /// <summary>Whether exactly these replicas are out of sync. Offline nodes are ignored: their status says so already.</summary>
    internal bool HasOutOfSync(ImmutableArray<NodeId> lagging, ClusterImage image)
    {
        foreach (var replica in Replicas)
        {
            if (lagging.Contains(replica) != (OutOfSync?.Contains(replica) == true) && image.IsOnline(replica))
            {
                return false;
            }
        }

        return true;
    }

    /// <summary>The partition with exactly these replicas outside the ISR. An emptied replica that joins the ISR has caught up.</summary>
    internal PartitionImage WithOutOfSync(Func<NodeId, bool> isOutOfSync)
    {
        NodeId[] nodes = [.. Replicas.Where(isOutOfSync)];
        return this with
        {
            OutOfSync = nodes.Length == 0 ? null : nodes,
            Emptied = Emptied.IsEmpty ? [] : Emptied.RemoveAll(node => !nodes.Contains(node)),
        };
    }

    internal PartitionImage WithOutOfSync(NodeId node) =>
        IsOutOfSync(node) ? this : WithOutOfSync(each => each == node || IsOutOfSync(each));

    internal PartitionImage WithEmptied(NodeId node) => WithOutOfSync(node) with { Emptied = Emptied.Remove(node).Add(node) };

    /// <summary>The partition in a new epoch. The election has shown that the leader holds every committed record.</summary>
    /// <param name="keepsIsr">False before <see cref="IsrResets.Since"/>, when every epoch began with all replicas in the ISR.</param>
    internal PartitionImage WithLeader(NodeId leader, LeaderEpoch epoch, bool keepsIsr)
    {
        var elected = this with { Leader = leader, Epoch = epoch };
        return OutOfSync is null ? elected : elected.WithOutOfSync(node => keepsIsr && node != leader && IsOutOfSync(node));
    }

    /// <summary>Unlike <see cref="ClusterImage.IsInSync"/>, this ignores whether the node is online.</summary>
    internal bool IsOutOfSync(NodeId node) => OutOfSync?.Contains(node) == true;

    /// <summary>See <see cref="ClusterImage.PreferredLeaderOf"/>.</summary>
    internal NodeId PreferredLeader(Predicate<NodeId> isDrained)
    {
        foreach (var node in Replicas)
        {
            if (!isDrained(node))
            {
                return node;
            }
        }

        return Replicas[0];
    }

    /// <summary>Whether a majority of the voters is available. Only the Raft group knows whether a joining or leaving replica votes, so the
    /// majority must hold both with and without it.</summary>
    internal bool HasMajority(Predicate<NodeId> isAvailable)
    {
        // A replica that is being rebuilt still counts as a voter, but cannot vote.
        var isRebuilt = Move is not null && Replicas.Contains(Move.From) && (Move.To == Move.From || Move.IsWithdrawal);
        var moving = Move is null ? NodeId.None : Move.To != NodeId.None ? Move.To : Move.From;
        NodeId[] certainVoters = [.. Replicas.Where(node => isRebuilt || node != moving)];
        var available = certainVoters.Count(node => isAvailable(node) && node != moving);
        return available > certainVoters.Length / 2
            && (moving == NodeId.None || available + (isAvailable(moving) ? 1 : 0) > (certainVoters.Length + 1) / 2);
    }

    /// <summary>A reassignment must neither remove the last replica nor add a node that already has one.</summary>
    internal bool CanBegin(PartitionMove move) =>
        (move.From == NodeId.None ? move.To != NodeId.None : Replicas.Contains(move.From))
        && (move.To == NodeId.None || move.To == move.From ? Replicas.Length > 1 : !Replicas.Contains(move.To));

    /// <summary>The partition after its reassignment. A report from any epoch completes it, but only a newer epoch changes the
    /// leader.</summary>
    /// <param name="keepsIsr">See <see cref="WithLeader"/>.</param>
    internal PartitionImage With(MoveFinished finished, bool keepsIsr)
    {
        Check.That(Move is not null);
        if (finished.Leader < 0 && Replicas.Contains(Move.From) && Move.To != NodeId.None)
        {
            var only = this with
            {
                Replicas = Replicas.Replace(Move.From, Move.To),
                Move = null,
                Leader = Move.To,
                Epoch = new LeaderEpoch(finished.Epoch),
            };
            return only.Settled();
        }

        var moved = Move switch
        {
            { To: var to } when to == NodeId.None =>
                this with { Replicas = Move.IsWithdrawal ? Replicas : Replicas.Remove(Move.From), Move = null },
            { From: var from } when from == NodeId.None => this with { Replicas = Replicas.Add(Move.To), Move = null },
            _ => this with { Replicas = Replicas.Replace(Move.From, Move.To), Move = Move.Withdrawing(Move.From) },
        };
        if (finished.Epoch > Epoch.Value)
        {
            moved = moved.WithLeader(new NodeId(finished.Leader), new LeaderEpoch(finished.Epoch), keepsIsr);
        }
        else if (OutOfSync is not null)
        {
            moved = moved.WithOutOfSync(node => IsOutOfSync(node) && (keepsIsr || node != Move.From));
        }

        return moved.Settled();
    }

    /// <summary>The partition after a cancellation. The Raft group must still remove the replica that was being added.</summary>
    internal PartitionImage With(MoveCancelled cancelled) =>
        Move is null || !cancelled.MustWithdraw ? this with { Move = null }
        : Move.To == NodeId.None ? this    // a removal cannot be cancelled
        : this with { Move = Move.Withdrawing(Move.To) };

    /// <summary>The partition after an unclean election. Its replica count is restored afterwards.</summary>
    internal PartitionImage WithSoleReplica(NodeId node, LeaderEpoch epoch)
    {
        var wanted = Placed?.Length ?? Replicas.Length;
        return this with
        {
            Replicas = [node],
            Leader = NodeId.None,
            Epoch = epoch,
            Move = null,
            OutOfSync = null,
            Emptied = [],
            Placed = wanted == 1 ? null : [.. Enumerable.Repeat(NodeId.None, wanted)],
        };
    }

    /// <summary>Once the manual placement is reached, applies its order, or clears it if it was only a replica count.</summary>
    internal PartitionImage Settled() =>
        Placed is null || Placed.Length != Replicas.Length || Move is { To: var to, IsWithdrawal: false } && to == NodeId.None ? this
        : Placed[0] == NodeId.None ? this with { Placed = null }
        : Replicas.All(node => Placed.Contains(node)) ? this with { Replicas = [.. Placed] }
        : this;
}

/// <summary>One reassignment step: moves, adds or removes a replica.</summary>
/// <param name="Number">Unique in the cluster, and increasing.</param>
/// <param name="From">The node that loses its replica; <see cref="NodeId.None"/> if a replica is only added.</param>
/// <param name="To">The node that gains a replica; <see cref="NodeId.None"/> if a replica is only removed.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record PartitionMove(long Number, NodeId From, NodeId To)
{
    /// <summary>The last phase of the reassignment with the negated number: the Raft group removes its member on <see cref="From"/>. If
    /// that node is still among the replicas, it was rebuilt after a data loss and keeps its newest member.</summary>
    public bool IsWithdrawal => Number < 0;

    internal PartitionMove Withdrawing(NodeId from) => new(-Number, from, NodeId.None);
}
