using System.Collections.Immutable;
using ActorBroker.Messages;
using ActorBroker.Ranking;

namespace ActorBroker.Storage;

/// <summary>This node's view of every node's rank. Drains and shutdowns come from the metadata, disk space from the node heartbeats, and
/// the rest from the reports that <c>DiskSpeedActor</c> exchanges.</summary>
/// <remarks>Any thread.</remarks>
internal sealed class NodeRanks(DiskSpace space)
{
    private volatile ImmutableDictionary<int, NodeRank> _reportedByPeers = ImmutableDictionary<int, NodeRank>.Empty;
    private volatile NodeRank _reported;
    private volatile bool _isStopping;
    private bool _hasStoppedController;
    private Func<NodeId, (bool IsDrained, bool IsLeaving)> _statusOf = _ => default;
    private NodeId _self = NodeId.None;

    /// <summary>A node ranks itself as stopping later than its peers do: it leads until it has left the cluster.</summary>
    public NodeRank Own => RankOf(_reported, space.Pressure, _statusOf(_self).IsDrained, _isStopping);

    /// <summary>The part of <see cref="Own"/> that this node reports to all others.</summary>
    public NodeRank Reported => _reported;

    /// <summary>This node's disk hangs, and it leaves its partitions and clients to the other nodes.</summary>
    public bool IsWithdrawn => _reported == NodeRank.HungDisk;

    /// <summary>Precedes the start of the node's actors.</summary>
    public void Connect(NodeId self, Func<NodeId, (bool IsDrained, bool IsLeaving)> statusOf) => (_self, _statusOf) = (self, statusOf);

    public NodeRank Of(NodeId node)
    {
        var (isDrained, isLeaving) = _statusOf(node);
        return node == _self ? Own
            : RankOf(_reportedByPeers.GetValueOrDefault(node.Value), space.PressureOf(node.Value), isDrained, isLeaving);
    }

    public void OnReports(NodeRank own, ImmutableDictionary<int, NodeRank> peers) => (_reported, _reportedByPeers) = (own, peers);

    public void OnStopping() => _isStopping = true;

    /// <summary>Repeated for as long as it applies, so that the rank outlasts the controller's failed restarts.</summary>
    public void OnStoppedController() => Volatile.Write(ref _hasStoppedController, true);

    /// <summary>Whether <see cref="OnStoppedController"/> was called since the last call.</summary>
    public bool TakeStoppedController() => Interlocked.Exchange(ref _hasStoppedController, false);

    private static NodeRank RankOf(NodeRank reported, DiskPressure pressure, bool isDrained, bool isStopping)
    {
        var known = isStopping ? NodeRank.Stopping
            : pressure == DiskPressure.Critical ? NodeRank.FullDisk
            : pressure == DiskPressure.Low ? NodeRank.LowOnSpace
            : isDrained ? NodeRank.Drained
            : NodeRank.Healthy;
        return known > reported ? known : reported;
    }
}
