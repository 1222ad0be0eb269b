using ActorBroker.Log;
using ActorBroker.Objects;
using ActorBroker.Partitions;
using ActorBroker.Tests.Support;
using static ActorBroker.Partitions.OffsetQuery;
using static ActorBroker.Tests.Partitions.Tiering.TieredTrio;

namespace ActorBroker.Tests.Partitions.Tiering;

[Trait(Tier.Name, Tier.Integration)]
public sealed class RemoteRetentionTests
{
    private static readonly string[] Compacted = ["cleanup.policy=compact", "min.cleanable.dirty.ratio=0"];

    /// <summary>KAFKA-20732.</summary>
    [Fact]
    public async Task A_new_leader_counts_records_in_both_tiers_once()
    {
        await using var trio = await StartAsync(3, "local.retention.bytes=-2", $"retention.bytes={3 * KafkaRequests.Batch("a").Length}");
        foreach (var value in (string[])["a", "b", "c"])
        {
            await trio.ReachesAsync(LastTiered, await trio.StoreAsync(1, value));
        }

        var leader = await trio.FailOverAsync();
        await trio.ReachesAsync(LastTiered, await trio.StoreAsync(leader, "d"), leader);

        await trio.ReachesAsync(Earliest, 1, leader);
        Assert.Equal(["b", "c", "d"], await trio.ReadAsync(leader, from: 1));
    }

    /// <summary>KAFKA-17995.</summary>
    [Fact]
    public async Task A_retention_longer_than_the_epoch_keeps_everything_and_a_short_one_reaches_the_object_store()
    {
        await using var trio = await StartAsync(1, $"retention.ms={long.MaxValue}");
        await trio.OffloadAsync(Keyed(1, "k=ancient"), Keyed(-1, "k=undated"), Keyed(1, "k=last"));
        Assert.Equal(["ancient", "undated", "last"], await trio.ReadAsync(1));

        trio.Configure("retention.ms", "3600000");

        await Eventually.TrueAsync(() => !trio.BucketHas("ancient"));
        Assert.Equal(["undated", "last"], await trio.ReadAsync(1, from: 1));
        Assert.Equal(FetchError.OffsetOutOfRange, Assert.IsType<FetchRefused>(await trio.AskAsync(1, From(0))).Error);
    }

    /// <summary>apache/pulsar#13219.</summary>
    [Fact]
    public async Task Records_that_are_deleted_during_their_upload_do_not_return()
    {
        await using var trio = await StartAsync(1);
        trio.Bucket.Faults = (operation, _) => new(TimeSpan.FromMilliseconds(operation == ObjectOperation.Put ? 500 : 0));
        await trio.StoreAsync(1, "doomed");
        await Eventually.TrueAsync(() => trio.Bucket.Requests > 0);

        await trio.DeleteBeforeAsync(1);

        trio.Bucket.Faults = null;
        await trio.OffloadAsync("b");
        await Eventually.TrueAsync(() => !trio.BucketHas("doomed"));
        Assert.Equal(1, await trio.OffsetAsync(Earliest));
        Assert.Equal(["b"], await trio.ReadAsync(1, from: 1));
    }

    /// <summary>redpanda-data/redpanda#26052.</summary>
    [Fact]
    public async Task Uploads_continue_after_a_deletion_inside_a_batch_that_was_not_uploaded()
    {
        await using var trio = await StartAsync(3);
        await trio.OffloadAsync("uploaded");
        trio.Bucket.Faults = (_, _) => Failure;
        await trio.AppendAsync(1, Keyed(5, "k=b", "k=c"));

        await trio.DeleteBeforeAsync(2);

        trio.Bucket.Faults = null;
        await trio.OffloadedAsync();
        await Eventually.TrueAsync(() => !trio.BucketHas("uploaded"));
        Assert.Equal((2, 2), (await trio.OffsetAsync(Earliest), await trio.OffsetAsync(AtTimestamp)));
        Assert.Equal("c", (await trio.ReadAsync(1, from: 2))[^1]);
    }

