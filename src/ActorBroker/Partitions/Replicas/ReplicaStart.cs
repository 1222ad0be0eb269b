using ActorBroker.Messages;
using ActorBroker.Partitions.Hosting;
using ActorBroker.Raft;
using ActorBroker.Replication;

namespace ActorBroker.Partitions.Replicas;

/// <summary>In which state a replica begins when it is told of its partition, for the first time since its node was started.</summary>
/// <param name="State">Null: it has nothing that it could take part with, and somebody else takes its place on this node.</param>
internal sealed record ReplicaStart(HardState? State, int Incarnation)
{
    /// <summary>Who does not know how often power was cut counts the seconds since: more than there were cuts.</summary>
    private static readonly DateTimeOffset CutsSince = new(2025, 1, 1, 0, 0, 0, TimeSpan.Zero);

    /// <summary>The state is on the disk already. Otherwise it has to be, before anything is done in it.</summary>
    public bool IsStored { get; private init; }

    /// <summary>What is here belongs to somebody that this replica is not.</summary>
    public bool MustDelete { get; private init; }

    /// <summary>Leads first: the group is new.</summary>
    public ReplicaId? Appointed { get; private init; }

    /// <summary>What people should know; null: all is as usual.</summary>
    public string? Remark { get; private init; }

    /// <param name="stored">What this node last knew of the partition; null: nothing.</param>
    public static ReplicaStart Of(Assign assign, NodeId self, ReplicaState? stored, bool hasLog, DateTimeOffset now)
    {
        var replicas = assign.Replicas.Select(node => new ReplicaId(node.Value)).ToArray();
        if (assign.Move is { } move && move.To == self && GroupPlan.IdOf(move).Incarnation is var incarnation && stored?.Incarnation != incarnation)
        {
            // It comes as somebody new, whatever was here before. Who leads the group tells it the rest.
            return new(HardState.New(new Raft.Membership(replicas.Where(replica => replica.Node != self.Value))), incarnation) { MustDelete = true };
        }

        // What is stored then may be of a replica that was moved away earlier, and whose log was deleted for that.
        var isWithdrawn = assign.Move is { IsWithdrawal: true } && !assign.Replicas.Contains(self);
        if (stored is not null)
        {
            var state = stored.ToHardState();
            return hasLog ? new(state, stored.Incarnation) { IsStored = true }
                : state.KnowsFirstMembers ? new(state.WithoutLog(), stored.Incarnation) { Remark = isWithdrawn ? null : "its log is missing. It is rebuilt from the other replicas" }
                : isWithdrawn ? Lost with { Remark = null }
                : Lost;
        }

        if (isWithdrawn)
        {
            // The move that was to bring it was taken back before this node heard of it: it has had nothing, and gets nothing.
            return new(null, 0);
        }

        if (assign.IsFirstEpoch)
        {
            // Nobody has led this partition before that one does, in the epoch that everybody knows.
            var first = new ReplicaId(assign.FirstLeader.Value);
            return new(HardState.Appointed(new Raft.Membership(replicas), assign.EpochMin.Value, first), 0) { Appointed = first };
        }

        if (assign.Passivated is { IsNew: true, Epoch: var told } && !hasLog)
        {
            // It was led here, by the only replica, and has had no message yet: nobody else has any of it.
            var only = new ReplicaId(self.Value);
            return new(HardState.Appointed(new Raft.Membership([only]), told.Value, only), 0) { Appointed = only };
        }

        return hasLog || !assign.HasFirstReplicas ? Lost
            : new(HardState.WithoutPast(new Raft.Membership(replicas), assign.EpochMin.Value, cuts: (int)(now - CutsSince).TotalSeconds), 0)
            {
                Remark = "it has no local data, although it was created earlier. It is rebuilt from the other replicas",
            };
    }

    /// <summary>What is known of a partition that had one replica until now, in its last term: all that there is of the group.</summary>
    public static ReplicaState OfSole(Guid topic, NodeId self, TermStarted term)
    {
        var replica = new ReplicaId(self.Value);
        return ReplicaState.Of(topic, 0, HardState.New(new Raft.Membership([replica])) with { Epoch = term.Term, Vote = replica });
    }

    private static ReplicaStart Lost => new(null, 0) { Remark = "its local data is gone. It is rebuilt from the other replicas" };
}
