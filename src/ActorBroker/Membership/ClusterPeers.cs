using System.Collections.Immutable;
using ActorBroker.Cluster;
using ActorBroker.Messages;
using Akka.Actor;

namespace ActorBroker.Membership;

/// <summary>The Akka.Cluster members by node ID and address. It tracks reachability, not registration in the metadata.</summary>
/// <remarks>The transport and the controller each own one.</remarks>
internal sealed class ClusterPeers(Address self)
{
    private ImmutableArray<ClusterMember> _members = [];

    public Address Self { get; } = self;

    /// <summary>The metadata versions that the nodes have reported; see <see cref="SetVersion"/>.</summary>
    public ImmutableDictionary<NodeId, int> Versions { get; private set; } = ImmutableDictionary<NodeId, int>.Empty;

    /// <summary>A seed may be running that is not a member yet.</summary>
    public bool AwaitsSeeds { get; private set; }

    /// <summary>This node is a member, with any status.</summary>
    public bool HasJoined => At(Self) is not null;

    /// <summary>This node's member status is Up or WeaklyUp.</summary>
    public bool IsUp => _members.Any(member => member.Address.Equals(Self) && member.IsUp);

    /// <summary>This node is the oldest member.</summary>
    public bool IsOldest => IsUp && _members.First(member => member.IsFull).Address.Equals(Self);

    /// <summary>The other members, whatever their state.</summary>
    public IEnumerable<Address> OtherMembers =>
        _members.Select(member => member.Address).Where(address => !address.Equals(Self)).Distinct();

    /// <summary>The running nodes that cannot read a metadata version.</summary>
    public IEnumerable<Address> OlderThan(int version) => _members
        .Where(member => member.IsLive && member.Node != NodeId.None && member.EventsVersion < version).Select(member => member.Address);

    /// <summary>Replaces the whole view.</summary>
    public void UpdateMembers(MembershipView seen) => (_members, AwaitsSeeds) = (seen.Members, seen.AwaitsSeeds);

    /// <summary>Records a node's metadata version.</summary>
    public void SetVersion(NodeId node, int events) => Versions = Versions.SetItem(node, events);

    /// <summary>The metadata version of the process that now runs as this node; null if none is reachable.
    /// Unlike <see cref="Versions"/>, it is never that of an earlier process.</summary>
    public int? RunningVersionOf(NodeImage node) =>
        _members.Where(member => member.IsLive && member.Is(node)).Min(member => (int?)member.EventsVersion);

    /// <summary>Whether the process that has registered as this node is a reachable member.</summary>
    public bool IsReachable(NodeImage node) => _members.Any(member => member.IsLive && member.Is(node));

    /// <summary>Whether that process is a member, even an unreachable one, and has neither left nor been downed.</summary>
    public bool IsMember(NodeImage node) => _members.Any(member => (member with { IsReachable = true }).IsLive && member.Is(node));

    /// <summary>Whether a process with this node ID is a reachable member at this address.</summary>
    public bool IsReachable(NodeId node, Address address) =>
        _members.Any(member => member.IsLive && member.Node == node && member.Address.Equals(address));

    /// <summary>The member at an address; the youngest, if a previous process is still listed.</summary>
    public ClusterMember? At(Address address) => _members.LastOrDefault(member => member.Address.Equals(address));

    /// <summary>The best match among the members that claim a node's ID.</summary>
    /// <param name="registered">What the image knows of the node, which may be out of date or nothing.</param>
    public ClusterMember? Find(NodeId node, NodeImage? registered) =>
        _members.Where(member => member.Node == node).Reverse().MaxBy(member => Rank(member, registered));

    /// <summary>How well a member matches a registered node. A member with the node's data directory at a new address matches before it has
    /// registered again, because the metadata quorum may need its vote to commit that registration.</summary>
    private static int Rank(ClusterMember member, NodeImage? registered) => registered switch
    {
        not null when member.Is(registered) => member.IsLive ? 4 : 2,
        not null when member.IsLive && member.HasDataOf(registered) => 3,
        _ => member.IsLive ? 1 : 0,
    };
}
