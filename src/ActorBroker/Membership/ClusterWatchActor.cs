using Akka.Actor;
using Akka.Cluster;
using Akka.Event;
using Akka.Remote;

namespace ActorBroker.Membership;

/// <summary>Logs which nodes this one waits for, loses or reaches again. If no Akka cluster is running, it forms one for the other nodes to
/// join.</summary>
/// <remarks>Akka lets only the first seed form a cluster, so without that node a full restart would never finish. Nodes that were members
/// before therefore each form a cluster after a different delay, unless they have joined one by then. If two form a cluster at the same
/// time, or cannot reach each other yet, the controller's isolation detector reunites them. Raft majorities decide what is committed in any
/// case.</remarks>
internal sealed class ClusterWatchActor : ReceiveActor, IWithTimers
{
    private static readonly TimeSpan FirstReminder = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan Reminder = TimeSpan.FromSeconds(30);

    /// <summary>The seed with index n forms a cluster after n + 0.5 times this duration.</summary>
    private static readonly TimeSpan SeedStagger = TimeSpan.FromSeconds(5);
    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly Akka.Cluster.Cluster _cluster = Akka.Cluster.Cluster.Get(Context.System);
    private readonly HashSet<Address> _members = [];
    private readonly HashSet<Address> _unmetSeeds;
    private readonly HashSet<Address> _discovered = [];

    /// <summary>The processes that shut down in order. Akka downs one if its successor joins before it has been removed.</summary>
    private readonly HashSet<UniqueAddress> _leaving = [];
    private readonly Dictionary<Address, Member> _unreachable = [];
    private readonly Action<MajorityReachabilityChanged> _report;
    private readonly string _seeds;
    private readonly bool _hadOthers;
    private bool _isExpelled;
    private bool _isInMinority;

    /// <param name="hadOthers">This node was part of a cluster with others.</param>
    /// <param name="report">Called when this node loses or regains contact with a majority.</param>
    public ClusterWatchActor(bool hadOthers, Action<MajorityReachabilityChanged> report)
    {
        (_hadOthers, _report, _unmetSeeds) = (hadOthers, report, [.. _cluster.Settings.SeedNodes]);
        _seeds = string.Join(", ", _cluster.Settings.SeedNodes.Where(seed => !seed.Equals(_cluster.SelfAddress)).Select(HostAndPort));
        Receive<ClusterEvent.UnreachableMember>(OnUnreachable, lost => !IsLeaving(lost.Member));
        Receive<ClusterEvent.ReachableMember>(OnReachable);
        Receive<ClusterEvent.MemberRemoved>(OnRemoved);
        Receive<ClusterEvent.IMemberEvent>(OnMember);
        Receive<ThisActorSystemQuarantinedEvent>(OnQuarantined);
        Receive<ClusterSplit>(split => Rejoin(split.Member, "has formed a separate Akka cluster"));
        Receive<PeerDiscovered>(OnDiscovered);
        Receive<SeedsTick>(OnSeedsTick);
        Receive<BeginTick>(_ => Begin());
        ReceiveAny(_ => { });
    }

    public ITimerScheduler Timers { get; set; } = null!;

    protected override void PreStart()
    {
        _cluster.Subscribe(
            Self, ClusterEvent.SubscriptionInitialStateMode.InitialStateAsEvents, typeof(ClusterEvent.IMemberEvent),
            typeof(ClusterEvent.IReachabilityEvent));
        Context.System.EventStream.Subscribe(Self, typeof(PeerDiscovered));
        Context.System.EventStream.Subscribe(Self, typeof(ClusterSplit));
        Context.System.EventStream.Subscribe(Self, typeof(ThisActorSystemQuarantinedEvent));
        if (_seeds.Length > 0)
        {
            Timers.StartSingleTimer(SeedsTick.First, SeedsTick.First, FirstReminder);
        }

        var turn = _cluster.Settings.SeedNodes.IndexOf(_cluster.SelfAddress);
        if (turn > 0 && _hadOthers)
        {
            Timers.StartSingleTimer(nameof(BeginTick), new BeginTick(), SeedStagger * (turn + 0.5));
        }
    }

    protected override void PostStop() => _cluster.Unsubscribe(Self);

    private static string HostAndPort(Address address) => $"{address.Host}:{address.Port}";

    private static string Name(Member member) => $"Node {NumberOf(member)} at {HostAndPort(member.Address)}";

    private static string? NumberOf(Member member) =>
        member.Roles.FirstOrDefault(
            role => role.StartsWith(ClusterMembersActor.RolePrefix, StringComparison.Ordinal))?[ClusterMembersActor.RolePrefix.Length..];

    private bool IsLeaving(Member member) =>
        member.Status is MemberStatus.Leaving or MemberStatus.Exiting || _leaving.Contains(member.UniqueAddress);

    private void OnUnreachable(ClusterEvent.UnreachableMember lost)
    {
        LogWarning(lost.Member, "cannot be reached");
        _unreachable[lost.Member.Address] = lost.Member;
        if (!_isInMinority && 2 * _unreachable.Count >= _members.Count)
        {
            _isInMinority = true;
            _report(
                new MajorityReachabilityChanged(
                    [.. _unreachable.Values.Select(member => int.TryParse(NumberOf(member), out var node) ? node : -1)
                        .Where(node => node >= 0).Order()]));
        }
    }

