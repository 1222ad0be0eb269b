using System.Collections.Concurrent;
using System.Diagnostics;
using ActorBroker.Log;
using ActorBroker.Partitions;
using ActorBroker.Partitions.Maintenance;
using ActorBroker.Tests.Support;
using Akka.Actor;

namespace ActorBroker.Tests.Partitions;

public sealed class DiskWaitTests
{
    private static readonly int[] Nodes = [1, 2, 3];
    private static readonly string Large = new('x', 100_000);
    private readonly ConcurrentQueue<string> _inTurn = [];

    [Theory]
    [InlineData("delete")]
    [InlineData("compact")]
    public async Task No_replica_flushes_in_its_turn_for_rolls_retention_compaction_or_DeleteRecords(string policy)
    {
        await using var trio = await ReplicaTrio.StartAsync(
            ("segment.bytes", "1000"), ("retention.bytes", "1"), ("cleanup.policy", policy), ("min.cleanable.dirty.ratio", "0"));
        await WriteAsync(0);
        await trio.AreSameAsync(Nodes);
        Array.ForEach(Nodes, node => trio[node].Files.WaitingForDisk = RecordIfInTurn);

        for (var sequence = 1; sequence < 20; sequence++)
        {
            await WriteAsync(sequence);
        }

        await Eventually.TrueAsync(() =>
        {
            Array.ForEach(Nodes, node => trio[node].Partitions.Tell(new ApplyRetention(), ActorRefs.NoSender));
            return Nodes.All(node => trio.RecordsOf(node).Count is > 0 and <= 5);
        });
        var deleted = Assert.IsType<RecordsDeleted>(await trio.AskAsync(1, new DeleteRecords(default, Offset.None)));
        await Eventually.TrueAsync(() => Nodes.All(node => Directory.GetFiles(trio[node].Storage.FolderOf(ReplicaTrio.Name), "*.log")
            .Select(Path.GetFileName).SequenceEqual(["00000000000000000020.log"])));

        Assert.Equal(20, deleted.LogStart.Value);
        Assert.Empty(_inTurn);

        // The swap after a compaction unlinks two indexes in the turn, because a read must not find them beside the new segment.
        void RecordIfInTurn(string path)
        {
            if (IsInTurn() && !(policy == "compact" && path.EndsWith("index", StringComparison.Ordinal)))
            {
                _inTurn.Enqueue($"{path}\n{new StackTrace()}");
            }
        }

        async Task WriteAsync(int sequence)
        {
            var batch = new BatchWriter { ProducerId = 7, ProducerEpoch = 0, BaseSequence = sequence };
            batch.Add(trio.Clock.GetUtcNow().ToUnixTimeMilliseconds(), "key"u8.ToArray(), new byte[200]);
            Assert.IsType<Appended>(await trio.AppendAsync(1, batch.ToArray()));
        }
    }

    [Fact]
    public async Task A_partition_appends_and_serves_its_tail_while_an_old_read_waits_for_the_disk()
    {
        using var disk = new ManualResetEventSlim();
        var isWaiting = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await using var trio = await ReplicaTrio.StartAsync([1], ("segment.bytes", "1000"));
        await trio.StoreAsync(1, Large);
        await trio.StoreAsync(1, "recent");
        trio[1].Files.ReadingCold = () =>
        {
            if (!IsInTurn())
            {
                isWaiting.TrySetResult();
                disk.Wait(TimeSpan.FromSeconds(60));
            }
        };

        var old = trio.ReadAsync(1);
        await isWaiting.Task.WaitAsync(TimeSpan.FromSeconds(30));
        await trio.StoreAsync(1, "new");
        Assert.Equal(["recent", "new"], await trio.ReadAsync(1, from: 1));
        Assert.False(old.IsCompleted);

        disk.Set();
        Assert.Equal([Large, "recent", "new"], await old);
    }

    [Fact]
    public async Task A_new_follower_catches_up_from_segments_that_never_stay_in_the_page_cache()
    {
        await using var trio = await ReplicaTrio.StartAsync([1, 2], ("segment.bytes", "1000"));
        for (var i = 0; i < 5; i++)
        {
            await trio.StoreAsync(1, Large);
        }

        // Until the leader's next check of the lag, an empty follower has all that the previous check saw, and is not catching up.
        var written = trio.Clock.GetTimestamp();
        await Eventually.TrueAsync(() => trio.Clock.GetElapsedTime(written) >= TimeSpan.FromSeconds(2));
        var loads = 0;
        trio[1].Files.ReadingCold = () => Interlocked.Add(ref loads, IsInTurn() ? 0 : 1);

        await trio.ReassignAsync(1, from: -1, to: 3);

        await trio.AreSameAsync(Nodes);
        Assert.NotEqual(0, Volatile.Read(ref loads));
    }

    [Fact]
    public void Partitions_roll_at_different_sizes_in_the_last_quarter_below_segment_bytes()
    {
        const int Bytes = 16 << 20;
        var settings = LogSettings.Default with { SegmentBytes = Bytes };

        var sizes = Enumerable.Range(0, 16).Select(each => RollSpread.Apply(settings, new("t", each)).RollBytes).Order().ToArray();

        Assert.All(sizes, size => Assert.InRange(size, Bytes / 4 * 3, Bytes));
        Assert.All(sizes.Zip(sizes.Skip(1)), pair => Assert.True(pair.Second - pair.First > Bytes / 4 / 16 / 3));
        Assert.NotEqual(RollSpread.Apply(settings, new("t", 0)), RollSpread.Apply(settings, new("u", 0)));
    }

    private static bool IsInTurn() =>
        new StackTrace().GetFrames().Any(frame => frame.GetMethod()?.DeclaringType == typeof(PartitionActor));
}
