using ActorBroker.Client;
using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Streams.Tasks;
using Akka.Event;

namespace ActorBroker.Streams.Running;

/// <summary>Periodically determines which senders (upstream tasks, on any instance) are lagging. The stream time of their downstream tasks
/// waits for them.</summary>
/// <remarks>A sender lags if it has not committed the input records that existed at the previous check. After it has caught up, it still
/// counts as lagging while its windows or joins may hold back results for those records (<see cref="UpstreamInfo.DelayMs"/>).
/// Tasks that move records (<see cref="RecordMover"/>) are each other's senders.</remarks>
internal sealed class SenderLagMonitor(Topology topology, BrokerClient client, StreamOptions options, ILoggingAdapter log)
{
    /// <summary>The request timeout. It is short, because a task lags as soon as its partition has no leader, and its downstream tasks wait
    /// for it only after a check has reported that.</summary>
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(3);

    /// <summary>With <see cref="Topology.IdleAfter"/>, the longest wait for unreachable partitions or held-back results. Without a limit,
    /// a process that restarts daily might never close a window.</summary>
    private static readonly TimeSpan WaitMax = TimeSpan.FromMinutes(5);

    /// <summary>The time between checks. It exceeds the commit interval, so that a sender that keeps up commits between two
    /// checks.</summary>
    private readonly TimeSpan _interval = options.CommitInterval + TimeSpan.FromSeconds(1);
    private readonly Dictionary<Sender, long> _behindAt = [];
    private TopicPartition[] _sourcePartitions = [];
    private IReadOnlyDictionary<TopicPartition, FoundOffset>? _ends;

    /// <summary>The subtopologies that lagged at the previous check; null if there was no such check. What they have written since then
    /// lies beyond <see cref="_ends"/>.</summary>
    private HashSet<Subtopology>? _behind;

    /// <summary>Whether the topology both repartitions and has an operator that depends on stream time.</summary>
    public static bool IsNeededBy(Topology topology) =>
        topology.Stores.Exists(store => store.IsOrdered) && topology.Sources.Exists(source => source.WrittenBy is not null);

    /// <param name="onReport">Receives a report after each check, until cancellation.</param>
    public async Task RunAsync(Action<SenderReport> onReport, CancellationToken ct)
    {
        var checkedAt = options.Clock.GetTimestamp();
        for (SenderReport? last = null; !ct.IsCancellationRequested;)
        {
            try
            {
                last = await CheckAsync(ct).ConfigureAwait(false);
                checkedAt = options.Clock.GetTimestamp();
            }
            catch (BrokerException error)
            {
                log.Debug("{0}: could not determine which members lag; will retry: {1}", topology.Name, error.Message);
                var isBehind = topology.IsTimedByEvents || options.Clock.GetElapsedTime(checkedAt) < WaitMax;
                (last, _ends, _behind) = (last?.WithAll(isBehind), null, null);
            }

            if (last is not null)
            {
                onReport(last);
            }

            await Task.Delay(_interval, options.Clock, ct).ConfigureAwait(false);
        }
    }

    private async Task<SenderReport> CheckAsync(CancellationToken ct)
    {
        if (_sourcePartitions.Length == 0)
        {
            var topics = await client.Admin.DescribeTopicsAsync(
                [.. topology.Sources.Select(source => source.Topic)], ct: ct).ConfigureAwait(false);
            _sourcePartitions =
                [.. topics.SelectMany(topic => topic.Partitions, (topic, partition) => new TopicPartition(topic.Name, partition.Number))];
        }

        var committed = await client.Admin.GroupOffsetsAsync(topology.Name, _sourcePartitions, RequestTimeout, ct).ConfigureAwait(false);
        var ends = await client.Admin.OffsetsAsync(_sourcePartitions, OffsetSpec.Latest, RequestTimeout, ct).ConfigureAwait(false);
        var before = _ends ?? ends;
        _ends = ends;
        var behind = _sourcePartitions.Where(
            partition => (committed.TryGetValue(partition, out var found) ? found.Offset : Offset.Zero) < before[partition].Offset)
                .ToHashSet();
        var subtopologies = topology.Sources.Select(source => source.Subtopology.Merged).Distinct().ToArray();
        var lagging = topology.Sources.Where(source => behind.Any(partition => partition.Topic == source.Topic))
            .Select(source => source.Subtopology.Merged).ToHashSet();
        var waiting = subtopologies.Where(
            subtopology => SendersTo(subtopology).Any(from => lagging.Contains(from) || _behind?.Contains(from) != false)).ToHashSet();
        var times = committed.Select(each => (Sender: topology.SenderOf(each.Key), Time: TaskTime.Parse(each.Value.Metadata)))
            .Where(each => each.Time is not null).GroupBy(each => each.Sender, each => each.Time!.Value)
            .ToDictionary(sender => sender.Key, sender => sender.MaxBy(time => (time.NewestMs, time.TimeMs)));
        var internals = topology.Sources.FindAll(source => source.WrittenBy is not null);
        var senders = internals.ToDictionary(source => source.Topic, SendersOf);
        _behind = [.. lagging, .. waiting,
            .. topology.Sources.Where(source => source.UpstreamDelayMs > 0 && senders[source.Topic].Any(each => each.IsBehind))
                .Select(source => source.WrittenBy!.Merged)];
        return new SenderReport(
            senders, ends.ToDictionary(end => end.Key, end => end.Value.Offset), internals.ToDictionary(source => source.Topic, TimesOf));

        // A task moves a record when it reads it, whatever its stream time is.
        IReadOnlyDictionary<Sender, long> TimesOf(SourceNode to) =>
            times.ToDictionary(each => each.Key, each => to.MovedFrom is null ? each.Value.TimeMs : each.Value.NewestMs);

        (Sender Sender, bool IsBehind)[] SendersOf(SourceNode to)
        {
            var subtopology = to.WrittenBy!.Merged;
            var topics = topology.Sources.Where(source => source.Subtopology.Merged == subtopology)
                .Where(source => to.MovedFrom is null || source.Topic == to.MovedFrom.Value.Topic).Select(source => source.Topic)
                .ToHashSet();

            // Any task with a backlog may still move records to the others.
            var areAllBehind = waiting.Contains(subtopology) || (topology.HasMoves(subtopology) && lagging.Contains(subtopology));
            return [.. _sourcePartitions.Where(partition => topics.Contains(partition.Topic)).GroupBy(
                topology.SenderOf, (sender, partitions) => (sender, IsBehind(sender, partitions.Any(behind.Contains))))];

            bool IsBehind(Sender sender, bool lags) => to.MovedFrom is not null ? lags
                : !topology.IsTimedByEvents ? IsWaitedFor(sender, lags || areAllBehind, DelayOf(to))
                : lags || areAllBehind || (times.TryGetValue(sender, out var time) && HoldsResults(time, to));
        }
    }

