using ActorBroker.Cluster;
using ActorBroker.Controller;
using ActorBroker.Controller.Replication;
using ActorBroker.Log;
using ActorBroker.Replication;

namespace ActorBroker.Tests.Controller;

public sealed class MetadataObserverTests
{
    [Fact]
    public void An_observer_behind_the_log_start_installs_the_snapshot_and_applies_later_records_once()
    {
        var leader = new FakeMetadataLeader();
        leader.GivenTopic("orders", 1);
        var snapshot = new MetadataSnapshot(20, [], leader.ProposedState.ToSnapshot());
        var batch = MetadataRecords.Batch([new PartitionsAdded("orders", [[2]])], 0);
        BatchView.Stamp(batch, new Offset(20), new LeaderEpoch(1));
        var (published, sent) = (new PublishedImage(), new List<IPeerMessage>());
        var observer = new MetadataObserver(published, sent.Add, () => TimeSpan.Zero, (_, _) => { });

        observer.OnFetched(new MetadataFetched(0, LogStart: 20, []));
        observer.OnSnapshotPart(new SnapshotServer().PartOf(snapshot, (FetchSnapshotPart)sent[0]));
        observer.Poll();
        observer.Poll();
        observer.OnFetched(new MetadataFetched(20, 20, batch));
        observer.OnFetched(new MetadataFetched(20, 20, batch));

        Assert.Equal([new FetchMetadata(FakeMetadataLeader.ClusterId, 20)], sent[1..]);
        Assert.Equal((21, 2), (published.Current.Version, published.Current.PartitionCount));
    }

    [Theory]
    [InlineData(3, 2)]
    [InlineData(null, 2)]
    [InlineData(4, 1)]
    public void An_observer_continues_only_the_history_that_it_has_published(int? epochBefore, long expectedVersion)
    {
        var published = new PublishedImage();
        var observer = new MetadataObserver(published, _ => { }, () => TimeSpan.Zero, (_, _) => { });

        observer.OnFetched(new MetadataFetched(0, 0, BatchAt(0, epoch: 3)));
        observer.OnFetched(new MetadataFetched(1, 0, BatchAt(1, epoch: 4)) { EpochBefore = epochBefore });

        Assert.Equal(expectedVersion, published.Current.Version);

        static byte[] BatchAt(long offset, int epoch)
        {
            var batch = MetadataRecords.Batch([new ProducerIdsReserved(1000 * (offset + 1))], 0);
            BatchView.Stamp(batch, new Offset(offset), new LeaderEpoch(epoch));
            return batch;
        }
    }
}
