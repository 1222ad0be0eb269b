using ActorBroker.Messages;
using ActorBroker.Partitions.Hosting;
using ActorBroker.Partitions.Replicas;
using ActorBroker.Raft;
using ActorBroker.Ranking;
using ActorBroker.Replication;
using ActorBroker.Storage;

namespace ActorBroker.Partitions.Passivation;

/// <summary>Replaces the timers of passivated replicas with one queue: it decides when each campaigns, sends heartbeats, shrinks its ISR
/// or transfers its leadership. A replica with nothing due is not in the queue.</summary>
/// <remarks>Owner: <see cref="PartitionShardActor"/>. Only liveness depends on this class.</remarks>
internal sealed class PassivatedReplicaScheduler
{
    /// <summary>The limit of concurrent exchanges (elections and heartbeat rounds) on the node. Active partitions share the links and the
    /// journal, and wait behind at most this many.</summary>
    private const int ExchangesMax = 256;

    /// <summary>How often a replica postpones its campaign in favor of the replica that is chosen to campaign first. The number is limited
    /// because that replica may have a stale log and never win.</summary>
    private const int DeferralsMax = 2;

    /// <summary>The wait after the leader's process has ended. Active partitions elect meanwhile, and the other nodes notice too.</summary>
    private const int FailoverTicks = 2;

    /// <summary>No client waits for a hidden topic. Its replicas campaign this much later, and use only a part of the exchanges, so that
    /// a full trash delays neither a start nor a failover.</summary>
    private const int HiddenDelayTicks = 30, HiddenExchangesMax = ExchangesMax / 4;

    private const int BackoffTicksMax = 30;
    private const int PartitionsPerSlackTick = 1000;

    private readonly SortedList<long, Queue<PassivatedReplica>> _due = [], _dueHidden = [];
    private readonly Dictionary<NodeId, long> _lostAt = [];
    private readonly HostedNode _node;
    private readonly ShardId _shard;
    private readonly PassivatedRaft _raft;
    private readonly PassivatedRoles _roles;
    private long _lastTick;

    /// <summary>Added to the timeouts that are not urgent. With many partitions the peers take longer to get through their queues, and a
    /// needless election of all of them costs more.</summary>
    private int _timeoutSlack;

    public PassivatedReplicaScheduler(HostedNode node, ShardId shard, PassivatedRaft raft, PassivatedRoles roles)
    {
        (_node, _shard, _raft, _roles) = (node, shard, raft, roles);
        raft.Ended += replica =>
        {
            // A refused vote must not restart the election timeout: this may be the only replica that can win.
            if (replica.Role.IsQuiesced || replica.LeaderLeaseUntil > Now || replica.DueAt <= Now)
            {
                replica.DueAt = PassivatedReplica.Never;
            }

            Schedule(replica);
        };
    }

    /// <summary>No exchange is in progress or due.</summary>
    public bool IsIdle => _raft.Exchanges == 0 && !IsAnyDue(_due) && !IsAnyDue(_dueHidden);

    private long Now => _raft.Now;

    private TimeSpan Time => Now * RaftTiming.Tick;

    private NodeRanks Ranks => _node.Storage.Ranks;

    private RaftOptions Options => _node.Settings.Timing.Partitions;

    /// <summary>Adds a replica that has had no actor since the shard started.</summary>
    /// <param name="isNew">The partition has just been created, so its first leader leads without an election.</param>
    /// <param name="isSessionFresh">See <see cref="PeerLiveness.IsFresh"/>.</param>
    public void Add(HostedPartition partition, ReplicaSummary summary, byte[] encoded, bool isNew, bool isSessionFresh)
    {
        var vote = summary.Hard.Vote;
        var isQuiesced = isNew && !(isSessionFresh && vote?.Node == _node.Id.Value);
        var replica = partition.Passivate(summary, encoded, new(summary.Hard.Epoch, isNew ? vote : null, 0, isQuiesced, _raft.Peers));
        _roles.Publish(replica);
        if (isQuiesced && IsLocalLeader(replica))
        {
            _roles.OnQuiesced(replica);    // an empty log needs no confirmation
        }

        Schedule(replica);
    }

    public void OnPeersSeen(PeerLiveness seen, IReadOnlyCollection<HostedPartition> partitions)
    {
        foreach (var peer in _lostAt.Keys.Where(peer => seen.CanReach(peer.Value) || !seen.Sessions.ContainsKey(peer.Value)).ToArray())
        {
            _lostAt.Remove(peer);
        }

        SetSlack(partitions.Count);
        _raft.OnPeersSeen(seen);
        ScheduleAll(partitions);
    }

