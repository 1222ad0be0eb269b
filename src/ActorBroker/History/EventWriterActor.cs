using ActorBroker.Limits;
using ActorBroker.Messages;
using ActorBroker.Messages.Door;
using Akka.Actor;
using Akka.Event;

namespace ActorBroker.History;

/// <summary>Writes a node's events to <see cref="CausalEvent.Topic"/>, one at a time, each again and again until it is committed: most happens when a node has
/// died, and that node may have led the topic.</summary>
/// <remarks>What happens to many partitions at once becomes one event. An event may be written twice; readers know it by its sequence number.</remarks>
internal sealed class EventWriterActor : ReceiveActor, IWithTimers
{
    /// <summary>Of one event: with the longest names it stays below 30 KB.</summary>
    public const int PartitionsMax = 100;

    /// <summary>Of groups and transactions together, and as many of the rest.</summary>
    public const int PerMinuteMax = 1000;

    /// <summary>One group that rebalances all the time leaves room for others.</summary>
    public const int PerMinuteOfOneMax = 300;

    private const int UnwrittenBytesMax = 4 * ByteSizes.MiB;
    private static readonly TimeSpan GatherTime = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan RefusedPause = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan AnswerPatience = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan Minute = TimeSpan.FromMinutes(1);

    private readonly EventTrail _trail;
    private readonly Action<Produce, IActorRef> _write;
    private readonly LogGate _ofCoordinators;
    private readonly LogGate _ofCluster;
    private readonly List<WriteEvent> _gathered = [];
    private readonly Queue<Produce> _unwritten = [];
    private readonly ILoggingAdapter _log = Context.GetLogger();
    private int _unwrittenBytes;
    private long _sequence;

    /// <param name="write">Has a record written, and <see cref="Produced"/> or <see cref="ProduceFailed"/> told to the actor; or neither, when it is lost on its way.</param>
    public EventWriterActor(EventTrail trail, Action<Produce, IActorRef> write)
    {
        (_trail, _write) = (trail, write);
        _ofCoordinators = new LogGate(trail.Clock, Minute, PerMinuteMax, PerMinuteOfOneMax);
        _ofCluster = new LogGate(trail.Clock, Minute, PerMinuteMax);
        Receive<WriteEvent>(OnEvent);
        Receive<GatherTick>(_ => OnGathered());
        Receive<Produced>(produced => OnWritten(produced.Correlation));
        Receive<ProduceFailed>(OnFailed);
        Receive<RetryTick>(_ => WriteFirst());
        Receive<GapTick>(_ => TellGap());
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
            each => each.Item.Partitions.Count == 0 || SubjectOf(each.Item) is not null ? (object)each.Index : (each.Item.What, each.Item.Cause, each.Item.Epoch),
            each => each.Item);
        foreach (var same in alike)
        {
            var partitions = same.SelectMany(told => told.Partitions).Distinct()
                .OrderBy(partition => partition.Topic, StringComparer.Ordinal).ThenBy(partition => partition.Partition);
            foreach (var some in partitions.Chunk(PartitionsMax).DefaultIfEmpty([]))
            {
                var told = same.First() with { Partitions = some };
                var isPassed = SubjectOf(told) is { } subject ? _ofCoordinators.TryPass(out _, subject) : _ofCluster.TryPass(out _);
                if (!isPassed || !TryEnqueue(told))
                {
                    _trail.Waiting.Miss(1);
                }
            }
        }

        _trail.Waiting.Remove(_gathered.Sum(each => each.Bytes));
        _gathered.Clear();
        _gathered.TrimExcess();
        if (!Timers.IsTimerActive(nameof(GapTick)))
        {
            TellGap();
        }
    }

    private static string? SubjectOf(CausalEvent told) => told.Group ?? told.TransactionalId;

    /// <summary>Once a minute.</summary>
    private void TellGap()
    {
        if (_trail.Waiting.TakeMissing() is not (> 0 and var missing))
        {
            return;
        }

        var gap = new CausalEvent(EventKinds.Gap, $"node {_trail.Node} left {Words.Count(missing, "event")} out", "there were more events than it can record");
        if (!TryEnqueue(_trail.Dated(gap)))
        {
            _trail.Waiting.Miss(missing);
        }

        Timers.StartSingleTimer(nameof(GapTick), new GapTick(), Minute);
    }

    private bool TryEnqueue(CausalEvent told)
    {
        if (_unwrittenBytes >= UnwrittenBytesMax)
        {
            return false;
        }

        var json = (told with { Sequence = ++_sequence }).ToJson();
        _unwritten.Enqueue(new Produce(CausalEvent.Topic, null, json, _sequence) { Partition = 0 });
        _unwrittenBytes += json.Length;
        if (_unwritten.Count == 1)
        {
            WriteFirst();
        }

        return true;
    }

    private void WriteFirst()
    {
        if (_unwritten.TryPeek(out var first))
        {
            _write(first, Self);
            Timers.StartSingleTimer(nameof(RetryTick), new RetryTick(), AnswerPatience);
        }
    }

    private bool IsFirst(long sequence) => _unwritten.TryPeek(out var first) && first.Correlation == sequence;

    private void OnWritten(long sequence)
    {
        if (IsFirst(sequence))
        {
            _unwrittenBytes -= _unwritten.Dequeue().Value!.Value.Length;
            Timers.Cancel(nameof(RetryTick));
            WriteFirst();
        }
    }

    /// <summary>Also what somebody has to mend first is tried again: the event is still wanted then.</summary>
    private void OnFailed(ProduceFailed failed)
    {
        if (!IsFirst(failed.Correlation))
        {
            return;
        }

        if (!failed.IsRetriable)
        {
            _log.Warning("Events are not written for now: {0}", failed.Reason);
        }

        Timers.StartSingleTimer(nameof(RetryTick), new RetryTick(), failed.IsRetriable ? RefusedPause : Minute);
    }

    private sealed record GatherTick;

    private sealed record RetryTick;

    private sealed record GapTick;
}
