using System.Collections.Immutable;
using ActorBroker.Messages;
using ActorBroker.Replication;
using Akka.Actor;

namespace ActorBroker.Partitions.Hosting;

/// <summary>Has the nodes watched that share a partition with a shard, and passes their liveness to its active replicas.</summary>
/// <remarks>Owner: <see cref="PartitionShardActor"/>.</remarks>
/// <param name="self">This node.</param>
/// <param name="watch">The host, which passes commands on to the node's <see cref="PeerLivenessActor"/>.</param>
internal sealed class WatchedPeers(NodeId self, IReadOnlyDictionary<IActorRef, HostedPartition> active, IActorRef watch)
{
    /// <summary>The interval at which nodes that no longer share a partition with this one stop being watched.</summary>
    private const int ForgetAfterTicks = 100;

    /// <summary>The ticks after which even a busy node has learned of a new peer session, which is a period of unbroken contact between two
    /// nodes.</summary>
    private const int FreshTicks = 30;

    private ImmutableHashSet<int> _peers = [];
    private PeerLiveness _liveness = PeerLiveness.Empty;
    private int _livenessAt;
    private int _ticks;

    /// <summary>See <see cref="PeerLiveness.IsFresh"/>.</summary>
    public bool IsSessionFresh => _ticks - _livenessAt < FreshTicks;

    /// <summary>A partition has lost a replica or was deleted, so a node may no longer need to be watched.</summary>
    public bool MayHaveFewerPeers { get; set; }

    /// <param name="all">Active and passivated.</param>
    public void OnTick(IEnumerable<HostedPartition> all)
    {
        if (++_ticks % ForgetAfterTicks == 0 && MayHaveFewerPeers)
        {
            MayHaveFewerPeers = false;
            Watch([.. all.SelectMany(PeersOf).Distinct()]);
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
}