    /// <param name="partitions">In this shard. The other shards have about as many.</param>
    public void SetSlack(int partitions) => _timeoutSlack = partitions * _shard.Count / PartitionsPerSlackTick;

    public void OnTick()
    {
        // Ticks that queued up count as one. Otherwise exchanges would time out while their responses still wait in the mailbox.
        if (_node.Storage.Clock.GetElapsedTime(_lastTick) >= RaftTiming.Tick / 2)
        {
            _lastTick = _node.Storage.Clock.GetTimestamp();
            _raft.OnTick();
            StartDue();
        }
    }

    /// <summary>Queues a replica for its next duty, unless it is queued for an earlier time.</summary>
    public void Schedule(PassivatedReplica replica)
    {
        var at = IsLocalLeader(replica) ? NextLeaderDeadline(replica) : NextCampaign(replica);
        if (at < replica.DueAt)
        {
            replica.DueAt = at;
            var due = replica.Partition.Settings.IsHidden ? _dueHidden : _due;
            (due.TryGetValue(at, out var queue) ? queue : due[at] = []).Enqueue(replica);
        }
    }

    public void StartDue()
    {
        StartDue(_due, ExchangesMax);
        StartDue(_dueHidden, HiddenExchangesMax);
    }

    private bool IsAnyDue(SortedList<long, Queue<PassivatedReplica>> due) => due.Count > 0 && due.GetKeyAtIndex(0) <= Now;

    private void StartDue(SortedList<long, Queue<PassivatedReplica>> due, int exchangesMax)
    {
        while (_raft.Exchanges < _shard.ShareOf(exchangesMax) && IsAnyDue(due))
        {
            var at = due.GetKeyAtIndex(0);
            if (!due.GetValueAtIndex(0).TryDequeue(out var replica))
            {
                due.RemoveAt(0);
                continue;
            }

            if (replica.DueAt != at || !replica.IsCurrent || replica.IsActivating || _raft.IsBusy(replica))
            {
                continue;
            }

            replica.DueAt = PassivatedReplica.Never;
            if (IsLocalLeader(replica))
            {
                OnLeaderDue(replica);
            }
            else
            {
                OnFollowerDue(replica);
            }
        }
    }

    public void ScheduleAll(IEnumerable<HostedPartition> partitions)
    {
        foreach (var partition in partitions)
        {
            if (partition.Replica is { } replica)
            {
                replica.Timeouts = 0;
                Schedule(replica);
            }
        }

        StartDue();
    }

    private long NextCampaign(PassivatedReplica replica) =>
        replica.Role.IsQuiesced && replica.Role.ReachesLeader(_raft.Peers) ? PassivatedReplica.Never
        : replica.Partition.Assigned.LedEpoch == replica.Role.Epoch ? Now
        : Now + Backoff(replica) + (replica.Partition.Settings.IsHidden ? HiddenDelayTicks : 0) + (IsFirstCandidate(replica)
            ? (IsLeaderJustDown(replica) ? FailoverTicks : Options.ElectionTicksMin + 1)
            : Options.ElectionTicksMax + _timeoutSlack + _raft.Random.Next(Options.ElectionTicksMin));

    private bool IsLeaderJustDown(PassivatedReplica replica) =>
        replica.Role.Leader is { } leader && _raft.Peers.IsJustDown(leader.Node, _node.Storage.Clock);

    private void OnFollowerDue(PassivatedReplica replica)
    {
        if (Ranks.Own == NodeRank.Stopping || Pick(replica, except: _node.Id) == NodeId.None)
        {
            _roles.StepDown(replica);    // queued again when a node returns
        }
        else if (!IsFirstCandidate(replica) && Now - _raft.LeaderFoundAt < Options.ElectionTicksMin + _timeoutSlack
            && replica.Deferrals < DeferralsMax)
        {
            replica.Deferrals++;
            Schedule(replica);    // other nodes are working through their queues, and have not reached this partition yet
        }
        else
        {
            _raft.Campaign(replica);
        }
    }

    /// <summary>One replica campaigns before the others, which avoids split votes and spreads the leaderships.</summary>
    private bool IsFirstCandidate(PassivatedReplica replica)
    {
        var (last, partition) = (replica.LastLeader, replica.Partition);
        return last != NodeId.None && replica.Role.Epoch >= partition.Assigned.EpochMin.Value
            && (last == _node.Id || (!CanReach(last) && Pick(replica, except: last) == _node.Id));
    }

