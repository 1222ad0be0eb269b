using ActorBroker.Cluster;
using ActorBroker.Controller;
using ActorBroker.Controller.Replication;
using ActorBroker.Raft;

namespace ActorBroker.Tests.Controller.Replication;

public sealed class SnapshotFetcherTests
{
    private static readonly Guid Cluster = new(1, 2, 3, new byte[8]);
    private readonly List<FetchSnapshotPart> _requests = [];
    private readonly SnapshotFetcher _fetcher;
    private TimeSpan _now = TimeSpan.FromHours(1);

    private (MetadataSnapshot? Snapshot, long Missed) _end = (null, -1);

    public SnapshotFetcherTests() => _fetcher = new SnapshotFetcher(
        (_, ask) => _requests.Add(ask), () => _now, (end, snapshot) => _end = (snapshot, snapshot is null ? end : -1));

    [Fact]
    public void Chunked_snapshot_arrives_intact_despite_lost_and_duplicated_chunks()
    {
        var snapshot = Large();
        var bytes = snapshot.ToBytes();
        Assert.InRange(bytes.Length, (2 * SnapshotFetcher.PartBytes) + 1, 3 * SnapshotFetcher.PartBytes);
        _fetcher.Begin(Cluster, new ReplicaId(1), 9);

        Assert.Equal((null, -1), OnPart(Part(bytes, 0)));
        Assert.Equal((null, -1), OnPart(Part(bytes, 0)));    // duplicate
        Assert.Equal((null, -1), OnPart(Part(bytes, SnapshotFetcher.PartBytes)));
        _now += TimeSpan.FromSeconds(2);
        _fetcher.OnTick();    // the last chunk is lost and requested again
        var (fetched, missed) = OnPart(Part(bytes, 2 * SnapshotFetcher.PartBytes));

        Assert.Equal(-1, missed);
        Assert.Equal(bytes.Length, fetched!.ToBytes().Length);
        Assert.False(_fetcher.IsFetching);
        Assert.Equal([0, 1, 2, 2], _requests.Select(ask => ask.Position / SnapshotFetcher.PartBytes));
    }

    [Fact]
    public void Fetch_fails_if_the_leader_lacks_the_snapshot()
    {
        _fetcher.Begin(Cluster, new ReplicaId(1), 9);

        Assert.Equal((null, 9), OnPart(new SnapshotPart(9, 0, 0)));
        Assert.False(_fetcher.IsFetching);
    }

    [Fact]
    public void Fetch_from_an_unresponsive_leader_times_out()
    {
        _fetcher.Begin(Cluster, new ReplicaId(1), 9);
        for (var seconds = 0; _fetcher.IsFetching && seconds < 60; seconds++)
        {
            _now += TimeSpan.FromSeconds(1);
            _fetcher.OnTick();
        }

        Assert.Equal((null, 9), _end);
        Assert.InRange(_requests.Count, 2, 20);
    }

    [Fact]
    public void Fetch_fails_on_corrupt_bytes_or_a_different_snapshot()
    {
        var bytes = Large().ToBytes();
        bytes[^1] ^= 1;
        Assert.Equal((null, 9), FetchAll(bytes, 9));
        Assert.Equal((null, 8), FetchAll(Large().ToBytes(), 8));
    }

    [Fact]
    public void Parts_of_an_earlier_fetch_are_not_mixed_in()
    {
        var bytes = Large().ToBytes();
        _fetcher.Begin(Cluster, new ReplicaId(1), 7);
        _fetcher.Begin(Cluster, new ReplicaId(2), 9);

        Assert.Equal((null, -1), OnPart(Part(bytes, 0) with { EndOffset = 7 }));
        Assert.NotNull(FetchRest(bytes, 9).Snapshot);
        Assert.Equal((null, -1), OnPart(Part(bytes, 0)));    // no fetch is pending
    }

    /// <returns>The snapshot, or the end offset of the unavailable one; null and −1 while the fetch continues.</returns>
    private (MetadataSnapshot? Snapshot, long Missed) OnPart(SnapshotPart part)
    {
        _end = (null, -1);
        _fetcher.OnPart(part);
        return _end;
    }

    private (MetadataSnapshot? Snapshot, long Missed) FetchAll(byte[] bytes, long end)
    {
        _fetcher.Begin(Cluster, new ReplicaId(1), end);
        return FetchRest(bytes, end);
    }

    private (MetadataSnapshot? Snapshot, long Missed) FetchRest(byte[] bytes, long end)
    {
        (MetadataSnapshot? Snapshot, long Missed) result = (null, -1);
        while (_fetcher.IsFetching)
        {
            result = OnPart(Part(bytes, _requests[^1].Position) with { EndOffset = end });
        }

        return result;
    }

    private static SnapshotPart Part(byte[] bytes, int position) =>
        new(9, position, bytes.Length) { Bytes = bytes[position..Math.Min(bytes.Length, position + SnapshotFetcher.PartBytes)] };

    private static MetadataSnapshot Large()
    {
        var state = MetadataState.Empty.Apply(
            [.. Enumerable.Range(1, 22).Select(number => new TopicCreated(
                new Guid(number, 0, 0, new byte[8]), $"topic-{number}", false, [[1]],
                new Dictionary<string, string> { ["note"] = new('x', 100_000) }))],
            9);
        return new MetadataSnapshot(9, [new EpochStart(1, 0)], state.ToSnapshot());
    }
}
