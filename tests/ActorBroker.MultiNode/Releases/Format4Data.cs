using System.Text;
using ActorBroker.Client;
using ActorBroker.Log;
using Akka.Actor;

namespace ActorBroker.MultiNode.Releases;

/// <summary>Verifies <c>format-4.zip</c>, a data folder in the on-disk format of release 1.1.0. It holds Raft control entries, passivated
/// replicas, a share group, a read-only topic that a cluster link copies, and a copied topic that was promoted to a writable one.</summary>
internal static class Format4Data
{
    public const string Name = "format-4.zip";
    private const string Workers = "workers";

    public static async Task VerifyAsync(Cluster cluster)
    {
        using var admin = cluster[1].Admin();
        Assert.Equal(["open", "open too"], (await WorkAsync(cluster, 2)).Order(StringComparer.Ordinal));
        Assert.Contains(await admin.DescribeGroupConfigsAsync(Workers), entry => entry.Value == "earliest");
        Assert.Contains("read-only", (await Assert.ThrowsAnyAsync<BrokerException>(() => AppendAsync(admin, "linked", 2, "x"))).Message);
        await AppendAsync(admin, "promoted", 1, "new");    // reuses the sequence number of the last copied record

        Assert.Equal(["1 copied"], await ReadAsync(admin, "linked"));
        Assert.Equal(["1 copied", "2 new"], await ReadAsync(admin, "promoted"));
    }

    /// <summary>Receives this many jobs, and accepts those whose value is "done".</summary>
    private static async Task<HashSet<string>> WorkAsync(Cluster cluster, int count)
    {
        using var timeout = new CancellationTokenSource(Cluster.TimeLimit);
        using var system = ActorSystem.Create(
            "application", $"""akka.loglevel = ERROR, actorbroker.client.contact-points = ["127.0.0.1:{cluster[1].KafkaPort}"]""");
        await using var queue = BrokerClient.Get(system)
            .CreateShareConsumer(new ShareConsumerOptions<string, string> { GroupId = Workers, Topics = ["jobs"] });
        Dictionary<Offset, string> jobs = [];
        while (jobs.Count < count && await queue.ReceiveAsync(timeout.Token) is { } job)
        {
            jobs[job.Record.Offset] = job.Value;
            if (job.Value == "done")
            {
                job.Accept();
            }
        }

        await queue.CommitAsync(timeout.Token);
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
}
