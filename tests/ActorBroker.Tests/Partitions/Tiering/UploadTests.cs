using ActorBroker.Log;
using ActorBroker.Objects;
using ActorBroker.Partitions;
using ActorBroker.Tests.Support;
using static ActorBroker.Partitions.OffsetQuery;
using static ActorBroker.Tests.Partitions.Tiering.TieredTrio;

namespace ActorBroker.Tests.Partitions.Tiering;

[Trait(Tier.Name, Tier.Integration)]
public sealed class UploadTests
{
    /// <summary>KAFKA-17062, KAFKA-17428, apache/pulsar#21686.</summary>
    [Theory]
    [InlineData("/segments/")]
    [InlineData("/manifests/")]
    public async Task A_lost_response_loses_no_record_and_its_orphans_are_collected(string kind)
    {
        await using var trio = await StartAsync(1);
        await trio.OffloadAsync("a");
        trio.Bucket.Faults = (operation, name) => operation == ObjectOperation.Put && name.Contains(kind, StringComparison.Ordinal)
            ? new(default, ObjectOutcome.LosesResponse)
            : default;
        await trio.StoreAsync(1, "b");
        await Eventually.TrueAsync(() => trio.Names().Length > 2);
        Assert.Equal(1, await trio.OffsetAsync(EarliestLocal));

        trio.Bucket.Faults = null;

        await trio.OffloadedAsync();
        await Eventually.TrueAsync(() => trio.Names().Length == 2 && trio.Names("manifests").Length == 1);
        Assert.Equal(["a", "b"], await trio.ReadAsync(1));
    }

    /// <summary>KAFKA-19425, KAFKA-19530.</summary>
    [Fact]
    public async Task An_outage_is_reported_and_stops_neither_producers_nor_tail_readers()
    {
        await using var trio = await StartAsync(3);
        await trio.OffloadAsync("a");
        trio.Bucket.Faults = (_, _) => Failure;
        await trio.StoreAsync(1, "b");
        var uploads = trio[1].Storage.Bucket.Uploads;
        await Eventually.TrueAsync(() => uploads.Partitions.Single() is { PendingBytes: > 0, Overdue.Ticks: > 0, Error: not null });

        await trio.StoreAsync(1, "c");
        Assert.Equal(["b", "c"], await trio.ReadAsync(1, from: 1));
        Assert.Equal(FetchError.DiskFailed, Assert.IsType<FetchRefused>(await trio.AskAsync(1, From(0))).Error);

        trio.Bucket.Faults = null;
        await trio.OffloadedAsync();
        await Eventually.TrueAsync(() => uploads.Partitions.Single() is { PendingBytes: 0, Overdue.Ticks: 0, Error: null });
    }

    /// <summary>KAFKA-16890, KAFKA-16511: overlapping uploads of two leaders.</summary>
    [Fact]
    public async Task An_uncommitted_upload_frees_no_local_data_and_the_next_leader_collects_it()
    {
        await using var trio = await StartAsync(3);
        await trio.OffloadAsync("a");
        await Eventually.TrueAsync(() => trio.RootOf(2) is { HasGarbage: false, End.Value: 1 });
        trio.Bucket.Faults = (_, _) =>
        {
            trio.CutOff(1);
            return default;
        };
        await trio.StoreAsync(1, "b");

        var leader = await trio.LeaderAsync(above: 1, 2, 3);
        await trio.StoreAsync(leader, "c");
        await trio.OffloadedAsync(leader);

        Assert.Equal(["=b"], trio.RecordsOf(1));
        await Eventually.TrueAsync(() => trio.Names().Count(name => name.Contains("/00000001-", StringComparison.Ordinal)) == 1);
        Assert.Equal(["a", "b", "c"], await trio.ReadAsync(leader));
    }

