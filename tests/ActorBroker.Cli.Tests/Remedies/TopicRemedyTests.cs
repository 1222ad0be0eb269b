using ActorBroker.Client;
using ActorBroker.Log;
using ActorBroker.Tests.Support;

namespace ActorBroker.Cli.Tests.Remedies;

/// <summary>Topics with too few replicas, or with settings that do not fit.</summary>
[Trait(Tier.Name, Tier.Integration)]
public sealed class TopicRemedyTests : RemedyFixture
{
    [Fact]
    [Trait("Remedy", "min-in-sync-unreachable")]
    [Trait("Remedy", "min-in-sync-all")]
    [Trait("Remedy", "too-few-in-sync")]
    public async Task A_lower_minimum_lets_producers_write_while_a_node_is_down()
    {
        await StartAsync(nodes: 3, "--config min.insync.replicas=4");
        await User.FollowAsync("min-in-sync-unreachable", "orders", "topics alter orders --config min.insync.replicas=2");
        await User.ExpectQuietAsync();
        await Cluster.SucceedAsync("topics alter orders --config min.insync.replicas=3");
        await User.FollowAsync("min-in-sync-all", "orders", "topics alter orders --config min.insync.replicas=2");
        await User.ExpectQuietAsync();
        await Cluster.SucceedAsync("topics alter orders --config min.insync.replicas=3");
        await Cluster.StopAsync(3);

        await User.FollowAsync("too-few-in-sync", "orders", "topics alter orders --config min.insync.replicas=2");
        await Cluster.WriteAsync("d");
        await Cluster.StartAsync(3);

        await ExpectRecoveredAsync($"{Orders}3=d ");
    }

    [Fact]
    [Trait("Remedy", "offline")]
    [Trait("Remedy", "few-replicas")]
    public async Task A_single_replica_returns_with_its_node_and_is_then_replicated()
    {
        await StartAsync(nodes: 3, "--replication-factor 1");
        await PlaceOrdersAsync(3);
        await Cluster.StopAsync(3);

        var offline = await User.ExpectAsync("offline", "orders", "topics describe orders");
        Assert.StartsWith("start node 3", offline.Remedy, StringComparison.Ordinal);
        await offline.RunAsync();
        await Cluster.StartAsync(3);
        await User.FollowAsync("few-replicas", "orders", "topics alter orders --replication-factor 3");

        Assert.Equal(3, (await PartitionAsync()).Replicas.Length);
        await ExpectRecoveredAsync();
    }

    [Fact]
    [Trait("Remedy", "records-lost")]
    public async Task A_partition_whose_only_disk_was_replaced_continues_empty()
    {
        await StartAsync(nodes: 3, "--replication-factor 1");
        await PlaceOrdersAsync(3);
        await Cluster.CommitAsync("billing", 1);
        await Cluster.ReplaceDiskAsync(3);

        await User.FollowAsync("records-lost", "orders", "topics elect orders --accept-loss");
        await Cluster.WriteAsync("d");
        await Eventually.TrueAsync(
            async () => (await Cluster.RunAsync("doctor")).Output.Contains("skip new records: billing.", StringComparison.Ordinal));
        await Cluster.SucceedAsync("groups reset-offsets billing --before-loss --execute");
        await User.FollowAsync("possible-loss", "orders", "alarms accept");
        Assert.Equal(["d"], (await Cluster.SucceedAsync("consume orders --group billing")).Lines);
        await User.FollowAsync("few-replicas", "orders", "topics alter orders");

        await ExpectRecoveredAsync("0=d ");
    }

    [Fact]
    [Trait("Remedy", "misplaced-keys")]
    public async Task A_key_index_that_is_turned_off_and_on_finds_the_right_partitioner()
    {
        await StartAsync();
        await Cluster.SucceedAsync("topics create carts --partitions 4");
        var batch = new BatchWriter();
        batch.Add(TimeProvider.System.GetUtcNow().ToUnixTimeMilliseconds(), "alice"u8, "tea"u8);
        await new PartitionBatches(Cluster.Admin, new("carts", KeyPartitioner.PartitionOf("crc32", "alice"u8, 4)))
            .AppendAsync([batch.ToArray()]);

        // The tool would refuse the wrong partitioner, but other admin clients do not.
        await Cluster.Admin.AlterConfigsAsync(
            "carts", new Dictionary<string, string> { ["key.index"] = "true", ["key.partitioner"] = "murmur2" });

        var finding = await User.ExpectAsync("misplaced-keys", "carts", "topics alter carts --config key.index=false");
        await finding.RunAsync();
        await finding.RunQuotedAsync();

        await Eventually.GetAsync(() => Cluster.RunAsync("get carts alice"), run => run.Lines is ["tea"]);
        await ExpectRecoveredAsync();
    }
}
