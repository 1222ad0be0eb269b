using ActorBroker.Cluster;
using ActorBroker.Controller.Replication;
using ActorBroker.Messages;
using ActorBroker.Observability;
using ActorBroker.Partitions;
using ActorBroker.Ranking;

namespace ActorBroker.Controller.Balancing.Load;

/// <summary>A node's part in balancing by load: it reports its traffic and disk use to the metadata leader, and transfers the leaderships
/// that the balancer has moved.</summary>
internal sealed class LoadReporter
{
    /// <summary>The replicas' sizes are read for every report. With many replicas, one report is skipped per this many.</summary>
    private const int ReplicasPerScan = 10_000;

    private static readonly TimeSpan FirstRepeat = TimeSpan.FromMilliseconds(500);

    private readonly ControllerContext _context;
    private readonly LeaderTracker _leader;
    private readonly TrafficHistory _history = new();
    private TimeSpan _sampledAt;
    private TimeSpan _reportedAt;
    private (NodeId Leader, int Nodes) _reportedTo;

    /// <summary>Reassignments wait for reports. So after a change, extra ones follow at doubling delays, in case one is lost.</summary>
    private TimeSpan _extraDelay;
    private ReplicaSize[] _largest = [];
    private long _otherDiskBytes;
    private int _scansToSkip;

    public LoadReporter(ControllerContext context, LeaderTracker leader)
    {
        (_context, _leader) = (context, leader);
        Counters.Take();    // counted over an unknown time, while an earlier controller was stopped
    }

    private RequestCounters Counters => _context.Node.Directory.Traffic.Requests;

    public void OnTick()
    {
        var (now, published, interval) = (_context.Now, _context.Node.Published, _context.Settings.Cluster.Load.Interval);
        var isSampled = now - _sampledAt >= interval;
        if (isSampled)
        {
            _history.Add(Counters.Take(), now - _sampledAt);
            _sampledAt = now;
        }

        if (_reportedTo != (published.Leader, published.Current.Nodes.Count))
        {
            (_reportedTo, _extraDelay) = ((published.Leader, published.Current.Nodes.Count), TimeSpan.Zero);
        }

        var isShort = _context.Node.Storage.Space.TakeShortageForCopies() && HasCopies(published.Current);
        var isExtraDue = _extraDelay < interval && now - _reportedAt >= _extraDelay;
        if (published.Current.Nodes.Count > 1 && (isSampled || isShort || isExtraDue))
        {
            _leader.Send(Report() with { IsShortForCopies = isShort });
            _reportedAt = now;
            _extraDelay = isShort || _extraDelay == TimeSpan.Zero ? FirstRepeat : 2 * (_extraDelay < interval ? _extraDelay : interval);
        }
    }

    /// <summary>A partition would go to its new preferred leader by itself, but only after half a minute.</summary>
    public void OnApplied(ClusterImage image, IReadOnlyList<IMetadataEvent>? events)
    {
        foreach (var change in events ?? [])
        {
            if (change is PartitionsBalanced balanced)
            {
                Array.ForEach(balanced.Partitions, each => TransferIfMoved(image, each.TopicId, each.Partition));
            }
            else if (change is MoveFinished finished)
            {
                TransferIfMoved(image, finished.TopicId, finished.Partition);
                var isOwn = image.Topic(finished.TopicId)?.Partition(finished.Partition)?.Involves(_context.Id) == true;
                _extraDelay = isOwn ? FirstRepeat : _extraDelay;
            }
        }
    }

    private bool HasCopies(ClusterImage image) => image.MovesOf(_context.Id).Any(move => move.To == _context.Id);

    private void TransferIfMoved(ClusterImage image, Guid topicId, int number)
    {
        if (image.Topic(topicId)?.Partition(number) is { CountedOn: not null, Move: null } partition && partition.Leader == _context.Id
            && image.PreferredLeaderOf(partition) is var preferred && preferred != _context.Id && image.IsInSync(partition, preferred))
        {
            _context.Node.Partitions.Tell(new TransferPartitionLeadership(topicId, number, preferred), _context.Self);
        }
    }

    private ReportLoad Report()
    {
        if (--_scansToSkip < 0)
        {
            ScanSizes();
        }

        PartitionTraffic[] all = [.. _history.Partitions];
        PartitionTraffic[] served = [.. all.Where(each => each.Partition != RequestCounters.FollowerReads)
            .OrderByDescending(each => each.Traffic.Load).Take(ReportLoad.PartitionsMax)];
        var other = all.Except(served).Aggregate(default(Traffic), (sum, each) => sum + each.Traffic);
        var storage = _context.Node.Storage;
        return new ReportLoad(
            _context.Id.Value, _context.Settings.Cluster.Load.Window, _history.IsComplete, served, other, _largest, _otherDiskBytes,
            storage.Space.FreeBytes)
        {
            Marks = storage.Space.Marks,
            CopiedBytes = storage.Space.CopiedBytes,
            HasDiskProblem = !storage.Ranks.Own.IsFit,
            HasBrokenLinks = _context.Node.Peers is { BrokenLinks.Count: > 0 },
            Damaged = storage.Damage.Open is { Count: > 0 } open
                ? [.. open.Select(each => each.Partition).Distinct().Take(ReportLoad.PartitionsMax)]
                : null,
        };
    }

    private void ScanSizes()
    {
        var largest = new PriorityQueue<(Guid TopicId, int Partition), long>();
        var (replicas, total) = (0, 0L);
        foreach (var (name, route) in _context.Node.Directory.AllRoutes)
        {
            var bytes = route.Metrics?.Bytes ?? 0;
            (replicas, total) = (replicas + 1, total + bytes);
            if (largest.Count == ReportLoad.PartitionsMax)
            {
                largest.EnqueueDequeue((route.TopicId, name.Partition), bytes);
            }
            else if (bytes > 0)
            {
                largest.Enqueue((route.TopicId, name.Partition), bytes);
            }
        }

        _largest = [.. largest.UnorderedItems.Select(each => new ReplicaSize(each.Element.TopicId, each.Element.Partition, each.Priority))];
        _otherDiskBytes = total - _largest.Sum(each => each.Bytes);
        _scansToSkip = Math.Min(replicas / ReplicasPerScan, LoadSettings.Samples / 2);
    }
}
