using ActorBroker.Client;
using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Streams.Tasks;
using Akka.Event;

namespace ActorBroker.Streams.Running;

/// <summary>Periodically determines which senders (upstream tasks, on any instance) are lagging. The stream time of their downstream tasks
/// waits for them.</summary>
/// <remarks>A sender lags if it has not committed the records that existed at the previous check. One that lagged recently also counts
/// while it may still hold back results of that time (<see cref="Lineage.HeldMs"/>).</remarks>
internal sealed class SenderLagMonitor(Topology topology, BrokerClient client, StreamOptions options, ILoggingAdapter log)
{
    /// <summary>The request timeout. It is short, because a task whose partition has no leader starts to lag at that very moment.</summary>
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(3);

    /// <summary>The longest wait for unreachable partitions or held-back results. Without a limit, a process that restarts daily might
    /// never close a window.</summary>
    private static readonly TimeSpan WaitMax = TimeSpan.FromMinutes(5);

    /// <summary>Longer than the commit interval.</summary>
    private readonly TimeSpan _interval = options.CommitInterval + TimeSpan.FromSeconds(1);
    private readonly Dictionary<Sender, long> _behindAt = [];
    private TopicPartition[] _read = [];
    private IReadOnlyDictionary<TopicPartition, FoundOffset>? _ends;

    /// <summary>The subtopologies that lagged at the previous check; null if there was none. Their later output is not yet covered by
    /// <see cref="_ends"/>.</summary>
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
                (last, _ends, _behind) = (last?.WithAll(isBehind: options.Clock.GetElapsedTime(checkedAt) < WaitMax), null, null);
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
        if (_read.Length == 0)
        {
            var topics = await client.Admin.DescribeTopicsAsync(
                [.. topology.Sources.Select(source => source.Topic)], ct: ct).ConfigureAwait(false);
            _read =
                [.. topics.SelectMany(topic => topic.Partitions, (topic, partition) => new TopicPartition(topic.Name, partition.Number))];
        }

        var committed = await client.Admin.GroupOffsetsAsync(topology.Name, _read, RequestTimeout, ct).ConfigureAwait(false);
        var ends = await client.Admin.OffsetsAsync(_read, OffsetSpec.Latest, RequestTimeout, ct).ConfigureAwait(false);
        var before = _ends ?? ends;
        _ends = ends;
        var behind = _read.Where(
            partition => (committed.TryGetValue(partition, out var found) ? found.Offset : Offset.Zero) < before[partition].Offset)
                .ToHashSet();
        var subtopologies = topology.Sources.Select(source => source.Subtopology.Root).Distinct().ToArray();
        var lagging = topology.Sources.Where(source => behind.Any(partition => partition.Topic == source.Topic))
            .Select(source => source.Subtopology.Root).ToHashSet();
        var waiting = subtopologies.Where(
            subtopology => SendersTo(subtopology).Any(from => lagging.Contains(from) || _behind?.Contains(from) != false)).ToHashSet();
        var senders = topology.Sources.Where(source => source.WrittenBy is not null).ToDictionary(source => source.Topic, SendersOf);
        _behind = [.. lagging, .. waiting,
            .. topology.Sources.Where(source => source.HeldMs > 0 && senders[source.Topic].Any(each => each.IsBehind))
                .Select(source => source.WrittenBy!.Root)];
        return new SenderReport(senders, ends.ToDictionary(end => end.Key, end => end.Value.Offset));

        (Sender Sender, bool IsBehind)[] SendersOf(SourceNode to)
        {
            var subtopology = to.WrittenBy!.Root;
            var topics = topology.Sources.Where(source => source.Subtopology.Root == subtopology).Select(source => source.Topic)
                .ToHashSet();
            return [.. _read.Where(partition => topics.Contains(partition.Topic))
                .GroupBy(
                    topology.SenderOf, (sender, partitions) =>
                        (sender, IsWaitedFor(sender, waiting.Contains(subtopology) || partitions.Any(behind.Contains), to.HeldMs)))];
        }
    }

    /// <summary>A sender that has caught up emits its held-back results only once the wall clock advances its stream time, so it is awaited
    /// until then. Other senders may be years ahead.</summary>
    private bool IsWaitedFor(Sender sender, bool isBehind, long heldMs)
    {
        if (isBehind || !_behindAt.TryGetValue(sender, out var behindAt))
        {
            behindAt = _behindAt[sender] = options.Clock.GetTimestamp();
        }

        var waitMs = Math.Min(Math.Max(heldMs, topology.IdleAfterMs), WaitMax.TotalMilliseconds);
        return isBehind || (heldMs > 0 && (options.Clock.GetElapsedTime(behindAt) - _interval).TotalMilliseconds < waitMs);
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
            foreach (var source in topology.Sources.Where(source => source.Subtopology.Root == subtopology && source.WrittenBy is not null))
            {
                Upstream(source.WrittenBy!.Root, found);
            }
        }

        return found;
    }
}

/// <summary>The result of one check by a <see cref="SenderLagMonitor"/>.</summary>
/// <param name="Senders">The senders of each repartition topic.</param>
/// <param name="Ends">The end offsets of those topics' partitions, read after the committed offsets.</param>
internal sealed record SenderReport(
    IReadOnlyDictionary<string, (Sender Sender, bool IsBehind)[]> Senders, IReadOnlyDictionary<TopicPartition, Offset> Ends)
{
    /// <summary>Used when a check fails. While all senders count as lagging, no event becomes late.</summary>
    public SenderReport WithAll(bool isBehind) =>
        this with { Senders = Senders.ToDictionary(each => each.Key, each => Array.ConvertAll(each.Value, one => (one.Sender, isBehind))) };
}
