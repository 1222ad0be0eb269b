using System.Collections.Immutable;
using ActorBroker.Ranking;

namespace ActorBroker.Membership.SlowDisks;

/// <summary>Decides whether this node's disk is so much slower than the others that the node should not lead.</summary>
/// <remarks>It compares the latency that this disk sustains with the peaks of the others. So when all disks become slow together, no node
/// finds itself slower. Writes and flushes are compared separately, because only some topics wait for flushes.</remarks>
internal sealed class SlowDiskDetector(int node)
{
    /// <summary>Below this latency a disk is never slow.</summary>
    private const int SlowMs = 100;
    private const int SlowFactor = 5;

    /// <summary>A disk has recovered below half of <see cref="SlowMs"/>, or within this factor of the others.</summary>
    private const int RecoveredFactor = 2;

    private static readonly TimeSpan ReportAgeMax = TimeSpan.FromSeconds(5);
    private static readonly ExponentialBackoff Probation = new(TimeSpan.FromSeconds(15), TimeSpan.FromMinutes(16));

    private readonly LatencyHistory _writes = new();
    private readonly LatencyHistory _flushes = new();
    private readonly Dictionary<int, (TimeSpan At, DiskSpeedReport Report)> _peers = [];
    private TimeSpan _probation = Probation.Min;
    private TimeSpan _lastSlow;
    private TimeSpan? _recovered;

    /// <summary>Names the node and the latencies; null unless the disk is slow.</summary>
    public string? Problem { get; private set; }

    /// <summary>Whether the other nodes' latencies are needed. Nodes with fast disks exchange nothing.</summary>
    public bool NeedsReports => Problem is not null || _writes.SustainedMs >= SlowMs || _flushes.SustainedMs >= SlowMs;

    /// <summary>The peers that have recently reported a problem.</summary>
    public ImmutableDictionary<int, NodeRank> PeerRanks =>
        _peers.Where(peer => peer.Value.Report.IsSlow).ToImmutableDictionary(peer => peer.Key, peer => peer.Value.Report.Rank);

    public int ResponsivePeers => _peers.Values.Count(peer => peer.Report.IsResponsive);

    public DiskSpeedReport Report(bool isRequest) => new(node, _writes.RecentMs, _flushes.RecentMs, Problem is not null, isRequest);

    /// <summary>Called once per second with that second's longest operations.</summary>
    public void OnSecond(TimeSpan now, TimeSpan? write, TimeSpan? flush)
    {
        _writes.Add(now, write);
        _flushes.Add(now, flush);
        foreach (var (peer, _) in _peers.Where(each => now - each.Value.At > ReportAgeMax).ToArray())
        {
            _peers.Remove(peer);
        }

        if (!IsRecovered(_writes, PeersMs(each => each.WriteMs)) || !IsRecovered(_flushes, PeersMs(each => each.FlushMs)))
        {
            _lastSlow = now;
        }
        else if (Problem is not null && now - _lastSlow >= _probation)
        {
            (Problem, _recovered) = (null, now);
        }

        Compare(now);
    }

    /// <summary>Stores a peer's report. It is first compared in the next call of <c>OnSecond</c>, when the other peers' reports have
    /// arrived too.</summary>
    public void OnReport(TimeSpan now, DiskSpeedReport report) => _peers[report.Node] = (now, report);

    private static bool IsRecovered(LatencyHistory own, int? peersMs) =>
        own.SustainedMs is not { } ms || ms < SlowMs / 2 || ms <= (long?)peersMs * RecoveredFactor;

    private void Compare(TimeSpan now)
    {
        var problem = Describe("writes", _writes, PeersMs(each => each.WriteMs))
            ?? Describe("flushes", _flushes, PeersMs(each => each.FlushMs));
        if (problem is null)
        {
            return;
        }

        if (Problem is null)
        {
            // The probation, the time for which a disk must be fast before its node leads again, doubles with each relapse. A disk that is
            // slow only under a leader's load would otherwise get its leaderships back every minute.
            _probation = now - _recovered < Probation.Max ? Probation.After(_probation) : Probation.Min;
        }

        (Problem, _lastSlow) = (problem, now);
    }

    private string? Describe(string operations, LatencyHistory own, int? peersMs) =>
        own.SustainedMs is >= SlowMs and var ms && ms >= (long?)peersMs * SlowFactor
            ? $"the disk of node {node} is slow: its {operations} have taken {ms} ms, and those of the other nodes {peersMs} ms"
            : null;

    /// <summary>The latency that at least half of the other nodes stay within; null if none has such operations.</summary>
    private int? PeersMs(Func<DiskSpeedReport, int?> latency)
    {
        var known = _peers.Values.Select(peer => latency(peer.Report)).OfType<int>().Order().ToArray();
        return known.Length == 0 ? null : known[(known.Length - 1) / 2];
    }
}
