using ActorBroker.Cluster;
using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Partitions.Hosting;
using ActorBroker.Partitions.Replicas;
using ActorBroker.Raft;
using ActorBroker.Replication;

namespace ActorBroker.Partitions.Recovery;

/// <summary>Which member of its group a starting replica is, and the Raft state that it has if its log is complete.</summary>
/// <param name="State">Null only for <see cref="Origin.Lost"/>.</param>
internal sealed record ReplicaIdentity(Origin Origin, HardState? State, int Incarnation = 0)
{
    /// <summary>A replica without a stored count of power losses uses the seconds since this date, which exceeds any real count.</summary>
    private static readonly DateTimeOffset PowerLossCountOrigin = new(2025, 1, 1, 0, 0, 0, TimeSpan.Zero);

    public bool IsStored => Origin is Origin.Stored or Origin.Trimmed;

    /// <summary>Any local log belongs to an earlier member.</summary>
    public bool IsAdded => Origin is Origin.Added or Origin.AddedAgain;

    /// <param name="stored">The recovered hard state; null if none.</param>
    public static ReplicaIdentity Of(ReplicaAssignment assigned, NodeId self, ReplicaState? stored, bool hasFiles)
    {
        var (own, replicas) = (new ReplicaId(self.Value), assigned.Replicas.Select(node => new ReplicaId(node.Value)).ToArray());
        if (assigned.Move is { } move && move.To == self && MembershipPlanner.IdOf(move).Incarnation is var incarnation
            && stored?.Incarnation != incarnation)
        {
            var others = new Raft.Membership(replicas.Where(replica => replica != own));
            return new(stored is { IsLost: true } ? Origin.AddedAgain : Origin.Added, HardState.New(others), incarnation);
        }

        if (stored is { IsLost: false } && stored.ToHardState() is var state)
        {
            return new(state.KnowsFirstMembers ? Origin.Stored : Origin.Trimmed, state, stored.Incarnation);
        }

        return assigned switch
        {
            _ when stored is not null || IsLeaving(assigned, self) => new(Origin.Lost, null),

            // This node has led the unused partition as its only replica, so no other node has any of its data. The metadata may not
            // have the epoch yet that the node has announced.
            { Passivated: { IsNew: true, HasPeers: false } unused } when !hasFiles => new(Origin.New, SoleLeader(self, unused.Epoch.Value)),
            { IsFirstEpoch: true } =>
                new(Origin.New, HardState.Appointed(new(replicas), assigned.EpochMin.Value, new ReplicaId(assigned.FirstLeader.Value))),
            { HasFirstReplicas: true } when !hasFiles =>
                new(Origin.Blank, HardState.New(new(replicas)) with { Epoch = assigned.EpochMin.Value }),
            _ => new(Origin.Lost, null),
        };
    }

    /// <summary>A sole voter needs no stored state, because its log has its last term. The log is created before the first term is
    /// stored.</summary>
    public static ReplicaIdentity OfSoleVoter(ReplicaAssignment assigned, NodeId self, int durableTerm)
    {
        var hadRecords = assigned.Passivated is { IsNew: false } closed ? closed.End > Offset.Zero : durableTerm > 0;
        return new(hadRecords ? Origin.Stored : Origin.New, HardState.New(new([new ReplicaId(self.Value)])));
    }

    /// <summary>The state of a sole voter that leads in this term.</summary>
    public static HardState SoleLeader(NodeId self, int term) =>
        HardState.New(new([new ReplicaId(self.Value)])) with { Epoch = term, Vote = new ReplicaId(self.Value) };

    /// <summary>Whether the last phase of a reassignment removes this node, which may never have had the log, or has deleted it.</summary>
    public static bool IsLeaving(ReplicaAssignment assigned, NodeId self) =>
        assigned.Move is { Kind: MoveKind.Cleanup } && !assigned.Replicas.Contains(self);

    /// <summary>Skips the epochs that the metadata knows of, so that the replica cannot give a deposed leader its majority back.</summary>
    public ReplicaIdentity InEpochOf(ReplicaAssignment assigned) =>
        State!.Epoch < assigned.EpochMin.Value ? this with { State = State with { Epoch = assigned.EpochMin.Value, Vote = null } } : this;

    /// <summary>The state for <see cref="RecoveryVerdict.Unsure"/>.</summary>
    public HardState Distrusted(DateTimeOffset now) => IsStored ? State!.WithoutLog() : State! with
    {
        Power = new PowerLoss((int)Math.Clamp((now - PowerLossCountOrigin).TotalSeconds, 1, int.MaxValue / 2), MayLackTail: true, Epoch: 0),
    };
}
