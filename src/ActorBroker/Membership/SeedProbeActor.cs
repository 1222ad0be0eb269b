using Akka.Actor;
using Akka.Cluster;
using Akka.Event;

namespace ActorBroker.Membership;

/// <summary>Keeps a first seed without cluster data from forming a cluster while another seed is running and has not joined it.</summary>
/// <remarks>Seeds that wait for each other are not members yet, so Akka lets the first one start alone. They may hold the cluster's data,
/// but are queried for it only once they are members. An unresponsive seed is not waited for.</remarks>
internal sealed class SeedProbeActor : ReceiveActor, IWithTimers
{
    private static readonly TimeSpan ProbeInterval = TimeSpan.FromMilliseconds(500);

    /// <summary>Below Akka's own wait for silent seeds, so it does not delay a node that starts alone.</summary>
    private const int SilentProbesMax = 6;

    /// <summary>A waiting seed tries to join every second. One that never does has formed a cluster without this node.</summary>
    private const int WaitingProbesMax = 20;

    private readonly Akka.Cluster.Cluster _cluster = Akka.Cluster.Cluster.Get(Context.System);

    /// <summary>For each other seed that is not a member, the number of probes since its last response.</summary>
    private readonly Dictionary<Address, int> _silence;
    private bool _isUp;
    private int _waitingProbes;

    public SeedProbeActor()
    {
        _silence = _cluster.Settings.SeedNodes.Distinct().Skip(1).ToDictionary(seed => seed, _ => 0);
        Receive<ProbeTick>(_ => OnProbeTick());
        Receive<ActorIdentity>(_ => OnResponse(Sender.Path.Address));
        Receive<ClusterEvent.IMemberEvent>(change => OnMember(change.Member));
    }

    public ITimerScheduler Timers { get; set; } = null!;

    private IEnumerable<Address> Awaited => _silence.Where(seed => seed.Value <= SilentProbesMax).Select(seed => seed.Key);

    /// <summary>Whether the node is the first of several seeds.</summary>
    public static bool IsNeededIn(Akka.Cluster.Cluster cluster) =>
        cluster.Settings.SeedNodes is [var first, _, ..] && first.Equals(cluster.SelfAddress);

    protected override void PreStart()
    {
        _cluster.Subscribe(Self, ClusterEvent.SubscriptionInitialStateMode.InitialStateAsEvents, typeof(ClusterEvent.IMemberEvent));
        Timers.StartPeriodicTimer(nameof(ProbeTick), new ProbeTick(), TimeSpan.Zero, ProbeInterval);
    }

    protected override void PostStop() => _cluster.Unsubscribe(Self);

    private void OnProbeTick()
    {
        foreach (var seed in _silence.Keys.ToArray())
        {
            _silence[seed]++;
            Context.ActorSelection(new RootActorPath(seed) / "user").Tell(new Identify(null));
        }

        if (!TryFinish() && _isUp && ++_waitingProbes == WaitingProbesMax)
        {
            // Once the first seed has joined itself, Akka never contacts the other seeds again.
            Context.GetLogger().Warning(
                "Seeds are running but have not joined, so this node does not form a new cluster; restarting to join them: {0}",
                string.Join(", ", Awaited.Select(seed => $"{seed.Host}:{seed.Port}")));
            _ = CoordinatedShutdown.Get(Context.System).Run(CoordinatedShutdown.ClusterDowningReason.Instance);
        }
    }

    private void OnResponse(Address seed)
    {
        if (_silence.ContainsKey(seed))
        {
            _silence[seed] = 0;
        }
    }

    private void OnMember(Member member)
    {
        _silence.Remove(member.Address);
        _isUp |= member.Address.Equals(_cluster.SelfAddress) && member.Status is (MemberStatus.Up or MemberStatus.WeaklyUp);
        TryFinish();
    }

    /// <summary>A node that has joined an older member does not form a cluster, and needs no probes.</summary>
    private bool TryFinish()
    {
        var isDone = _isUp && (!Awaited.Any() || _cluster.State.Members.Any(member => member.IsOlderThan(_cluster.SelfMember)));
        if (isDone)
        {
            Context.Stop(Self);
        }

        return isDone;
    }

    private sealed record ProbeTick;
}
