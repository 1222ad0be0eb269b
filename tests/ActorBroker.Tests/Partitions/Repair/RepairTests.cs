using System.Collections.Concurrent;
using System.Text;
using ActorBroker.Log;
using ActorBroker.Partitions;
using ActorBroker.Partitions.Repair;
using ActorBroker.Storage;
using ActorBroker.Tests.Partitions.Tiering;
using ActorBroker.Tests.Support;
using Akka.Actor;
using Akka.Event;

namespace ActorBroker.Tests.Partitions.Repair;

/// <summary>Replicas repair each other, and the object store and a log repair each other.</summary>
public class RepairTests
{
    private static readonly string[] Values = [.. Enumerable.Range(0, 10).Select(number => $"value {number}.")];

    [Fact]
    public async Task A_reader_of_a_damaged_leader_gets_the_right_bytes()
    {
        await using var trio = await StartAsync();
        Flip(trio, 1, Values[4]);

        Assert.Equal(Values, await ReadRetryingAsync(trio, 1));

        await trio.AreSameAsync(1, 2, 3);
        await Eventually.TrueAsync(() => trio[1].Storage.Damage is { Found: 1, Repaired: 1, Open.Count: 0 });
        Assert.Equal(1, trio.EpochOf(1));
    }

    [Fact]
    public async Task A_rebuilt_follower_catches_up_through_damage_on_the_leader()
    {
        await using var trio = await StartAsync();
        await trio.KillAndWipeAsync(3);
        Flip(trio, 1, Values[4]);

        await trio.RestartAsync(3);

        await Eventually.TrueAsync(() => trio.RecordsOf(3).Count == Values.Length);
        await trio.AreSameAsync(1, 2, 3);
    }

    [Fact]
    public async Task Replicas_whose_damage_overlaps_heal_each_other_after_a_crash_of_all()
    {
        await using var trio = await StartAsync();
        var files = Enumerable.Range(1, 3).Select(node => SegmentOf(trio, node, Values[0])).ToArray();
        foreach (var node in (int[])[1, 2, 3])
        {
            await trio.KillAsync(node);
        }

        // Each of the batches 3 to 5 stays intact on only one replica. Each replica also loses one more batch; for node 3, that is the last
        // batch of the log.
        int[][] damaged = [[3, 4, 0], [4, 5, 7], [3, 5, 9]];
        for (var node = 1; node <= 3; node++)
        {
            Array.ForEach(damaged[node - 1], number => Flip(files[node - 1], Values[number]));
            await trio.RestartAsync(node);
        }

        var leader = await trio.LeaderAsync(1, 1, 2, 3);

        Assert.Equal(Values, await ReadRetryingAsync(trio, leader));
        await Eventually.TrueAsync(() => Enumerable.Range(1, 3).All(node => trio.RecordsOf(node).Count == Values.Length));
    }

    [Fact]
    public async Task A_thousand_flips_are_repaired_while_each_batch_is_intact_on_one_replica()
    {
        const int Batches = 1500;
        await using var trio = await ReplicaTrio.StartAsync(("retention.ms", "-1"));
        foreach (var numbers in Enumerable.Range(0, Batches).Chunk(100))
        {
            await Task.WhenAll(numbers.Select(number => trio.StoreAsync(1, $"{number:D40}")));
        }

        await trio.AreSameAsync(1, 2, 3);
        var files = Enumerable.Range(1, 3).Select(node => SegmentOf(trio, node, $"{0:D40}")).ToArray();
        var (expected, random) = (Contents(files[0]), new Random(1));
        var size = expected.Length / Batches;
        for (var flips = 0; flips < 1000; flips++)
        {
            var batch = random.Next(Batches);
            FlipAt(files[(batch + 1 + random.Next(2)) % 3], (batch * size) + random.Next(size));
        }

        var all = new RepairDamage(default, [new DamagedRange(Offset.Zero, new Offset(Batches), "", 0, 0, "")]);
        var replies = await Task.WhenAll(Enumerable.Range(1, 3).Select(node => trio.AskAsync(node, all)));

        Assert.All(replies, reply => Assert.Empty(Assert.IsType<DamageRepaired>(reply).Outcomes.Where(
            each => each.Kind != DamageEventKind.Repaired).Select(each => $"{each.Range}: {each.Detail}")));
        Assert.All(files, file => Assert.True(expected.AsSpan().SequenceEqual(Contents(file))));
    }

