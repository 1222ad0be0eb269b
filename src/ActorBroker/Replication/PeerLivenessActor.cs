using System.Collections.Immutable;
using ActorBroker.Storage;
using Akka.Actor;
using Akka.Event;

namespace ActorBroker.Replication;

/// <summary>Command to <see cref="PeerLivenessActor"/>: monitor these nodes, which share partitions with this one. The sender receives
/// <see cref="PeerLiveness"/>.</summary>
internal sealed record WatchPeers(ImmutableHashSet<int> Nodes);

/// <summary>Command to <see cref="PeerLivenessActor"/>: end every session, because a local replica has failed. All quiesced groups with a
/// replica here then check their leader.</summary>
internal sealed record EndSessions;

/// <summary>Command to <see cref="PeerLivenessActor"/>: end the session with a node, because its link takes another route.</summary>
internal sealed record EndSession(int Node);

/// <summary>Event to <see cref="PeerLivenessActor"/>: a node has closed its connection to this one, and may have stopped.</summary>
internal sealed record PeerDisconnected(int Node);

/// <summary>Event: a peer session has begun or ended.</summary>
/// <param name="Sessions">One per monitored node; <see cref="PeerSession.None"/> for a lost one.</param>
internal sealed record PeerLiveness(ImmutableDictionary<int, PeerSession> Sessions)
{
    public static readonly PeerLiveness Empty = new(ImmutableDictionary<int, PeerSession>.Empty);

    /// <summary>Later the node may run again, and be the appointed leader of new partitions before it has a session.</summary>
    private static readonly TimeSpan DownFor = TimeSpan.FromSeconds(1);

    /// <summary>Whether the sessions changed a moment ago, so that the other nodes may not have noticed the same change yet.</summary>
    public bool IsFresh { get; init; }

    /// <summary>The lost nodes whose processes have ended.</summary>
    public ImmutableArray<PeerDown> Down { get; init; } = [];

    /// <summary>Whether the node's process has just ended, so that the groups that it led need not wait for a timeout.</summary>
    public bool IsJustDown(int node, TimeProvider clock)
    {
        foreach (var down in Down)
        {
            if (down.Node == node)
            {
                return clock.GetElapsedTime(down.At) < DownFor;
            }
        }

        return false;
    }

    public PeerSession SessionWith(int node) => Sessions.TryGetValue(node, out var session) ? session : PeerSession.None;

    public bool CanReach(int node) => SessionWith(node) != PeerSession.None;

    public bool CanReachVoters(Raft.Membership group, Raft.ReplicaId self) =>
        group.Voters.All(voter => voter == self || CanReach(voter.Node));
}

/// <summary>Detects lost nodes for all partitions, with one heartbeat per pair of nodes instead of one per Raft group.</summary>
internal sealed class PeerLivenessActor : ReceiveActor, IWithTimers
{
    private readonly IReplicaPeers _peers;
    private readonly Func<PeerFailureDetector> _newDetector;
    private readonly Dictionary<int, PeerFailureDetector> _detectors = [];
    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly NodeRanks? _ranks = Context.System.GetExtension<NodeStorage>()?.Ranks;
    private PeerLiveness _published = PeerLiveness.Empty;
    private IActorRef? _client;
    private bool _mustEnd;
    private uint _sessions;

    /// <param name="process">See <see cref="ProcessId"/>.</param>
    public PeerLivenessActor(IReplicaPeers peers, int process, int missingMax)
    {
        _peers = peers;
        _newDetector = () => new PeerFailureDetector(() => ProcessId.SessionNumber(process, unchecked(++_sessions)), missingMax);
        Receive<WatchPeers>(OnWatch);
        Receive<PeerHeartbeat>(OnHeartbeat);
        Receive<PeerDisconnected>(message => _detectors.GetValueOrDefault(message.Node)?.OnDisconnected());
        Receive<PeerDown>(OnDown);
        Receive<EndSessions>(_ => _mustEnd = true);
        Receive<EndSession>(command => OnEndSession(command.Node));
        Receive<HeartbeatTick>(_ => OnTick());
    }

    public ITimerScheduler Timers { get; set; } = null!;

    /// <summary>A session vouches for all quiesced and passivated leaders, so a node whose disk hangs agrees to none.</summary>
    private bool IsWithdrawn => _ranks?.IsWithdrawn == true;

    public static Props Props(IReplicaPeers peers, int process, int missingMax = PeerFailureDetector.MissingMax) =>
        Akka.Actor.Props.Create(() => new PeerLivenessActor(peers, process, missingMax)).WithDispatcher("broker.control-dispatcher");

    protected override void PreStart() =>
        Timers.StartPeriodicTimer(nameof(HeartbeatTick), new HeartbeatTick(), PeerFailureDetector.Interval);

    private void OnWatch(WatchPeers command)
    {
        _client = Sender;
        foreach (var gone in _detectors.Keys.Except(command.Nodes).ToArray())
        {
            _detectors.Remove(gone);
        }

        foreach (var node in command.Nodes.Except(_detectors.Keys).Order())
        {
            _detectors.Add(node, _newDetector());
            SendHeartbeat(node);
        }

        PublishChanges();
    }

    private void OnHeartbeat(PeerHeartbeat heartbeat)
    {
        if (!IsWithdrawn && _detectors.TryGetValue(heartbeat.Node, out var watch) && watch.OnHeartbeat(heartbeat.Session))
        {
            PublishChanges();
            SendHeartbeat(heartbeat.Node);
        }
    }

    private void OnDown(PeerDown down)
    {
        _detectors.GetValueOrDefault(down.Node)?.OnDown(down);
        PublishChanges();
    }

    private void OnEndSession(int node)
    {
        if (_detectors.TryGetValue(node, out var watch))
        {
            watch.EndSession();
            PublishChanges();
            SendHeartbeat(node);
        }
    }

    /// <summary>The sessions end at most once per tick, however many replicas have failed.</summary>
    private void OnTick()
    {
        foreach (var (node, watch) in _detectors)
        {
            watch.OnTick();
            if (_mustEnd || IsWithdrawn)
            {
                watch.EndSession();
            }

            SendHeartbeat(node);
        }

        _mustEnd = false;
        PublishChanges();
    }

    private void SendHeartbeat(int node) => _peers.Send(new PeerHeartbeat(node, _detectors[node].Numbers));

    private void PublishChanges()
    {
        var sessions = _published.Sessions.RemoveRange(_published.Sessions.Keys.Except(_detectors.Keys));
        foreach (var (node, watch) in _detectors)
        {
            if (sessions.GetValueOrDefault(node) != watch.Session)
            {
                _log.Debug("Node {0} is {1}", node, watch.Session == PeerSession.None ? "lost" : "there");
            }

            sessions = sessions.SetItem(node, watch.Session);
        }

        var down = _detectors.Values.Select(watch => watch.Down).OfType<PeerDown>().ToImmutableArray();
        if (sessions != _published.Sessions || !down.SequenceEqual(_published.Down))
        {
            _published = new PeerLiveness(sessions) { Down = down };
            _client.Tell(_published);
        }
    }

    private sealed record HeartbeatTick;
}
