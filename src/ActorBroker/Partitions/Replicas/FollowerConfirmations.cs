using System.Collections.Immutable;
using ActorBroker.Messages;
using ActorBroker.Raft;
using ActorBroker.Replication;

namespace ActorBroker.Partitions.Replicas;

/// <summary>Which followers have shown this leader that they hold every committed record. None has at the beginning of a term, and a
/// confirmation ends with the peer session (the unbroken contact between the two nodes) in which it was given, because the follower may
/// have restarted without its data.</summary>
/// <remarks>Owner: <see cref="InSyncReplicas"/>. A follower is confirmed in two steps. It reaches the log end that the leader had when it
/// first responded in the session. Then it responds to a later request, from which it has learned that its log is complete and its vote
/// counts fully again.</remarks>
internal sealed class FollowerConfirmations(ReplicatedLog raft)
{
    /// <summary>A follower that takes longer for the first step leaves the ISR.</summary>
    public const int GraceTicks = 10;

    private readonly Dictionary<ReplicaId, Follower> _followers = [];
    private PeerLiveness _peers = PeerLiveness.Empty;

    /// <summary>The sessions in which the confirmations were given.</summary>
    public PeerLiveness Peers => _peers;

    /// <summary>The nodes whose voters are all confirmed. A node has two while its lost replica is being replaced.</summary>
    public ImmutableArray<NodeId> Nodes =>
    [
        .. raft.Membership.Voters.Where(voter => voter != raft.Self).GroupBy(voter => voter.Node)
            .Where(voters => voters.All(IsConfirmed)).Select(voters => new NodeId(voters.Key)),
    ];

    public bool IsConfirmed(ReplicaId replica) => _followers.GetValueOrDefault(replica)?.IsConfirmed == true;

    public bool IsOverdue(ReplicaId replica) => _followers.GetValueOrDefault(replica) is { CaughtUpAt: null, Ticks: > GraceTicks };

    /// <summary>Continues with the confirmations that the leader had while it was passivated.</summary>
    public void Resume(ImmutableArray<NodeId> nodes, PeerLiveness peers)
    {
        _peers = peers;
        foreach (var voter in raft.Membership.Voters.Where(voter => nodes.Contains(new NodeId(voter.Node)) && peers.CanReach(voter.Node)))
        {
            Of(voter).Confirm();
        }
    }

    /// <param name="peers">The current sessions, in one of which the response was received.</param>
    /// <returns>Whether the follower has just been confirmed.</returns>
    public bool OnResponse(AppendResponse response, PeerLiveness peers)
    {
        UpdatePeers(peers);
        var follower = Of(response.From);
        if (follower.IsConfirmed || response.Epoch != raft.Epoch || response.Outcome != AppendOutcome.Matched)
        {
            return false;
        }

        follower.Target ??= raft.End;
        if (HasReached(response.From, follower.Target.Value))
        {
            follower.CaughtUpAt ??= raft.Ticks;
            follower.IsConfirmed = response.SentAt > follower.CaughtUpAt;
        }

        return follower.IsConfirmed;
    }

    /// <returns>Whether a follower has just been confirmed.</returns>
    public bool OnTick(IReadOnlyList<FollowerStatus> statuses, PeerLiveness peers)
    {
        UpdatePeers(peers);
        var hasConfirmed = false;
        foreach (var status in statuses)
        {
            var follower = Of(status.Id);
            if (status.DurableEnd < follower.DurableEnd)
            {
                follower = _followers[status.Id] = new Follower { Ticks = GraceTicks };    // it has reported that records are gone
            }

            follower.DurableEnd = status.DurableEnd;
            follower.Ticks = Math.Min(follower.Ticks + 1, GraceTicks + 1);
            if (raft.IsQuiesced && !follower.IsConfirmed && peers.CanReach(status.Id.Node))
            {
                follower.Confirm();    // quiescing requires a whole log and a reliable vote on each reachable follower
                hasConfirmed = true;
            }
        }

        return hasConfirmed;
    }

    private bool HasReached(ReplicaId replica, long end) =>
        raft.Followers.Any(status => status.Id == replica && status.State == ProgressState.Replicate && status.DurableEnd >= end);

    private Follower Of(ReplicaId replica) => _followers.TryGetValue(replica, out var found) ? found : _followers[replica] = new Follower();

    private void UpdatePeers(PeerLiveness peers)
    {
        if (ReferenceEquals(peers, _peers))
        {
            return;
        }

        foreach (var (replica, follower) in _followers)
        {
            if (peers.SessionWith(replica.Node) != _peers.SessionWith(replica.Node))
            {
                follower.Restart();
            }
        }

        _peers = peers;
    }

    private sealed class Follower
    {
        public long? Target { get; set; }

        /// <summary>In the ticks of <see cref="ReplicatedLog.Ticks"/>.</summary>
        public long? CaughtUpAt { get; set; }

        public bool IsConfirmed { get; set; }

        /// <summary>Since the term began, or since the follower last had caught up.</summary>
        public int Ticks { get; set; }

        public long DurableEnd { get; set; }

        public void Confirm() => (CaughtUpAt, IsConfirmed) = (0, true);

        public void Restart() => (Ticks, Target, CaughtUpAt, IsConfirmed) = (CaughtUpAt is null ? Ticks : 0, null, null, false);
    }
}
