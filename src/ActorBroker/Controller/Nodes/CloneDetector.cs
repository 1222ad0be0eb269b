using ActorBroker.Cluster;
using ActorBroker.Membership;

namespace ActorBroker.Controller.Nodes;

/// <summary>Keeps an older copy of a node's data directory from taking the node's place at another address. At the node's own address,
/// such a copy is a restore, and catches up.</summary>
/// <remarks>Owner: <see cref="NodeRegistry"/>. It knows only what the nodes have acknowledged during this leader's term.</remarks>
internal sealed class CloneDetector(IMetadataLeader leader)
{
    private readonly Dictionary<Guid, long> _acknowledgedByFolder = [];

    /// <summary>A refused copy may have replicated the metadata meanwhile, and would pass at its next start.</summary>
    private readonly Dictionary<Guid, string> _refusedAddresses = [];

    public void OnTick()
    {
        // While the registered process is reachable, no other one has its peer link.
        foreach (var node in leader.Committed.Nodes.Values.Where(leader.Peers.IsReachable))
        {
            _acknowledgedByFolder[node.FolderId] = leader.AcknowledgedBy(node);
        }
    }

    public string? WhyRefused(RegisterNode request, NodeImage known)
    {
        var isOlder = request.MetadataEnd > 0 && request.MetadataEnd < _acknowledgedByFolder.GetValueOrDefault(request.FolderId);
        if (request.AkkaAddress == known.AkkaAddress || leader.Peers.IsReachable(known)
            || !(isOlder || _refusedAddresses.GetValueOrDefault(request.FolderId) == request.AkkaAddress))
        {
            return null;
        }

        _refusedAddresses[request.FolderId] = request.AkkaAddress;
        return $"its data folder is an older copy of the one with which node {known.Id} last ran, at {known.AkkaAddress}. To restore the "
            + "node, start the copy at that address, or start with an empty data folder. Isolate a rehearsal from this cluster";
    }
}
