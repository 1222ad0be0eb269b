using ActorBroker.Log;
using ActorBroker.Objects;
using ActorBroker.Partitions;
using ActorBroker.Tests.Support;
using static ActorBroker.Partitions.OffsetQuery;
using static ActorBroker.Tests.Partitions.Tiering.TieredTrio;

namespace ActorBroker.Tests.Partitions.Tiering;

[Trait(Tier.Name, Tier.Integration)]
public sealed class RemoteReadTests
{
    /// <summary>redpanda-data/redpanda#28642, #16479; KAFKA-17498.</summary>
    [Fact]
    public async Task A_search_by_time_works_with_an_empty_local_log_and_reads_one_segment()
    {
        await using var trio = await StartAsync(1);
        await trio.OffloadAsync(Keyed(10, "k=a"), Keyed(30, "k=b", "k=c"), Keyed(20, "k=d"), Keyed(30, "k=e"));
        FailAllReadsBut(trio, trio.Names()[1]);

        Assert.Equal(1, await trio.OffsetAsync(AtTimestamp, 15));
        Assert.Equal(1, await trio.OffsetAsync(MaxTimestamp));
        Assert.Equal(-1, await trio.OffsetAsync(AtTimestamp, 31));
        await trio.DeleteBeforeAsync(2);
        Assert.Equal((2, 2), (await trio.OffsetAsync(AtTimestamp, 0), await trio.OffsetAsync(MaxTimestamp)));
    }

    /// <summary>KAFKA-16780, KAFKA-17801.</summary>
    [Fact]
    public async Task Read_committed_gets_only_its_own_aborted_transactions_and_needs_no_later_segment()
    {
        await using var trio = await StartAsync(1, "segment.bytes=14");
        await trio.TransactAsync(7, "k=a", ControlType.Abort);
        await trio.TransactAsync(8, "k=b", ControlType.Abort);
        await trio.OffloadedAsync();
        FailAllReadsBut(trio, trio.Names()[0]);

        var fetched = Assert.IsType<Fetched>(await trio.AskAsync(1, From(0) with { IsCommittedOnly = true }));

        Assert.Equal(1, fetched.Next.Value);
        Assert.Equal([new AbortedTransaction(7, new(0), new(1))], fetched.Aborted);
    }

    /// <summary>apache/pulsar#22531.</summary>
    [Fact]
    public async Task A_missing_or_damaged_object_fails_only_its_readers_until_it_is_back()
    {
        await using var trio = await StartAsync(1);
        await trio.OffloadAsync("a", "b");
        var (name, bytes) = (trio.Names()[0], trio.Bucket.Objects[trio.Names()[0]]);
        var flipped = bytes.Select((value, at) => (byte[])[.. bytes[..at], (byte)(value ^ 1), .. bytes[(at + 1)..]]);
        foreach (var damaged in (byte[]?[])[null, bytes[..^1], .. flipped])
        {
            _ = damaged is null ? trio.Bucket.Remove(name) : trio.Bucket.Set(name, damaged);

            Assert.Equal(FetchError.RemoteDataLost, Assert.IsType<FetchRefused>(await trio.AskAsync(1, From(0))).Error);
            Assert.Equal(["b"], await trio.ReadAsync(1, from: 1));
        }

        trio.Bucket.Set(name, bytes);
        Assert.Equal(["a", "b"], await trio.ReadAsync(1));
    }

    /// <summary>KAFKA-15511.</summary>
    [Fact]
    public async Task A_damaged_cache_is_filled_again()
    {
        await using var trio = await StartAsync(1);
        await trio.OffloadAsync("a", "b");
        await trio.ReadAsync(1);
        var cached = Directory.GetFiles(Path.Combine(trio[1].Storage.DataFolder, "object-cache"));
        Assert.NotEmpty(cached);

        Array.ForEach(cached, path => File.WriteAllBytes(path, new byte[new FileInfo(path).Length]));

        Assert.Equal(["a", "b"], await trio.ReadAsync(1));
    }

