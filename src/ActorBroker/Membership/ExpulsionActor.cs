using Akka.Actor;
using Akka.Cluster;

namespace ActorBroker.Membership;

/// <summary>Downs the members that <see cref="Expulsion"/> selects. It has no timer while all members are reachable.</summary>
internal sealed class ExpulsionActor : ReceiveActor, IWithTimers
{
    private static readonly TimeSpan LookEvery = TimeSpan.FromMilliseconds(500);

    private readonly Akka.Cluster.Cluster _cluster = Akka.Cluster.Cluster.Get(Context.System);
    private readonly TimeSpan _patience;
    private Expulsion? _expulsion;

    /// <param name="patience">How long a member may be unreachable.</param>
    public ExpulsionActor(TimeSpan patience)
    {
        _patience = patience;
        Receive<ClusterEvent.UnreachableMember>(_ => Timers.StartSingleTimer(nameof(LookTick), new LookTick(), LookEvery), _ => !Timers.IsTimerActive(nameof(LookTick)));
        Receive<LookTick>(_ => Look());
        ReceiveAny(_ => { });
    }

    public ITimerScheduler Timers { get; set; } = null!;

    protected override void PreStart() => _cluster.Subscribe(Self, ClusterEvent.SubscriptionInitialStateMode.InitialStateAsEvents, typeof(ClusterEvent.UnreachableMember));

    protected override void PostStop() => _cluster.Unsubscribe(Self);

    private void Look()
    {
        var state = _cluster.State;
        if (state.Unreachable.Count == 0 || _cluster.SelfMember.Status is MemberStatus.Down or MemberStatus.Exiting)
        {
            _expulsion = null;
            return;
        }

        HeardMember[] members =
        [
            .. state.Members.Where(member => member.Status is not (MemberStatus.Down or MemberStatus.Exiting)).Order(Member.AgeOrdering).Select(member => new HeardMember(
                member.UniqueAddress, IsJoining: member.Status is MemberStatus.Joining or MemberStatus.WeaklyUp, IsLost: state.Unreachable.Contains(member) && !Hears(member.Address))),
        ];
        foreach (var expelled in (_expulsion ??= new Expulsion(_cluster.SelfUniqueAddress, _patience)).Look(members, LookEvery))
        {
            _cluster.Down(expelled.Address);
        }

        Timers.StartSingleTimer(nameof(LookTick), new LookTick(), LookEvery);
    }

    /// <summary>Akka marks a member unreachable on any other member's report, even a dead one's. For members that this node monitors, its own failure detector takes precedence.</summary>
    private bool Hears(Address member) => _cluster.FailureDetector.IsMonitoring(member) && _cluster.FailureDetector.IsAvailable(member);

    private sealed record LookTick;
}