    [Fact]
    public async Task A_write_that_the_disk_of_a_single_replica_lost_is_not_taken_for_a_power_failure()
    {
        await using var trio = await StartAsync([1]);
        await trio.StoreAsync(1, new string('x', 2000));
        await trio.StoreAsync(1, "later");
        var file = SegmentOf(trio, 1, "later");
        await trio.KillAsync(1);
        var bytes = Contents(file);
        bytes.AsSpan(1536, 512).Clear();    // one sector of the long record
        await File.WriteAllBytesAsync(file, bytes);

        await trio.RestartAsync(1);

        await Eventually.TrueAsync(() => trio[1].Storage.Damage.Open.Count > 0);
        Assert.Equal(new Offset(Values.Length), Assert.Single(trio[1].Storage.Damage.Open).Range.From);
        Assert.Equal(["later"], await trio.ReadAsync(await trio.LeaderAsync(0, 1), from: Values.Length + 1));
    }

    [Fact]
    [Trait(Tier.Name, Tier.Integration)]
    public async Task A_replica_that_lost_its_tail_to_damage_cannot_elect_a_leader_that_lacks_it()
    {
        await using var trio = await StartAsync();
        trio.CutOff(3);
        await trio.StoreAsync(1, "committed");
        var file = SegmentOf(trio, 2, "committed");
        await trio.KillAsync(1);
        await trio.KillAsync(2);
        var bytes = await File.ReadAllBytesAsync(file);
        bytes.AsSpan(bytes.Length - KafkaRequests.Batch("committed").Length).Clear();
        await File.WriteAllBytesAsync(file, bytes);

        await trio.RestartAsync(2);
        trio.CutOff(3, isCut: false);
        await PassAsync(trio, TimeSpan.FromSeconds(10));

        Assert.All((int[])[2, 3], node => Assert.Null(trio[node].Directory.FindLeader(ReplicaTrio.Name)));
        await trio.RestartAsync(1);
        Assert.Equal([.. Values, "committed"], await ReadRetryingAsync(trio, await trio.LeaderAsync(1, 1, 2, 3)));
    }

    [Fact]
    public async Task A_leader_whose_only_copy_of_an_uncommitted_batch_is_damaged_steps_down()
    {
        await using var trio = await StartAsync();
        trio.CutOff(1);
        await trio.AppendAsync(1, KafkaRequests.Batch("uncommitted"), Acks.Leader);
        Flip(trio, 1, "uncommitted");
        trio.CutOff(1, isCut: false);

        var leader = await trio.LeaderAsync(1, 2, 3);

        await trio.StoreAsync(leader, "next");
        await trio.AreSameAsync(1, 2, 3);
        await Eventually.TrueAsync(() => trio[1].Storage.Damage is { Found: 1, Unrepairable: 0, Open.Count: 0 });
    }

    [Fact]
    public async Task Without_a_copy_only_the_range_fails_until_its_loss_is_accepted()
    {
        await using var trio = await StartAsync();
        Array.ForEach([1, 2, 3], node => Flip(trio, node, Values[4]));

        await Eventually.GetAsync(() => trio.AskAsync(1, TieredTrio.From(4)), reply => reply is FetchRefused { Error: FetchError.Damaged });

        await trio.StoreAsync(1, "more");
        Assert.Equal([.. Values[5..], "more"], await trio.ReadAsync(1, from: 5));
        Assert.Equal("node 2 has it damaged too, node 3 has it damaged too", Assert.Single(trio[1].Storage.Damage.Open).Detail);
        var lost = Assert.Single((await RepairAsync(trio, 1, LossPolicy.Accept)).Outcomes);
        Assert.Equal((DamageEventKind.LossAccepted, 4, 5), (lost.Kind, lost.Range.From.Value, lost.Range.End.Value));
        Assert.Equal([.. Values[..4], .. Values[5..], "more"], await trio.ReadAsync(1));
        await trio.AreSameAsync(1, 2, 3);
    }

