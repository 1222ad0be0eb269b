using ActorBroker.Log;
using ActorBroker.Partitions;
using ActorBroker.Tests.Partitions.Tiering;
using ActorBroker.Tests.Support;
using Akka.Actor;
using static ActorBroker.Tests.Partitions.Tiering.TieredTrio;

namespace ActorBroker.Tests.Partitions;

/// <summary>Log maintenance continues without client requests, whatever happens to the partition while it is pending.</summary>
public sealed class IdleMaintenanceTests
{
    private static readonly string[] Passivating = ["broker.partition.idle-timeout=200ms"];
    private static readonly (string, string)[] Compacted = [("cleanup.policy", "compact"), ("delete.retention.ms", "0")];

    public static TheoryData<int, string> Interruptions => new()
    {
        { 1, "nothing" }, { 1, "restart" }, { 1, "crash" }, { 3, "nothing" }, { 3, "restart" }, { 3, "crash" }, { 3, "failover" },
    };

    /// <summary>No retention check is needed: the partition is active, and has its own timer.</summary>
    [Theory]
    [Trait(Tier.Name, Tier.Integration)]
    [InlineData("restart")]
    [InlineData("crash")]
    public async Task Compaction_that_waits_for_its_minimum_lag_survives(string interruption)
    {
        await using var trio = await ReplicaTrio.StartAsync(
            [1], Passivating, [.. Compacted, ("segment.bytes", "14"), ("min.compaction.lag.ms", "3000")]);
        await WriteAsync(trio, "a=secret", "a", "b=1");

        await InterruptAsync(trio, interruption);

        await Eventually.GetAsync(() => string.Join(' ', trio.RecordsOf(1)), records => records == "b=1");
    }

    [Theory]
    [Trait(Tier.Name, Tier.Integration)]
    [MemberData(nameof(Interruptions))]
    public async Task The_maximum_lag_erases_a_key_and_its_tombstone_from_the_active_segment(int replicas, string interruption)
    {
        await using var trio = await StartIdleAsync(replicas, [.. Compacted, ("max.compaction.lag.ms", "3600000")], "a=secret", "a", "b=1");
        var nodes = await InterruptAsync(trio, interruption);

        trio.Configure("max.compaction.lag.ms", "500");

        if (interruption == "failover")
        {
            await BecomesAsync(trio, "a= b=1", nodes);    // the former leader still has the value
            await trio.RestartAsync(1);
            nodes = [1, 2, 3];
        }

        await BecomesAsync(trio, "b=1", nodes);
        await PassivatedAsync(trio, nodes);
    }

    [Theory]
    [Trait(Tier.Name, Tier.Integration)]
    [MemberData(nameof(Interruptions))]
    public async Task Retention_that_is_lowered_during_passivation_reaches_every_replica(int replicas, string interruption)
    {
        await using var trio = await StartIdleAsync(replicas, [], "a=1");
        var nodes = await InterruptAsync(trio, interruption);

        trio.Configure("retention.ms", "1");

        await BecomesAsync(trio, "", nodes);
    }

