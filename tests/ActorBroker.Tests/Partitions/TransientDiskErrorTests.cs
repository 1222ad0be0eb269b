using ActorBroker.Log;
using ActorBroker.Partitions;
using ActorBroker.Replication;
using ActorBroker.Storage;
using ActorBroker.Tests.Support;

namespace ActorBroker.Tests.Partitions;

/// <summary>A replica recovers from an I/O error without a restart of its node.</summary>
public sealed class TransientDiskErrorTests
{
    private static readonly Fetch FromStart = new(default, Offset.Zero, 1 << 20, 0, LeaderEpoch.None);

    public static TheoryData<string, int> Failures => new()
    {
        { "write", 1 }, { "flush", 1 }, { "read", 1 }, { "open", 1 }, { "journal", 1 }, { "write", 3 }, { "flush", 3 }, { "journal", 3 },
    };

    [Theory]
    [Trait(Tier.Name, Tier.Integration)]
    [MemberData(nameof(Failures))]
    public async Task A_replica_stays_offline_while_the_error_lasts_and_then_recovers(string operation, int replicas)
    {
        int[] nodes = [.. Enumerable.Range(1, replicas)];
        await using var trio = await ReplicaTrio.StartAsync(nodes, ["broker.partition.prepared-max=0"], []);
        if (operation is not ("open" or "journal"))
        {
            await trio.StoreAsync(1, "a");
        }

        Break(trio[1].Files, operation, isBroken: true);
        var reply = operation == "read" ? await trio.AskAsync(1, FromStart) : await trio.AppendAsync(1, KafkaRequests.Batch("unsure"));

        await trio[1].NextAsync<PartitionFenced>();
        await PassAsync(trio, seconds: 4);
        Assert.NotNull(trio[1].Directory.Find(ReplicaTrio.Name)!.Fenced);
        Assert.True(replicas > 1 || reply is AppendRefused { Error: AppendError.DiskFailed } or FetchRefused);

        Break(trio[1].Files, operation, isBroken: false);

        await Eventually.TrueAsync(() => trio[1].Directory.Find(ReplicaTrio.Name)!.Fenced is null);
        var leader = await trio.LeaderAsync(above: 0, nodes);
        await trio.StoreAsync(leader, "b");
        Assert.Equal(operation is "open" or "journal" ? ["b"] : ["a", "b"], (await trio.ReadAsync(leader)).Except(["unsure"]));
        await trio.AreSameAsync(nodes);
    }

    [Fact]
    public async Task A_single_replica_that_cannot_write_serves_reads_between_its_retries()
    {
        await using var trio = await ReplicaTrio.StartAsync([1]);
        await trio.StoreAsync(1, "a");
        trio[1].Files.Broken = "t-0";
        Assert.IsType<AppendRefused>(await trio.AppendAsync(1, KafkaRequests.Batch("b")));

        await PassAsync(trio, seconds: 4);

        Assert.Equal(["a"], await trio.ReadAsync(1));
    }

    /// <summary>The replica cannot even create the <c>flush.failed</c> marker file at first. Its first attempt to reopen the log then fails
    /// partway, at the recovery point file. It must still remember that the flush failed.</summary>
    [Fact]
    [Trait(Tier.Name, Tier.Integration)]
    public async Task After_a_failed_flush_a_replica_recovers_as_after_a_power_failure()
    {
        await using var trio = await ReplicaTrio.StartAsync(("flush.policy", "interval"), ("flush.ms", "100"));
        await trio.StoreAsync(1, "a");
        (trio[2].Files.Unflushable, trio[2].Files.Unopenable) = ("t-0", "flush.failed");
        await trio.StoreAsync(1, "b");
        await trio[2].NextAsync<PartitionFenced>();
        await Task.WhenAll(trio.KillAsync(1), trio.KillAsync(3));

        (trio[2].Files.Broken, trio[2].Files.Unflushable) = ("recovery-point", null);
        await trio[2].NextAsync<PartitionFenced>(failure => failure.Reason.Contains("recovery-point", StringComparison.Ordinal));
        trio[2].Files.Broken = null;
        await Eventually.TrueAsync(() => trio[2].Directory.Find(ReplicaTrio.Name)!.Fenced is null);

        // Node 2 may have lost records that it acknowledged, so its vote does not count as usual: an election needs all three nodes.
        await trio.RestartAsync(3);
        await PassAsync(trio, seconds: 6);
        Assert.All((int[])[2, 3], node => Assert.Null(trio[node].Directory.FindLeader(ReplicaTrio.Name)));
        await trio.RestartAsync(1);
        Assert.Equal(["a", "b"], await trio.ReadAsync(await trio.LeaderAsync(above: 1, 1, 2, 3)));
    }

    [Fact]
    public void The_delay_doubles_up_to_thirty_seconds_and_repeated_corruption_gets_the_longest_at_once()
    {
        var storage = new NodeStorage(new FailingFiles(), "data", TimeProvider.System);
        var (retry, afterCorruption) = (new ReopenBackoff(storage), new ReopenBackoff(storage));

        var delays = Enumerable.Range(0, 7).Select(_ =>
        {
            retry.OnFailure(new LogIOException("Input/output error", "file"));
            Assert.True(retry.TryBegin());
            return retry.Seconds;
        }).ToArray();
        afterCorruption.OnFailure(new LogCorruptException("file", 0, "wrong checksum"));
        Assert.Equal(1, afterCorruption.Seconds);
        Assert.True(afterCorruption.TryBegin());
        afterCorruption.OnFailure(new LogCorruptException("file", 0, "wrong checksum"));

        Assert.Equal([1, 2, 4, 8, 16, 30, 30], delays);
        Assert.Equal(30, afterCorruption.Seconds);
    }

    private static void Break(FailingFiles files, string operation, bool isBroken)
    {
        var part = !isBroken ? null : operation == "journal" ? HardStates.FileName : $"t-0{Path.DirectorySeparatorChar}";
        files.Broken = operation == "write" ? part : null;
        files.Unflushable = operation is "flush" or "journal" ? part : null;
        files.Unreadable = operation == "read" ? part : null;
        files.Unopenable = operation == "open" ? part : null;
    }

    private static async Task PassAsync(ReplicaTrio trio, int seconds)
    {
        var startedAt = trio.Clock.GetTimestamp();
        await Eventually.TrueAsync(() => trio.Clock.GetElapsedTime(startedAt) > TimeSpan.FromSeconds(seconds));
    }
}
