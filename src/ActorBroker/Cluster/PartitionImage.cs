using System.Collections.Immutable;
using System.Text.Json.Serialization;
using ActorBroker.Log;
using ActorBroker.Messages;

namespace ActorBroker.Cluster;

internal enum LeaderStatus
{
    /// <summary>A leader was elected. Its node may be offline.</summary>
    Elected,

    /// <summary>It has no leader, although its nodes may be online: a majority of the replicas is unresponsive or has lost its
    /// data.</summary>
    Leaderless,

    /// <summary>An unclean election has chosen a replica, which does not lead yet.</summary>
    AwaitingSurvivor,
}

/// <summary>What decides a partition's replicas.</summary>
internal enum PlacementKind
{
    /// <summary>The balancer chooses the nodes, and keeps their number.</summary>
    Automatic,

    /// <summary>A replication factor is not reached yet, and any nodes will do.</summary>
    CountOnly,

    /// <summary>An operator has named the nodes.</summary>
    Pinned,
}

/// <summary>A partition of a topic.</summary>
/// <remarks>The parameters are the released form, which nodes also send each other. Read its states from <see cref="LeaderStatus"/>,
/// <see cref="Placement"/> and <see cref="PartitionMove.Kind"/>, which decode the special values.</remarks>
/// <param name="Replicas">Nodes that hold it, the preferred leader first.</param>
/// <param name="Leader">The last elected leader, online or not (see <see cref="ClusterImage.LeaderOf"/>). <see cref="NodeId.None"/> after
/// an unclean election, until the remaining replica leads.</param>
/// <param name="Move">The reassignment in progress, if any.</param>
/// <param name="Placed">The replica assignment that an operator requested, preferred leader first; null if the balancer chooses the nodes.
/// If every entry is <see cref="NodeId.None"/>, only the length counts: it is a replication factor that is not reached yet.</param>
/// <param name="OutOfSync">The replicas outside the ISR; null if none (see <see cref="ClusterImage.IsInSync"/>). If it includes the leader,
/// see <see cref="IsLeaderless"/>.</param>
internal sealed record PartitionImage(
    [property: JsonPropertyName("Number")] int Number,
    [property: JsonPropertyName("Replicas")] ImmutableArray<NodeId> Replicas,
    [property: JsonPropertyName("Leader")] NodeId Leader,
    [property: JsonPropertyName("Epoch")] LeaderEpoch Epoch,
    [property: JsonPropertyName("Move")] PartitionMove? Move = null,
    [property: JsonPropertyName("Placed")] NodeId[]? Placed = null,
    [property: JsonPropertyName("OutOfSync")] NodeId[]? OutOfSync = null)
{
    /// <summary>Its replica set has changed since creation. Reordering does not count.</summary>
    [JsonPropertyName("HasMoved")]
    public bool HasMoved { get; init; }

    /// <summary>The replicas before it was placed by load; null if it was not. The count-based balancers count it there and do not move it,
    /// so a step by load gives them nothing to correct. Any other reassignment or placement clears this.</summary>
    internal NodeId[]? CountedOn { get; init; }

    /// <summary>The replicas that have lost their records and have not caught up since, in the order of their losses. They are also in
    /// <see cref="OutOfSync"/>.</summary>
    internal ImmutableArray<NodeId> ReplicasWithLostLog { get; init; } = [];

    /// <summary>If its only replica is in <see cref="ReplicasWithLostLog"/> because the node has started with another data directory: the
    /// directory that has the log. Otherwise empty.</summary>
    internal Guid FolderWithLog { get => ReplicasWithLostLog.IsEmpty ? Guid.Empty : field; init; }

    internal LeaderStatus LeaderStatus =>
        Leader == NodeId.None ? LeaderStatus.AwaitingSurvivor : IsOutOfSync(Leader) ? LeaderStatus.Leaderless : LeaderStatus.Elected;

    internal PlacementKind Placement =>
        Placed is not [var first, ..] ? PlacementKind.Automatic : first == NodeId.None ? PlacementKind.CountOnly : PlacementKind.Pinned;

    /// <summary>The nodes that an operator has named, preferred leader first; null if there are none.</summary>
    internal NodeId[]? PinnedReplicas => Placement == PlacementKind.Pinned ? Placed : null;

    /// <summary>The number of replicas once the placement is reached.</summary>
    internal int TargetReplicaCount => Placed?.Length ?? Replicas.Length;

    internal bool IsReassigning => Move is not null;

    /// <summary>No reassignment is in progress and no placement is requested, so a balancer may change the replicas.</summary>
    internal bool MayBeBalanced => !IsReassigning && Placement == PlacementKind.Automatic;

    /// <summary>A majority of the replicas have lost their logs, so a committed record may have lost all its copies.</summary>
    internal bool HasMajorityLostLog => ReplicasWithLostLog.Length > Replicas.Length / 2;

    /// <summary>No replica is known to hold every committed record. The partition stays offline until the operator accepts the loss, or
    /// until the replicas that have kept or regained their records elect a leader by themselves.</summary>
    internal bool MayHaveLostRecords => HasMajorityLostLog && ReplicasWithLostLog.Contains(Leader);

    /// <summary>A replica has lost its log, and the others have elected no leader. That lasts if one of them may lack records too, as after
    /// a power failure, because the election then needs the lost replica's vote.</summary>
    internal bool IsLeaderlessAfterLostLog => IsLeaderless && !ReplicasWithLostLog.IsEmpty;

    /// <summary>Whether it has several replicas or a reassignment, and so needs a Raft group.</summary>
    internal bool HasPeers => Replicas.Length > 1 || IsReassigning;

    /// <summary>An unclean election has dropped the other replicas. The remaining one is the sole voter, whatever its Raft membership
    /// was.</summary>
    internal bool IsSoleSurvivor => LeaderStatus == LeaderStatus.AwaitingSurvivor && !HasPeers;

    /// <inheritdoc cref="HasPeers"/>
    public bool IsGroup => HasPeers;

    /// <inheritdoc cref="IsSoleSurvivor"/>
    public bool IsLeftAlone => IsSoleSurvivor;

    /// <inheritdoc cref="LeaderStatus.Leaderless"/>
    public bool IsLeaderless => LeaderStatus == LeaderStatus.Leaderless;

    /// <inheritdoc cref="Involves"/>
    public bool IsWith(NodeId node) => Involves(node);

    /// <summary>Whether the node is a replica, or the source or target of the reassignment.</summary>
    internal bool Involves(NodeId node) => Replicas.Contains(node) || Move?.To == node || Move?.From == node;

    /// <summary>Whether exactly these replicas are out of sync. Offline nodes are ignored, because they count as out of sync
    /// anyway.</summary>
    internal bool HasOutOfSync(ImmutableArray<NodeId> lagging, ClusterImage image)
    {
        foreach (var replica in Replicas)
        {
            if (lagging.Contains(replica) != IsOutOfSync(replica) && image.IsOnline(replica))
            {
                return false;
            }
        }

        return true;
    }

    /// <summary>The partition with exactly these replicas outside the ISR. A replica that lost its log and joins the ISR has caught
    /// up.</summary>
    internal PartitionImage WithOutOfSync(Func<NodeId, bool> isOutOfSync)
    {
        NodeId[] nodes = [.. Replicas.Where(isOutOfSync)];
        return this with
        {
            OutOfSync = nodes.Length == 0 ? null : nodes,
            ReplicasWithLostLog = ReplicasWithLostLog.IsEmpty ? [] : ReplicasWithLostLog.RemoveAll(node => !nodes.Contains(node)),
        };
    }

    internal PartitionImage WithOutOfSync(NodeId node) =>
        IsOutOfSync(node) ? this : WithOutOfSync(each => each == node || IsOutOfSync(each));

    internal PartitionImage WithLostLog(NodeId node, Guid folderWithLog = default) =>
        WithOutOfSync(node) with { ReplicasWithLostLog = ReplicasWithLostLog.Remove(node).Add(node), FolderWithLog = folderWithLog };

    /// <summary>The partition after the node of a replica has changed its data directory. A single replica takes no writes while its log
    /// is away, so it is complete again when that directory returns. Any other replica has to catch up.</summary>
    internal PartitionImage WithOtherFolder(NodeId node, Guid former, Guid current) =>
        Replicas.Length > 1 ? WithLostLog(node)
        : ReplicasWithLostLog.IsEmpty ? WithLostLog(node, folderWithLog: former)
        : FolderWithLog != Guid.Empty && FolderWithLog == current ? WithOutOfSync(_ => false) with { FolderWithLog = Guid.Empty }
        : this;

    /// <summary>The partition in a new epoch. The election has shown that the leader holds every committed record.</summary>
    /// <param name="keepsIsr">False before <see cref="Versions.ReplayVersions.LastingIsr"/>, when every epoch began with all replicas in
    /// the ISR.</param>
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
        var isRebuilt = Move is { Kind: MoveKind.Rebuild or MoveKind.Cleanup } && Replicas.Contains(Move.From);
        var moving = Move is null ? NodeId.None : Move.HasTarget ? Move.To : Move.From;
        NodeId[] certainVoters = [.. Replicas.Where(node => isRebuilt || node != moving)];
        var available = certainVoters.Count(node => isAvailable(node) && node != moving);
        return available > certainVoters.Length / 2
            && (moving == NodeId.None || available + (isAvailable(moving) ? 1 : 0) > (certainVoters.Length + 1) / 2);
    }

    /// <summary>A reassignment must neither remove the last replica nor add a node that already has one.</summary>
    internal bool CanBeginReassignment(PartitionMove move) => move.Kind switch
    {
        MoveKind.Add => !Replicas.Contains(move.To),
        MoveKind.Replace => Replicas.Contains(move.From) && !Replicas.Contains(move.To),
        MoveKind.Rebuild or MoveKind.Remove or MoveKind.Cleanup => Replicas.Contains(move.From) && Replicas.Length > 1,
    };

    /// <summary>The partition after its reassignment. A leader's report from any epoch completes the reassignment, but only a report from a
    /// newer epoch changes the leader.</summary>
    /// <param name="keepsIsr">See <see cref="WithLeader"/>.</param>
    internal PartitionImage With(MoveFinished finished, bool keepsIsr)
    {
        Check.That(Move is not null);
        if (finished.IsLegacyCopy && Replicas.Contains(Move.From) && Move.HasTarget)
        {
            var only = this with
            {
                Replicas = Replicas.Replace(Move.From, Move.To),
                Move = null,
                Leader = Move.To,
                Epoch = new LeaderEpoch(finished.Epoch),
            };
            return only.WithPlacementCompleted();
        }

        var moved = Move.Kind switch
        {
            MoveKind.Add => this with { Replicas = Replicas.Add(Move.To), Move = null },
            MoveKind.Replace or MoveKind.Rebuild =>
                this with { Replicas = Replicas.Replace(Move.From, Move.To), Move = Move.CleanupOn(Move.From) },
            MoveKind.Remove => this with { Replicas = Replicas.Remove(Move.From), Move = null },
            MoveKind.Cleanup => this with { Move = null },
        };
        if (finished.Epoch > Epoch.Value)
        {
            moved = moved.WithLeader(new NodeId(finished.Leader), new LeaderEpoch(finished.Epoch), keepsIsr);
        }
        else if (OutOfSync is not null)
        {
            moved = moved.WithOutOfSync(node => IsOutOfSync(node) && (keepsIsr || node != Move.From));
        }

        return moved.WithPlacementCompleted();
    }

    /// <summary>The partition after a cancellation. The Raft group must still remove the replica that was being added.</summary>
    internal PartitionImage With(MoveCancelled cancelled) =>
        Move is null || !cancelled.MustWithdraw ? this with { Move = null }
        : !Move.HasTarget ? this    // a removal cannot be cancelled
        : this with { Move = Move.CleanupOn(Move.To) };

    /// <summary>The partition after an unclean election. Its replica count is restored afterwards.</summary>
    internal PartitionImage WithSoleReplica(NodeId node, LeaderEpoch epoch)
    {
        var wanted = TargetReplicaCount;
        return this with
        {
            Replicas = [node],
            Leader = NodeId.None,
            Epoch = epoch,
            Move = null,
            OutOfSync = null,
            ReplicasWithLostLog = [],
            CountedOn = null,
            Placed = wanted == 1 ? null : [.. Enumerable.Repeat(NodeId.None, wanted)],
        };
    }

    /// <summary>Once the manual placement is reached, applies its order, or clears it if it was only a replica count.</summary>
    internal PartitionImage WithPlacementCompleted() =>
        TargetReplicaCount != Replicas.Length || Move is { Kind: MoveKind.Remove } ? this
        : Placement == PlacementKind.CountOnly ? this with { Placed = null }
        : PinnedReplicas is { } pinned && Replicas.All(node => pinned.Contains(node)) ? this with { Replicas = [.. pinned] }
        : this;
}
