using ActorBroker.Cluster;
using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Partitions.Hosting;
using ActorBroker.Partitions.Passivation;
using ActorBroker.Raft;
using ActorBroker.Ranking;
using ActorBroker.Replication;
using ActorBroker.Storage;

namespace ActorBroker.Partitions.Replicas;

/// <summary>The leader's periodic work on its group: it reports the ISR, carries out reassignments, and transfers the leadership to a
/// better replica.</summary>
/// <remarks>Owner: <see cref="States.LeaderState"/>.</remarks>
internal sealed class LeaderMembership(PartitionActor actor, Replica replica, LeaderEpoch epoch)
{
    private const int ReassignmentReportTicks = 5;

    public InSyncReplicas InSync { get; } = new(replica.Raft, actor.PartitionContext.Metrics);

    public bool NeedsTicks => !InSync.IsStable || Assignment.Move is not null || Plan().Reason != TransferReason.None;

    private ReplicatedLog Raft => replica.Raft;

    private ReplicaAssignment Assignment => replica.Assignment;

    private PartitionContext PartitionContext => actor.PartitionContext;

    private NodeRanks Ranks => PartitionContext.Storage.Ranks;

    /// <summary>The node whose replica a reassignment is removing.</summary>
    private NodeId Leaving => Assignment.Move is { HasTarget: false } move ? move.From : NodeId.None;

    /// <summary>Continues with the ISR that this leader had while it was passivated.</summary>
    public void Resume(SuspendedRole role) => InSync.Resume(role.OutOfSync, role.Confirmed, role.ConfirmedIn);

    public SuspendedRole WithIsr(SuspendedRole role) =>
        role with { OutOfSync = InSync.OutOfSync, Confirmed = InSync.Confirmations.Nodes, ConfirmedIn = InSync.Confirmations.Peers };

    public void OnTick()
    {
        if (InSync.OnTick(actor.Peers))
        {
            replica.AfterRaftStep();
            actor.TellHost(new FollowersLag(PartitionContext.Name, PartitionContext.TopicId, epoch, InSync.OutOfSync)
            {
                Confirmed = InSync.Confirmations.Nodes,
                Peers = InSync.Confirmations.Peers,
            });
        }

        if (Raft.IsBusy)
        {
            return;
        }

        AdvanceReassignment();
        var (plan, now) = (Plan(), actor.Grace.Now);
        if (replica.Transfers.DueAt(plan.Reason, now) <= now && Transfer(plan.To))
        {
            replica.Transfers.OnAttempt(now);
        }
    }

    /// <param name="to">Null if this replica has to leave, so that a voter of any rank will do.</param>
    /// <returns>Whether the transfer has begun.</returns>
    public bool Transfer(NodeId? to)
    {
        // Raft takes no input while it stores its state, such as a membership change that has just begun.
        var hasBegun = false;
        if (!Raft.IsBusy && (to is not { } requested || LeadershipPolicy.Allows(Ranks.Own, Ranks.Of(requested))))
        {
            replica.StepRaft(to, (raft, node) => hasBegun = BestVoter(node) is { } id && raft.Transfer(id) == TransferOutcome.Accepted);
        }

        return hasBegun;
    }

    private PlannedTransfer Plan()
    {
        Span<Candidate> followers = stackalloc Candidate[Assignment.Replicas.Length];
        var count = 0;
        foreach (var node in Assignment.Replicas)
        {
            if (IsCandidate(node))
            {
                followers[count++] = new Candidate(node, Ranks.Of(node));
            }
        }

        return LeadershipPolicy.Plan(
            Ranks.Own, followers[..count], Assignment.Move is null ? Assignment.PreferredLeader : NodeId.None,
            LeadershipPolicy.SpreadOf(PartitionContext.TopicId, PartitionContext.Name.Partition));
    }

    private bool IsCandidate(NodeId node) => node != Leaving && actor.Peers.CanReach(node.Value) && !InSync.OutOfSync.Contains(node);

    /// <param name="only">Null for any node. A node has two voters while its lost replica is being replaced.</param>
    private ReplicaId? BestVoter(NodeId? only) => (
        from each in Raft.Followers
        let node = new NodeId(each.Id.Node)
        where Raft.Membership.IsVoter(each.Id) && node != Leaving && node == (only ?? node)
        orderby each.State != ProgressState.Replicate, !IsCandidate(node), Ranks.Of(node), each.DurableEnd descending,
            (node.Value + PartitionContext.Name.Partition) % 2 descending
        select (ReplicaId?)each.Id).FirstOrDefault();

    /// <summary>The target joins the ISR when its reassignment ends, so by then it must have shown that it holds every committed
    /// record.</summary>
    private bool IsTargetCaughtUp(PartitionMove move) =>
        !move.HasTarget || move.To == PartitionContext.Node || InSync.Confirmations.IsConfirmed(MembershipPlanner.IdOf(move));

    /// <summary>Takes one step towards the membership in the metadata. A step is repeated on each tick until it has taken effect.</summary>
    private void AdvanceReassignment()
    {
        if (Assignment.Move is not { } move)
        {
            return;
        }

        var (kind, change) = MembershipPlanner.Next(Raft.Membership, Raft.Self, Assignment.Replicas, move);
        switch (kind)
        {
            case MembershipPlanner.StepKind.Change:
                replica.StepRaft(change, static (raft, change) => raft.Change(change));
                break;
            case MembershipPlanner.StepKind.Transfer:
                Transfer(to: null);
                break;
            case MembershipPlanner.StepKind.Done
                when Raft.IsMembershipCommitted && replica.Ticks % ReassignmentReportTicks == 0 && IsTargetCaughtUp(move):
                actor.TellHost(new GroupChanged(move.Number, PartitionContext.TopicId, PartitionContext.Name.Partition, Raft.Epoch));
                break;
            default:
                break;
        }
    }
}
