using ActorBroker.Client;
using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Streams.Tasks;
using Akka.Event;

namespace ActorBroker.Streams.Running;

/// <summary>Finds out again and again which tasks of a topology are behind, whoever has them: time waits for those where their events go.</summary>
/// <remarks>Behind is who has not committed what was there at the last look; and who was, and may still keep back results of that time (<see cref="Lineage.HeldMs"/>).</remarks>
internal sealed class SenderWatch(Topology topology, BrokerClient client, StreamOptions options, ILoggingAdapter log)
{
    /// <summary>For an answer. Whose partition has no leader falls behind just then.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(3);

    /// <summary>Nobody waits longer for partitions that cannot be reached, or for what they keep back: or a process that starts every day would never close a window.</summary>
    private static readonly TimeSpan AwayMax = TimeSpan.FromMinutes(5);

    /// <summary>More than from one commit to the next.</summary>
    private readonly TimeSpan _interval = options.CommitInterval + TimeSpan.FromSeconds(1);
    private readonly Dictionary<Sender, long> _behindAt = [];
    private TopicPartition[] _read = [];
    private IReadOnlyDictionary<TopicPartition, FoundOffset>? _ends;

    /// <summary>At the last look. What they have sent since then is in nobody's <see cref="_ends"/> yet. Null: there was none.</summary>
    private HashSet<Part>? _behind;

    /// <summary>Some operator needs the time, and some events change their key.</summary>
    public static bool IsNeededBy(Topology topology) => topology.Stores.Exists(store => store.IsOrdered) && topology.Sources.Exists(source => source.WrittenBy is not null);

    /// <param name="tell">What is known now. Called until it is cancelled.</param>
    public async Task RunAsync(Action<SenderReport> tell, CancellationToken ct)
    {
        var heardAt = options.Clock.GetTimestamp();
        for (SenderReport? last = null; !ct.IsCancellationRequested;)
        {
            try
            {
                last = await LookAsync(ct).ConfigureAwait(false);
                heardAt = options.Clock.GetTimestamp();
            }
            catch (BrokerException later)
            {
                log.Debug("{0}: could not determine which members lag; will retry: {1}", topology.Name, later.Message);
                (last, _ends, _behind) = (last?.WithAll(isBehind: options.Clock.GetElapsedTime(heardAt) < AwayMax), null, null);
            }

            if (last is not null)
            {
                tell(last);
            }

            await Task.Delay(_interval, options.Clock, ct).ConfigureAwait(false);
        }
    }

    private async Task<SenderReport> LookAsync(CancellationToken ct)
    {
        if (_read.Length == 0)
        {
            var topics = await client.Admin.DescribeTopicsAsync([.. topology.Sources.Select(source => source.Topic)], ct: ct).ConfigureAwait(false);
            _read = [.. topics.SelectMany(topic => topic.Partitions, (topic, partition) => new TopicPartition(topic.Name, partition.Number))];
        }

        var committed = await client.Admin.GroupOffsetsAsync(topology.Name, _read, Patience, ct).ConfigureAwait(false);
        var ends = await client.Admin.OffsetsAsync(_read, OffsetSpec.Latest, Patience, ct).ConfigureAwait(false);
        var before = _ends ?? ends;
        _ends = ends;
        var behind = _read.Where(partition => (committed.TryGetValue(partition, out var found) ? found.Offset : Offset.Zero) < before[partition].Offset).ToHashSet();
        var parts = topology.Sources.Select(source => source.Part.Root).Distinct().ToArray();
        var lateParts = topology.Sources.Where(source => behind.Any(partition => partition.Topic == source.Topic)).Select(source => source.Part.Root).ToHashSet();
        var waitingParts = parts.Where(part => SendersTo(part).Any(from => lateParts.Contains(from) || _behind?.Contains(from) != false)).ToHashSet();
        var senders = topology.Sources.Where(source => source.WrittenBy is not null).ToDictionary(source => source.Topic, SendersOf);
        _behind = [.. lateParts, .. waitingParts, .. topology.Sources.Where(source => source.HeldMs > 0 && senders[source.Topic].Any(each => each.IsBehind)).Select(source => source.WrittenBy!.Root)];
        return new SenderReport(senders, ends.ToDictionary(end => end.Key, end => end.Value.Offset));

        (Sender Sender, bool IsBehind)[] SendersOf(SourceNode to)
        {
            var part = to.WrittenBy!.Root;
            var topics = topology.Sources.Where(source => source.Part.Root == part).Select(source => source.Topic).ToHashSet();
            return [.. _read.Where(partition => topics.Contains(partition.Topic))
                .GroupBy(topology.SenderOf, (sender, partitions) => (sender, IsWaitedFor(sender, waitingParts.Contains(part) || partitions.Any(behind.Contains), to.HeldMs)))];
        }
    }

    /// <summary>Who has read to its end tells what it has kept back when its time has moved on by the clock. Others may be years further by then.</summary>
    private bool IsWaitedFor(Sender sender, bool isBehind, long heldMs)
    {
        if (isBehind || !_behindAt.TryGetValue(sender, out var behindAt))
        {
            behindAt = _behindAt[sender] = options.Clock.GetTimestamp();
        }

        var waitMs = Math.Min(Math.Max(heldMs, topology.IdleAfterMs), AwayMax.TotalMilliseconds);
        return isBehind || (heldMs > 0 && (options.Clock.GetElapsedTime(behindAt) - _interval).TotalMilliseconds < waitMs);
    }

    /// <summary>All parts whose events reach this one, but those to whom its own go, too: they would wait for each other.</summary>
    private IEnumerable<Part> SendersTo(Part part) => Before(part, []).Where(from => !Before(from, []).Contains(part));

    /// <summary>The part, and all whose events reach it.</summary>
    private HashSet<Part> Before(Part part, HashSet<Part> found)
    {
        if (found.Add(part))
        {
            foreach (var source in topology.Sources.Where(source => source.Part.Root == part && source.WrittenBy is not null))
            {
                Before(source.WrittenBy!.Root, found);
            }
        }

        return found;
    }
}

/// <summary>What a <see cref="SenderWatch"/> has found.</summary>
/// <param name="Senders">By the topic by which they send.</param>
/// <param name="Ends">Of those topics' partitions, later than that.</param>
internal sealed record SenderReport(IReadOnlyDictionary<string, (Sender Sender, bool IsBehind)[]> Senders, IReadOnlyDictionary<TopicPartition, Offset> Ends)
{
    /// <summary>For when nobody knows. While they are taken for behind, nothing is late.</summary>
    public SenderReport WithAll(bool isBehind) => this with { Senders = Senders.ToDictionary(each => each.Key, each => Array.ConvertAll(each.Value, one => (one.Sender, isBehind))) };
}
