using ActorBroker.Cluster;
using ActorBroker.Messages;
using Akka.Actor;

namespace ActorBroker.Membership;

/// <summary>Notices that this node is alone. A node that starts while it cannot reach the others may found an Akka cluster of its own; later nothing
/// in Akka brings the two together. So a node without a metadata leader asks the nodes that the image knows and that are no members here.</summary>
/// <remarks>Owner: the controller.</remarks>
/// <param name="afterSilence">Longer than any election takes.</param>
internal sealed class Isolation(NodeId self, ClusterPeers peers, PeerLinks links, TimeSpan afterSilence)
{
    private static readonly TimeSpan AskEvery = TimeSpan.FromSeconds(1);

    private (NodeId Node, string Address)[] _others = [];
    private TimeSpan _leaderSeen;
    private TimeSpan _nextQuestion;

    /// <summary>This node has had no leader for longer than any election takes.</summary>
    public bool IsLong(TimeSpan now) => now - _leaderSeen > afterSilence;

    /// <returns>Whether to ask around now.</returns>
    public bool OnTick(bool hasLeader, TimeSpan now)
    {
        if (hasLeader)
        {
            _leaderSeen = now;
        }

        if (!IsLong(now) || now < _nextQuestion)
        {
            return false;
        }

        _nextQuestion = now + AskEvery;
        return true;
    }

    public void AskAround(ClusterImage image, Guid clusterId, IActorRef controller)
    {
        var members = peers.Others.Select(other => other.ToString()).ToHashSet();
        foreach (var node in image.Nodes.Values)
        {
            if (node.Id != self && !members.Contains(node.AkkaAddress) && Address.TryParse(node.AkkaAddress, out var address))
            {
                links.At(address.WithProtocol(peers.Self.Protocol)).Tell(new FindCluster(clusterId), controller);    // it may have registered before the port got TLS
            }
        }
    }

    /// <summary>The other nodes, when they are others than before; this one, when there are no others any more; null otherwise.</summary>
    public IReadOnlyList<(NodeId Node, string Address)>? NoteOthers(ClusterImage image)
    {
        var others = image.Nodes.Values.Where(node => node.Id != self && !node.IsGivenUp).OrderBy(node => node.Id.Value).Select(node => (node.Id, node.AkkaAddress)).ToArray();
        if (others.SequenceEqual(_others))
        {
            return null;
        }

        _others = others;
        return others.Length == 0 && image.Nodes.TryGetValue(self, out var last) ? [(self, last.AkkaAddress)] : others;
    }
}