    /// <summary>A retry can copy the gap from the replica that the operator's command has reached first. A restored file ends the damage
    /// in the same way, without that race.</summary>
    [Fact]
    public async Task Unrepairable_damage_that_a_retry_has_ended_is_reported_once_to_the_command_that_accepts_losses()
    {
        await using var trio = await StartAsync([1]);
        var file = SegmentOf(trio, 1, Values[4]);
        var position = Flip(file, Values[4]);
        await Eventually.GetAsync(() => trio.AskAsync(1, TieredTrio.From(4)), reply => reply is FetchRefused { Error: FetchError.Damaged });

        FlipAt(file, position);
        await Eventually.TrueAsync(() => trio[1].Storage.Damage.Open.Count == 0);

        var ended = Assert.Single((await RepairAsync(trio, 1, LossPolicy.Accept)).Outcomes);
        Assert.Equal((DamageEventKind.Repaired, 4), (ended.Kind, ended.Range.From.Value));
        Assert.Empty((await RepairAsync(trio, 1, LossPolicy.Accept)).Outcomes);
    }

    [Fact]
    public async Task A_loss_is_not_accepted_while_an_offline_replica_may_have_a_copy()
    {
        await using var trio = await StartAsync();
        await trio.KillAsync(3);
        Array.ForEach([1, 2], node => Flip(trio, node, Values[4]));
        Assert.IsType<FetchRefused>(await trio.AskAsync(1, TieredTrio.From(4)));

        Assert.Equal(1, (await RepairAsync(trio, 1, LossPolicy.Accept)).Unrepairable);

        Assert.False(Assert.Single(trio[1].Storage.Damage.Open).IsUnrepairable);
        await trio.RestartAsync(3);
        Assert.Equal(Values, await ReadRetryingAsync(trio, 1));
        await trio.AreSameAsync(1, 2, 3);
    }

    [Fact]
    public async Task A_loss_that_may_include_a_transaction_marker_must_be_forced()
    {
        await using var trio = await StartAsync([1]);
        var batch = new BatchWriter { IsTransactional = true, ProducerId = 7, ProducerEpoch = 0, BaseSequence = 0 }.Keyed(1, "key=open");
        await Eventually.GetAsync(() => trio.AppendAsync(1, batch), reply => reply is Appended);
        Flip(trio, 1, Values[4]);
        await Eventually.GetAsync(() => trio.AskAsync(1, TieredTrio.From(4)), reply => reply is FetchRefused { Error: FetchError.Damaged });

        var refused = Assert.Single((await RepairAsync(trio, 1, LossPolicy.Accept)).Outcomes);

        Assert.Equal(DamageEventKind.Unrepairable, refused.Kind);
        Assert.Contains("a transaction marker may be among them", refused.Detail, StringComparison.Ordinal);
        Assert.Equal(DamageEventKind.LossAccepted, Assert.Single((await RepairAsync(trio, 1, LossPolicy.Force)).Outcomes).Kind);
    }

    [Fact]
    public async Task A_single_replica_heals_when_its_file_is_restored()
    {
        await using var trio = await StartAsync([1]);
        var file = SegmentOf(trio, 1, Values[4]);
        var position = Flip(file, Values[4]);
        await Eventually.GetAsync(() => trio.AskAsync(1, TieredTrio.From(4)), reply => reply is FetchRefused { Error: FetchError.Damaged });

        FlipAt(file, position);

        Assert.Equal(0, (await RepairAsync(trio, 1, LossPolicy.Accept)).Outcomes.Count(each => each.Kind != DamageEventKind.Repaired));
        Assert.Equal(Values, await trio.ReadAsync(1));
    }