    /// <summary>KAFKA-15481.</summary>
    [Fact]
    public async Task Concurrent_readers_get_their_records_from_a_cache_that_holds_one_chunk()
    {
        await using var trio = await StartWithAsync(1, ["broker.object-store.cache.bytes-max=64k"]);
        string[] values = ["a", "b", "c", "d"];
        await trio.OffloadAsync(values);

        await Parallel.ForAsync(0, 100, new ParallelOptions { MaxDegreeOfParallelism = 8 }, async (reader, _) =>
            Assert.Equal(values[(reader % values.Length)..], await trio.ReadAsync(1, reader % values.Length)));
    }

    /// <summary>KAFKA-15931.</summary>
    [Fact]
    public async Task A_fetch_that_gives_up_on_an_index_does_not_fail_another_reader_of_it()
    {
        await using var trio = await StartAsync(1);
        await trio.OffloadAsync("a");
        var reading = trio.DelayNextReadAsync(TimeSpan.FromSeconds(3));
        var impatient = trio.AskAsync(1, From(0) with { PrefersEmptyToWaiting = true });
        await reading;

        var patient = trio.ReadAsync(1);

        Assert.Null(Assert.IsType<Fetched>(await impatient).Batches);
        Assert.Equal(["a"], await patient);
    }

    [Fact]
    public async Task Lost_objects_are_reported_until_they_are_back_or_their_records_are_deleted()
    {
        await using var trio = await StartWithAsync(1, ["broker.partition.idle-timeout=100ms"]);
        await trio.OffloadAsync("a", "b", "c");
        var (names, objects) = (trio.Names(), trio.Bucket.Objects);
        trio.Bucket.Remove(names[0]);
        trio.Bucket.Set(names[1], new byte[objects[names[1]].Length]);

        await trio.AskAsync(1, From(0));
        await trio.AskAsync(1, From(1));
        await ReportedAsync(2);

        trio.Bucket.Set(names[1], objects[names[1]]);
        await ReportedAsync(1);
        Assert.Contains(names[0], trio[1].Storage.Bucket.Uploads.Partitions.Single().LostObjects.Single(), StringComparison.Ordinal);
        await trio.DeleteBeforeAsync(1);
        await ReportedAsync(0);

        Task ReportedAsync(int count) => Eventually.TrueAsync(() => trio[1].Storage.Bucket.Readings().LostObjects == count);
    }

    /// <summary>KAFKA-15859.</summary>
    [Fact]
    public async Task A_waiting_search_is_refused_when_the_partition_leaves_the_node()
    {
        await using var trio = await StartAsync(1);
        await trio.OffloadAsync(Keyed(1, "k=a"));
        var hanging = trio.HangAsync(ObjectOperation.Read);
        var search = trio.AskAsync(1, new FindOffset(default, AtTimestamp, 0, LeaderEpoch.None));
        await hanging;

        trio.Publish(trio.Partition with { Replicas = [new(2)], Leader = new(2) });

        Assert.Equal(FetchError.NotLeader, Assert.IsType<FetchRefused>(await search).Error);
    }

    [Fact]
    public async Task A_follower_reads_the_object_store_within_the_fetch_limits()
    {
        await using var trio = await StartAsync(3, "remote.storage.enable=false");
        foreach (var value in (string[])["a", "b", "c"])
        {
            await trio.StoreAsync(1, value);
        }

        await trio.AreSameAsync(1, 2);
        trio.Configure("remote.storage.enable", "true");
        await Eventually.TrueAsync(() => trio.RecordsOf(2).Count == 0);

        var fetch = From(1) with { ReadReplica = new(2), BytesMax = 1 };

        var fetched = Assert.IsType<Fetched>(await trio.AskAsync(2, fetch));

        Assert.Equal((0, 1, 2), (fetched.LogStart.Value, BatchView.Of(fetched.Batches!).BaseOffset.Value, fetched.Next.Value));
        Assert.Null(Assert.IsType<Fetched>(await trio.AskAsync(2, fetch with { IsLimitHard = true })).Batches);
    }

    private static void FailAllReadsBut(ReplicaTrio trio, string segment) => trio.Bucket.Faults = (operation, name) =>
        operation == ObjectOperation.Read && name != segment && name.Contains("/segments/", StringComparison.Ordinal) ? Failure : default;
}