    /// <summary>Whether a sender that has read all its input may still emit results of its own time. Only later events release those of
    /// its windows. Tasks in a cycle would wait for each other.</summary>
    private bool HoldsResults(TaskTime sender, SourceNode to) =>
        (sender.IsCatchingUp || (to.UpstreamDelayMs > 0 && sender is { HasTimedResults: true, NewestMs: > long.MinValue }))
        && !Upstream(to.WrittenBy!.Merged, []).Contains(to.Subtopology.Merged);

    /// <summary>The time of tasks that move records follows their input by up to three checks.</summary>
    private long DelayOf(SourceNode to) =>
        to.UpstreamDelayMs + (topology.HasMoves(to.WrittenBy!) ? 3 * (long)_interval.TotalMilliseconds : 0);

    /// <summary>Whether downstream tasks must wait for a sender. A sender that has caught up emits the results of its open windows only
    /// once the wall clock advances its stream time, so the tasks wait until then. Otherwise, other senders, whose event time may be years
    /// ahead, would make those results late.</summary>
    private bool IsWaitedFor(Sender sender, bool isBehind, long upstreamDelayMs)
    {
        if (isBehind || !_behindAt.TryGetValue(sender, out var behindAt))
        {
            behindAt = _behindAt[sender] = options.Clock.GetTimestamp();
        }

        var waitMs = Math.Min(Math.Max(upstreamDelayMs, topology.IdleAfterMs ?? 0), WaitMax.TotalMilliseconds);
        return isBehind || (upstreamDelayMs > 0 && (options.Clock.GetElapsedTime(behindAt) - _interval).TotalMilliseconds < waitMs);
    }

    /// <summary>The subtopologies upstream of this one, except those that are also downstream of it, which would wait for each
    /// other.</summary>
    private IEnumerable<Subtopology> SendersTo(Subtopology subtopology) =>
        Upstream(subtopology, []).Where(from => !Upstream(from, []).Contains(subtopology));

    /// <summary>The subtopology and all subtopologies upstream of it.</summary>
    private HashSet<Subtopology> Upstream(Subtopology subtopology, HashSet<Subtopology> found)
    {
        if (found.Add(subtopology))
        {
            foreach (var source in topology.Sources.Where(
                source => source.Subtopology.Merged == subtopology && source.WrittenBy is not null))
            {
                Upstream(source.WrittenBy!.Merged, found);
            }
        }

        return found;
    }
}

/// <summary>The result of one check by a <see cref="SenderLagMonitor"/>.</summary>
/// <param name="Senders">The senders of each repartition topic.</param>
/// <param name="Ends">The end offsets of those topics' partitions, read after the committed offsets.</param>
/// <param name="Times">For each of those topics, the times up to which senders have written before those ends.</param>
internal sealed record SenderReport(
    IReadOnlyDictionary<string, (Sender Sender, bool IsBehind)[]> Senders, IReadOnlyDictionary<TopicPartition, Offset> Ends,
    IReadOnlyDictionary<string, IReadOnlyDictionary<Sender, long>> Times)
{
    /// <summary>Used when a check fails. While all senders count as lagging, no event becomes late.</summary>
    public SenderReport WithAll(bool isBehind) =>
        this with { Senders = Senders.ToDictionary(each => each.Key, each => Array.ConvertAll(each.Value, one => (one.Sender, isBehind))) };
}