    [Theory]
    [InlineData(null, 20)]
    [InlineData(20L, 20)]
    [InlineData(19L, 10)]
    [InlineData(0L, 10)]
    public void Damage_among_placeholders_for_uploaded_records_needs_a_copy_only_if_it_may_hold_delayed_records(
        long? delayedFrom, long unusedEnd)
    {
        var (range, placeholdersEnd) = (new DamagedRange(new Offset(10), new Offset(20), "", 0, 0, ""), new Offset(50));

        Assert.Equal(
            unusedEnd,
            RepairAttempt.UnusedEnd(range, placeholdersEnd, placeholdersEnd, delayedFrom is { } from ? new Offset(from) : null).Value);
    }

    [Fact]
    public async Task A_retry_whose_original_is_damaged_is_refused_until_the_repair()
    {
        await using var trio = await StartAsync();
        var batch = new BatchWriter { ProducerId = 7, ProducerEpoch = 0, BaseSequence = 0 }.Keyed(1, "key=original");
        await Eventually.GetAsync(() => trio.AppendAsync(1, batch), reply => reply is Appended);
        await trio.AreSameAsync(1, 2, 3);
        Flip(trio, 1, "original");

        Assert.Equal(AppendError.DiskFailed, Assert.IsType<AppendRefused>(await trio.AppendAsync(1, batch)).Error);

        await Eventually.GetAsync(() => trio.AppendAsync(1, batch), reply => reply is Appended { IsDuplicate: true });
        Assert.Equal(1, trio.EpochOf(1));
    }

    [Fact]
    public async Task A_search_by_timestamp_that_meets_damage_fails_alone()
    {
        await using var trio = await StartAsync();
        Flip(trio, 1, Values[0]);

        Assert.Null(await trio.OffsetAsync(OffsetQuery.AtTimestamp));

        await trio.ReachesAsync(OffsetQuery.AtTimestamp, 0);
        Assert.Equal(1, trio.EpochOf(1));
    }

    [Fact]
    public async Task Compaction_finds_damage_and_continues_after_its_repair()
    {
        await using var trio = await ReplicaTrio.StartAsync(("segment.ms", "1"), ("min.cleanable.dirty.ratio", "0"));
        string[] records = ["a=first", "b=kept", "a=second", "c=last"];
        for (var i = 0; i < records.Length; i++)
        {
            await trio.AppendAsync(1, TieredTrio.Keyed(1000 * (i + 1), records[i]));
        }

        await trio.AreSameAsync(1, 2, 3);
        Flip(trio, 2, "first");
        Flip(trio, 2, "kept");

        trio.Configure("cleanup.policy", "compact");

        await Eventually.TrueAsync(() => Enumerable.Range(1, 3).All(node => trio.RecordsOf(node).SequenceEqual(records[1..])));
        await Eventually.TrueAsync(() => trio[2].Storage.Damage is { Repaired: 2, Open.Count: 0 });
    }

    [Theory]
    [Trait(Tier.Name, Tier.Integration)]
    [InlineData(3)]
    [InlineData(1)]
    public async Task Delayed_records_wait_for_a_repair_or_an_accepted_loss_and_are_released_once(int replicas)
    {
        await using var trio = await StartAsync([.. Enumerable.Range(1, replicas)]);
        var nowMs = trio.Clock.GetUtcNow().ToUnixTimeMilliseconds();
        foreach (var value in (string[])["early", "damaged", "late"])
        {
            Assert.IsType<Appended>(await trio.AppendAsync(1, Delayed(value, nowMs, nowMs + 4000)));
        }

        Flip(trio, 1, "damaged");

        if (replicas == 1)
        {
            await Eventually.TrueAsync(() => trio[1].Storage.Damage.Unrepairable == 1);
            await RepairAsync(trio, 1, LossPolicy.Accept);
        }

        var read = await Eventually.GetAsync(() => ReadRetryingAsync(trio, 1), read => read.Contains("late"));
        Assert.Equal(replicas == 1 ? ["early", "late"] : ["early", "damaged", "late"], read.Skip(Values.Length));
        Assert.Equal((1, 1), (trio.EpochOf(1), trio[1].Storage.Damage.Found));
    }

