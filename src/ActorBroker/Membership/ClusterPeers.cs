using System.Collections.Immutable;
using ActorBroker.Cluster;
using ActorBroker.Messages;
using Akka.Actor;

namespace ActorBroker.Membership;

/// <summary>The nodes that are there, by number and by address. Says who can be reached, not who belongs to the cluster's metadata.</summary>
/// <remarks>The transport and the controller each own one.</remarks>
internal sealed class ClusterPeers(Address self)
{
    private ImmutableArray<ClusterMember> _members = [];

    public Address Self { get; } = self;

    /// <summary>What the nodes have told, see <see cref="Reads"/>.</summary>
    public ImmutableDictionary<NodeId, int> Versions { get; private set; } = ImmutableDictionary<NodeId, int>.Empty;

    /// <summary>A seed may be running that is no member yet.</summary>
    public bool AwaitsSeeds { get; private set; }

    /// <summary>This node is a full member.</summary>
    public bool IsUp => _members.Any(member => member.Address.Equals(Self) && member.IsUp);

    /// <summary>Nobody has been a member for longer than this node.</summary>
    public bool IsOldest => IsUp && _members.First(member => member.IsFull).Address.Equals(Self);

    /// <summary>The other members, whatever their state.</summary>
    public IEnumerable<Address> Others => _members.Select(member => member.Address).Where(address => !address.Equals(Self)).Distinct();

    /// <summary>Takes over what is known now, as a whole.</summary>
    public void Follow(MembersSeen seen) => (_members, AwaitsSeeds) = (seen.Members, seen.AwaitsSeeds);

    /// <summary>A node has told which events of the metadata log it knows, see <see cref="MetadataState.EventsVersion"/>.</summary>
    public void Reads(NodeId node, int events) => Versions = Versions.SetItem(node, events);

    /// <summary>A node that is there and does not understand the events of this version; null: there is none.</summary>
    public NodeId? WhoReadsLess(ClusterImage image, NodeId self, int events)
    {
        foreach (var node in image.OnlineNodes)
        {
            if (node.Id != self && Versions.GetValueOrDefault(node.Id) < events)
            {
                return node.Id;
            }
        }

        return null;
    }

    /// <summary>Whether a process at this address is a member, and is heard.</summary>
    public bool IsReachable(string address) => _members.Any(member => member.Text == address && member.IsHeard);

    /// <summary>Where a node is reached; several members with one number are told apart by <paramref name="registered"/>, the address that the image knows.</summary>
    public Address? Find(NodeId node, string registered)
    {
        ClusterMember? found = null;
        foreach (var member in _members)
        {
            if (member.Node == node && (found is null || member.Text == registered || (found.Text != registered && member.IsHeard)))
            {
                found = member;
            }
        }

        return found?.Address;
    }
}
