using System.IO.Compression;
using ActorBroker.Client;
using ActorBroker.Messages;
using ActorBroker.MultiNode.Support;
using Xunit.Abstractions;

namespace ActorBroker.MultiNode.Releases;

/// <summary>Data folders of earlier versions. <c>before-replicas.zip</c> is from the last version without replication: one folder for each
/// of three gracefully stopped nodes. It has 60 records in topic orders, 20 in topic payments (read by group billing), a partition that was
/// reassigned three times, and a deleted topic.</summary>
[Trait(Tier.Name, Tier.Integration)]
public sealed class OldDataSpec(ITestOutputHelper output)
{
    /// <summary>The fixture's committed offsets are older than the default retention.</summary>
    private const string KeepsOldOffsets = "broker.groups.offsets-retention = 3650d";

    [Fact]
    public Task A_cluster_from_before_replication_starts_and_gains_replicas() => Cluster.RunAsync(3, output, async cluster =>
    {
        Unpack("before-replicas.zip", cluster);
        await cluster.StartAsync();
        await cluster.AwaitImagesAsync(image => image.IsComplete(3), "three nodes");
        await VerifyAsync(cluster);

        using (var admin = cluster[1].Admin())
        {
            await admin.ReplicatePartitionsAsync([.. PartitionsOf("orders", 3), .. PartitionsOf("payments", 2)], 3);
        }

        await cluster.AwaitImagesAsync(image => ReplicatedLoad.IsReplicated(image, 3), "all partitions have three replicas");
        await VerifyAsync(cluster);
        await cluster.Kill9Async(1);
        Assert.Equal(60, (await ReadAsync(cluster, "orders", 3)).Count);
    }, KeepsOldOffsets);

    /// <summary>In the fixture, topic orders got two records, grew from one replica to three, and got a third record. Its membership
    /// changes are stored only in the replicas' Raft hard states. If the upgrade lost them, the two added replicas could not elect a
    /// leader.</summary>
    [Fact]
    public Task A_format_4_cluster_keeps_its_members_and_offsets() => Cluster.RunAsync(3, output, async cluster =>
    {
        Unpack(Format4Data.Name, cluster);
        await cluster.StartAsync();
        await cluster.AwaitImagesAsync(image => image.IsComplete(3), "three nodes");
        await cluster.AwaitVotersAsync(1, 2, 3);
        Assert.Empty(await ReadAsync(cluster, "idle", 1));
        await Format4Data.VerifyAsync(cluster);

        await cluster.Kill9Async(1);    // the first replica

        await using var reader = new PartitionReadLoad(cluster, "orders", 0);
        await reader.ReadToEndAsync();
        Assert.Equal([(0, "a"), (1, "b"), (2, "c")], reader.Records);
    });

    private static void Unpack(string name, Cluster cluster)
    {
        using var zip = new ZipArchive(typeof(OldDataSpec).Assembly.GetManifestResourceStream(name)!);
        foreach (var entry in zip.Entries)
        {
            var parts = entry.FullName.Split('/', 2);    // node-1/partitions/orders-0/…
            var path = Path.Combine(cluster[int.Parse(parts[0]["node-".Length..])].DataFolder, parts[1]);
            Directory.CreateDirectory(Path.GetDirectoryName(path)!);
            entry.ExtractToFile(path);
        }
    }

    private static async Task VerifyAsync(Cluster cluster)
    {
        Assert.Equal(Enumerable.Range(1, 60).Select(number => $"order {number}").Order(), (await ReadAsync(cluster, "orders", 3)).Order());
        Assert.Equal(20, (await ReadAsync(cluster, "payments", 2)).Count);
        using var admin = cluster[1].Admin();
        Assert.Equal(
            [8, 12],
            (await admin.GroupOffsetsAsync("billing")).OrderBy(each => each.Key.Partition).Select(each => each.Value.Offset.Value));
    }

    private static async Task<List<string>> ReadAsync(Cluster cluster, string topic, int partitions)
    {
        List<string> values = [];
        for (var partition = 0; partition < partitions; partition++)
        {
            await using var reader = new PartitionReadLoad(cluster, topic, partition);
            await reader.ReadToEndAsync();
            Assert.Equal(reader.Records.Select(record => record.Offset).Order(), reader.Records.Select(record => record.Offset));
            values.AddRange(reader.Records.Select(record => record.Value));
        }

        return values;
    }

    private static IEnumerable<TopicPartition> PartitionsOf(string topic, int count) =>
        Enumerable.Range(0, count).Select(partition => new TopicPartition(topic, partition));
}
