using System.Collections.Immutable;

namespace ActorBroker.Raft;

/// <summary>A group's members (the configuration, in the paper). Voters form majorities; learners only replicate. The lists are sorted and
/// disjoint, with at least one voter.</summary>
internal sealed record Membership
{
    public Membership(IEnumerable<ReplicaId> voters, IEnumerable<ReplicaId>? learners = null)
    {
        Voters = [.. voters.Order()];
        Learners = [.. (learners ?? []).Order()];
        Check.That(Voters.Length > 0);
        Check.That(Voters.Concat(Learners).Distinct().Count() == Voters.Length + Learners.Length);
    }

    public ImmutableArray<ReplicaId> Voters { get; }

    public ImmutableArray<ReplicaId> Learners { get; }

    public bool IsVoter(ReplicaId replica) => Voters.Contains(replica);

    public bool IsLearner(ReplicaId replica) => Learners.Contains(replica);

    public bool Contains(ReplicaId replica) => IsVoter(replica) || IsLearner(replica);

    /// <summary>The voters, except one whose node has a later incarnation among them.</summary>
    public ImmutableArray<ReplicaId> SurvivingVoters() =>
        Voters.RemoveAll(voter => Voters.Any(other => other.Node == voter.Node && other > voter));

    public bool Equals(Membership? other) =>
        other is not null && Voters.SequenceEqual(other.Voters) && Learners.SequenceEqual(other.Learners);

    public override int GetHashCode() => Voters.Concat(Learners).Aggregate(Voters.Length, HashCode.Combine);

    public override string ToString() =>
        Learners.Length == 0 ? string.Join(',', Voters) : $"{string.Join(',', Voters)} +{string.Join(',', Learners)}";

    /// <summary>The membership after a change.</summary>
    /// <returns>Null if the change is invalid for this membership; <paramref name="refusal"/> gives the reason.</returns>
    public Membership? With(MembershipChange change, out ChangeOutcome refusal)
    {
        var replica = change.Replica;
        refusal = change.Kind switch
        {
            ChangeKind.AddLearner => Contains(replica) ? ChangeOutcome.AlreadyMember : ChangeOutcome.Accepted,
            ChangeKind.Promote when IsVoter(replica) => ChangeOutcome.AlreadyMember,
            ChangeKind.Promote => IsLearner(replica) ? ChangeOutcome.Accepted : ChangeOutcome.UnknownReplica,
            ChangeKind.Demote when !IsVoter(replica) => ChangeOutcome.UnknownReplica,
            ChangeKind.Demote => Voters.Length == 1 ? ChangeOutcome.LastVoter : ChangeOutcome.Accepted,
            ChangeKind.Remove when !Contains(replica) => ChangeOutcome.UnknownReplica,
            ChangeKind.Remove => IsVoter(replica) && Voters.Length == 1 ? ChangeOutcome.LastVoter : ChangeOutcome.Accepted,
        };
        if (refusal != ChangeOutcome.Accepted)
        {
            return null;
        }

        return change.Kind switch
        {
            ChangeKind.AddLearner => new Membership(Voters, Learners.Add(replica)),
            ChangeKind.Promote => new Membership(Voters.Add(replica), Learners.Remove(replica)),
            ChangeKind.Demote => new Membership(Voters.Remove(replica), Learners.Add(replica)),
            ChangeKind.Remove => new Membership(Voters.Remove(replica), Learners.Remove(replica)),
        };
    }
}

/// <summary>A membership and the log entry that contains it.</summary>
/// <param name="Offset">The entry's index; −1 for the initial membership.</param>
/// <param name="Epoch">The entry's epoch. Index and epoch together identify an entry.</param>
internal sealed record MembershipAt(long Offset, int Epoch, Membership Membership)
{
    /// <summary>The membership that a group is created with; the same for each of its first replicas.</summary>
    public static MembershipAt Initial(Membership membership) => new(-1, EpochHistory.None, membership);
}

/// <summary>A single-server membership change. At most one voter changes, so the old and new majorities always overlap.</summary>
internal readonly record struct MembershipChange(ChangeKind Kind, ReplicaId Replica);

internal enum ChangeKind
{
    /// <summary>Adds a non-voting replica.</summary>
    AddLearner,

    /// <summary>A learner that caught up becomes a voter.</summary>
    Promote,

    /// <summary>A voter becomes a learner.</summary>
    Demote,

    /// <summary>Removes a voter or learner. A leader may remove itself, and then leads until the change is committed.</summary>
    Remove,
}

/// <summary>The outcome of a requested membership change.</summary>
internal enum ChangeOutcome
{
    /// <summary>The entry is appended, and its membership is in effect on the leader. The change is complete once the entry is
    /// committed.</summary>
    Accepted,
    NotLeader,

    /// <summary>A leadership transfer is in progress; retry on the next leader.</summary>
    Transferring,

    /// <summary>The previous change is not committed yet; retry when it is.</summary>
    ChangePending,

    /// <summary>The leader has not yet committed an entry of its own epoch. It has appended one; retry when that is committed.</summary>
    EpochNotCommitted,
    AlreadyMember,
    UnknownReplica,

    /// <summary>The learner is too far behind or unresponsive: try again later.</summary>
    NotCaughtUp,
    LastVoter,
}
