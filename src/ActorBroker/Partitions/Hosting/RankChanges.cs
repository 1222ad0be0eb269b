using System.Collections.Immutable;
using ActorBroker.Messages;
using ActorBroker.Ranking;
using ActorBroker.Storage;

namespace ActorBroker.Partitions.Hosting;

/// <summary>Event: a node's rank has changed, so leaders that get no ticks must consult <see cref="LeadershipPolicy"/> again.</summary>
internal sealed record RanksChanged;

/// <summary>Notices the changes of <see cref="NodeRanks"/>, whose sources notify no actor.</summary>
internal sealed class RankChanges
{
    private readonly Dictionary<int, NodeRank> _peers = [];
    private NodeRank _own;

    /// <returns>Whether a rank has changed since the last call.</returns>
    public bool Poll(NodeRanks ranks, ImmutableHashSet<int> peers)
    {
        var own = ranks.Own;
        var hasChanged = own != _own;
        _own = own;
        foreach (var peer in peers)
        {
            var rank = ranks.Of(new NodeId(peer));
            hasChanged |= rank != _peers.GetValueOrDefault(peer);
            _peers[peer] = rank;
        }

        return hasChanged;
    }
}
