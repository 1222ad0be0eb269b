using System.Diagnostics;
using ActorBroker.Benchmarks.Cluster;
using ActorBroker.Client;
using ActorBroker.Log;
using ActorBroker.Messages;

namespace ActorBroker.Benchmarks.Tiering;

/// <summary>A topic of one partition, with a connection of its own. Records are 1,000 random bytes, in batches of 1 MB.</summary>
internal sealed class TieredTopic(string bootstrap, string name) : IDisposable
{
    private const int RecordBytes = 1000, RecordsPerMegabyte = 1000;
    private static readonly TimeSpan WaitTimeout = TimeSpan.FromMinutes(10);

    public BrokerAdmin Admin { get; } = new(bootstrap);

    public TopicPartition Partition => new(name, 0);

    public static async Task UntilAsync(Func<Task<bool>> isDone)
    {
        using var limit = new CancellationTokenSource(WaitTimeout);
        while (!await isDone())
        {
            await Pause.ForAsync(TimeSpan.FromMilliseconds(50), limit.Token);
        }
    }

    public Task CreateAsync(bool isTiered, long localBytes = -2, int segmentMiB = 128, int replicas = 1) =>
        Admin.CreateTopicAsync(new NewTopic(name, 1, replicas, new Dictionary<string, string>
        {
            ["remote.storage.enable"] = isTiered ? "true" : "false",
            ["remote.log.upload.interval.ms"] = "1000",
            ["local.retention.bytes"] = $"{localBytes}",
            ["segment.bytes"] = $"{segmentMiB << 20}",
        }));

    /// <returns>MB/s.</returns>
    public async Task<double> ProduceAsync(int megabytes)
    {
        var batches = Enumerable.Repeat(Batch(RecordsPerMegabyte), PartitionBatches.BatchesMax).ToArray();
        var (log, clock) = (new PartitionBatches(Admin, Partition), Stopwatch.StartNew());
        for (var left = megabytes; left > 0; left -= batches.Length)
        {
            await log.AppendAsync(batches[..Math.Min(left, batches.Length)], WaitTimeout);
        }

        return megabytes / clock.Elapsed.TotalSeconds;
    }

    /// <param name="rateMax">In MB/s; 0 for no limit.</param>
    /// <returns>MB/s.</returns>
    public async Task<double> ReplayAsync(int megabytes, int rateMax)
    {
        var (log, clock) = (new PartitionBatches(Admin, Partition), Stopwatch.StartNew());
        for (var next = Offset.Zero; next.Value < (long)megabytes * RecordsPerMegabyte;)
        {
            next = (await log.ReadAsync(next, 1 << 20)).Next;
            var early = TimeSpan.FromSeconds(rateMax > 0 ? (double)next.Value / RecordsPerMegabyte / rateMax : 0) - clock.Elapsed;
            if (early >= TimeSpan.FromMilliseconds(1))
            {
                await Pause.ForAsync(early, default);
            }
        }

        return megabytes / clock.Elapsed.TotalSeconds;
    }

    /// <returns>The p99 in milliseconds of producing one record and fetching it.</returns>
    public async Task<double> TailAsync(Task during)
    {
        var (log, record, times) = (new PartitionBatches(Admin, Partition), Batch(1), new Latencies(10_000));
        using var ticker = new PeriodicTimer(TimeSpan.FromMilliseconds(2));
        for (var next = await EndAsync(); !during.IsCompleted; await ticker.WaitForNextTickAsync())
        {
            var startedAt = Stopwatch.GetTimestamp();
            await log.AppendAsync([record]);
            next = (await log.ReadAsync(next, 1 << 20)).Next;
            times.Add(Stopwatch.GetElapsedTime(startedAt));
        }

        return times.Percentile(0.99) / 1000;
    }

    public async Task<Offset> EndAsync() => (await Admin.OffsetsAsync([Partition], OffsetSpec.Latest))[Partition].Offset;

    public async Task<PartitionDescription> DescribeAsync() => (await Admin.FindTopicAsync(name))!.Partitions[0];

    /// <param name="node">Null for the leader.</param>
    public async Task<ReplicaMetrics> ReplicaAsync(NodeId? node = null) =>
        (await Admin.DescribeMetricsAsync(node ?? (await DescribeAsync()).Leader))!.Topics.Single(topic => topic.Name == name).Replicas[0];

    public Task UploadedAsync(int megabytes, long localBytesMax = long.MaxValue) => UntilAsync(async () =>
        await ReplicaAsync() is var leader && leader.RemoteBytes >= megabytes * 1_000_000L && leader.Bytes <= localBytesMax);

    public void Dispose() => Admin.Dispose();

    private static ReadOnlyMemory<byte> Batch(int records)
    {
        var (writer, value, random) = (new BatchWriter(), new byte[RecordBytes], new Random(1));
        for (var i = 0; i < records; i++)
        {
            random.NextBytes(value);
            writer.Add(DateTimeOffset.UtcNow.ToUnixTimeMilliseconds(), null, value);
        }

        return writer.ToArray();
    }
}