    private void OnReachable(ClusterEvent.ReachableMember back)
    {
        _log.Info("{0} is reachable again", Name(back.Member));
        _unreachable.Remove(back.Member.Address);
        CheckMajority();
    }

    /// <summary>Reports that the majority is reachable again. It is not called when members are removed, because removing the unreachable
    /// members does not restore the majority.</summary>
    private void CheckMajority()
    {
        if (_isInMinority && _members.Count > 1 && 2 * _unreachable.Count < _members.Count)
        {
            _isInMinority = false;
            _report(new MajorityReachabilityChanged([]));
        }
    }

    private void LogWarning(Member member, string what) => _log.Warning("{0} {1}", Name(member), what);

    private void OnMember(ClusterEvent.IMemberEvent change)
    {
        if (IsLeaving(change.Member))
        {
            _leaving.Add(change.Member.UniqueAddress);
        }

        _unmetSeeds.Remove(change.Member.Address);
        if (_members.Add(change.Member.Address))
        {
            CheckMajority();
        }

        if (change.Member.Address.Equals(_cluster.SelfAddress))
        {
            Timers.CancelAll();
        }
    }

    private void OnRemoved(ClusterEvent.MemberRemoved removed)
    {
        _members.Remove(removed.Member.Address);
        _unreachable.Remove(removed.Member.Address);
        var hasLeft = _leaving.Remove(removed.Member.UniqueAddress);
        if (removed.PreviousStatus == MemberStatus.Down && !hasLeft)
        {
            LogWarning(removed.Member, removed.Member.Address.Equals(_cluster.SelfAddress)
                ? "(this one) was isolated for too long; restarting to rejoin"
                : "was unreachable for too long, or has restarted: that process is excluded, and a new one can join");
        }
    }

    /// <summary>Another node has quarantined this process and ignores it from now on, so this node restarts without waiting for its own
    /// failure detector. That node may be a seed which accepted a join that this node had given up.</summary>
    private void OnQuarantined(ThisActorSystemQuarantinedEvent refused)
    {
        if (_members.Contains(refused.RemoteAddress) || _unmetSeeds.Contains(refused.RemoteAddress))
        {
            Rejoin(refused.RemoteAddress, "excluded this node, which was unreachable for too long");
        }
    }

    /// <summary>A member downs itself, because leaving would wait for the other node to agree.</summary>
    private void Rejoin(Address other, string reason)
    {
        if (_isExpelled)
        {
            return;
        }

        _isExpelled = true;
        _log.Warning("The node at {0} {1}; restarting to rejoin", HostAndPort(other), reason);
        if (_members.Count > 0)
        {
            _cluster.Down(_cluster.SelfAddress);
        }
        else
        {
            _ = CoordinatedShutdown.Get(Context.System).Run(CoordinatedShutdown.ClusterDowningReason.Instance);
        }
    }

    /// <summary>The seeds can lack a node, because a crash may come before the <see cref="PeersFile"/> is written.</summary>
    private void OnDiscovered(PeerDiscovered peer)
    {
        var seeds = _cluster.Settings.SeedNodes;
        if (_members.Count > 0 || !_discovered.Add(peer.Address))
        {
            return;
        }

        if (!seeds.Contains(peer.Address))
        {
            _cluster.JoinSeedNodes([.. seeds.Union(_discovered)]);
        }

        // If no running node has the peers file, none would form the cluster. So nodes without the file get a turn to form it after the
        // seeds, in address order.
        if (!_hadOthers)
        {
            var turn = seeds.Count + _discovered.Count(other => other.CompareTo(_cluster.SelfAddress) < 0);
            Timers.StartSingleTimer(nameof(BeginTick), new BeginTick(), SeedStagger * (turn + 0.5));
        }
    }

    private void Begin()
    {
        if (_seeds.Length > 0)
        {
            _log.Info("No running cluster found at {0}; this node forms one, and the others can join it", _seeds);
        }

        _cluster.Join(_cluster.SelfAddress);
    }

    private void OnSeedsTick(SeedsTick tick)
    {
        if (tick == SeedsTick.First)
        {
            _log.Info("Waiting for a node of the cluster: {0}", _seeds);
        }
        else
        {
            _log.Warning(
                "No node of the cluster has answered yet: {0}. Are they running, and can they be reached from here? (--seed, "
                    + "akka.cluster.seed-nodes)", _seeds);
        }

        Timers.StartSingleTimer(SeedsTick.Next, SeedsTick.Next, Reminder);
    }

    private sealed record BeginTick;

    private sealed record SeedsTick(bool IsFirst)
    {
        public static readonly SeedsTick First = new(true);
        public static readonly SeedsTick Next = new(false);
    }
}

/// <summary>Event: this node has lost or regained contact with a majority of the members.</summary>
/// <param name="Lost">The unreachable node IDs; empty when the majority is regained.</param>
internal sealed record MajorityReachabilityChanged(int[] Lost);
