using ActorBroker.Messages;
using Akka.Cluster;

namespace ActorBroker.Membership;

/// <summary>The nodes that a starting node knows from its <see cref="PeersFile"/>, and has no contact with. Without a majority it has no
/// metadata that could name them.</summary>
/// <remarks>Thread-safe.</remarks>
internal sealed class AbsentPeers(Akka.Cluster.Cluster cluster, NodeId self, IEnumerable<NodeId> peers, Task starting)
{
    public NodeId Self => self;

    /// <returns>In order; none once the start has ended.</returns>
    public NodeId[] Find()
    {
        if (starting.IsCompleted) return [];
        var state = cluster.State;
        var present = state.Members.Except(state.Unreachable).Where(member => member.Status != MemberStatus.Down).ToArray();
        return [.. peers.Where(peer => peer != self && !present.Any(member => member.HasRole($"{ClusterMembersActor.RolePrefix}{peer}")))
            .OrderBy(peer => peer.Value)];
    }
}