    /// <summary>KAFKA-15241, KAFKA-15351, KAFKA-19858.</summary>
    [Fact]
    public async Task A_new_leader_knows_the_log_start_and_the_upload_position_without_the_object_store()
    {
        await using var trio = await StartAsync(3);
        await trio.OffloadAsync("a", "b");
        trio.Bucket.Faults = (_, _) => Failure;
        await trio.DeleteBeforeAsync(1);

        var leader = await trio.FailOverAsync();

        Assert.Equal(1, await trio.OffsetAsync(Earliest, node: leader));
        Assert.Equal(2, await trio.OffsetAsync(EarliestPendingUpload, node: leader));
        trio.Bucket.Faults = null;
        Assert.Equal(2, await trio.StoreAsync(leader, "c"));
        await trio.OffloadedAsync(leader);
        await Eventually.TrueAsync(() => trio.Names().Length == 2);
        Assert.Equal(["b", "c"], await trio.ReadAsync(leader, from: 1));
    }

    /// <summary>redpanda-data/redpanda#8331.</summary>
    [Fact]
    public async Task A_node_stops_while_an_upload_hangs_and_uploads_after_its_restart()
    {
        await using var trio = await StartAsync(1);
        var hanging = trio.HangAsync(ObjectOperation.Put);
        await trio.StoreAsync(1, "a");
        await hanging;

        await trio[1].CloseAsync();

        trio.Bucket.Faults = null;
        await trio.RestartAsync(1);
        await Eventually.TrueAsync(() => trio.Names().Length == 1);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public async Task A_passivated_partition_uploads_its_history_when_tiering_is_enabled_and_later_expires_it(int replicas)
    {
        await using var trio = await StartWithAsync(
            replicas, ["broker.partition.idle-timeout=100ms"], "remote.storage.enable=false", "remote.log.upload.interval.ms=600000");
        await trio.AppendAsync(1, Keyed(1, "k=a"));
        await PassivatedAsync();
        Assert.Equal((0, null), (trio.Bucket.Requests, trio.RootOf(1)));

        trio.Configure("remote.storage.enable", "true");
        await Eventually.TrueAsync(() => trio.RecordsOf(1).Count == 0);
        await trio.AppendAsync(1, Keyed(1, "k=b"));
        await PassivatedAsync();

        Assert.Equal((0, 1), (await trio.OffsetAsync(Earliest), await trio.OffsetAsync(LastTiered)));
        Assert.Equal(["a", "b"], await trio.ReadAsync(1));
        await PassivatedAsync();
        trio.Configure("retention.ms", "1000");
        trio[1].Partitions.Tell(new ApplyRetention(), null);
        await Eventually.TrueAsync(() => trio.Names().Length == 0);

        Task PassivatedAsync() => Eventually.TrueAsync(() => ((PartitionRef)trio[1].Directory.Find(ReplicaTrio.Name)!.Actor).IsPassivated);
    }

    [Fact]
    public async Task Records_of_an_open_transaction_are_not_uploaded()
    {
        await using var trio = await StartAsync(1, "remote.log.copy.disable=true");
        await trio.StoreAsync(1, "a");
        await trio.TransactAsync(7, "k=undecided", end: null);

        trio.Configure("remote.log.copy.disable", "false");

        await trio.ReachesAsync(LastTiered, 0);
        Assert.False(trio.BucketHas("undecided"));
    }

    [Fact]
    public async Task Large_segments_are_split_and_a_larger_batch_gets_its_own_object()
    {
        await using var trio = await StartAsync(1, "remote.storage.enable=false");
        string[] values = [new('a', 9 << 20), new('b', 9 << 20), new('c', 17 << 20), "d"];
        foreach (var value in values)
        {
            await trio.StoreAsync(1, value);
        }

        trio.Configure("remote.storage.enable", "true");

        await trio.OffloadedAsync();
        Assert.Equal(4, trio.Names().Length);
        Assert.True(values.SequenceEqual(await trio.ReadAsync(1)));
    }

    [Fact]
    public async Task A_damaged_local_batch_is_reported_and_neither_uploaded_nor_deleted()
    {
        await using var trio = await StartAsync(1, "remote.storage.enable=false");
        await trio.StoreAsync(1, "a");
        using (var file = trio[1].Files.Open(Directory.GetFiles(trio[1].Storage.FolderOf(ReplicaTrio.Name), "*.log")[0]))
        {
            file.Write([0xFF], BatchView.HeaderBytes);
        }

        trio.Configure("remote.storage.enable", "true");

        await trio.UploadFailedAsync();
        Assert.Equal((0, 0), (trio.Names().Length, await trio.OffsetAsync(EarliestLocal)));
    }
}
