using ActorBroker.Cluster;
using ActorBroker.Partitions;
using ActorBroker.Storage;
using Akka.Actor;
using Akka.Event;

namespace ActorBroker.Holds;

/// <summary>Command: read the sinks' holds, and then apply retention.</summary>
internal sealed record CheckRetention : IDeadLetterSuppression;

/// <summary>Event: the metadata has changed, so a sink may have been created or reset.</summary>
internal sealed record MetadataChanged : IDeadLetterSuppression;

/// <summary>Periodically renews the node's <see cref="SinkHolds"/>, and then tells the partitions to apply retention.</summary>
internal sealed class RetentionSchedulerActor : ReceiveActor, IWithTimers
{
    /// <summary>The shortest time between two readings that no check waits for, and between two searches for connector topics.</summary>
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);

    /// <summary>Shorter failures are expected, during elections and while nodes start.</summary>
    private static readonly TimeSpan ReportAfter = TimeSpan.FromMinutes(1);

    private static readonly ExponentialBackoff Retries = new(Pause, ReportAfter);

    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly HoldContext _node;
    private readonly TimeSpan _interval;
    private HashSet<Guid> _connectorTopics = [];
    private SinkHoldReader? _reader;
    private IActorRef? _server;
    private TimeSpan _retryPause;
    private bool _isReading;
    private bool _isOutdated;
    private bool _isCheckWaiting;

    public RetentionSchedulerActor(HoldContext node, TimeSpan interval)
    {
        (_node, _interval) = (node, interval);
        Receive<RetentionTick>(_ => OnTick());
        Receive<CheckRetention>(_ => Check());
        Receive<MetadataChanged>(_ => OnMetadataChanged());
        Receive<SearchTick>(_ => OnSearch());
        Receive<RetryTick>(_ => Read());
        Receive<PauseEnded>(_ => { });
        Receive<HoldsRead>(read => read.Reader == _reader, OnRead);
        Receive<IConnectorRpc>(rpc => Server.Forward(rpc));
        ReceiveAny(_ => { });    // a reading from before a restart
    }

    public ITimerScheduler Timers { get; set; } = null!;

    /// <summary>Most clusters have no connectors, and never need it.</summary>
    private IActorRef Server => _server ??= Context.ActorOf(ConnectorTopicsActor.Props(_node), "connector-topics");

    protected override void PreStart()
    {
        Timers.StartPeriodicTimer(nameof(RetentionTick), new RetentionTick(), _interval);
        OnMetadataChanged();
    }

    /// <summary>A restarted child would reuse the IDs of its requests, and never end the reading that waits for them.</summary>
    protected override SupervisorStrategy SupervisorStrategy() => new OneForOneStrategy(_ => Directive.Escalate);

    /// <summary>The interval can be much shorter than a reading is worth.</summary>
    private void OnTick()
    {
        if (_isReading || Timers.IsTimerActive(nameof(PauseEnded))) _node.Partitions.Tell(new ApplyRetention());
        else Check();
    }

    private void Check()
    {
        _isCheckWaiting = true;
        Read();
    }

    private void OnMetadataChanged()
    {
        if (!Timers.IsTimerActive(nameof(SearchTick))) Timers.StartSingleTimer(nameof(SearchTick), new SearchTick(), Pause);
    }

    private void OnSearch()
    {
        // An operator may have shortened a retention to free a full disk, whose producers must not wait for the next tick.
        if (_node.Storage.Space is { Shortage: not null } or { HasPeersLowOnSpace: true }) Check();
        else if (!_connectorTopics.SetEquals(ConnectorTopics.IdsIn(_node.Metadata.Current))) Read();
    }

    private void Read()
    {
        _isOutdated = _isReading;
        if (_isReading) return;
        var image = _node.Metadata.Current;
        _connectorTopics = [.. ConnectorTopics.IdsIn(image)];
        if (_connectorTopics.Count == 0)
        {
            // Before the node has any metadata, it does not know that there are no sinks.
            Publish(image.ClusterId == Guid.Empty ? _node.Storage.SinkHolds : SinkHolds.None);
            return;
        }

        _isReading = true;
        _ = ReadAsync(_reader ??= new(_node, Server), image, Self);
    }

    private async Task ReadAsync(SinkHoldReader reader, ClusterImage image, IActorRef self)
    {
        try
        {
            var (holds, problem) = await reader.ReadAsync(image);
            self.Tell(new HoldsRead(reader, holds, problem), ActorRefs.NoSender);
        }
        catch (Exception failure)
        {
            self.Tell(new HoldsRead(reader, _node.Storage.SinkHolds, failure.Message), ActorRefs.NoSender);
        }
    }

    private void OnRead(HoldsRead read)
    {
        _isReading = false;
        Timers.StartSingleTimer(nameof(PauseEnded), new PauseEnded(), Pause);
        RetryAfter(read.Problem);
        if (!_isOutdated)
        {
            Publish(read.Holds);
            return;
        }

        _node.Storage.SinkHolds = read.Holds;
        Read();
    }

    private void Publish(SinkHolds holds)
    {
        _node.Storage.SinkHolds = holds;
        if (_isCheckWaiting) _node.Partitions.Tell(new ApplyRetention());
        _isCheckWaiting = false;
    }

    private void RetryAfter(string? problem)
    {
        var before = _retryPause;
        _retryPause = problem is null ? TimeSpan.Zero : Retries.After(before);
        if (problem is null) Timers.Cancel(nameof(RetryTick));
        else Timers.StartSingleTimer(nameof(RetryTick), new RetryTick(), _retryPause);

        if (_retryPause == ReportAfter && before != ReportAfter)
        {
            _log.Warning("Retention and compaction wait until this node can read how far the sinks are, retrying: {0}", problem);
        }
    }

    private sealed record RetentionTick;

    private sealed record SearchTick;

    private sealed record RetryTick;

    private sealed record PauseEnded;

    private sealed record HoldsRead(SinkHoldReader Reader, SinkHolds Holds, string? Problem) : IDeadLetterSuppression;
}
