using ActorBroker.Cluster;
using ActorBroker.History;
using ActorBroker.Messages;
using ActorBroker.Ranking;
using ActorBroker.Storage;
using Akka.Actor;
using Akka.Event;

namespace ActorBroker.Membership.SlowDisks;

/// <summary>Runs the node's <see cref="SlowDiskDetector"/> and <see cref="HungDiskDetector"/>, exchanges their reports, and publishes
/// the result in <see cref="NodeStorage.Speed"/> and <see cref="NodeStorage.Ranks"/>.</summary>
/// <remarks>After a restart it measures again, which takes a few seconds.</remarks>
internal sealed class DiskSpeedActor : ReceiveActor, IWithTimers
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    private readonly NodeId _self;
    private readonly NodeStorage _storage;
    private readonly PublishedImage _image;
    private readonly IActorRef _transport;
    private readonly EventRecorder? _events;
    private readonly SlowDiskDetector _detector;
    private readonly HungDiskDetector _hangs = new();
    private readonly IActorRef _probe;
    private readonly long _started;
    private readonly ILoggingAdapter _log = Context.GetLogger();

    public DiskSpeedActor(NodeId self, NodeStorage storage, PublishedImage image, IActorRef transport, EventRecorder? events)
    {
        (_self, _storage, _image, _transport, _events) = (self, storage, image, transport, events);
        (_detector, _started) = (new SlowDiskDetector(self.Value), storage.Clock.GetTimestamp());
        _probe = Context.ActorOf(DiskProbeActor.Props(storage), "probe");
        Receive<DiskProbe>(_ => _hangs.OnResponse());
        Receive<MeasureTick>(_ => OnTick());
        Receive<DiskSpeedReport>(OnReport);
    }

    public ITimerScheduler Timers { get; set; } = null!;

    private TimeSpan Now => _storage.Clock.GetElapsedTime(_started);

    public static Props Props(NodeId self, NodeStorage storage, PublishedImage image, IActorRef transport, EventRecorder? events) =>
        Akka.Actor.Props.Create(() => new DiskSpeedActor(self, storage, image, transport, events))
            .WithDispatcher("broker.control-dispatcher");

    protected override void PreStart() => ScheduleTick();

    protected override SupervisorStrategy SupervisorStrategy() => new NodeSupervisor(mayRestart: _ => true);

    /// <summary>The timer is not periodic, so that ticks do not pile up while this node is paused.</summary>
    private void ScheduleTick() => Timers.StartSingleTimer(nameof(MeasureTick), new MeasureTick(), Interval);

    private void OnTick()
    {
        ScheduleTick();
        var (write, flush) = _storage.Speed.TakeLongest();
        _detector.OnSecond(Now, write, flush);
        var (before, image) = (_storage.Ranks.Reported, _image.Current);
        if (_hangs.OnTick(image.Nodes.Count, _detector.ResponsivePeers))
        {
            _probe.Tell(new DiskProbe());
        }

        PublishSpeed();
        PublishHang();
        var rank = _hangs.IsWithdrawn ? NodeRank.HungDisk
            : _storage.Ranks.TakeStoppedController() ? NodeRank.StoppedController
            : _detector.Problem is not null ? NodeRank.SlowDisk
            : NodeRank.Healthy;
        _storage.Ranks.OnReports(rank, _detector.PeerRanks);
        if (_detector.NeedsReports || _hangs.NeedsReports || rank != NodeRank.Healthy || rank != before)
        {
            var report = Report(isRequest: true);
            foreach (var node in image.Nodes.Keys.Where(node => node != _self).OrderBy(node => node.Value))
            {
                _transport.Tell(new SendToNode(node, report));
            }
        }
    }

    private void OnReport(DiskSpeedReport report)
    {
        if (report.Node == _self.Value || !_image.Current.Nodes.Keys.Any(node => node.Value == report.Node))
        {
            return;
        }

        _detector.OnReport(Now, report);
        _storage.Ranks.OnReports(_storage.Ranks.Reported, _detector.PeerRanks);
        if (report.IsRequest)
        {
            _transport.Tell(new SendToNode(new NodeId(report.Node), Report(isRequest: false)));
        }
    }

    private DiskSpeedReport Report(bool isRequest) => _detector.Report(isRequest) with
    {
        IsSlow = _storage.Ranks.Reported != NodeRank.Healthy,
        Rank = _storage.Ranks.Reported,
        IsResponsive = _hangs.IsResponsive,
    };

    private void PublishHang()
    {
        var hang = !_hangs.IsHung ? null : $"the disk of node {_self} with {_storage.DataFolder} does not respond, "
            + (_hangs.IsWithdrawn ? "so the node leaves its partitions to the other replicas" : "and too few other nodes can take over");
        if (hang == _storage.Speed.Hang)
        {
            return;
        }

        _storage.Speed.Hang = hang;
        if (hang is null)
        {
            _log.Info("The disk with {0} responds again", _storage.DataFolder);
        }
        else
        {
            _log.Warning("A flush has not returned for seconds: {0}. Check the volume or its mount", hang);
        }
    }

    private void PublishSpeed()
    {
        var before = _storage.Speed.Problem;
        _storage.Speed.Problem = _detector.Problem;
        if (before is null && _detector.Problem is { } problem)
        {
            _log.Warning("Transferring leaderships, because {0}. Check the disk with {1}", problem, _storage.DataFolder);
            AddEvent("gives up its leaderships", problem);
        }
        else if (before is not null && _detector.Problem is null)
        {
            _log.Info("The disk of node {0} is no longer slow, so the node may lead again", _self);
            AddEvent("may lead again", "its disk is no longer slower than the others");
        }
    }

    private void AddEvent(string what, string cause) =>
        _events?.Add(new CausalEvent(EventKinds.Node, $"node {_self} {what}", cause) { Nodes = [_self.Value] });

    private sealed record MeasureTick : IDeadLetterSuppression;
}
