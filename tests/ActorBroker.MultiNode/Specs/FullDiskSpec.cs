using System.Globalization;
using ActorBroker.Messages;
using ActorBroker.MultiNode.Support;
using Xunit.Abstractions;

namespace ActorBroker.MultiNode.Specs;

/// <summary>A node whose disk is full, while clients write and read all the time.</summary>
[Trait(Tier.Name, Tier.Integration)]
public sealed class FullDiskSpec(ITestOutputHelper output)
{
    [SkippableFact]
    public async Task Others_lead_what_a_node_with_a_full_disk_led_until_it_has_room_again()
    {
        using var disk = SmallDisk.Mount(megabytes: 64);
        await Cluster.RunAsync(3, output, async cluster =>
        {
            cluster[1].DataFolder = Path.Combine(disk.Path, "data");
            cluster[1].Config = "broker.storage.free-percent-min = 0";    // so that its writes fail
            await cluster.StartAsync();
            await cluster.AwaitVotersAsync(1, 2, 3);
            await using var load = await ReplicatedLoad.StartAsync(cluster, output, replicas: 3);

            await load.GoThroughAsync("the disk of node 1 is full", () =>
            {
                disk.Fill();
                return load.AwaitInSyncAsync(2, except: 1);
            });
            Assert.Matches("orders-.: fenced, .*No space left on device.*recovers without a restart", cluster[1].Process.Tail());

            await load.GoThroughAsync("topics are created until node 1 has no room for metadata", () => CreateTopicsAsync(cluster));
            Assert.DoesNotContain(await ReplicatedLoad.PartitionsAsync(cluster[1]), partition => partition.Leader == new NodeId(1));

            await load.GoThroughAsync("node 1 is started again with room", async () =>
            {
                disk.MakeRoom();
                await cluster.RestartAsync(1);
                await load.AwaitInSyncAsync(3);
            });
            await cluster.AwaitSameImagesAsync();
            await load.VerifyAsync();
        });
    }

    private static async Task CreateTopicsAsync(Cluster cluster)
    {
        const int Enough = 100;
        for (var number = 1; number <= Enough && !HasNoMetadata(); number++)
        {
            await cluster[2].CreateTopicAsync(string.Create(CultureInfo.InvariantCulture, $"news-{number}"), replicas: 3);
        }

        Assert.True(HasNoMetadata());

        bool HasNoMetadata() => cluster[1].Process.Tail().Contains("The controller stopped, the node's metadata cannot be read or written", StringComparison.Ordinal);
    }
}
