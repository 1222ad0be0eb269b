using System.Collections.Immutable;
using ActorBroker.Cluster;
using ActorBroker.Messages;
using Akka.Actor;
using Akka.Cluster;

namespace ActorBroker.Membership;

/// <summary>Event to the transport from its child: the current members. Sent at the start and after every change.</summary>
/// <param name="Members">All of them, the oldest first.</param>
/// <param name="AwaitsSeeds">A seed may be running that is not a member yet: see <see cref="SeedProbeActor"/>.</param>
internal sealed record MembershipView(ImmutableArray<ClusterMember> Members, bool AwaitsSeeds = false);

/// <summary>A process that has joined.</summary>
/// <param name="Node">The node ID that it claims. Several members may claim the same after a restart or in a conflict.</param>
/// <param name="IsReachable">False if Akka marks it unreachable and this node's failure detector does not disagree.</param>
/// <param name="Folder">The ID of its data directory.</param>
internal sealed record ClusterMember(Address Address, NodeId Node, MemberStatus Status, bool IsReachable, Guid Folder = default)
{
    /// <summary>The address in the image's format.</summary>
    public string Text { get; } = Address.ToString();

    /// <summary>The highest metadata version that it reads; 0 if it announces none.</summary>
    public int EventsVersion { get; init; }

    public bool IsUp => Status is MemberStatus.Up or MemberStatus.WeaklyUp;

    /// <summary>It is up, or was until it began to leave.</summary>
    public bool IsFull => IsUp || Status is MemberStatus.Leaving;

    public bool IsLive => IsReachable && Status is not (MemberStatus.Down or MemberStatus.Removed or MemberStatus.Exiting);

    /// <summary>Whether it has this node's ID and data directory, at any address.</summary>
    public bool HasDataOf(NodeImage node) => Node == node.Id && Folder == node.FolderId;

    /// <summary>Whether it is the process that has registered as this node. An address alone says nothing: addresses are reused.</summary>
    public bool Is(NodeImage node) => HasDataOf(node) && Text == node.AkkaAddress;
}