    [Theory]
    [Trait(Tier.Name, Tier.Integration)]
    [InlineData(1, "restart")]
    [InlineData(3, "restart")]
    [InlineData(3, "failover")]
    public async Task Tiering_that_is_enabled_during_an_outage_uploads_the_log(int replicas, string interruption)
    {
        await using var trio = await StartIdleAsync(replicas, [("local.retention.ms", "1")], "a=uploaded");

        var nodes = await InterruptAsync(trio, interruption, () => trio.Configure("remote.storage.enable", "true"));

        await BecomesAsync(trio, "", nodes);
        Assert.True(trio.BucketHas("uploaded"));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public async Task Compaction_that_is_enabled_while_the_nodes_are_down_rolls_by_the_segment_age(int replicas)
    {
        await using var trio = await StartIdleAsync(replicas, [("segment.ms", "1000"), ("delete.retention.ms", "0")], "a=old", "a=new");

        var nodes = await InterruptAsync(trio, "restart", () => trio.Configure("cleanup.policy", "compact"));

        await BecomesAsync(trio, "a=new", nodes);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public async Task A_compacted_partition_with_nothing_due_stays_passivated_after_a_restart(int replicas)
    {
        await using var trio = await StartIdleAsync(replicas, Compacted, "a=old", "a=new");

        foreach (var node in await InterruptAsync(trio, "restart"))
        {
            trio[node].Partitions.Tell(new ApplyRetention(), ActorRefs.NoSender);
            await trio[node].AwaitIdleAsync();
            Assert.True(IsPassivated(trio, node));
        }
    }

    [Theory]
    [Trait(Tier.Name, Tier.Integration)]
    [MemberData(nameof(Interruptions))]
    public async Task A_delayed_record_is_released_once(int replicas, string interruption)
    {
        await using var trio = await ReplicaTrio.StartAsync([.. Enumerable.Range(1, replicas)], Passivating, []);
        Assert.IsType<Appended>(await trio.AppendAsync(1, Delayed(NowMs(trio), delayMs: 1500, "a=later")));

        var nodes = await InterruptAsync(trio, interruption);

        await Eventually.TrueAsync(() => nodes.All(node => trio.RecordsOf(node) is ["a=later"]));
    }

    /// <summary>A gap in the sequence is accepted only from a producer that the partition has forgotten.</summary>
    [Theory]
    [InlineData(1, "restart")]
    [InlineData(1, "crash")]
    [InlineData(3, "failover")]
    public async Task A_producer_expires(int replicas, string interruption)
    {
        int[] nodes = [.. Enumerable.Range(1, replicas)];
        await using var trio = await ReplicaTrio.StartAsync(nodes, [.. Passivating, "broker.log.producer-expiry=1s"], []);
        Assert.IsType<Appended>(await trio.AppendAsync(1, KafkaRequests.IdempotentBatch(7, 0, "first")));
        await PassivatedAsync(trio, nodes);

        var leader = await trio.LeaderAsync(above: 0, await InterruptAsync(trio, interruption));

        await Eventually.TrueAsync(async () => await trio.AppendAsync(leader, KafkaRequests.IdempotentBatch(7, 5, "gap")) is Appended);
    }

    /// <summary>A reader that got the value from a local log must still find the tombstone when that log is gone.</summary>
    [Theory]
    [InlineData(1, "nothing")]
    [InlineData(1, "restart")]
    [InlineData(3, "failover")]
    public async Task A_remote_tombstone_outlasts_the_local_value_by_its_retention(int replicas, string interruption)
    {
        await using var trio = await StartWithAsync(
            replicas, Passivating, "cleanup.policy=compact", "delete.retention.ms=0", "local.retention.bytes=-1");
        Assert.IsType<Appended>(await trio.AppendAsync(1, Keyed(NowMs(trio), "customer=secret", "customer", "other=kept")));
        await Eventually.TrueAsync(() => trio.BucketHas("kept") && !trio.BucketHas("secret"));
        await PassivatedAsync(trio, [.. Enumerable.Range(1, replicas)]);
        var nodes = await InterruptAsync(trio, interruption);
        var leader = await trio.LeaderAsync(above: 0, nodes);
        Assert.Equal(["secret", "", "kept"], await trio.ReadAsync(leader));

        trio.Configure("delete.retention.ms", "3600000");
        trio.Configure("local.retention.bytes", "0");
        await BecomesAsync(trio, "", nodes);
        Assert.Equal(["", "kept"], await trio.ReadAsync(leader, from: 1));

        trio.Configure("delete.retention.ms", "100");
        await CheckUntilAsync(trio, nodes, () => !trio.BucketHas("customer"));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public async Task A_remote_tombstone_also_goes_once_the_local_logs_are_compacted(int replicas)
    {
        await using var trio = await StartWithAsync(
            replicas, Passivating, "cleanup.policy=compact", "delete.retention.ms=0", "local.retention.bytes=-1", "segment.ms=1500");
        int[] nodes = [.. Enumerable.Range(1, replicas)];
        Assert.IsType<Appended>(await trio.AppendAsync(1, Keyed(NowMs(trio), "customer=secret", "customer", "other=kept")));

        await BecomesAsync(trio, "other=kept", nodes);
        await CheckUntilAsync(trio, nodes, () => trio.BucketHas("kept") && !trio.BucketHas("customer"));
    }

    private static long NowMs(ReplicaTrio trio) => trio.Clock.GetUtcNow().ToUnixTimeMilliseconds();

    private static byte[] Delayed(long nowMs, int delayMs, string record)
    {
        using var lease = BatchLease.CopyOf(Keyed(nowMs, record));
        var sent = BatchView.Of(lease);

        // HeldBatchWriter builds the control batch that stores delayed records.
        var held = new HeldBatchWriter(sent);
        using var records = new RecordReader(sent);
        Assert.True(records.MoveNext());
        held.Add(new Hold(Destination.Partition, nowMs + delayMs, 0, false), records.Current, new HeaderChange(_ => false));
        return held.ToArray(isFollowed: false, nowMs);
    }

    private static async Task WriteAsync(ReplicaTrio trio, params string[] records)
    {
        foreach (var record in records)
        {
            Assert.IsType<Appended>(await trio.AppendAsync(1, Keyed(NowMs(trio), record)));
        }
    }

    private static async Task<ReplicaTrio> StartIdleAsync(int replicas, (string, string)[] configs, params string[] records)
    {
        int[] nodes = [.. Enumerable.Range(1, replicas)];
        var trio = await ReplicaTrio.StartAsync(nodes, Passivating, configs);
        Assert.IsType<Appended>(await trio.AppendAsync(1, Keyed(NowMs(trio), records)));
        await Eventually.TrueAsync(() => nodes.All(node => trio.RecordsOf(node).Count == records.Length));
        await PassivatedAsync(trio, nodes);
        return trio;
    }

    /// <returns>The replicas that run afterwards.</returns>
    private static async Task<int[]> InterruptAsync(ReplicaTrio trio, string how, Action? whileDown = null)
    {
        int[] nodes = [.. trio.Partition.Replicas.Select(node => node.Value)];
        var stopped = how switch { "nothing" => [], "failover" => [1], _ => nodes };
        var epoch = new LeaderEpoch(trio.EpochOf(1));
        foreach (var node in stopped)
        {
            await (how == "restart" ? trio[node].CloseAsync() : Task.CompletedTask);
            await trio.KillAsync(node);
        }

        whileDown?.Invoke();
        foreach (var node in how == "failover" ? [] : stopped)
        {
            await trio.StartNodeAsync(node);
        }

        nodes = how == "failover" ? [2, 3] : nodes;
        trio.Publish(trio.Partition with { Epoch = epoch });
        await trio.LeaderAsync(above: 0, nodes);
        await Eventually.TrueAsync(() => nodes.All(node => trio[node].Directory.Find(ReplicaTrio.Name) is not null));
        return nodes;
    }

    private static bool IsPassivated(ReplicaTrio trio, int node) =>
        trio[node].Directory.Find(ReplicaTrio.Name)?.Actor is PartitionRef { IsPassivated: true };

    private static Task PassivatedAsync(ReplicaTrio trio, int[] nodes) =>
        Eventually.TrueAsync(() => nodes.All(node => IsPassivated(trio, node)));

    private static Task<string> BecomesAsync(ReplicaTrio trio, string records, int[] nodes) =>
        CheckUntilAsync(trio, nodes, () => nodes.All(node => string.Join(' ', trio.RecordsOf(node)) == records));

    /// <summary>Stands in for the nodes' periodic retention check.</summary>
    private static Task<string> CheckUntilAsync(ReplicaTrio trio, int[] nodes, Func<bool> isDone) => Eventually.GetAsync(
        () =>
        {
            Array.ForEach(nodes, node => trio[node].Partitions.Tell(new ApplyRetention(), ActorRefs.NoSender));
            return string.Join(" | ", nodes.Select(node => string.Join(' ', trio.RecordsOf(node))));
        },
        _ => isDone());
}
