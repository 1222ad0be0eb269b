using ActorBroker.Cluster;
using ActorBroker.History;
using ActorBroker.Messages;
using ActorBroker.Storage;
using Akka.Actor;
using Akka.Event;

namespace ActorBroker.Membership;

/// <summary>Command to <see cref="ClockActor"/>: the node knows its cluster, so it can compare clocks.</summary>
internal sealed record CompareClocks;

/// <summary>Keeps the node's <see cref="ClusterClock"/> current: it asks the other nodes for their time, and reports skew.</summary>
/// <remarks>Only the responses of one round are compared, so clocks that were wrong at different times never form a majority.
/// The same messages carry each node's <see cref="DiskStamp"/> there and back, which exposes a disk that has gone back in time.</remarks>
internal sealed class ClockActor : ReceiveActor, IWithTimers
{
    /// <summary>The time between two rounds of requests. A response counts only until the next round begins, so this also bounds the error
    /// of a measured time.</summary>
    private const long RoundMs = 2 * TimeSpan.MillisecondsPerSecond;
    private const long SaveMs = TimeSpan.MillisecondsPerMinute;

    /// <summary>Offline nodes do not count toward the cluster size, but they never reduce it below this number.</summary>
    private const int NodesMin = 3;

    private static readonly TimeSpan TickInterval = TimeSpan.FromMilliseconds(500);
    private static readonly long TimeMaxMs = DateTimeOffset.MaxValue.AddYears(-1).ToUnixTimeMilliseconds();

    private readonly NodeId _self;
    private readonly NodeStorage _storage;
    private readonly ClusterClock? _clock;
    private readonly PublishedImage _image;
    private readonly IActorRef _transport;
    private readonly EventRecorder? _events;
    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly Dictionary<int, ClockSample> _samples = [];
    private readonly Dictionary<int, DiskStamp> _stamps = [];
    private IActorRef? _file;
    private ClockState? _saved;
    private bool _isSaving;
    private long? _roundMs;
    private long _confirmedMs;

    public ClockActor(NodeId self, NodeStorage storage, PublishedImage image, IActorRef transport, EventRecorder? events)
    {
        (_self, _storage, _clock, _image, _transport, _events) = (self, storage, storage.Clock as ClusterClock, image, transport, events);
        Receive<ClockRequest>(OnRequest);
        Receive<ClockResponse>(OnResponse);
        Receive<CompareClocks>(_ => OnStart());
        Receive<ClockTick>(_ => OnTick());
        Receive<ClockSaved>(_ => _isSaving = false);
    }

    public ITimerScheduler Timers { get; set; } = null!;

    public static Props Props(NodeId self, NodeStorage storage, PublishedImage image, IActorRef transport, EventRecorder? events) =>
        Akka.Actor.Props.Create(() => new ClockActor(self, storage, image, transport, events)).WithDispatcher("broker.control-dispatcher");

    protected override SupervisorStrategy SupervisorStrategy() => new NodeSupervisor();

    /// <summary>If a test has replaced the clock, the node trusts it, and only responds to the other nodes' requests.</summary>
    private void OnStart()
    {
        if (_clock is not null)
        {
            _confirmedMs = _clock.Machine.MonotonicMs;
            Timers.StartPeriodicTimer(nameof(ClockTick), new ClockTick(), TickInterval);
            OnTick();
        }
    }

    private void OnTick()
    {
        var (image, time) = (_image.Current, _clock!.Machine);
        var state = Advance(time);
        if (image.Nodes.Keys.All(node => node == _self))
        {
            _roundMs = null;
            Publish(state.AdvanceStandalone(time), time);
            return;
        }

        if (_roundMs is null || time.MonotonicMs - _roundMs >= RoundMs)
        {
            _samples.Clear();
            _roundMs = time.MonotonicMs;
            foreach (var node in image.Nodes.Keys.Where(node => node != _self).OrderBy(node => node.Value))
            {
                var request = new ClockRequest(time.MonotonicMs) { KnownStamp = _stamps.GetValueOrDefault(node.Value) };
                _transport.Tell(new SendToNode(node, request));
            }
        }

        Publish(state.Mode == ClockMode.Alone ? state with { Mode = ClockMode.Unconfirmed } : state, time);
    }