    private long NextLeaderDeadline(PassivatedReplica replica)
    {
        var (role, assigned) = (replica.Role, replica.Partition.Assigned);
        var next = PassivatedReplica.Never;
        foreach (var peer in assigned.Replicas)
        {
            if (peer != _node.Id && !CanReach(peer) && !role.OutOfSync.Contains(peer))
            {
                next = Math.Min(next, LostAt(peer) + InSyncReplicas.LagTicksMax);
            }
        }

        var transferAt = NextTransfer(replica).At;
        return QuorumLostAt(replica) is { } lostAt ? lostAt + Options.ElectionTicksMax + _timeoutSlack
            : IsHeartbeatDue(replica) || transferAt <= Now ? Now + Backoff(replica)
            : Math.Min(next, transferAt);
    }

    private void OnLeaderDue(PassivatedReplica replica)
    {
        if (QuorumLostAt(replica) is { } lostAt)
        {
            if (Now >= lostAt + Options.ElectionTicksMax + _timeoutSlack)
            {
                _roles.StepDown(replica);
            }

            Schedule(replica);
            return;
        }

        _roles.SetIsr(
            replica,
            peer => replica.Role.OutOfSync.Contains(peer) || (!CanReach(peer) && Now >= LostAt(peer) + InSyncReplicas.LagTicksMax));
        var (successor, transferAt) = NextTransfer(replica);
        if (transferAt <= Now)
        {
            replica.TransferTo = NodeId.None;
            replica.Transfers.OnAttempt(Time);
            _raft.Heartbeat(replica, successor);
        }
        else if (IsHeartbeatDue(replica))
        {
            _raft.Heartbeat(replica, successor: NodeId.None);
        }
        else
        {
            Schedule(replica);
        }
    }

    private bool IsHeartbeatDue(PassivatedReplica replica)
    {
        foreach (var peer in replica.Partition.Assigned.Replicas)
        {
            if (CanReach(peer) && !replica.Role.HasSameSession(peer.Value, _raft.Peers))
            {
                return true;
            }
        }

        return !replica.Role.IsQuiesced;
    }

    /// <returns>Null while a majority of the replicas is reachable.</returns>
    private long? QuorumLostAt(PassivatedReplica replica)
    {
        var (replicas, lost, at) = (replica.Partition.Assigned.Replicas, 0, 0L);
        foreach (var peer in replicas)
        {
            if (peer != _node.Id && !CanReach(peer))
            {
                (lost, at) = (lost + 1, Math.Max(at, LostAt(peer)));
            }
        }

        return 2 * lost >= replicas.Length ? at : null;
    }

    /// <summary>A requested transfer is due at once, and so is that of a stopping node.</summary>
    private (NodeId To, long At) NextTransfer(PassivatedReplica replica)
    {
        var (partition, own, count) = (replica.Partition, Ranks.Own, 0);
        Span<Candidate> followers = stackalloc Candidate[partition.Assigned.Replicas.Length];
        foreach (var peer in partition.Assigned.Replicas)
        {
            if (peer == replica.TransferTo && CanReach(peer) && LeadershipPolicy.Allows(own, Ranks.Of(peer)))
            {
                return (peer, Now);
            }

            if (CanReach(peer) && !replica.Role.OutOfSync.Contains(peer))
            {
                followers[count++] = new Candidate(peer, Ranks.Of(peer));
            }
        }

        replica.TransferTo = NodeId.None;
        var plan = LeadershipPolicy.Plan(own, followers[..count], partition.Assigned.PreferredLeader, SpreadOf(partition));
        var at = replica.Transfers.DueAt(plan.Reason, Time)?.Ticks / RaftTiming.Tick.Ticks;
        return (plan.To, own == NodeRank.Stopping && plan.Reason == TransferReason.BetterRank ? Now : at ?? PassivatedReplica.Never);
    }

    private static int SpreadOf(HostedPartition partition) => LeadershipPolicy.SpreadOf(partition.TopicId, partition.Name.Partition);

    /// <summary>The reachable replica with the highest hash, so that nodes with the same view choose the same one.</summary>
    private NodeId Pick(PassivatedReplica replica, NodeId except)
    {
        var (partition, best, highest) = (replica.Partition, NodeId.None, 0U);
        foreach (var peer in partition.Assigned.Replicas)
        {
            var hash = LeadershipPolicy.Lot(peer, SpreadOf(partition));
            if (peer != except && hash >= highest && (peer == _node.Id || CanReach(peer)))
            {
                (best, highest) = (peer, hash);
            }
        }

        return best;
    }

    private int Backoff(PassivatedReplica replica) => _raft.Random.Next(Math.Min(replica.Timeouts * 4, BackoffTicksMax));

    private long LostAt(NodeId peer) => _lostAt.TryAdd(peer, Now) ? Now : _lostAt[peer];

    private bool IsLocalLeader(PassivatedReplica replica) => replica.Role.Leader?.Node == _node.Id.Value;

    private bool CanReach(NodeId peer) => _raft.Peers.CanReach(peer.Value);
}
