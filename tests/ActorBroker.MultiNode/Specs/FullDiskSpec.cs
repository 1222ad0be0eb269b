using System.Globalization;
using ActorBroker.Client;
using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.MultiNode.Support;
using ActorBroker.Tests.Support;
using Xunit.Abstractions;

namespace ActorBroker.MultiNode.Specs;

/// <summary>A node whose disk is full, while clients write and read all the time.</summary>
[Trait(Tier.Name, Tier.Integration)]
public sealed class FullDiskSpec(ITestOutputHelper output)
{
    [SkippableFact]
    public async Task Leadership_leaves_a_node_with_a_full_disk_until_it_has_space_again()
    {
        using var disk = SmallDisk.Mount(megabytes: 64);
        await Cluster.RunAsync(3, output, async cluster =>
        {
            cluster[1].DataFolder = Path.Combine(disk.Path, "data");
            cluster[1].Config = "broker.storage.free-percent-min = 0";    // so that its writes fail
            await cluster.StartAsync();
            await cluster.AwaitVotersAsync(1, 2, 3);
            await using var load = await ReplicatedLoad.StartAsync(cluster, output, replicas: 3);

            await load.RunFaultAsync("the disk of node 1 is full", () =>
            {
                disk.Fill();
                return load.AwaitInSyncAsync(2, except: 1);
            });
            Assert.Matches("orders-.: fenced, .*No space left on device.*recovers without a restart", cluster[1].Process.Tail());

            await load.RunFaultAsync("topics are created until node 1 has no room for metadata", () => CreateTopicsAsync(cluster));
            Assert.DoesNotContain(await ReplicatedLoad.PartitionsAsync(cluster[1]), partition => partition.Leader == new NodeId(1));
            await cluster.AwaitAllAsync(
                async node => node.Id != 1 || await node.TryCreateTopicAsync($"forwarded-{Guid.NewGuid():N}", replicas: 2) is null,
                "node 1 forwards commands without its controller");

            await load.RunFaultAsync("node 1 has room again", async () =>
            {
                disk.MakeRoom();
                await load.AwaitInSyncAsync(3);
            });
            await cluster.AwaitAllAsync(
                async node => node.Id != 1 || await node.TryCreateTopicAsync($"after-{Guid.NewGuid():N}", replicas: 3) is null,
                "node 1 creates a topic");
            await cluster.AwaitAllAsync(
                _ => Task.FromResult(Directory.EnumerateFiles(Path.Combine(disk.Path, "data", "metadata"), "*.log")
                    .Any(path => File.ReadAllBytes(path).AsSpan().IndexOf("after-"u8) >= 0)),
                "the controller of node 1 stores metadata again");
            await cluster.AwaitSameImagesAsync();
            await load.VerifyAsync();
        });
    }

    [SkippableFact]
    public async Task Replication_stops_before_a_small_disk_is_full_and_resumes_when_retention_has_freed_it()
    {
        const string Topic = "bulk", Settings = "broker.storage { free-percent-min = 20, retention-check-interval = 1s }";
        using var disk = SmallDisk.Mount(megabytes: 64);
        await Cluster.RunAsync(3, output, async cluster =>
        {
            (cluster[1].DataFolder, cluster[1].Config) = (Path.Combine(disk.Path, "data"), Settings);
            cluster[2].Config = cluster[3].Config = "broker.storage.retention-check-interval = 1s";
            await cluster.StartAsync();
            await cluster.AwaitVotersAsync(1, 2, 3);
            using var admin = cluster[2].Admin();
            await admin.CreateTopicAsync(new NewTopic(Topic, 1, 3, new Dictionary<string, string> { ["segment.bytes"] = "4000000" }));

            var batch = new BatchWriter();
            batch.Add(DateTimeOffset.UtcNow.ToUnixTimeMilliseconds(), NullableBytes.Null, new byte[500_000]);
            for (var i = 0; i < 160; i++)
            {
                await AwaitAsync("a record is acknowledged", async () =>
                {
                    var leader = (await DescribeAsync()).Leader;
                    await using var client = await cluster[Math.Max(leader.Value, 1)].ConnectAsync();
                    return (await client.ProduceBatchAsync(Topic, 0, batch.ToArray())).ErrorCode == 0;
                });
            }

            await AwaitAsync("node 1 leaves the ISR", async () => (await DescribeAsync()).InSync.Length == 2);
            Assert.InRange(new DriveInfo(disk.Path).AvailableFreeSpace, 2_000_000, 16_000_000);

            await admin.AlterConfigsAsync(Topic, new Dictionary<string, string> { ["retention.bytes"] = "8000000" });
            await AwaitAsync("node 1 is in sync again", async () => (await DescribeAsync()).InSync.Length == 3);
            Assert.DoesNotContain("No space left", cluster[1].Process.Tail(), StringComparison.Ordinal);

            Task AwaitAsync(string what, Func<Task<bool>> condition) =>
                cluster.AwaitAllAsync(async node => node.Id != 2 || await condition(), what);

            async Task<PartitionDescription> DescribeAsync() => (await admin.DescribeTopicsAsync([Topic]))[0].Partitions[0];
        });
    }

    [SkippableFact]
    public async Task No_replica_moves_to_a_full_disk_until_that_has_space_again()
    {
        const string Topic = "news";
        using var disk = SmallDisk.Mount(megabytes: 64);
        await Cluster.RunAsync(3, output, async cluster =>
        {
            (cluster[3].DataFolder, cluster[3].Config) = (Path.Combine(disk.Path, "data"), "broker.storage.free-percent-min = 20");
            await cluster.StartAsync();
            await cluster.AwaitVotersAsync(1, 2, 3);
            await using var load = await ReplicatedLoad.StartAsync(cluster, output, replicas: 3);
            disk.Fill(leaving: 10_000_000);
            await load.AwaitInSyncAsync(2, except: 3);

            await cluster[1].CreateTopicAsync(Topic, partitions: 6);
            using var admin = cluster[1].Admin();
            await admin.DrainNodeAsync(new NodeId(2));

            await cluster.AwaitImagesAsync(
                image => image.Topic(Topic) is { IsStable: true } topic && topic.Partitions.All(each => each.Replicas is [1]),
                "the topic is on node 1");
            disk.MakeRoom();
            await admin.DrainNodeAsync(new NodeId(2), isDraining: false);
            await cluster.AwaitImagesAsync(image => image.Topic(Topic)!.IsSpreadOver(3), "node 3 has its share");
            await load.VerifyAsync();
        }, "broker.cluster.balance-delay = 100ms");
    }

    private static async Task CreateTopicsAsync(Cluster cluster)
    {
        const int Enough = 100;
        for (var number = 1; number <= Enough && !HasNoMetadata(); number++)
        {
            await cluster[2].CreateTopicAsync(string.Create(CultureInfo.InvariantCulture, $"news-{number}"), replicas: 3);
        }

        Assert.True(HasNoMetadata());

        bool HasNoMetadata() =>
            cluster[1].Process.Tail()
                .Contains("The controller stopped, the node's metadata cannot be read or written", StringComparison.Ordinal);
    }
}
