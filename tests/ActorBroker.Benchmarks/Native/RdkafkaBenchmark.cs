using System.Globalization;
using ActorBroker.Benchmarks.Cluster;
using ActorBroker.Client;
using ActorBroker.MultiNode.Support;

namespace ActorBroker.Benchmarks.Native;

/// <summary>librdkafka produces to one node process, or to three with three replicas. Each run creates and deletes its topic.</summary>
internal static class RdkafkaBenchmark
{
    private static readonly TimeSpan RunTimeout = TimeSpan.FromMinutes(20);

    private static readonly Load[] OneNode =
    [
        new("produce", 1_000_000, 1024, Partitions: 1, Acks: "1"),
        new("produce", 5_000_000, 100, Partitions: 1, Acks: "1"),
        new("produce-many", 5_000_000, 100, Partitions: 1, Acks: "1"),
    ];

    private static readonly Load[] ThreeNodes =
    [
        new("produce", 500_000, 1024, Partitions: 1, Acks: "all"),
        new("produce", 500_000, 1024, Partitions: 6, Acks: "all"),
        new("produce", 500_000, 1024, Partitions: 100, Acks: "all"),
        new("produce-many", 5_000_000, 100, Partitions: 1, Acks: "all"),
    ];

    /// <summary><c>librdkafka [--nodes 1|3] [--runs N]</c>. An extra warm-up run is not counted.</summary>
    /// <returns>1 if librdkafka is missing.</returns>
    public static async Task<int> RunAsync(string[] args)
    {
        var runs = Number(args, "--runs", 5);
        var three = Number(args, "--nodes", 1) == 3;
        if (await Rdkafka.CompileAsync() is not { } rdkafka)
        {
            return 1;
        }

        using var timeout = new CancellationTokenSource(RunTimeout);
        if (three)
        {
            using var trio = new NodeFleet(3, [], logs: null);
            await trio.StartAsync(timeout.Token);
            await MeasureAsync(rdkafka, [trio[1], trio[2], trio[3]], trio.KafkaPort(1), ThreeNodes, runs, timeout.Token);
            return 0;
        }

        var folder = Directory.CreateTempSubdirectory("actorbroker-rdkafka-");
        try
        {
            var port = FreePorts.Take();
            string[] arguments =
                ["--data", Path.Combine(folder.FullName, "data"), "--kafka-port", $"{port}", "--akka-port", "0", "--http-port", "-1"];
            using var node = new NodeProcess(arguments, Path.Combine(folder.FullName, "node.log"));
            await node.Ready.WaitAsync(timeout.Token);
            await MeasureAsync(rdkafka, [node], port, OneNode, runs, timeout.Token);
            await MeasureSinglesAsync(rdkafka, port, runs, timeout.Token);
            return 0;
        }
        finally
        {
            folder.Delete(recursive: true);
        }
    }

    private static int Number(string[] args, string name, int otherwise) =>
        Array.IndexOf(args, name) is >= 0 and var at ? int.Parse(args[at + 1], CultureInfo.InvariantCulture) : otherwise;

    private static async Task MeasureAsync(Rdkafka rdkafka, NodeProcess[] nodes, int port, Load[] loads, int runs, CancellationToken end)
    {
        var measured = loads.ToDictionary(load => load, _ => new List<(double Seconds, double Cpu)>());
        for (var run = 0; run <= runs; run++)
        {
            foreach (var load in loads)
            {
                var results = await RunOnceAsync(rdkafka, nodes, port, load, end);
                if (run > 0)
                {
                    measured[load].Add(results);
                }
            }
        }

        Console.WriteLine($"{runs} runs: median (least to most)");
        foreach (var (load, results) in measured)
        {
            Print(load, results);
        }

        Console.WriteLine($"  resident now: {string.Join(", ", nodes.Select(node => $"{node.ResidentBytes / 1_000_000} MB"))}");
    }

    private static async Task<(double Seconds, double Cpu)> RunOnceAsync(
        Rdkafka rdkafka, NodeProcess[] nodes, int port, Load load, CancellationToken end)
    {
        const string Topic = "load";
        using var admin = new BrokerAdmin($"127.0.0.1:{port}");
        await admin.CreateTopicAsync(new NewTopic(Topic, load.Partitions), ct: end);
        var before = nodes.Sum(node => node.Cpu.TotalSeconds);
        var seconds = await rdkafka.ProduceAsync(load, string.Create(CultureInfo.InvariantCulture, $"127.0.0.1:{port}"), Topic);
        var cpu = nodes.Sum(node => node.Cpu.TotalSeconds) - before;
        await admin.DeleteTopicAsync(Topic, ct: end);
        return (seconds, cpu);
    }

    private static async Task MeasureSinglesAsync(Rdkafka rdkafka, int port, int runs, CancellationToken end)
    {
        const string Topic = "singles";
        var broker = string.Create(CultureInfo.InvariantCulture, $"127.0.0.1:{port}");
        using var admin = new BrokerAdmin(broker);
        await admin.CreateTopicAsync(new NewTopic(Topic, 6), ct: end);
        var measured = new List<double[]>();
        for (var run = 0; run <= runs; run++)
        {
            measured.Add(await rdkafka.SingleAsync(broker, Topic, 6));
        }

        var counted = measured.Skip(1).OrderBy(times => times[1]).ToArray();
        Console.WriteLine(string.Create(
            CultureInfo.InvariantCulture,
            $"  10,000 single records a second, acknowledged after: p50 {counted[counted.Length / 2][0]:N2} ms, p99 "
                + $"{counted[counted.Length / 2][1]:N2} ({counted[0][1]:N2} to {counted[^1][1]:N2}) ms"));
    }

    private static void Print(Load load, List<(double Seconds, double Cpu)> results)
    {
        double[] records = [.. results.Select(result => load.Count / result.Seconds / 1e6).Order()];
        double[] megabytes = [.. records.Select(rate => rate * load.Bytes)];
        double[] cpu = [.. results.Select(result => result.Cpu / ((double)load.Count * load.Bytes / 1e9)).Order()];
        var median = records.Length / 2;
        Console.WriteLine(string.Create(
            CultureInfo.InvariantCulture,
            $"  {load.What,-12} {load.Bytes,5} B, partitions: {load.Partitions}  {records[median]:N2} ({records[0]:N2} to "
                + $"{records[^1]:N2}) M records/s  {megabytes[median]:N0} MB/s  all nodes: {cpu[median]:N2} s CPU per GB"));
    }
}
