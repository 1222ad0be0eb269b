using System.Collections.Immutable;
using Akka.Actor;
using Akka.Event;

namespace ActorBroker.Replication;

/// <summary>Command to <see cref="PeerLivenessActor"/>: monitor these nodes, which share partitions with this one. The sender receives
/// <see cref="PeerLiveness"/>.</summary>
internal sealed record WatchPeers(ImmutableHashSet<int> Nodes);

/// <summary>Command to <see cref="PeerLivenessActor"/>: end every session, because a local replica has failed. All quiesced groups with a
/// replica here then check their leader.</summary>
internal sealed record EndSessions;

/// <summary>Event to <see cref="PeerLivenessActor"/>: a node has closed its connection to this one, and may have stopped.</summary>
internal sealed record PeerDisconnected(int Node);

/// <summary>Event: a peer session has begun or ended.</summary>
/// <param name="Sessions">One per monitored node; <see cref="PeerSession.None"/> for a lost one.</param>
internal sealed record PeerLiveness(ImmutableDictionary<int, PeerSession> Sessions)
{
    public static readonly PeerLiveness Empty = new(ImmutableDictionary<int, PeerSession>.Empty);

    /// <summary>It changed a moment ago, and the other nodes may not know yet what this one knows.</summary>
    public bool IsFresh { get; init; }

    public PeerSession SessionWith(int node) => Sessions.TryGetValue(node, out var session) ? session : PeerSession.None;

    public bool Reaches(int node) => SessionWith(node) != PeerSession.None;
}

/// <summary>Detects lost nodes for all partitions, with one heartbeat per pair of nodes instead of one per Raft group.</summary>
internal sealed class PeerLivenessActor : ReceiveActor, IWithTimers
{
    private readonly IReplicaPeers _peers;
    private readonly Func<PeerWatch> _newWatch;
    private readonly Dictionary<int, PeerWatch> _watches = [];
    private readonly ILoggingAdapter _log = Context.GetLogger();
    private PeerLiveness _published = PeerLiveness.Empty;
    private IActorRef? _client;
    private bool _mustEnd;
    private uint _sessions;

    /// <param name="process">See <see cref="ProcessId"/>.</param>
    public PeerLivenessActor(IReplicaPeers peers, int process, int missingMax)
    {
        _peers = peers;
        _newWatch = () => new PeerWatch(() => ProcessId.SessionNumber(process, unchecked(++_sessions)), missingMax);
        Receive<WatchPeers>(OnWatch);
        Receive<PeerHeartbeat>(OnHeartbeat);
        Receive<PeerDisconnected>(message => _watches.GetValueOrDefault(message.Node)?.OnDisconnected());
        Receive<EndSessions>(_ => _mustEnd = true);
        Receive<HeartbeatTick>(_ => OnTick());
    }

    public ITimerScheduler Timers { get; set; } = null!;

    public static Props Props(IReplicaPeers peers, int process, int missingMax = PeerWatch.MissingMax) =>
        Akka.Actor.Props.Create(() => new PeerLivenessActor(peers, process, missingMax)).WithDispatcher("broker.control-dispatcher");

    protected override void PreStart() => Timers.StartPeriodicTimer(nameof(HeartbeatTick), new HeartbeatTick(), PeerWatch.Interval);

    private void OnWatch(WatchPeers command)
    {
        _client = Sender;
        foreach (var gone in _watches.Keys.Except(command.Nodes).ToArray())
        {
            _watches.Remove(gone);
        }

        foreach (var node in command.Nodes.Except(_watches.Keys).Order())
        {
            _watches.Add(node, _newWatch());
            SendHeartbeat(node);
        }

        PublishChanges();
    }

    private void OnHeartbeat(PeerHeartbeat heartbeat)
    {
        if (_watches.TryGetValue(heartbeat.Node, out var watch) && watch.OnHeartbeat(heartbeat.Session))
        {
            PublishChanges();
            SendHeartbeat(heartbeat.Node);
        }
    }

    /// <summary>The sessions end at most once per tick, however many replicas have failed.</summary>
    private void OnTick()
    {
        foreach (var (node, watch) in _watches)
        {
            watch.OnTick();
            if (_mustEnd)
            {
                watch.EndSession();
            }

            SendHeartbeat(node);
        }

        _mustEnd = false;
        PublishChanges();
    }

    private void SendHeartbeat(int node) => _peers.Send(new PeerHeartbeat(node, _watches[node].Numbers));

    private void PublishChanges()
    {
        var sessions = _published.Sessions.RemoveRange(_published.Sessions.Keys.Except(_watches.Keys));
        foreach (var (node, watch) in _watches)
        {
            if (sessions.GetValueOrDefault(node) != watch.Session)
            {
                _log.Debug("Node {0} is {1}", node, watch.Session == PeerSession.None ? "lost" : "there");
            }

            sessions = sessions.SetItem(node, watch.Session);
        }

        if (sessions != _published.Sessions)
        {
            _published = new PeerLiveness(sessions);
            _client.Tell(_published);
        }
    }

    private sealed record HeartbeatTick;
}
