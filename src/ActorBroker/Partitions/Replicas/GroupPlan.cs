using System.Collections.Immutable;
using ActorBroker.Cluster;
using ActorBroker.Messages;
using ActorBroker.Raft;
using ActorBroker.Replication;

namespace ActorBroker.Partitions.Replicas;

/// <summary>What the leader of a partition's group has to do next so that the group has the members that the cluster's metadata wants.</summary>
/// <remarks>A move that brings a replica ends when that one votes; only then the metadata drops the old one, by a move that takes it away. So there are never fewer
/// than there were or shall be, and a replica's data is deleted only when the group goes on without it.
/// A newcomer has the move's number as its incarnation: whatever a node had before, it comes as somebody else.</remarks>
internal static class GroupPlan
{
    public enum StepKind
    {
        /// <summary>There is no move.</summary>
        Nothing,

        /// <summary>The group is as the move wants it.</summary>
        Done,

        /// <summary>Make the change; repeated until it is made.</summary>
        Change,

        /// <summary>This replica goes: let another lead, who takes it away.</summary>
        HandOver,
    }

    /// <param name="members">In force, and committed.</param>
    /// <param name="replicas">Nodes that hold the partition, as the metadata says.</param>
    public static (StepKind Kind, MembershipChange Change) Next(Raft.Membership members, ReplicaId self, ImmutableArray<NodeId> replicas, PartitionMove? move)
    {
        if (move is null)
        {
            return (StepKind.Nothing, default);
        }

        return move.To != NodeId.None ? Bring(members, IdOf(move)) : TakeAway(members, self, move, isReplaced: move.IsWithdrawal && replicas.Contains(move.From));
    }

    /// <summary>Who leads best when the leader does not any more.</summary>
    /// <param name="partition">Its number: where several could, partitions in turn go to one and to the other.</param>
    /// <param name="to">That node, and no other; null: any.</param>
    /// <param name="mayLead">Excludes nodes; null excludes none.</param>
    /// <returns>Null: nobody could.</returns>
    public static ReplicaId? Successor(
        ReplicatedLog leader, PartitionMove? move, int partition, NodeId? to, Func<int, bool>? mayLead = null)
    {
        var leaving = move is { To: var coming } && coming == NodeId.None ? move.From : NodeId.None;
        var voters = leader.Followers.Where(each => leader.Membership.IsVoter(each.Id) && each.Id.Node != leaving.Value && (to is null || each.Id.Node == to.Value.Value)).ToArray();
        voters = mayLead is null ? voters : Array.FindAll(voters, each => mayLead(each.Id.Node));
        return voters.Length == 0 ? null : voters.MaxBy(each => (each.State == ProgressState.Replicate, each.DurableEnd, (each.Id.Node + partition) % 2)).Id;
    }

    /// <summary>The replica that a move brings.</summary>
    public static ReplicaId IdOf(PartitionMove move) => new(move.To.Value, checked((int)move.Number));

    private static (StepKind, MembershipChange) Bring(Raft.Membership members, ReplicaId newcomer) =>
        members.IsVoter(newcomer) ? (StepKind.Done, default)
        : (StepKind.Change, new MembershipChange(members.IsLearner(newcomer) ? ChangeKind.Promote : ChangeKind.AddLearner, newcomer));

    /// <param name="isReplaced">The node keeps its latest replica that votes: it has lost the one before, or the one after did not come that far.</param>
    /// <remarks>A leader may know of a move only after it is over. So whoever came by a later one stays.</remarks>
    private static (StepKind, MembershipChange) TakeAway(Raft.Membership members, ReplicaId self, PartitionMove move, bool isReplaced)
    {
        var there = members.Voters.Concat(members.Learners).Where(member => member.Node == move.From.Value && member.Incarnation <= Math.Abs(move.Number))
            .OrderBy(member => member.Incarnation).ToArray();
        var leaving = isReplaced ? there.Where(member => member != there.LastOrDefault(members.IsVoter)).ToArray() : there;
        return leaving.Length == 0 ? (StepKind.Done, default)
            : leaving[0] == self ? (StepKind.HandOver, default)
            : (StepKind.Change, new MembershipChange(ChangeKind.Remove, leaving[0]));
    }
}
