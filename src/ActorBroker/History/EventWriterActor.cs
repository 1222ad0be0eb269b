using ActorBroker.Limits;
using ActorBroker.Messages;
using ActorBroker.Messages.Door;
using Akka.Actor;
using Akka.Event;

namespace ActorBroker.History;

/// <summary>Writes a node's events to <see cref="CausalEvent.Topic"/> one at a time, and retries until each is committed. Retries are
/// needed because most events follow a node failure, and the failed node may have led the topic.</summary>
/// <remarks>Identical events of many partitions are merged. Readers detect duplicates by the sequence number.</remarks>
internal sealed class EventWriterActor : ReceiveActor, IWithTimers
{
    /// <summary>The most partitions in one event, which keeps the event below 30 KB even with the longest names.</summary>
    public const int PartitionsMax = 100;

    /// <summary>The most events per minute. Events about a group or transactional ID are counted separately from all other
    /// events.</summary>
    public const int PerMinuteMax = 1000;

    /// <summary>The limit per group or transactional ID. It keeps one constantly rebalancing group from using the whole limit.</summary>
    public const int PerSubjectPerMinuteMax = 300;

    private static readonly TimeSpan GatherTime = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan ResponseTimeout = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan Minute = TimeSpan.FromMinutes(1);

    private readonly EventRecorder _recorder;
    private readonly LogRateLimiter _coordinatorLimiter;
    private readonly LogRateLimiter _clusterLimiter;
    private readonly List<WriteEvent> _gathered = [];
    private readonly Outbox _outbox;
    private readonly ILoggingAdapter _log = Context.GetLogger();
    private long _sequence;

    /// <param name="write">Produces a record. The actor receives <see cref="Produced"/> or <see cref="ProduceFailed"/>, or nothing if the
    /// request is lost.</param>
    public EventWriterActor(EventRecorder recorder, Action<Produce, IActorRef> write)
    {
        _recorder = recorder;
        _outbox = new Outbox(this, record => write(record, Self), inFlightMax: 1, ResponseTimeout);
        _coordinatorLimiter = new LogRateLimiter(recorder.Clock, Minute, PerMinuteMax, PerSubjectPerMinuteMax);
        _clusterLimiter = new LogRateLimiter(recorder.Clock, Minute, PerMinuteMax);
        Receive<WriteEvent>(OnEvent);
        Receive<GatherTick>(_ => OnGathered());
        Receive<Produced>(produced => _outbox.Remove(produced.Correlation));
        Receive<ProduceFailed>(OnFailed);
        Receive<Outbox.RetryTick>(tick => _outbox.Send(tick.Correlation));
        Receive<GapTick>(_ => ReportDroppedEvents());
    }

    public ITimerScheduler Timers { get; set; } = null!;

    private void OnEvent(WriteEvent command)
    {
        _gathered.Add(command);
        if (_gathered.Count == 1)
        {
            Timers.StartSingleTimer(nameof(GatherTick), new GatherTick(), GatherTime);
        }
    }

    private void OnGathered()
    {
        var alike = _gathered.Select(each => each.Event).Index().GroupBy(
            each => each.Item.Partitions.Count == 0 || SubjectOf(each.Item) is not null
                ? (object)each.Index
                : (each.Item.What, each.Item.Cause, each.Item.Epoch),
            each => each.Item);
        foreach (var same in alike)
        {
            var partitions = same.SelectMany(entry => entry.Partitions).Distinct()
                .OrderBy(partition => partition.Topic, StringComparer.Ordinal).ThenBy(partition => partition.Partition);
            foreach (var some in partitions.Chunk(PartitionsMax).DefaultIfEmpty([]))
            {
                var entry = same.First() with { Partitions = some };
                var isPassed = SubjectOf(entry) is { } subject
                    ? _coordinatorLimiter.TryPass(out _, subject)
                    : _clusterLimiter.TryPass(out _);
                if (!isPassed || !TryEnqueue(entry))
                {
                    _recorder.Waiting.CountDropped(1);
                }
            }
        }

        _recorder.Waiting.Remove(_gathered.Sum(each => each.Bytes));
        _gathered.Clear();
        _gathered.TrimExcess();
        if (!Timers.IsTimerActive(nameof(GapTick)))
        {
            ReportDroppedEvents();
        }
    }

    private static string? SubjectOf(CausalEvent entry) => entry.Group ?? entry.TransactionalId;

    /// <summary>Reports dropped events, at most once a minute.</summary>
    private void ReportDroppedEvents()
    {
        if (_recorder.Waiting.TakeDroppedCount() is not (> 0 and var missing))
        {
            return;
        }

        var gap = new CausalEvent(
            EventKinds.Gap, $"node {_recorder.Node} left {MessageFormat.Count(missing, "event")} out",
            "there were more events than it can record");
        if (!TryEnqueue(_recorder.StampAndTruncate(gap)))
        {
            _recorder.Waiting.CountDropped(missing);
        }

        Timers.StartSingleTimer(nameof(GapTick), new GapTick(), Minute);
    }

    private bool TryEnqueue(CausalEvent entry)
    {
        if (_outbox.IsFull)
        {
            return false;
        }

        var json = (entry with { Sequence = ++_sequence }).ToJson();
        _outbox.Add(new Produce(CausalEvent.Topic, null, json, _sequence) { Partition = 0 });
        return true;
    }

    /// <summary>Also retries non-retriable errors, since the operator may fix their cause.</summary>
    private void OnFailed(ProduceFailed failed)
    {
        if (_outbox.RetryAfter(failed.Correlation, failed.IsRetriable ? Outbox.RefusedPause : Minute) && !failed.IsRetriable)
        {
            _log.Warning("Events are not written for now: {0}", failed.Reason);
        }
    }

    private sealed record GatherTick;

    private sealed record GapTick;
}
