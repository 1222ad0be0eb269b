using ActorBroker.Log;
using ActorBroker.Objects;
using ActorBroker.Partitions;
using ActorBroker.Tests.Support;
using static ActorBroker.Partitions.OffsetQuery;
using static ActorBroker.Tests.Partitions.Tiering.TieredTrio;

namespace ActorBroker.Tests.Partitions.Tiering;

/// <summary>Segments that are deleted while an upload or a reader uses them: apache/pulsar#13219 and #21737.</summary>
[Trait(Tier.Name, Tier.Integration)]
public sealed class DeletionRaceTests
{
    private static readonly TimeSpan SlowRequestDelay = TimeSpan.FromSeconds(4);

    /// <summary>With one upload at a time, the second segment is read from the disk only after retention has deleted it.</summary>
    [Fact]
    public async Task Retention_during_an_upload_neither_fails_it_nor_brings_records_back()
    {
        await using var trio = await StartWithAsync(
            1, ["broker.partition.uploads-max=1"], "remote.log.copy.disable=true", "segment.bytes=14");
        await trio.AppendAsync(1, Keyed(1, "k=expired"));
        await trio.AppendAsync(1, Keyed(1, "k=expired too"));
        await trio.AppendAsync(1, Keyed(trio.Clock.GetUtcNow().ToUnixTimeMilliseconds(), "k=kept"));
        var puts = 0;
        trio.Bucket.Faults = (operation, _) =>
            operation == ObjectOperation.Put && Interlocked.Increment(ref puts) == 1 ? new(SlowRequestDelay) : default;
        trio.Configure("remote.log.copy.disable", "false");
        await Eventually.TrueAsync(() => Volatile.Read(ref puts) > 0);

        trio.Configure("retention.ms", "3600000");

        await trio.ReachesAsync(EarliestLocal, 2);
        Assert.Empty(trio.Names());
        await trio.OffloadedAsync();
        await Eventually.TrueAsync(() => !trio.BucketHas("expired"));
        Assert.Equal((2, default), (await trio.OffsetAsync(Earliest), trio.RootOf(1)!.Sweep));
        Assert.Equal(["kept"], await trio.ReadAsync(1, from: 2));
    }

    [Fact]
    public async Task A_parked_fetch_gets_its_records_after_their_local_segment_is_deleted()
    {
        await using var trio = await StartAsync(1, "remote.log.copy.disable=true");
        await trio.StoreAsync(1, "a");
        using var consumer = Akka.Actor.Inbox.Create(trio[1].System);
        var (partition, timeout) = (trio[1].Directory.Find(ReplicaTrio.Name)!.Actor, TimeSpan.FromSeconds(30));
        consumer.Send(partition, From(0) with { BytesMin = 1 << 20 });
        Assert.IsType<FetchParked>(await consumer.ReceiveAsync(timeout));

        trio.Configure("remote.log.copy.disable", "false");
        await trio.OffloadedAsync();
        consumer.Send(partition, new CompleteFetch(default));

        var fetched = Assert.IsType<Fetched>(await consumer.ReceiveAsync(timeout));
        Assert.Equal((0, 1), (BatchView.Of(fetched.Batches!).BaseOffset.Value, fetched.Next.Value));
    }

    [Fact]
    public async Task A_reader_whose_object_is_deleted_during_the_download_is_out_of_range_and_nothing_is_lost()
    {
        await using var trio = await StartAsync(1);
        await trio.OffloadAsync("doomed", "b");
        var reading = trio.DelayNextReadAsync(SlowRequestDelay);
        var fetch = trio.AskAsync(1, From(0));
        await reading;

        await trio.DeleteBeforeAsync(1);

        var refused = Assert.IsType<FetchRefused>(await fetch);
        Assert.Equal((FetchError.OffsetOutOfRange, 1), (refused.Error, refused.LogStart.Value));
        Assert.Equal(0, trio[1].Storage.Bucket.Readings().LostObjects);
    }

    [Fact]
    public async Task A_reader_whose_object_is_compacted_during_the_download_reads_the_new_one()
    {
        await using var trio = await StartWithAsync(1, ["broker.object-store.cache.bytes-max=0"], "min.cleanable.dirty.ratio=0");
        await trio.OffloadAsync(Keyed(1, "k=stale"), Keyed(1, "k=fresh"));
        var reading = trio.DelayNextReadAsync(SlowRequestDelay);
        var values = trio.ReadAsync(1);
        await reading;

        trio.Configure("cleanup.policy", "compact");

        Assert.Equal(["fresh"], await values);
    }
}
