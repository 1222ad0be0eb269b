using System.Collections.Immutable;
using ActorBroker.Membership;
using ActorBroker.Simulation.Network;
using ActorBroker.Simulation.World;
using Akka.Actor;
using Akka.Cluster;

namespace ActorBroker.Simulation.Workload;

/// <summary>Replaces Akka.Cluster and publishes the membership to the nodes. As in Akka, joins and failures are detected with a delay, and
/// the minority side of a network partition must restart.</summary>
/// <remarks>Only one cluster exists: a starting node that reaches no member waits, whereas Akka's may form a new cluster.</remarks>
internal sealed class Gossip(VirtualWorld world, VirtualNetwork network)
{
    private static readonly TimeSpan Heartbeat = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan GossipDelayMax = TimeSpan.FromMilliseconds(300);

    /// <summary>The times without a heartbeat after which a node is unreachable, and then removed.</summary>
    private static readonly TimeSpan Unreachable = TimeSpan.FromSeconds(4);
    private static readonly TimeSpan DowningDelay = TimeSpan.FromSeconds(15);

    /// <summary>How much longer each further seed node waits before it forms a cluster, as in <see cref="ClusterWatchActor"/>.</summary>
    private static readonly TimeSpan SeedStagger = TimeSpan.FromSeconds(7);

    /// <summary>The oldest first.</summary>
    private readonly List<Member> _members = [];
    private readonly Dictionary<(Member By, Member Subject), TimeSpan> _lastHeartbeats = [];
    private readonly Dictionary<Node, Listener> _listeners = [];

    /// <summary>When each machine started waiting to join.</summary>
    private readonly Dictionary<Machine, TimeSpan> _waiting = [];

    private readonly List<Node> _added = [];

    /// <param name="nodes">The first forms the cluster whenever it has no members. The others do so only after a delay.</param>
    public void Begin(IReadOnlyList<Node> nodes)
    {
        foreach (var (turn, node) in nodes.Concat(_added).Index())
        {
            Join(node, turn);
        }

        Refresh();
        ResolveSplitBrain();
        var suspicions = _members.SelectMany(_ => _members, (by, subject) => (By: by, Subject: subject))
            .Where(pair => !HasHeartbeatFrom(pair.By, pair.Subject, Unreachable))
            .ToLookup(pair => pair.Subject, pair => pair.By);
        foreach (var (node, listener) in _listeners)
        {
            listener.Refresh(world, SeenBy(node, suspicions));
        }

        world.After(Heartbeat, null, () => Begin(nodes));
    }

    /// <summary>Lets one more node join once it runs.</summary>
    public void Add(Node node) => _added.Add(node);

    /// <summary>The props of an actor that reports the membership to its parent.</summary>
    public Props MembersOf(Node node)
    {
        Action<IActorRef> listen = transport => _listeners[node] = new Listener(node.Machine!, transport);
        Action<Address> reached = member => OnReachedIndirectly(node, member);
        return Props.Create(() => new MembersActor(listen, reached));
    }

    /// <summary>Removes a node that left gracefully.</summary>
    public void Leave(Node node) => _members.RemoveAll(member => member.Node == node);

    private bool AreConnected(Node one, Node other) => network.AreConnected(one.Host, other.Host, Ports.Akka);

    /// <summary>Reaching a member through another node counts as a heartbeat from that member, as in
    /// <see cref="ClusterMembersActor"/>.</summary>
    private void OnReachedIndirectly(Node node, Address address)
    {
        if (_members.Find(member => member.Machine == node.Machine) is { } by
            && _members.Find(member => member.HostName == address.Host) is { } subject)
        {
            _lastHeartbeats[(by, subject)] = world.Now;
        }
    }

    private void Join(Node node, int turn)
    {
        if (node.Machine is not { } machine || _members.Exists(member => member.Machine == machine))
        {
            return;
        }

        if (_members.RemoveAll(member => member.HostName == node.Host.Name) > 0)
        {
            return;    // the previous process at this address is removed first, and the node joins at the next heartbeat
        }

        _waiting.TryAdd(machine, world.Now);
        var formsCluster = turn == 0 || (!node.IsEmptyReplacement && world.Now - _waiting[machine] > SeedStagger * turn);
        var hasRunningMember = _members.Exists(member => member.IsUp);
        if (hasRunningMember ? _members.Exists(member => member.IsUp && AreConnected(member.Node, node)) : formsCluster)
        {
            _members.RemoveAll(_ => !hasRunningMember);
            _members.Add(new Member(node, machine));
        }
    }

    private void Refresh()
    {
        foreach (var by in _members)
        {
            foreach (var subject in _members)
            {
                if (!_lastHeartbeats.ContainsKey((by, subject)) || (by.IsUp && subject.IsUp && AreConnected(by.Node, subject.Node)))
                {
                    _lastHeartbeats[(by, subject)] = world.Now;
                }
            }
        }
    }

    private bool HasHeartbeatFrom(Member by, Member subject, TimeSpan within) =>
        by == subject || world.Now - _lastHeartbeats[(by, subject)] < within;

    /// <summary>Downs the members that have lost the majority.</summary>
    private void ResolveSplitBrain()
    {
        var smaller = _members.FindAll(member =>
        {
            var lost = _members.Count(other => !HasHeartbeatFrom(member, other, DowningDelay));
            return lost * 2 > _members.Count || (lost * 2 == _members.Count && !HasHeartbeatFrom(member, _members[0], DowningDelay));
        });
        foreach (var member in smaller)
        {
            _members.Remove(member);
            if (member.IsUp)
            {
                world.Coverage.Reach(RareState.Downing);
                member.Node.Kill();
                member.Node.Start();
            }
        }
    }

    /// <summary>A member's suspicion spreads to all members that it can reach.</summary>
    /// <param name="suspicions">For each member, the members that find it unreachable.</param>
    private ImmutableArray<ClusterMember> SeenBy(Node node, ILookup<Member, Member> suspicions)
    {
        var self = _members.Find(member => member.Node == node && member.HostName == node.Host.Name);
        return self is null ? [] : [.. _members.Select(subject => new ClusterMember(
            RemoteProvider.AddressOf(subject.HostName),
            subject.Node.Id,
            MemberStatus.Up,
            subject == self || !suspicions[subject].Any(by => HasHeartbeatFrom(self, by, Unreachable)),
            subject.Folder)
        {
            EventsVersion = subject.Version,
        })];
    }

    private sealed class Member(Node node, Machine machine)
    {
        public Node Node { get; } = node;

        public Machine Machine { get; } = machine;

        public string HostName { get; } = node.Host.Name;

        public int Version { get; } = node.Release.Version;

        public Guid Folder { get; } = node.FolderId;

        public bool IsUp => Node.Machine == Machine;
    }

    private sealed class Listener(Machine machine, IActorRef transport)
    {
        private ImmutableArray<ClusterMember>? _seen;

        public void Refresh(VirtualWorld world, ImmutableArray<ClusterMember> seen)
        {
            if (_seen is not { } before || !before.SequenceEqual(seen))
            {
                _seen = seen;
                world.After(world.UpTo(GossipDelayMax), machine, () => transport.Tell(new MembershipView(seen)));
            }
        }
    }

    private sealed class MembersActor(Action<IActorRef> listen, Action<Address> reached) : UntypedActor
    {
        protected override void PreStart() => listen(Context.Parent);

        protected override void OnReceive(object message)
        {
            if (message is MemberReachedIndirectly member)
            {
                reached(member.Address);
            }
        }
    }
}
