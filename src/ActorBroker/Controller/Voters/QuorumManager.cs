using ActorBroker.Cluster;
using ActorBroker.Messages;
using ActorBroker.Raft;
using ActorBroker.Replication;

namespace ActorBroker.Controller.Voters;

/// <summary>On the metadata leader, chooses up to five online nodes as voters, one change at a time.</summary>
internal sealed class QuorumManager(IMetadataLeader leadership)
{
    public const int VotersMax = 5;

    /// <summary>A voter that is offline for this long is replaced, if a learner has caught up.</summary>
    private static readonly TimeSpan ReplacedAfter = TimeSpan.FromSeconds(10);

    /// <summary>When a majority is stopping, the other voters have this long to begin their shutdown too.</summary>
    private static readonly TimeSpan ShrinksAfter = TimeSpan.FromSeconds(2);

    private readonly Dictionary<int, TimeSpan> _missingSince = [];
    private TimeSpan? _majorityLeavingSince;

    /// <summary>The next change. In order of priority: removals, new learners, promotions, replacements, the spread over racks.</summary>
    public MembershipChange? Next(ReplicatedLog replica)
    {
        var image = leadership.Committed;
        var membership = replica.Membership;
        var wanted = image.Nodes.Values.OrderBy(node => node.Id.Value).Select(node => new ReplicaId(node.Id.Value, node.Incarnation))
            .ToArray();
        foreach (var learner in membership.Learners)
        {
            if (!wanted.Contains(learner))
            {
                return new MembershipChange(ChangeKind.Remove, learner);
            }
        }

        foreach (var voter in membership.Voters)
        {
            if (voter != replica.Self && !wanted.Contains(voter) && membership.Voters.Length > 1)
            {
                return new MembershipChange(ChangeKind.Remove, voter);
            }
        }

        foreach (var node in wanted)
        {
            if (!membership.Contains(node) && image.IsOnline(new NodeId(node.Node)))
            {
                return new MembershipChange(ChangeKind.AddLearner, node);
            }
        }

        return Leaving(replica, membership, image) ?? Promotion(replica, membership, image) ?? Replacement(replica, membership, image)
            ?? RackSpread(replica, membership, image);
    }

    /// <summary>The voter to transfer leadership to before this node stops.</summary>
    /// <param name="mayLead">Excludes voters; null excludes none.</param>
    public ReplicaId? Successor(ReplicatedLog replica, Func<FollowerStatus, bool>? mayLead = null) => replica.Followers
        .Where(follower => replica.Membership.IsVoter(follower.Id) && IsAvailable(leadership.Committed, follower.Id))
        .Where(follower => mayLead?.Invoke(follower) != false)
        .OrderByDescending(follower => follower.DurableEnd)
        .Select(follower => (ReplicaId?)follower.Id)
        .FirstOrDefault();

    /// <summary>Whether the remaining nodes benefit from removing or replacing a vote. A stopping voter of three keeps its vote: the other
    /// two are needed anyway, and if one of them is lost meanwhile, the third restores the majority when it returns.</summary>
    public static bool ShouldRemoveVoter(Raft.Membership membership, ClusterImage image)
    {
        var (votes, present) = (membership.Voters.Length, membership.Voters.Count(voter => IsAvailable(image, voter)));
        return present > 0    // otherwise all are shutting down
            && present < votes
            && (votes % 2 == 0 || present < Quorum.Of(votes) || membership.Learners.Any(learner => IsAvailable(image, learner)));
    }

    /// <summary>Whether the node has yet to become a voter: either it has no vote and the quorum is short of voters, or its vote still
    /// belongs to an earlier incarnation, whose data directory was lost.</summary>
    public static bool AwaitsVote(NodeId node, Raft.Membership membership, ClusterImage image)
    {
        var incarnation = image.Nodes.GetValueOrDefault(node)?.Incarnation;
        ReplicaId[] votes = [.. membership.Voters.Where(voter => voter.Node == node.Value)];
        return votes.Length == 0
            ? membership.Voters.Length < new VoterRacks(membership, image).VotersWanted
            : votes.Any(voter => voter.Incarnation != incarnation);
    }

    /// <summary>When a voter shuts down, the quorum may have to shrink by one. An offline voter is demoted before the stopping
    /// one. A cluster that stops as a whole keeps its voters, so that any majority can restart it.</summary>
    private MembershipChange? Leaving(ReplicatedLog replica, Raft.Membership membership, ClusterImage image)
    {
        ReplicaId? offline = null;
        ReplicaId? leaving = null;
        foreach (var voter in membership.Voters)
        {
            if (voter == replica.Self || !image.Nodes.TryGetValue(new NodeId(voter.Node), out var node))
            {
                continue;
            }

            offline ??= node.IsOnline ? null : voter;
            leaving ??= node is { IsOnline: true, IsLeaving: true } ? voter : null;
        }

        var isMajority = leaving is not null && 2 * membership.Voters.Count(voter => IsAvailable(image, voter)) < membership.Voters.Length;
        _majorityLeavingSince = isMajority ? _majorityLeavingSince ?? leadership.Now : null;
        var mayAllStop = leadership.Now - _majorityLeavingSince < ShrinksAfter;
        return leaving is { } last && !mayAllStop && ShouldRemoveVoter(membership, image)
            ? new MembershipChange(ChangeKind.Demote, offline ?? last)
            : null;
    }

    private static MembershipChange? Promotion(ReplicatedLog replica, Raft.Membership membership, ClusterImage image) =>
        membership.Voters.Length < new VoterRacks(membership, image).VotersWanted && Candidate(replica, membership, image) is { } candidate
            ? new MembershipChange(ChangeKind.Promote, candidate)
            : null;

    private MembershipChange? Replacement(ReplicatedLog replica, Raft.Membership membership, ClusterImage image)
    {
        foreach (var voter in membership.Voters)
        {
            if (image.IsOnline(new NodeId(voter.Node)))
            {
                _missingSince.Remove(voter.Node);
            }
            else if (_missingSince.TryAdd(voter.Node, leadership.Now) is false
                && leadership.Now - _missingSince[voter.Node] >= ReplacedAfter
                && Candidate(replica, membership, image) is not null)
            {
                _missingSince.Remove(voter.Node);
                return new MembershipChange(ChangeKind.Demote, voter);
            }
        }

        return null;
    }

    private static MembershipChange? RackSpread(ReplicatedLog replica, Raft.Membership membership, ClusterImage image) =>
        membership.Voters.All(voter => IsAvailable(image, voter))
            ? new VoterRacks(membership, image).Rebalance(replica.Self, Candidate(replica, membership, image))
            : null;

    /// <summary>A learner that has caught up, from the rack with the fewest voters.</summary>
    private static ReplicaId? Candidate(ReplicatedLog replica, Raft.Membership membership, ClusterImage image) => replica.Followers
        .Where(
            follower => membership.IsLearner(follower.Id) && IsAvailable(image, follower.Id) && follower.State == ProgressState.Replicate)
        .Select(follower => follower.Id)
        .OrderBy(new VoterRacks(membership, image).VotersInRackOf)
        .Cast<ReplicaId?>()
        .FirstOrDefault();

    private static bool IsAvailable(ClusterImage image, ReplicaId replica) =>
        image.Nodes.TryGetValue(new NodeId(replica.Node), out var node) && node.Incarnation == replica.Incarnation && node.IsOnline
            && !node.IsLeaving;
}