    [Fact]
    public async Task A_follower_reports_batches_that_arrive_damaged_and_stores_the_next_copy()
    {
        await using var trio = await ReplicaTrio.StartAsync([1, 2], ["akka.loglevel=ERROR"], []);
        var errors = new ConcurrentQueue<string>();
        trio[2].System.EventStream.Subscribe(trio[2].System.ActorOf(Props.Create(() => new ErrorCollector(errors))), typeof(Error));
        trio.Delivering = envelope =>
        {
            if (envelope.Records is { } records)
            {
                records.Bytes.Span[^1] ^= 1;
                trio.Delivering = null;
            }
        };

        await trio.StoreAsync(1, "value");

        await trio.AreSameAsync(1, 2);
        await Eventually.TrueAsync(() => errors.Any(error => error.Contains("0..0 arrived damaged from node 1", StringComparison.Ordinal)));
    }

    [Fact]
    public async Task A_single_replica_is_repaired_from_the_object_store()
    {
        await using var trio = await StartTieredAsync(1);
        Flip(trio, 1, Values[4]);

        Assert.Equal(Values, await ReadRetryingAsync(trio, 1));
    }

    [Fact]
    public async Task A_damaged_batch_is_repaired_before_it_is_uploaded()
    {
        await using var trio = await StartAsync();
        var file = SegmentOf(trio, 1, Values[0]);
        FlipAt(file, KafkaRequests.Batch(Values[0]).Length + 15);    // the epoch of the second batch

        trio.Configure("remote.log.upload.interval.ms", "100");
        trio.Configure("remote.storage.enable", "true");

        await trio.ReachesAsync(OffsetQuery.LastTiered, Values.Length - 1);
        var uploaded = trio.Bucket.Objects[trio.Names()[^1]];    // the newest object; the failed upload may have left an older one
        Assert.True(uploaded.AsSpan().EndsWith(Contents(SegmentOf(trio, 2, Values[0]))));
    }

    [Fact]
    public async Task Damaged_and_missing_objects_are_uploaded_again()
    {
        await using var trio = await StartTieredAsync(3);
        await trio.StoreAsync(1, "second object");
        await trio.ReachesAsync(OffsetQuery.LastTiered, Values.Length);
        string[] names = [trio.Names()[0], trio.Names()[^1], trio.Names("manifests")[^1]];
        var before = names.Select(name => trio.Bucket.Objects[name].ToArray()).ToArray();
        await trio.Bucket.PutAsync(names[0], new MemoryStream([.. before[0][..^1], (byte)~before[0][^1]]), default);
        await trio.Bucket.PutAsync(names[2], new MemoryStream([1, 2, 3]), default);
        await trio.Bucket.DeleteAsync([names[1]], default);

        var reply = await trio.AskAsync(1, new RepairObjects(default, Offset.Zero, new Offset(long.MaxValue)));

        Assert.Equal((3, 0), (Assert.IsType<DamageRepaired>(reply).Repaired, ((DamageRepaired)reply).Unrepairable));
        Assert.Equal(before, names.Select(name => trio.Bucket.Objects[name]));
    }

    [Fact]
    public async Task An_object_without_a_local_copy_is_reported_as_lost()
    {
        await using var trio = await TieredTrio.StartAsync(1);
        await trio.OffloadAsync("only");
        await trio.Bucket.DeleteAsync([trio.Names()[0]], default);

        var reply = await trio.AskAsync(1, new RepairObjects(default, Offset.Zero, new Offset(1)));

        Assert.Equal("the local log no longer has its records", Assert.Single(Assert.IsType<DamageRepaired>(reply).Outcomes).Detail);
        Assert.Equal(1, trio[1].Storage.Damage.Unrepairable);
    }

    private static async Task<ReplicaTrio> StartAsync(int[]? replicas = null) =>
        await FillAsync(await ReplicaTrio.StartAsync(replicas ?? [1, 2, 3], ("retention.ms", "-1")), replicas ?? [1, 2, 3]);

