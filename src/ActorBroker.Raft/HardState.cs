using System.Collections.Immutable;

namespace ActorBroker.Raft;

/// <summary>The state that a replica must persist besides its log. It is small and rarely changes.</summary>
/// <param name="Epoch">The latest epoch that the replica has seen (currentTerm in the paper).</param>
/// <param name="Vote">The candidate that it voted for in that epoch, or null.</param>
/// <param name="CommitHint">Every entry before this index was committed and durable on this replica. May be stale.</param>
/// <param name="Memberships">In ascending order of index. The last one whose entry is in the log is in effect.</param>
/// <param name="PendingReset">A pending log reset, with the membership that applies if the reset completed.</param>
/// <param name="Power">Tracks possible data loss from power failures.</param>
internal sealed record HardState(
    int Epoch, ReplicaId? Vote, long CommitHint, ImmutableArray<MembershipAt> Memberships, StartOverPoint? PendingReset = null,
    PowerLoss Power = default)
{
    /// <summary>The log's entries that take no offset, see <see cref="RaftCore.StoresControlInHardState"/>.</summary>
    public ControlEntries Controls { get; init; } = ControlEntries.None;

    /// <summary>The state of a replica that has just been created.</summary>
    /// <param name="membership">The group's initial membership. A learner that joins later may pass any known membership of the group,
    /// because the leader sends it the current one.</param>
    public static HardState New(Membership membership) => new(0, null, 0, [MembershipAt.Initial(membership)]);

    /// <summary>The state of each initial replica of a group with an appointed first leader, as if all had voted for that leader. The
    /// leader persists it and calls <see cref="RaftCore.LeadOn"/>.</summary>
    /// <param name="membership">The group's initial membership.</param>
    /// <param name="epoch">The group's first epoch. At least 1, because epoch 0 never has a leader.</param>
    /// <param name="leader">One of the voters, the same on all replicas.</param>
    public static HardState Appointed(Membership membership, int epoch, ReplicaId leader)
    {
        Check.That(epoch > 0 && membership.IsVoter(leader));
        return New(membership) with { Epoch = epoch, Vote = leader };
    }

    /// <summary>
    /// The state of an initial replica with no history, which either never ran or lost its log and state; the two cases are
    /// indistinguishable. As after a power loss, its vote is not trusted until it catches up.
    /// </summary>
    /// <param name="membership">The group's initial membership, which must still be in effect.</param>
    /// <param name="epoch">The latest epoch with an elected leader. At least 1, because the replica may have followed a leader.</param>
    /// <param name="cuts">A power-loss count higher than any that the replica can have reported.</param>
    public static HardState WithoutPast(Membership membership, int epoch, int cuts)
    {
        Check.That(epoch > 0 && cuts > 0);
        return New(membership) with { Epoch = epoch, Power = new PowerLoss(cuts, MayLackTail: true, 0) };
    }

    /// <summary>The state of a replica that has lost its log and restarts with an empty one. This is treated as a power loss.</summary>
    public HardState WithoutLog() => this with { Power = Power with { Cuts = checked(Power.Cuts + 1), MayLackTail = true } };

    /// <summary>Whether the replica knows the group's initial membership, and can therefore participate without a log.</summary>
    public bool KnowsFirstMembers => Memberships[0].Offset < 0;

    /// <summary>
    /// Unsafe recovery, requested by an operator after most voters are permanently lost: this replica becomes the only member and keeps its
    /// log. Records held only by other replicas are lost. Those replicas must not rejoin, because they still have the old membership.
    /// </summary>
    /// <param name="epoch">Higher than any epoch that may have had a leader.</param>
    public HardState Alone(ReplicaId self, int epoch)
    {
        Check.That(epoch > Epoch && PendingReset is null);
        return this with { Epoch = epoch, Vote = self, Memberships = [Memberships[0] with { Membership = new Membership([self]) }] };
    }

    /// <summary>
    /// Accepts the log as it is, at an operator's request, when replicas that lost power are waiting for a permanently lost one. Records
    /// held only by that replica are lost. Apply to every surviving replica.
    /// </summary>
    public HardState AcceptLoss() => this with { Power = Power with { MayLackTail = false, Epoch = checked(Epoch + 1) } };
}

/// <summary>The index at which a log is reset. All earlier entries are committed, and are either in a snapshot or deleted.</summary>
/// <param name="Membership">The membership in effect at the record before <paramref name="StartOffset"/>.</param>
internal sealed record StartOverPoint(long StartOffset, MembershipAt Membership)
{
    /// <summary>The number of entries before that index that take no offset.</summary>
    public long ControlsBefore { get; init; }

    /// <summary>The offset at which the caller's log restarts.</summary>
    internal long FirstRecord => StartOffset - ControlsBefore;
}
