using ActorBroker.Messages;
using Akka.Actor;

namespace ActorBroker.Membership;

/// <summary>Tracks what a starting node must learn before it serves: whether a cluster exists, and whether it accepts the node.</summary>
/// <remarks>The node asks every member, because with another cluster's data directory it could elect and accept itself. Only the oldest
/// member bootstraps a new cluster, after all other members have responded that they know of none.</remarks>
internal sealed class NodeAdmission(ClusterPeers peers, Func<TimeSpan> now)
{
    private static readonly TimeSpan RequestInterval = TimeSpan.FromMilliseconds(300);

    /// <summary>How long the node waits for members that do not respond.</summary>
    private static readonly TimeSpan ResponseTimeout = TimeSpan.FromSeconds(3);

    /// <summary>Longer than an election, even after a node was downed.</summary>
    private static readonly TimeSpan WarningInterval = TimeSpan.FromSeconds(30);

    /// <summary>About five seconds of requests, which is ample for the gossip of a join. A pause of this node does not count.</summary>
    private const int DenialsMax = 15;

    private readonly Dictionary<Address, (int Count, TimeSpan Round)> _denials = [];
    private readonly Dictionary<Address, (bool HasMetadata, (NodeId, Guid)? From)> _responses = [];

    /// <summary>The nodes that have reported a cluster. It still exists while they restart.</summary>
    private readonly HashSet<NodeId> _withMetadata = [];
    private TimeSpan _nextRequest;
    private TimeSpan? _upSince;
    private TimeSpan? _nextReminder;

    /// <summary>The metadata leader has registered this node.</summary>
    public bool IsAccepted { get; private set; }

    /// <summary>The image version that the node must reach.</summary>
    public long Version { get; private set; }

    /// <summary>This member may bootstrap a cluster.</summary>
    public bool MayBootstrap => peers.IsOldest && !peers.AwaitsSeeds && _withMetadata.Count == 0
        && peers.OtherMembers.All(other => HasMetadataAt(other) == false);

    /// <summary>The node is accepted, and every other member has responded or timed out.</summary>
    public bool MayServe => IsAccepted && peers.IsUp
        && (peers.OtherMembers.All(other => HasMetadataAt(other) is not null) || now() - _upSince > ResponseTimeout);

    /// <summary>Whether the next registration request is due.</summary>
    public bool IsDue()
    {
        if (peers.IsUp)
        {
            _upSince ??= now();
        }

        if (now() < _nextRequest)
        {
            return false;
        }

        _nextRequest = now() + RequestInterval;
        return true;
    }

    /// <summary>Whether to log that this node still waits. Before it has joined, <see cref="ClusterWatchActor"/> does.</summary>
    public bool IsReminderDue()
    {
        var isDue = peers.HasJoined && now() >= (_nextReminder ??= now() + WarningInterval);
        if (isDue)
        {
            _nextReminder = now() + WarningInterval;
        }

        return isDue;
    }

    /// <summary>Counts the consecutive rounds of requests in which a member has denied that this node is a member too.</summary>
    /// <returns>True if the two are in different Akka clusters. A node that forms one while its join is in flight stays listed in the
    /// other, where it answers heartbeats and ignores gossip.</returns>
    public bool ConfirmsSplit(Address from, bool isDenied)
    {
        _denials.Remove(from, out var before);
        if (!isDenied || peers.At(from) is not { IsLive: true })
        {
            return false;
        }

        _denials[from] = (before.Count + (before.Round == _nextRequest ? 0 : 1), _nextRequest);
        return _denials[from].Count >= DenialsMax;
    }

    public void Responded(Address from, bool hasMetadata)
    {
        _responses[from] = (hasMetadata, IdentityAt(from));
        if (peers.At(from) is { } member)
        {
            _ = hasMetadata ? _withMetadata.Add(member.Node) : _withMetadata.Remove(member.Node);
        }
    }

    public void Accepted(Address from, long version)
    {
        Responded(from, hasMetadata: true);
        IsAccepted = true;
        Version = version;
    }

    /// <summary>Whether the member at this address knows of a cluster; null if it has not responded. A response does not count for another
    /// node that has taken over the address since.</summary>
    private bool? HasMetadataAt(Address address) =>
        _responses.TryGetValue(address, out var response) && response.From == IdentityAt(address) ? response.HasMetadata : null;

    private (NodeId, Guid)? IdentityAt(Address address) => peers.At(address) is { } member ? (member.Node, member.Folder) : null;
}
