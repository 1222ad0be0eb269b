using System.Diagnostics;
using ActorBroker.Benchmarks.Cluster;
using ActorBroker.Client;
using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.MultiNode.Support;

namespace ActorBroker.Benchmarks.Ingest;

/// <summary>The ingest port of one node: its rates, what a flood costs a Kafka producer, and the start without it.</summary>
internal static class IngestBenchmark
{
    private static readonly TimeSpan WarmUp = TimeSpan.FromSeconds(12), Turn = TimeSpan.FromSeconds(3);

    public static async Task<int> RunAsync(string[] arguments)
    {
        var folder = Directory.CreateTempSubdirectory("actorbroker-bench-");
        try
        {
            var path = folder.FullName;
            await (arguments is ["startup", var earlier] ? CompareStartsAsync(path, earlier) : MeasureAsync(path, arguments));
            return 0;
        }
        finally
        {
            folder.Delete(recursive: true);
        }
    }

    private static async Task MeasureAsync(string folder, string[] parts)
    {
        var (kafka, http, port) = (FreePorts.Take(), FreePorts.Take(), FreePorts.Take());
        await File.WriteAllTextAsync(Path.Combine(folder, "broker.hocon"), $$"""
            broker { data-dir = data, kafka.port = {{kafka}}, http.port = {{http}}, log { segment-bytes = 64m, retention-bytes = 256m } }
            broker.storage.retention-check-interval = 2s
            broker.ingest { port = {{port}}, connections-max = {{IngestFlood.Connections}} }
            broker.ingest.write-keys { limited.topic = clicks, unlimited { topic = clicks, bytes-per-second = 10g } }
            """);
        using var node = new NodeProcess(["--akka-port", "0"], Path.Combine(folder, "node.log"));
        await node.Ready.WaitAsync(TimeSpan.FromMinutes(1));
        using var admin = new BrokerAdmin($"127.0.0.1:{kafka}");
        await admin.CreateTopicAsync(new NewTopic("clicks", 3));
        await admin.CreateTopicAsync(new NewTopic("orders", 1));
        if (parts is [] or ["rates"])
        {
            const string Key = "?writeKey=unlimited";
            await RateAsync(node, port, "single events", $"/v1/track{Key}", IngestBodies.Event(), items: 1, connections: 64);
            await RateAsync(node, port, "batched events", $"/v1/batch{Key}", IngestBodies.Batch(), IngestBodies.BatchEvents, 8);
            await RateAsync(node, port, "spans", "/v1/traces", IngestBodies.Spans(), IngestBodies.ExportItems, connections: 4);
            await RateAsync(node, port, "log entries", "/v1/logs", IngestBodies.Logs(), IngestBodies.ExportItems, connections: 4);
        }

        if (parts is [] or ["flood"]) await FloodAsync(node, admin, port, http);
    }

    private static async Task RateAsync(NodeProcess node, int port, string name, string path, byte[] body, int items, int connections)
    {
        var request = RawHttp.Post(path, "application/x-protobuf", body);
        var open = await Task.WhenAll(Enumerable.Range(0, connections).Select(_ => RawHttp.ConnectAsync(port)));
        await LoadAsync(WarmUp);
        double[] rates = [await LoadAsync(Turn), await LoadAsync(Turn), await LoadAsync(Turn)];
        Array.Sort(rates);
        Array.ForEach(open, connection => connection.Dispose());
        Console.WriteLine(
            $"{name} of {body.Length / items} B: {rates[1]:N0} per CPU second ({rates[0]:N0} to {rates[2]:N0}), "
            + $"{node.ResidentBytes / 1_000_000} MB resident");

        async Task<double> LoadAsync(TimeSpan duration)
        {
            var (cpu, time, requests) = (node.Cpu, Stopwatch.StartNew(), 0L);
            await Task.WhenAll(open.Select(async connection =>
            {
                for (; time.Elapsed < duration; Interlocked.Increment(ref requests))
                {
                    if (await connection.SendAsync(request) is not 200 and var status) throw new IOException($"{name}: status {status}");
                }
            }));
            return requests * items / (node.Cpu - cpu).TotalSeconds;
        }
    }

    private static async Task FloodAsync(NodeProcess node, BrokerAdmin admin, int port, int httpPort)
    {
        using var health = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        var (partition, batch) = (new PartitionBatches(admin, new TopicPartition("orders", 0)), new BatchWriter());
        batch.Add(DateTimeOffset.UtcNow.ToUnixTimeMilliseconds(), new byte[10], new byte[1000]);
        ReadOnlyMemory<byte>[] batches = [batch.ToArray()];
        await ProbeAsync("warm-up");
        for (var round = 0; round < 3; round++)
        {
            await ProbeAsync("quiet");
            var (flood, _) = await Peer.StartAsync("ingest-flood");
            await flood.StandardInput.WriteLineAsync($"{port}");
            await flood.StandardOutput.ReadLineAsync();
            await ProbeAsync("flood begins");
            await ProbeAsync("flood");
            await flood.StandardInput.WriteLineAsync();
            Console.WriteLine(await flood.StandardOutput.ReadLineAsync());
            await Peer.StopAsync(flood);
            await Pause.ForAsync(Turn, CancellationToken.None);
        }

        async Task ProbeAsync(string phase)
        {
            var (produce, check, cpu, time) = (new Latencies(10_000), new Latencies(100), node.Cpu, Stopwatch.StartNew());
            using var interval = new PeriodicTimer(TimeSpan.FromMilliseconds(1));
            while (time.Elapsed < WarmUp && await interval.WaitForNextTickAsync())
            {
                await TimeAsync(produce, () => partition.AppendAsync(batches));
                if (produce.Count % 100 == 0) await TimeAsync(check, () => health.GetStringAsync($"http://127.0.0.1:{httpPort}/health"));
            }

            Console.WriteLine(
                $"{phase}: produce p50 {produce.Percentile(0.5) / 1000:0.00} ms, p99 {produce.Percentile(0.99) / 1000:0.00} ms; "
                + $"/health at most {check.Percentile(1) / 1000:0} ms; "
                + $"{(node.Cpu - cpu) / time.Elapsed:P0} of a core, {node.ResidentBytes / 1_000_000} MB");
        }
    }

    private static async Task TimeAsync(Latencies latencies, Func<Task> request)
    {
        var startedAt = Stopwatch.GetTimestamp();
        await request();
        latencies.Add(Stopwatch.GetElapsedTime(startedAt));
    }

    private static async Task CompareStartsAsync(string folder, string earlier)
    {
        List<(string? Program, double Seconds, long Megabytes)> starts = [];
        for (var start = 0; start < 24; start++)
        {
            var (program, time) = (start % 2 == 0 ? null : earlier, Stopwatch.StartNew());
            using var node = new NodeProcess(
                ["--data", $"data-{start}", "--kafka-port", "0", "--akka-port", "0", "--http-port", "0"],
                Path.Combine(folder, "node.log"), program);
            await node.Ready;
            starts.Add((program, time.Elapsed.TotalSeconds, node.ResidentBytes / 1_000_000));
        }

        foreach (var build in starts.GroupBy(start => start.Program ?? "this build"))
        {
            var (seconds, megabytes) = (build.Select(start => start.Seconds).Order(), build.Select(start => start.Megabytes).Order());
            Console.WriteLine($"{build.Key}: {seconds.ElementAt(6):0.00} s, {megabytes.ElementAt(6)} MB");
        }
    }
}