    [Fact]
    public async Task Disabling_empties_the_object_store_and_enabling_again_leaves_no_gap()
    {
        await using var trio = await StartAsync(3, "remote.log.delete.on.disable=true");
        await trio.OffloadAsync("a");

        trio.Configure("remote.storage.enable", "false");

        await Eventually.TrueAsync(() => trio.Bucket.Objects.Count == 0);
        Assert.Equal((1, -1), (await trio.OffsetAsync(Earliest), await trio.OffsetAsync(LastTiered)));
        await trio.StoreAsync(1, "b");
        trio.Configure("remote.storage.enable", "true");
        await trio.OffloadAsync("c");
        Assert.Equal(["b", "c"], await trio.ReadAsync(1, from: 1));
    }

    [Fact]
    public async Task Disabling_and_enabling_recovers_from_the_loss_of_all_objects()
    {
        await using var trio = await StartAsync(1, "remote.log.delete.on.disable=true");
        await trio.OffloadAsync("lost");
        await trio.Bucket.DeleteFolderAsync("topics", default);
        await trio.RestartAndLeadAsync(1);
        await trio.StoreAsync(1, "local");
        await trio.UploadFailedAsync();

        trio.Configure("remote.storage.enable", "false");
        await trio.ReachesAsync(Earliest, 1);
        await Eventually.TrueAsync(() => trio[1].Storage.Bucket.Readings().Problem is null);
        trio.Configure("remote.storage.enable", "true");

        await trio.OffloadedAsync();
        Assert.Equal(["local"], await trio.ReadAsync(1, from: 1));
    }

    [Fact]
    public async Task A_deleted_key_leaves_the_object_store_and_so_does_its_tombstone_later()
    {
        await using var trio = await StartAsync(3, Compacted);
        await trio.OffloadAsync(Keyed(1, "customer=secret", "other=kept"));
        await trio.TransactAsync(7, "other=aborted", ControlType.Abort);
        await trio.OffloadAsync(Keyed(1, "customer"));

        await Eventually.TrueAsync(() => !trio.BucketHas("secret") && !trio.BucketHas("aborted"));
        Assert.Equal([""], await trio.ReadAsync(1, from: 4));

        trio.Configure("delete.retention.ms", "100");
        await Eventually.TrueAsync(() => !trio.BucketHas("customer"));
        Assert.Equal(["kept"], await trio.ReadAsync(1));
    }

    [Fact]
    public async Task Uploads_continue_during_a_compaction_pass()
    {
        await using var trio = await StartAsync(1, Compacted);
        var hanging = trio.HangAsync(ObjectOperation.Read);
        await trio.OffloadAsync(Keyed(1, "k=a"));
        await hanging;

        await trio.OffloadAsync(Keyed(1, "k=b"));

        Assert.Equal(1, await trio.OffsetAsync(LastTiered));
    }

    /// <summary>KAFKA-15388.</summary>
    [Fact]
    public async Task Every_offset_of_a_topic_that_was_compacted_can_be_fetched()
    {
        await using var trio = await StartAsync(1, [.. Compacted, "remote.storage.enable=false", "segment.bytes=14"]);
        for (var i = 0; i < 5; i++)
        {
            await trio.AppendAsync(1, Keyed(1, i < 4 ? $"k={i}" : "z=end"));
        }

        await Eventually.TrueAsync(() =>
        {
            trio[1].Partitions.Tell(new ApplyRetention(), null);
            return trio.RecordsOf(1) is ["k=3", "z=end"];
        });
        trio.Configure("cleanup.policy", "delete");
        trio.Configure("remote.storage.enable", "true");
        await trio.OffloadedAsync();

        for (var from = 0; from < 4; from++)
        {
            Assert.Equal(["3", "end"], await trio.ReadAsync(1, from));
            Assert.Equal(4, Assert.IsType<Fetched>(await trio.AskAsync(1, From(from) with { NeedsRecords = true })).Next.Value);
        }
    }

    [Fact]
    public async Task Compaction_with_more_keys_than_memory_takes_several_passes()
    {
        await using var trio = await StartWithAsync(1, ["broker.storage.compaction-memory=64k"], Compacted);
        await trio.OffloadAsync(Batch("stale"), Batch("fresh"));

        await Eventually.TrueAsync(() => !trio.BucketHas("stale"));
        Assert.Equal(Enumerable.Repeat("fresh", 5000), await trio.ReadAsync(1));

        static byte[] Batch(string value) => Keyed(1, [.. Enumerable.Range(0, 5000).Select(key => $"{key}={value}")]);
    }
}
