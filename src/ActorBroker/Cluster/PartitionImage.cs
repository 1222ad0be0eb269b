using System.Collections.Immutable;
using ActorBroker.Log;
using ActorBroker.Messages;

namespace ActorBroker.Cluster;

/// <summary>A partition of a topic.</summary>
/// <param name="Replicas">Nodes that hold it, the preferred leader first.</param>
/// <param name="Leader">The node that leads it when it is up (see <see cref="ClusterImage.LeaderOf"/>). <see cref="NodeId.None"/>: its other replicas were given up, and the
/// one that is left has not led yet.</param>
/// <param name="Move">The move that is under way; null when there is none.</param>
/// <param name="Placed">Where people want it, the preferred leader first. All of them <see cref="NodeId.None"/>: they want that many replicas, wherever these are,
/// and have not got them yet. Null: the balancer decides.</param>
/// <param name="OutOfSync">Followers that lag, as their leader says; null: none (see <see cref="ClusterImage.IsInSync"/>). All, its leader included: see <see cref="IsLeaderless"/>.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record PartitionImage(
    int Number, ImmutableArray<NodeId> Replicas, NodeId Leader, LeaderEpoch Epoch, PartitionMove? Move = null, NodeId[]? Placed = null, NodeId[]? OutOfSync = null)
{
    /// <summary>Its replicas are others than those that it began with; their order may have changed all the same.</summary>
    public bool HasMoved { get; init; }

    /// <summary>The replicas that have lost their records and have not caught up since, in the order of their losses. They are also in
    /// <see cref="OutOfSync"/>.</summary>
    internal ImmutableArray<NodeId> Emptied { get; init; } = [];

    /// <summary>Enough replicas to commit a record have lost their records.</summary>
    internal bool HasEmptiedMajority => Emptied.Length > Replicas.Length / 2;

    /// <summary>No replica is known to hold every committed record. The partition stays offline until the operator accepts the loss, or
    /// until the replicas that have kept or regained their records elect a leader by themselves.</summary>
    internal bool MayHaveLostRecords => HasEmptiedMajority && Emptied.Contains(Leader);

    /// <summary>Whether its replicas form a group, or are about to, or have until now.</summary>
    public bool IsGroup => Replicas.Length > 1 || Move is not null;

    /// <summary>Its other replicas were given up: whatever its group was, the one that is left leads alone.</summary>
    public bool IsLeftAlone => Leader == NodeId.None && !IsGroup;

    /// <summary>Its leader does not lead any more, and nobody else does, although their nodes may be there: most replicas are silent, or have lost what they had.</summary>
    public bool IsLeaderless => OutOfSync?.Contains(Leader) == true;

    /// <summary>Whether the node has it, or is getting it, or is still a member of the group that its replicas form.</summary>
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

    internal PartitionImage WithOutOfSync(NodeId node) => IsOutOfSync(node) ? this : WithOutOfSync(each => each == node || IsOutOfSync(each));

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

    /// <summary>Whether most of those who have a vote in its group are there. Of a replica that comes or goes only the group knows whether it has one: then it must be so with it
    /// and without it.</summary>
    internal bool HasMajority(Predicate<NodeId> isThere)
    {
        // A node that gets its replica anew has lost the vote that counts until then.
        var isAnew = Move is not null && Replicas.Contains(Move.From) && (Move.To == Move.From || Move.IsWithdrawal);
        var moving = Move is null ? NodeId.None : Move.To != NodeId.None ? Move.To : Move.From;
        NodeId[] sure = [.. Replicas.Where(node => isAnew || node != moving)];
        var there = sure.Count(node => isThere(node) && node != moving);
        return there > sure.Length / 2 && (moving == NodeId.None || there + (isThere(moving) ? 1 : 0) > (sure.Length + 1) / 2);
    }

    /// <summary>Whether it can begin: the last replica is not removed, and nobody gets what he has.</summary>
    internal bool CanBegin(PartitionMove move) =>
        (move.From == NodeId.None ? move.To != NodeId.None : Replicas.Contains(move.From))
        && (move.To == NodeId.None || move.To == move.From ? Replicas.Length > 1 : !Replicas.Contains(move.To));

    /// <summary>The partition after its move. That it is done is true whoever says it; who leads is not, if another was elected since.</summary>
    /// <param name="keepsIsr">See <see cref="WithLeader"/>.</param>
    internal PartitionImage With(MoveFinished finished, bool keepsIsr)
    {
        Check.That(Move is not null);
        if (finished.Leader < 0 && Replicas.Contains(Move.From) && Move.To != NodeId.None)
        {
            var only = this with { Replicas = Replicas.Replace(Move.From, Move.To), Move = null, Leader = Move.To, Epoch = new LeaderEpoch(finished.Epoch) };
            return only.Settled();
        }

        var moved = Move switch
        {
            { To: var to } when to == NodeId.None => this with { Replicas = Move.IsWithdrawal ? Replicas : Replicas.Remove(Move.From), Move = null },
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

    /// <summary>The partition as it is, without its move. What a group was about to get it has to take away again.</summary>
    internal PartitionImage With(MoveCancelled cancelled) =>
        Move is null || !cancelled.MustWithdraw ? this with { Move = null }
        : Move.To == NodeId.None ? this    // that always ends
        : this with { Move = Move.Withdrawing(Move.To) };

    /// <summary>The partition when its other replicas are given up. It gets as many again as it had, or was to have.</summary>
    internal PartitionImage LeftTo(NodeId node, LeaderEpoch epoch)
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

    /// <summary>Where it is as people want it: in the order that they have said; and those who only wanted a number of replicas want nothing any more.</summary>
    internal PartitionImage Settled() =>
        Placed is null || Placed.Length != Replicas.Length || Move is { To: var to, IsWithdrawal: false } && to == NodeId.None ? this
        : Placed[0] == NodeId.None ? this with { Placed = null }
        : Replicas.All(node => Placed.Contains(node)) ? this with { Replicas = [.. Placed] }
        : this;
}

/// <summary>A replica on its way from one node to another, or one more, or one less.</summary>
/// <param name="Number">Unique in the cluster; rises.</param>
/// <param name="From">The node that will not have it any more; <see cref="NodeId.None"/>: all keep it.</param>
/// <param name="To">The node that will have it; <see cref="NodeId.None"/>: nobody more.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record PartitionMove(long Number, NodeId From, NodeId To)
{
    /// <summary>It is what is left to do of the move with the opposite number: a group goes on without the replica on the node <see cref="From"/>, which the partition's
    /// replicas do not name any more. A node that is both in the group and among the replicas has lost its data: it keeps its newest replica.</summary>
    public bool IsWithdrawal => Number < 0;

    internal PartitionMove Withdrawing(NodeId from) => new(-Number, from, NodeId.None);
}
