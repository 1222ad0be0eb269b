using System.Collections.Immutable;
using ActorBroker.Cluster;
using ActorBroker.Messages;
using ActorBroker.Raft;

namespace ActorBroker.Partitions.Replicas;

/// <summary>Plans the leader's next membership change toward the replicas in the metadata.</summary>
/// <remarks>A reassignment that adds a replica ends when that replica is a voter. Only then does the metadata drop the old one, in a second
/// step. So the replica count never falls below both the old and the new count, and data is deleted only after its replica has left the
/// group. A new replica uses the reassignment's number as its incarnation, so it is never mistaken for an earlier replica on its
/// node.</remarks>
internal static class MembershipPlanner
{
    public enum StepKind
    {
        /// <summary>No reassignment is in progress.</summary>
        Nothing,

        /// <summary>The membership matches the reassignment.</summary>
        Done,

        /// <summary>Make the change; repeated until it is made.</summary>
        Change,

        /// <summary>This leader is being removed: transfer leadership, and the successor removes it.</summary>
        Transfer,
    }

    /// <param name="members">The current, committed membership.</param>
    /// <param name="replicas">The partition's replicas in the metadata.</param>
    public static (StepKind Kind, MembershipChange Change) Next(
        Raft.Membership members, ReplicaId self, ImmutableArray<NodeId> replicas, PartitionMove? move)
    {
        if (move is null)
        {
            return (StepKind.Nothing, default);
        }

        return move.HasTarget
            ? AddMember(members, IdOf(move))
            : RemoveMember(members, self, move, isReplaced: move.Kind == MoveKind.Cleanup && replicas.Contains(move.From));
    }

    /// <summary>The replica that a reassignment adds.</summary>
    public static ReplicaId IdOf(PartitionMove move) => new(move.To.Value, checked((int)move.Incarnation));

    private static (StepKind, MembershipChange) AddMember(Raft.Membership members, ReplicaId added) =>
        members.IsVoter(added) ? (StepKind.Done, default)
        : (StepKind.Change, new MembershipChange(members.IsLearner(added) ? ChangeKind.Promote : ChangeKind.AddLearner, added));

    /// <param name="isReplaced">The node keeps its latest voting replica: an earlier one was lost, or a later one never became a
    /// voter.</param>
    /// <remarks>A leader may learn of a reassignment after it has ended, so members added by later ones stay.</remarks>
    private static (StepKind, MembershipChange) RemoveMember(Raft.Membership members, ReplicaId self, PartitionMove move, bool isReplaced)
    {
        var onNode = members.Voters.Concat(members.Learners)
            .Where(member => member.Node == move.From.Value && member.Incarnation <= move.Incarnation)
            .OrderBy(member => member.Incarnation).ToArray();
        var leaving = isReplaced ? onNode.Where(member => member != onNode.LastOrDefault(members.IsVoter)).ToArray() : onNode;
        return leaving.Length == 0 ? (StepKind.Done, default)
            : leaving[0] == self ? (StepKind.Transfer, default)
            : (StepKind.Change, new MembershipChange(ChangeKind.Remove, leaving[0]));
    }
}
