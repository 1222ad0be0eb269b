using System.Globalization;
using ActorBroker.Messages;
using Akka.Actor;
using Akka.Cluster;

namespace ActorBroker.Membership;

/// <summary>Sends Akka.Cluster's view of the members to its parent.</summary>
/// <remarks>Events arrive one by one, and a partial view can show a cluster that never existed, such as this node alone. So on each event
/// the actor requests the whole state. It does not read <see cref="Akka.Cluster.Cluster.State"/>, which may still predate the event.
/// <para>Akka marks a member unreachable as soon as any other member reports it, and the report outlives its reporter. This node's own
/// failure detector takes precedence, so that a dead node's report does not keep a live one unreachable.</para></remarks>
internal sealed class ClusterMembersActor : ReceiveActor, IWithTimers
{
    /// <summary>A node advertises its ID as a role, such as <c>node-3</c>.</summary>
    public const string RolePrefix = "node-";

    /// <summary>Another role has the ID of its data directory.</summary>
    public const string FolderRolePrefix = "folder-";

    /// <summary>A third role has its metadata version.</summary>
    public const string VersionRolePrefix = "version-";

    /// <summary>Polls, because no event is raised when this node loses a member that is already marked unreachable.</summary>
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(500);

    private readonly Akka.Cluster.Cluster _cluster = Akka.Cluster.Cluster.Get(Context.System);
    private readonly FullGossip _gossip = new(Context.System);
    private bool _awaitsSeeds;

    /// <param name="isNew">The node's data directory knows of no cluster.</param>
    public ClusterMembersActor(bool isNew)
    {
        _awaitsSeeds = isNew && SeedProbeActor.IsNeededIn(_cluster);
        if (_awaitsSeeds)
        {
            Context.Watch(Context.ActorOf(Props.Create<SeedProbeActor>().WithDispatcher(Context.Props.Dispatcher), "seeds"));
        }

        Receive<Terminated>(_ => OnSeedsProbed());
        Receive<ClusterEvent.CurrentClusterState>(OnState);
        Receive<ClusterEvent.IClusterDomainEvent>(_ => _cluster.SendCurrentClusterState(Self));
        Receive<MemberReachedIndirectly>(OnReachedIndirectly);
        Receive<GossipInFull>(command => _gossip.SendTo(command.Member));
        Receive<PollTick>(_ => _cluster.SendCurrentClusterState(Self));
    }

    public ITimerScheduler Timers { get; set; } = null!;

    protected override void PreStart() =>
        _cluster.Subscribe(Self, typeof(ClusterEvent.IMemberEvent), typeof(ClusterEvent.IReachabilityEvent));

    protected override void PostStop() => _cluster.Unsubscribe(Self);

    private void OnSeedsProbed()
    {
        _cluster.SendCurrentClusterState(Self);
        _awaitsSeeds = false;
    }

    private void OnState(ClusterEvent.CurrentClusterState state)
    {
        Context.Parent.Tell(new MembershipView(
            [.. state.Members.Order(Comparer<Member>.Create((one, other) => one.IsOlderThan(other) ? -1 : other.IsOlderThan(one) ? 1 : 0))
                .Select(member => new ClusterMember(
                    member.Address, NodeOf(member), member.Status,
                    !state.Unreachable.Contains(member) || IsReachableFromHere(member.Address),
                    FolderOf(member))
                {
                    EventsVersion = NumberIn(member, VersionRolePrefix) ?? 0,
                })],
            _awaitsSeeds));
        if (state.Unreachable.Count > 0)
        {
            Timers.StartSingleTimer(nameof(PollTick), new PollTick(), PollInterval);
        }
    }

    /// <summary>Gives Akka's failure detector a heartbeat for a member that another node has reached. Members that the detector does not
    /// monitor are skipped, because it would begin to expect heartbeats from them.</summary>
    private void OnReachedIndirectly(MemberReachedIndirectly reached)
    {
        if (_cluster.FailureDetector.IsMonitoring(reached.Address))
        {
            _cluster.FailureDetector.Heartbeat(reached.Address);
        }

        Context.System.EventStream.Publish(reached);
    }

    private bool IsReachableFromHere(Address member) =>
        _cluster.FailureDetector.IsMonitoring(member) && _cluster.FailureDetector.IsAvailable(member);

    private static NodeId NodeOf(Member member) => NumberIn(member, RolePrefix) is { } number ? new NodeId(number) : NodeId.None;

    private static int? NumberIn(Member member, string prefix)
    {
        foreach (var role in member.Roles)
        {
            if (role.StartsWith(prefix, StringComparison.Ordinal)
                && int.TryParse(role.AsSpan(prefix.Length), NumberStyles.None, CultureInfo.InvariantCulture, out var number))
            {
                return number;
            }
        }

        return null;
    }

    private static Guid FolderOf(Member member) =>
        member.Roles.FirstOrDefault(role => role.StartsWith(FolderRolePrefix, StringComparison.Ordinal)) is { } found
        && Guid.TryParseExact(found.AsSpan(FolderRolePrefix.Length), "N", out var folder) ? folder : Guid.Empty;

    private sealed record PollTick;
}
