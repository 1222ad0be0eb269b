using System.IO.Compression;
using System.Runtime.CompilerServices;
using System.Text;
using ActorBroker.Client;
using ActorBroker.Client.Links;
using ActorBroker.Log;
using ActorBroker.Messages;
using Akka.Actor;

namespace ActorBroker.MultiNode.Specs;

/// <summary>Writes and verifies <c>format-4.zip</c>: control entries, passivated replicas, a linked and a promoted topic, and a share
/// group. Until the format is released, <c>ACTORBROKER_REGENERATE=format-4</c> makes its test write it again.</summary>
internal static class Format4Data
{
    public const string Name = "format-4.zip";
    private const string Workers = "workers";
    private static readonly Dictionary<string, string> Kept = new() { ["retention.ms"] = "-1" };

    public static async Task WriteAsync(Cluster cluster)
    {
        cluster.Nodes.ToList().ForEach(node => node.Config = "broker.partition.idle-timeout = 3s");
        await cluster.StartAsync();
        await cluster.AwaitVotersAsync(1, 2, 3);
        using var admin = cluster[1].Admin();
        await admin.CreateTopicAsync(new NewTopic("orders", 1, 1, Kept));
        Assert.Equal(1, (await admin.FindTopicAsync("orders"))!.Partitions[0].Replicas[0].Value);
        await AppendAsync(admin, "orders", 0, "a", "b");
        await admin.ReplicatePartitionsAsync([new TopicPartition("orders", 0)], 3);
        await cluster.AwaitImagesAsync(
            image => image.Topics.Single().Partitions.Single() is { IsMoving: false, Replicas: [_, _, _] }, "three replicas");
        await AppendAsync(admin, "orders", 2, "c");
        await admin.CreateTopicAsync(new NewTopic("idle", 1, 3));
        await admin.CreateTopicAsync(new NewTopic("jobs", 1, 3, Kept));
        await AppendAsync(admin, "jobs", 0, "done", "open", "done", "open too");
        await admin.AlterGroupConfigsAsync(Workers, new Dictionary<string, string> { ["share.auto.offset.reset"] = "earliest" });
        await WorkAsync(cluster, 4);
        await LinkAsync(admin);
        await cluster.AwaitAllAsync(
            node => Task.FromResult(Path.Exists(Path.Combine(node.DataFolder, "partitions", "orders-0", "clean-close.checkpoint"))),
            "orders is passivated");
        await Task.WhenAll(cluster.Nodes.Select(node => cluster.StopAsync(node.Id)));
        Pack(cluster);
    }

    public static async Task VerifyAsync(Cluster cluster)
    {
        using var admin = cluster[1].Admin();
        Assert.Equal(["open", "open too"], (await WorkAsync(cluster, 2)).Order(StringComparer.Ordinal));
        Assert.Contains(await admin.DescribeGroupConfigsAsync(Workers), entry => entry.Value == "earliest");
        Assert.Contains("read-only", (await Assert.ThrowsAnyAsync<BrokerException>(() => AppendAsync(admin, "linked", 2, "x"))).Message);
        await AppendAsync(admin, "promoted", 1, "new");    // the sequence number of the source's last record

        Assert.Equal(["1 copied"], await ReadAsync(admin, "linked"));
        Assert.Equal(["1 copied", "2 new"], await ReadAsync(admin, "promoted"));
    }

    private static async Task LinkAsync(BrokerAdmin target)
    {
        await using var node = await BrokerNode.StartAsync();
        using var source = new BrokerAdmin(node.Bootstrap);
        foreach (var topic in new[] { "linked", "promoted" })
        {
            await source.CreateTopicAsync(new NewTopic(topic, 1, 1, Kept));
            await AppendAsync(source, topic, 0, "deleted", "copied");
            await source.DeleteRecordsAsync(new(topic, 0), new Offset(1));
        }

        await new ClusterLink(source, target, new LinkOptions("link")).RunAsync(new Dictionary<string, string>())
            .FirstAsync(status => status.Values.Count(state => state.StartsWith("Following", StringComparison.Ordinal)) == 2);
        var promotion = $"{(await target.FindTopicAsync("promoted"))!.Id:N}/{(await source.FindTopicAsync("promoted"))!.Id:N}/1/2";
        await target.AlterConfigsAsync("promoted", new Dictionary<string, string> { ["link.promotion"] = promotion }, ["link.source"]);
    }

    /// <summary>Receives so many jobs, and accepts those that are done.</summary>
    private static async Task<HashSet<string>> WorkAsync(Cluster cluster, int count)
    {
        using var patience = new CancellationTokenSource(Cluster.Patience);
        using var system = ActorSystem.Create(
            "application", $"""akka.loglevel = ERROR, actorbroker.client.contact-points = ["127.0.0.1:{cluster[1].KafkaPort}"]""");
        await using var queue = BrokerClient.Get(system)
            .CreateShareConsumer(new ShareConsumerOptions<string, string> { GroupId = Workers, Topics = ["jobs"] });
        Dictionary<Offset, string> jobs = [];
        while (jobs.Count < count && await queue.ReceiveAsync(patience.Token) is { } job)
        {
            jobs[job.Record.Offset] = job.Value;
            if (job.Value == "done")
            {
                job.Accept();
            }
        }

        await queue.CommitAsync(patience.Token);
        return [.. jobs.Values];
    }

    private static Task AppendAsync(BrokerAdmin admin, string topic, int sequence, params string[] values) =>
        new PartitionBatches(admin, new(topic, 0)).AppendAsync([.. values.Select((value, index) =>
        {
            var batch = new BatchWriter { ProducerId = 7, ProducerEpoch = 0, BaseSequence = sequence + index };
            batch.Add(1_700_000_000_000, default, Encoding.UTF8.GetBytes(value));
            return (ReadOnlyMemory<byte>)batch.ToArray();
        })]);

    private static async Task<List<string>> ReadAsync(BrokerAdmin admin, string topic)
    {
        List<string> values = [];
        var log = new PartitionBatches(admin, new(topic, 0));
        for (var next = new Offset(1); await log.ReadAsync(next, 10_000) is var slice && slice.Next > next; next = slice.Next)
        {
            foreach (var batch in new BatchSequence(slice.Pieces.SelectMany(piece => piece.ToArray()).ToArray(), int.MaxValue))
            {
                using var records = new RecordReader(batch);
                Assert.True(records.MoveNext());
                values.Add($"{records.Current.Offset} {Encoding.UTF8.GetString(records.Current.Value.Span)}");
            }
        }

        return values;
    }

    private static void Pack(Cluster cluster, [CallerFilePath] string thisFile = "")
    {
        var path = Path.Combine(Path.GetDirectoryName(thisFile)!, "..", "Data", Name);
        using var zip = new ZipArchive(new FileStream(path, FileMode.Create), ZipArchiveMode.Create);
        foreach (var node in cluster.Nodes)
        {
            File.Delete(Path.Combine(node.DataFolder, "cluster.peers"));    // other tests will use those ports
            foreach (var file in Directory.GetFiles(node.DataFolder, "*", SearchOption.AllDirectories))
            {
                zip.CreateEntryFromFile(file, $"node-{node.Id}/{Path.GetRelativePath(node.DataFolder, file).Replace('\\', '/')}");
            }
        }
    }
}
