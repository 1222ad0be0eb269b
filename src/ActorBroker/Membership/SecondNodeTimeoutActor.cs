using Akka.Actor;
using Akka.Cluster;
using Akka.Event;

namespace ActorBroker.Membership;

/// <summary>Restarts a new node that has timed out waiting for the second node that <see cref="Discovery.NeedsSecondNode"/>
/// requires.</summary>
/// <remarks>Once the first seed has joined itself, Akka never contacts the other seeds again, although they may be running a cluster that
/// was only unreachable.</remarks>
internal sealed class SecondNodeTimeoutActor : UntypedActor, IWithTimers
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(10);

    public ITimerScheduler Timers { get; set; } = null!;

    protected override void PreStart() => Timers.StartPeriodicTimer(nameof(CheckTick), new CheckTick(), Interval);

    protected override void OnReceive(object message)
    {
        var members = Akka.Cluster.Cluster.Get(Context.System).State.Members;
        if (members.Any(member => member.Status != MemberStatus.Joining))
        {
            Context.Stop(Self);
        }
        else if (members.Count == 1)
        {
            Context.GetLogger().Warning("No other seed has answered, and this node does not found a cluster alone; searching again. "
                + "For a single node, set broker.discovery.seed-count = 1");
            _ = CoordinatedShutdown.Get(Context.System).Run(CoordinatedShutdown.ClusterDowningReason.Instance);
            Context.Stop(Self);
        }
    }

    private sealed record CheckTick;
}
