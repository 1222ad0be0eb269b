using Akka.Actor;
using Akka.Cluster;

namespace ActorBroker.Membership;

/// <summary>Downs the members that <see cref="DowningPolicy"/> selects. It has no timer while all members are reachable.</summary>
internal sealed class DowningActor : ReceiveActor, IWithTimers
{
    private static readonly TimeSpan CheckInterval = TimeSpan.FromMilliseconds(500);

    private readonly Akka.Cluster.Cluster _cluster = Akka.Cluster.Cluster.Get(Context.System);
    private readonly TimeSpan _timeout;
    private DowningPolicy? _policy;

    /// <param name="timeout">How long a member may be unreachable.</param>
    public DowningActor(TimeSpan timeout)
    {
        _timeout = timeout;
        Receive<ClusterEvent.UnreachableMember>(
            _ => Timers.StartSingleTimer(nameof(CheckTick), new CheckTick(), CheckInterval), _ => !Timers.IsTimerActive(nameof(CheckTick)));
        Receive<CheckTick>(_ => CheckMembers());
        ReceiveAny(_ => { });
    }

    public ITimerScheduler Timers { get; set; } = null!;

    protected override void PreStart() =>
        _cluster.Subscribe(Self, ClusterEvent.SubscriptionInitialStateMode.InitialStateAsEvents, typeof(ClusterEvent.UnreachableMember));

    protected override void PostStop() => _cluster.Unsubscribe(Self);

    private void CheckMembers()
    {
        var state = _cluster.State;
        if (state.Unreachable.Count == 0 || _cluster.SelfMember.Status is MemberStatus.Down or MemberStatus.Exiting)
        {
            _policy = null;
            return;
        }

        ObservedMember[] members =
        [
            .. state.Members.Where(member => member.Status is not (MemberStatus.Down or MemberStatus.Exiting)).Order(Member.AgeOrdering)
                .Select(member => new ObservedMember(
                member.UniqueAddress, IsJoining: member.Status is MemberStatus.Joining or MemberStatus.WeaklyUp,
                IsLost: state.Unreachable.Contains(member) && !IsReachableFromHere(member.Address))),
        ];
        foreach (var downed in (_policy ??= new DowningPolicy(_cluster.SelfUniqueAddress, _timeout)).Check(members, CheckInterval))
        {
            _cluster.Down(downed.Address);
        }

        Timers.StartSingleTimer(nameof(CheckTick), new CheckTick(), CheckInterval);
    }

    /// <summary>Akka marks a member unreachable on any other member's report, even a dead one's. For members that this node monitors, its
    /// own failure detector takes precedence.</summary>
    private bool IsReachableFromHere(Address member) =>
        _cluster.FailureDetector.IsMonitoring(member) && _cluster.FailureDetector.IsAvailable(member);

    private sealed record CheckTick;
}