    private static async Task<ReplicaTrio> StartTieredAsync(int replicas)
    {
        var trio = await FillAsync(await TieredTrio.StartAsync(replicas, "local.retention.bytes=-2"), [.. Enumerable.Range(1, replicas)]);
        await trio.ReachesAsync(OffsetQuery.LastTiered, Values.Length - 1);
        return trio;
    }

    private static async Task<ReplicaTrio> FillAsync(ReplicaTrio trio, int[] replicas)
    {
        foreach (var value in Values)
        {
            await trio.StoreAsync(1, value);
        }

        await trio.AreSameAsync(replicas);
        return trio;
    }

    private static async Task<DamageRepaired> RepairAsync(ReplicaTrio trio, int node, LossPolicy loss) =>
        Assert.IsType<DamageRepaired>(await trio.AskAsync(node, new RepairDamage(default, []) { Loss = loss }));

    private static Task PassAsync(ReplicaTrio trio, TimeSpan time)
    {
        var startedAt = trio.Clock.GetTimestamp();
        return Eventually.TrueAsync(() => trio.Clock.GetElapsedTime(startedAt) > time);
    }

    /// <summary>Reads as a client that does not check CRCs, and retries every error that clients retry.</summary>
    private static async Task<List<string>> ReadRetryingAsync(ReplicaTrio trio, int node)
    {
        List<string> values = [];
        for (long from = 0; ;)
        {
            var reply = await Eventually.GetAsync(
                () => trio.AskAsync(node, TieredTrio.From(from)), reply => reply is not FetchRefused { Error: not FetchError.Damaged });
            using var lease = Assert.IsType<Fetched>(reply).Batches;
            if (lease is null)
            {
                return values;
            }

            for (var rest = lease.Bytes.Span; BatchView.ReadHeader(rest, rest.Length, out var batch) == BatchError.None;)
            {
                using var records = new RecordReader(batch);
                while (records.MoveNext())
                {
                    values.Add(Encoding.UTF8.GetString(records.Current.Value.Span));
                }

                rest = rest[batch.SizeInBytes..];
            }

            from = ((Fetched)reply).Next.Value;
        }
    }

    private static byte[] Delayed(string value, long nowMs, long dueMs)
    {
        using var lease = BatchLease.CopyOf(KafkaRequests.Batch(value));
        var sent = BatchView.Of(lease);

        // HeldBatchWriter builds the control batch that stores delayed records.
        var held = new HeldBatchWriter(sent);
        using var records = new RecordReader(sent);
        Assert.True(records.MoveNext());
        held.Add(new Hold(Destination.Partition, dueMs, 0, false), records.Current, new HeaderChange(_ => false));
        return held.ToArray(isFollowed: false, nowMs);
    }

    private static byte[] Contents(string path)
    {
        using var file = new FileStream(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete);
        using var bytes = new MemoryStream();
        file.CopyTo(bytes);
        return bytes.ToArray();
    }

    private static string SegmentOf(ReplicaTrio trio, int node, string value) =>
        Directory.GetFiles(trio[node].Storage.FolderOf(ReplicaTrio.Name), "*.log")
            .Single(path => Contents(path).AsSpan().IndexOf(Encoding.UTF8.GetBytes(value)) >= 0);

    private static void Flip(ReplicaTrio trio, int node, string value) => Flip(SegmentOf(trio, node, value), value);

    private static int Flip(string path, string value)
    {
        var position = Contents(path).AsSpan().IndexOf(Encoding.UTF8.GetBytes(value));
        FlipAt(path, position);
        return position;
    }

    private static void FlipAt(string path, int position)
    {
        using var file = File.OpenHandle(path, FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite | FileShare.Delete);
        RandomAccess.Write(file, [(byte)(Contents(path)[position] ^ 0x20)], position);
    }

    private sealed class ErrorCollector : ReceiveActor
    {
        public ErrorCollector(ConcurrentQueue<string> errors) => Receive<Error>(error => errors.Enqueue($"{error.Message}"));
    }
}
