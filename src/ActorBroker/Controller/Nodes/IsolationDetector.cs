using ActorBroker.Cluster;
using ActorBroker.Controller.Replication;
using ActorBroker.Membership;
using ActorBroker.Messages;
using Akka.Actor;
using Akka.Event;

namespace ActorBroker.Controller.Nodes;

/// <summary>A node that starts while it cannot reach the others may form an Akka cluster of its own, and Akka never merges two clusters.
/// So a node without a metadata leader probes the seeds and registered nodes that are not members of its Akka cluster, and restarts to
/// join them.</summary>
internal sealed class IsolationDetector(ControllerContext context, MetadataReplica replica, LeaderTracker leader, IList<string> seeds)
{
    private static readonly TimeSpan ProbeInterval = TimeSpan.FromSeconds(1);

    private (NodeId Node, string Address)[] _storedPeers = [];
    private NodeImage[]? _loggedNodes;
    private TimeSpan _leaderSeen;
    private TimeSpan _nextProbe;

    private bool IsIsolated => context.Now - _leaderSeen > context.Settings.Timing.MetadataLeaderAbsence;

    public void OnTick()
    {
        if (leader.IsKnown)
        {
            (_leaderSeen, _loggedNodes) = (context.Now, null);
        }

        if (replica.Log is null || !IsIsolated || context.Now < _nextProbe)
        {
            return;
        }

        _nextProbe = context.Now + ProbeInterval;

        // Without a leader the log does not change, and a restarted node cannot learn how much of it is committed.
        _loggedNodes ??= [.. replica.Log.ReadUncommitted().Nodes.Values];
        foreach (var address in AddressesToProbe(_loggedNodes.Concat(replica.Image.Nodes.Values), seeds, context.Peers))
        {
            context.Links.At(address).Tell(new FindCluster(replica.ClusterId), context.Self);
        }
    }

    /// <summary>A node without replicas leaves the metadata when it shuts down. After a cluster without topics has stopped, its last leader
    /// therefore knows the others only as seeds.</summary>
    /// <remarks>This node's own former address counts too: another node may have it now. A node may have registered before TLS was
    /// enabled.</remarks>
    public static IEnumerable<Address> AddressesToProbe(IEnumerable<NodeImage> registered, IEnumerable<string> seeds, ClusterPeers peers) =>
        registered.Select(node => node.AkkaAddress).Concat(seeds)
            .Select(text => Address.TryParse(text, out var parsed) ? parsed.WithProtocol(peers.Self.Protocol) : null).OfType<Address>()
            .Except(peers.OtherMembers.Append(peers.Self));

    /// <summary>Among isolated nodes, the one with the lowest address stays, and the others join it.</summary>
    public void OnProbe(FindCluster probe, IActorRef sender, EventStream events)
    {
        if (probe.ClusterId != replica.ClusterId)
        {
            return;
        }

        if (!context.Peers.IsUp)
        {
            events.Publish(new PeerDiscovered(sender.Path.Address));    // this node has no cluster that the other could join
            return;
        }

        var isLower = string.CompareOrdinal(context.Peers.Self.ToString(), sender.Path.Address.ToString()) < 0;
        if (leader.IsKnown || (IsIsolated && isLower))
        {
            sender.Tell(new ClusterFound(replica.ClusterId), context.Self);
        }
    }

    public void OnFound(ClusterFound found, Address at, ActorSystem system)
    {
        if (!leader.IsKnown && context.Peers.IsUp && found.ClusterId == replica.ClusterId && !context.Peers.OtherMembers.Contains(at))
        {
            context.Log.Warning("Node {0} was isolated from the cluster at {1}; restarting to rejoin", context.Id, at);
            _ = CoordinatedShutdown.Get(system).Run(CoordinatedShutdown.ClusterDowningReason.Instance);
        }
    }

    /// <summary>Stores the addresses that the next start joins: those of the other nodes, or its own if none are left.</summary>
    public void OnApplied(ClusterImage image)
    {
        var others = image.Nodes.Values.Where(node => node.Id != context.Id && !node.IsDecommissioned)
            .OrderBy(node => node.Id.Value).Select(node => (node.Id, node.AkkaAddress)).ToArray();
        if (!others.SequenceEqual(_storedPeers))
        {
            _storedPeers = others;
            replica.StorePeers(
                others.Length == 0 && image.Nodes.TryGetValue(context.Id, out var self) ? [(self.Id, self.AkkaAddress)] : others);
        }
    }
}