    private void OnRequest(ClockRequest request)
    {
        if (request.KnownStamp is { } stamp) _storage.Restore.OnKnownStamp(stamp);
        var time = _clock?.Machine ?? MachineTime.Of(_storage.Clock);
        var state = _clock?.State.Advance(time) is { Mode: not ClockMode.Unconfirmed } confirmed ? confirmed : null;
        Sender.Tell(new ClockResponse(
            _self.Value, request.SentMs, time.WallMs, time.MonotonicMs + state?.Estimate, time.MonotonicMs + state?.Supported)
        {
            Stamp = _storage.Stamps.Last,
        });
    }

    private void OnResponse(ClockResponse response)
    {
        var image = _image.Current;
        if (_clock?.Machine is not { } time || response.SentMs != _roundMs || time.MonotonicMs - response.SentMs > RoundMs
            || response.Node == _self.Value || !image.Nodes.Keys.Any(node => node.Value == response.Node))
        {
            return;
        }

        if (response.Stamp is { } stamp) _stamps[response.Node] = stamp;
        var roundTripMs = time.MonotonicMs - response.SentMs;
        _samples[response.Node] = new ClockSample(
            OffsetOf(response.MachineMs)!.Value, OffsetOf(response.EstimateMs), OffsetOf(response.SupportedMs), roundTripMs);
        var nodeCount = Math.Max(image.Nodes.Values.Count(node => node.IsOnline), Math.Min(image.Nodes.Count, NodesMin));
        _clock.State = Advance(time).Compare(time, _samples.Values, nodeCount);

        long? OffsetOf(long? timeMs) => timeMs is { } known ? Math.Clamp(known, 0, TimeMaxMs) - time.MonotonicMs : null;
    }

    private ClockState Advance(MachineTime time)
    {
        _confirmedMs = _clock!.State.Mode == ClockMode.Unconfirmed ? _confirmedMs : time.MonotonicMs;
        return _clock.State.Advance(time);
    }

    private void Publish(ClockState state, MachineTime time)
    {
        var (before, readings) = (_clock!.Readings, ClockDiagnosis.Of(state, time, _self.Value, time.MonotonicMs - _confirmedMs));
        (_clock.State, _clock.Readings) = (state, readings);
        if (before.Problem is null && readings.Problem is { } problem)
        {
            _log.Warning("Clock problem: {0}. Check the time synchronization (NTP) of the machines", problem);
            AddEvent("doubts its clock", problem);
        }
        else if (before.Problem is not null && readings.Problem is null)
        {
            var cause = $"its time is {DateTimeOffset.FromUnixTimeMilliseconds(state.Read(time).NowMs):u}";
            _log.Info("Node {0} trusts its clock again: {1}", _self, cause);
            AddEvent("trusts its clock again", cause);
        }
        else if (before.Advice is null && readings.Advice is { } advice)
        {
            _log.Info("Deletions by age wait: {0}", advice);
        }

        if (!_isSaving && state.Mode != ClockMode.Unconfirmed && IsSaveDue(state))
        {
            var storage = _storage;
            _file ??= Context.ActorOf(
                Akka.Actor.Props.Create(() => new ClockFileActor(storage)).WithDispatcher("broker.io-dispatcher"), "file");
            (_saved, _isSaving) = (state, true);
            _file.Tell(state);
        }
    }

    private bool IsSaveDue(ClockState state) => _saved is not { } saved
        || state.UpdatedMs - saved.UpdatedMs >= SaveMs
        || state.Mode != saved.Mode
        || HasMoved(state.Estimate, saved.Estimate) || HasMoved(state.Supported, saved.Supported)
        || HasMoved(state.Jump.ByMs, saved.Jump.ByMs) || HasMoved(state.FileTimeMinMs, saved.FileTimeMinMs);

    private static bool HasMoved(long? ms, long? savedMs) => Math.Abs((ms - savedMs) ?? 0) > ClockState.StepMaxMs;

    private void AddEvent(string what, string cause) =>
        _events?.Add(new CausalEvent(EventKinds.Node, $"node {_self} {what}", cause) { Nodes = [_self.Value] });

    private sealed record ClockTick;
}
