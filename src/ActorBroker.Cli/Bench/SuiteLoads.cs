namespace ActorBroker.Cli.Bench;

/// <summary>The workloads of the benchmark suite, in order. At scale 1, each transfers at most about 1 GB. A larger one needs page cache
/// memory that has never been used, and the cost of its first use alone can halve the measured throughput.</summary>
internal static class SuiteLoads
{
    private const short AllAcks = SuiteRunner.AllAcks;
    private const int SmallBytes = 100;
    private const int RecordBytes = ByteSizes.KiB;
    private const int BatchBytes = 16 * ByteSizes.KiB;
    private const int LargeBatchBytes = 1_000_000;    // brokers accept a little over 1 MiB by default
    private static readonly (string, string)[] Throughput =
        [("megabytesPerSecond", "MB/s"), ("brokerCpuSecondsPerGigabyte", "CPU s per GB"), Peak];
    private static readonly (string, string)[] Latency = [("p50Ms", "p50 ms"), ("p99Ms", "p99 ms")];
    private static readonly (string, string)[] RequestRate = [("requestsPerSecond", "requests/s"), Cpu, ("p999Ms", "p99.9 ms"), Peak];

    public static readonly IReadOnlyList<SuiteLoad> All =
    [
        new("requests", "produce, 1 KB in a request, 100 in flight",
            [("requestsPerSecond", "requests/s"), Cpu, Peak],
            runner => runner.ProduceAsync(RecordBytes, batchBytes: 1, inFlight: 100, records: 1_000_000)),
        new("small-records", "produce, 100 B in batches of 1 MB",
            [("recordsPerSecond", "records/s"), .. Throughput],
            runner => runner.ProduceAsync(SmallBytes, LargeBatchBytes, inFlight: 5, records: 8_000_000)),
        new("large-batches", "produce, 1 KB in batches of 1 MB",
            Throughput,
            runner => runner.ProduceAsync(RecordBytes, LargeBatchBytes, inFlight: 5, records: 1_000_000)),
        new("batches-16k", "produce, batches of 16 KB, 32 in flight",
            Throughput,
            runner => runner.ProduceAsync(RecordBytes, BatchBytes, inFlight: 32, records: 1_000_000)),
        new("fetch", "fetch from the page cache",
            Throughput,
            runner => runner.FetchAsync()),
        new("one-in-flight", "produce, 1 KB, one in flight",
            Latency,
            runner => runner.ProduceAsync(RecordBytes, batchBytes: 1, inFlight: 1, records: 50_000)),
        new("end-to-end", "1,000 records/s, end to end",
            Latency,
            runner => runner.EndToEndAsync()),
        new("many-clients", "produce, 1 KB, 64 connections, one in flight each",
            RequestRate,
            runner => runner.ProduceFromManyAsync(connections: 64, batchBytes: 1, inFlight: 1, acks: 1, replicas: 1, records: 1_000_000)),
        new("many-clients-acks-all", "produce, acks=all, one replica, 64 connections",
            RequestRate,
            runner => runner.ProduceFromManyAsync(connections: 64, batchBytes: 1, inFlight: 1, AllAcks, replicas: 1, records: 1_000_000)),
        new("many-batches", "produce, batches of 16 KB, 16 connections",
            Throughput,
            runner => runner.ProduceFromManyAsync(connections: 16, BatchBytes, inFlight: 5, acks: 1, replicas: 1, records: 1_000_000)),
        new("replicated-clients", "produce, acks=all, 63 connections, one in flight each",
            RequestRate,
            runner => runner.ProduceFromManyAsync(connections: 63, batchBytes: 1, inFlight: 1, AllAcks, replicas: 3, records: 300_000)),
        new("replicated-acks-1", "produce, acks=1, three replicas, 63 connections",
            RequestRate,
            runner => runner.ProduceFromManyAsync(connections: 63, batchBytes: 1, inFlight: 1, acks: 1, replicas: 3, records: 300_000)),
        new("replicated-end-to-end", "10,000 records/s, acks=all, 16 partitions, end to end",
            [.. Latency, Cpu],
            runner => runner.ReplicatedEndToEndAsync(partitions: 16, rate: 10_000)),
        new("replicated-durable", "produce, acks=all, 63 connections, fsync before the ack",
            RequestRate,
            runner => runner.ProduceDurablyAsync(connections: 63, records: 300_000)),
        new("replicated-light", "1,000 records/s, acks=all, 16 partitions, end to end",
            [.. Latency, Cpu],
            runner => runner.ReplicatedEndToEndAsync(partitions: 16, rate: 1000)),
        new("idle-connections", "5,000 idle connections",
            [("opened", "opened"), ("opensPerSecond", "opens/s"), ("brokerGrewMegabytes", "MB more")],
            runner => runner.IdleAsync(connections: 5000)),
    ];

    private static (string, string) Cpu => ("brokerCpuSecondsPerMillionRequests", "CPU s per million");

    private static (string, string) Peak => ("brokerPeakResidentMegabytes", "resident MB");

    /// <summary>The named loads in the suite's order, or all if none is named.</summary>
    /// <exception cref="UsageException">A name is unknown.</exception>
    public static IReadOnlyList<SuiteLoad> Named(IReadOnlyCollection<string> names)
    {
        var unknown = names.FirstOrDefault(name => All.All(load => load.Name != name));
        if (unknown is not null)
        {
            throw new UsageException($"--loads '{unknown}' is not one of {string.Join(", ", All.Select(load => load.Name))}");
        }

        return names.Count == 0 ? All : [.. All.Where(load => names.Contains(load.Name))];
    }
}
