using System.Collections.Immutable;
using ActorBroker.Messages;
using ActorBroker.Partitions.Disk;
using ActorBroker.Partitions.Passivation;
using ActorBroker.Replication;
using Akka.Actor;

namespace ActorBroker.Partitions.Hosting;

/// <summary>Drives a shard's active replicas that have peers: sends them ticks and peer liveness, and transfers their leadership at
/// shutdown. Quiesced groups get no ticks.</summary>
/// <remarks>Owner: <see cref="PartitionShardActor"/>.</remarks>
/// <param name="self">This node.</param>
/// <param name="watch">The host, which passes commands on to the node's <see cref="PeerLivenessActor"/>.</param>
internal sealed class ActiveReplicaTicker(
    NodeId self, IReadOnlyDictionary<IActorRef, HostedPartition> active, LogOpenLimiter openLimiter, TimeProvider clock, IActorRef watch,
    PassivatedReplicaScheduler passivated)
{
    /// <summary>Time between two <see cref="ReplicaTick"/>.</summary>
    public static readonly TimeSpan Tick = RaftTiming.Tick;

    /// <summary>The timeout of the leadership transfers. An election among live nodes takes milliseconds.</summary>
    private static readonly TimeSpan TransferWithin = TimeSpan.FromSeconds(2);

    /// <summary>The interval at which nodes that no longer share a partition with this one stop being watched.</summary>
    private const int ForgetAfterTicks = 100;

    /// <summary>The ticks after which even a busy node has learned of a new peer session, which is a period of unbroken contact between two
    /// nodes.</summary>
    private const int FreshTicks = 30;

    private ImmutableHashSet<int> _peers = [];
    private PeerLiveness _liveness = PeerLiveness.Empty;
    private int _livenessAt;
    private int _ticks;
    private IActorRef? _client;
    private long _since;

    /// <summary>See <see cref="PeerLiveness.IsFresh"/>.</summary>
    public bool IsSessionFresh => _ticks - _livenessAt < FreshTicks;

    /// <summary>A partition has lost a replica or was deleted, so a node may no longer need to be watched.</summary>
    public bool MayHaveFewerPeers { get; set; }

    /// <param name="all">Active and passivated.</param>
    public void OnTick(IEnumerable<HostedPartition> all)
    {
        foreach (var (actor, partition) in active)
        {
            if (partition is { HasPeers: true, Assigned.IsSoleSurvivor: true, State: not (HostedState.Deleting or HostedState.Passivating) }
                && TryBeginReopen(actor, partition))
            {
                // An unclean election has dropped the other replicas.
                (partition.HasPeers, partition.Role) = (false, ReportedRole.NotLeader);
                partition.SendAssignment();
            }
            else if (partition is { HasPeers: true, IsQuiesced: false } or { Role: ReportedRole.LostRecords })
            {
                actor.Tell(ReplicaTick.Instance);
            }
            else if (partition is { HasPeers: false, Assigned.HasPeers: true, IsServing: true } && TryBeginReopen(actor, partition))
            {
                // The partition gains peers. This waits until the replica leads, because only then has it stored the single-voter
                // membership that the Raft group starts from.
                partition.HasPeers = true;
                OnRecovered(partition);
                partition.SendAssignment();
            }
        }

        if (++_ticks % ForgetAfterTicks == 0 && MayHaveFewerPeers)
        {
            MayHaveFewerPeers = false;
            Watch([.. all.SelectMany(PeersOf).Distinct()]);
        }

        OnBecameFollower();
        if (_client is not null && clock.GetElapsedTime(_since) > TransferWithin)
        {
            Respond();
        }
    }

    /// <summary>Keeps the sessions of a failed shard's peers while its partitions are added again.</summary>
    public void TakeOver(FailedShard predecessor) => (_peers, MayHaveFewerPeers) = (predecessor.Peers, true);

    /// <summary>A replica has started, or restarted after a failure.</summary>
    public void OnRecovered(HostedPartition partition)
    {
        partition.IsQuiesced = false;
        if (partition.HasPeers)
        {
            partition.Actor.Tell(_liveness with { IsFresh = IsSessionFresh });
            OnAssigned(partition);
        }
    }

    /// <summary>Watches the peers in the partition's new assignment.</summary>
    public void OnAssigned(HostedPartition partition)
    {
        if (!PeersOf(partition).All(_peers.Contains))
        {
            Watch(_peers.Union(PeersOf(partition)));
        }
    }

    public void OnPeersSeen(PeerLiveness seen)
    {
        (_liveness, _livenessAt) = (seen, _ticks);
        foreach (var (actor, partition) in active)
        {
            if (partition.HasPeers)
            {
                actor.Tell(seen);
            }
        }
    }

    /// <summary>Makes all quiesced groups with a replica here check their leader.</summary>
    public void EndSessions() => watch.Tell(new EndSessions());

    public void TransferLeaderships(IActorRef client)
    {
        (_client, _since) = (client, clock.GetTimestamp());
        TellLeaders(new TransferLeadership());
        OnBecameFollower();
    }

    public void TellLeaders(object message)
    {
        foreach (var (actor, partition) in active)
        {
            if (IsLeader(partition))
            {
                actor.Tell(message);
            }
        }
    }

    public void OnBecameFollower()
    {
        if (_client is not null && passivated.IsIdle && !active.Values.Any(IsLeader))
        {
            Respond();
        }
    }

    /// <summary>Reopening a log takes a slot of the limit on concurrent openings. Meanwhile the partition's <c>PartitionRef</c> buffers
    /// requests, and rejects them if the actor stops.</summary>
    private bool TryBeginReopen(IActorRef actor, HostedPartition partition)
    {
        if (!openLimiter.HasRoom || (partition.Route.IsOpen && !partition.Route.TryClose()))
        {
            return false;
        }

        openLimiter.Begin(actor);
        partition.Enter(HostedState.Activating);
        return true;
    }

    /// <summary>The other nodes that have a replica of the partition, or are to have one.</summary>
    private IEnumerable<int> PeersOf(HostedPartition partition)
    {
        var (replicas, move) = (partition.Assigned.Replicas, partition.Assigned.Move);
        var nodes = !partition.HasPeers ? [] : move is null ? replicas : replicas.Add(move.From).Add(move.To);
        return nodes.Where(node => node != self && node != NodeId.None).Select(node => node.Value);
    }

    private void Watch(ImmutableHashSet<int> peers)
    {
        if (!peers.SetEquals(_peers))
        {
            _peers = peers;
            watch.Tell(new WatchPeers(peers));
        }
    }

    private static bool IsLeader(HostedPartition partition) => partition is { Role: ReportedRole.Leader, HasPeers: true };

    private void Respond()
    {
        _client.Tell(new LeadershipTransferred());
        _client = null;
    }
}
