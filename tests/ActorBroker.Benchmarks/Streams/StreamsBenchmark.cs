using System.Diagnostics;
using ActorBroker.Client;
using ActorBroker.Log;
using ActorBroker.Streams;
using Akka.Actor;
using Akka.Configuration;
using Streamiz.Kafka.Net;
using Streamiz.Kafka.Net.SerDes;
using Streamiz.Kafka.Net.Table;

namespace ActorBroker.Benchmarks.Streams;

/// <summary>The throughput of topologies on a backlog: copying a topic, and counting by key with a changelog, compared with the old
/// defaults and with Streamiz in the same run. The node runs in a separate process.</summary>
/// <remarks>The first half of the records is a warm-up, because the JIT compiler takes a core for seconds.</remarks>
internal static class StreamsBenchmark
{
    private const int Records = 4_000_000;
    private const int Keys = 1_000_000;
    private const int Bytes = 100;

    /// <summary>The same records in one partition, and in four. Only there does a topology have to check each key's partition.</summary>
    private const string Input = "in", PartitionedInput = "in-4";

    public static async Task<int> RunAsync(string[] args)
    {
        var only = Comparison.Option(args, "--only");
        var (node, words) = await Peer.StartAsync("node-peer");
        using var system = ActorSystem.Create("bench", ConfigurationFactory.ParseString($$"""
            akka.loglevel = WARNING
            actorbroker.client.contact-points = ["{{words[0]}}"]
            """));
        var client = BrokerClient.Get(system);
        if (only is null or "latency")
        {
            await LatencyAsync(system, client);
        }

        if (only == "latency")
        {
            await system.Terminate();
            await Peer.StopAsync(node);
            return 0;
        }

        await FillAsync(client, Input, partitions: 1);
        await FillAsync(client, PartitionedInput, partitions: 4);
        var folder = Directory.CreateTempSubdirectory("actorbroker-state-").FullName;
        var comparison = new Comparison(Rounds: 5, WarmUps: 1).With(args);
        foreach (var (what, run) in ((string, Func<string, Task>)[])
        [
            ("copy", job => CompareAsync(job, topology =>
                topology.Stream<byte[], byte[]>(Input).Where(e => e.Value.Length > 0).To($"{topology.Name}-out"))),
            ("count", job => CompareAsync(job, Count)),
            ("count-partitioned", job => CompareAsync(job, topology => topology.Stream<int, byte[]>(PartitionedInput).Count("counted"))),
            ("count-disk", job => CompareAsync(job, Count, new() { StateFolder = Path.Combine(folder, "cached") })),
            ("count-uncached", job =>
                RateAsync(system, job, Count, new() { StateFolder = Path.Combine(folder, "uncached"), StateCacheBytes = 0 })),
            ("streamiz", job => MeasureAsync(client, job, job, () => StreamizAsync(client, words[0], folder))),
        ])
        {
            if (only is null || only.Split(',').Contains(what))
            {
                await run(what);
            }
        }

        Directory.Delete(folder, recursive: true);
        await system.Terminate();
        await Peer.StopAsync(node);
        return 0;

        static void Count(Topology topology) => topology.Stream<int, byte[]>(Input).Count("counted");

        Task CompareAsync(string job, Action<Topology> build, StreamOptions? options = null) => comparison.RunAsync(
            job,
            (Comparison.Defaults, () => RateAsync(system, $"{job}, {Comparison.Defaults}", build, options)),
            (Comparison.OldDefaults, () => RateAsync(system, $"{job}, {Comparison.OldDefaults}",
                topology => build(topology.AtLeastOnce().IdleAfter(TimeSpan.Zero).AssumeCoPartitioned()), options)));
    }

    /// <summary>The latency that a topology adds between its input topic and its output topic.</summary>
    private static async Task LatencyAsync(ActorSystem system, BrokerClient client)
    {
        const int PerSecond = 1000;
        const int Seconds = 15;
        await client.Admin.CreateTopicAsync(new NewTopic("slow-in", 1));
        await client.Admin.CreateTopicAsync(new NewTopic("slow-out", 1));
        var topology = new Topology("latency");
        topology.Stream<int, byte[]>("slow-in").Where(e => e.Value.Length > 0).To("slow-out");
        using var stop = new CancellationTokenSource();
        var running = topology.RunAsync(system, ct: stop.Token);
        var (before, after) = (ArriveAsync("slow-in"), ArriveAsync("slow-out"));
        await using var producer = client.CreateProducer<int, byte[]>();
        using var ticker = new PeriodicTimer(TimeSpan.FromMilliseconds(1));
        var (watch, sent) = (Stopwatch.StartNew(), 0);
        while (sent < PerSecond * Seconds && await ticker.WaitForNextTickAsync())
        {
            for (; sent < Math.Min(PerSecond * Seconds, watch.Elapsed.TotalSeconds * PerSecond); sent++)
            {
                _ = producer.SendAsync(new("slow-in", sent, new byte[Bytes]));
            }
        }

        var (first, last) = (await before, await after);
        var added = first.Zip(last, (one, other) => Stopwatch.GetElapsedTime(one, other).TotalMilliseconds).Skip(PerSecond * Seconds / 3)
            .Order().ToArray();
        Console.WriteLine(
            $"  latency added at {PerSecond} records/s: median {added[added.Length / 2]:F1} ms, p99 "
                + $"{added[added.Length * 99 / 100]:F1} ms");
        await stop.CancelAsync();
        await running;

        async Task<long[]> ArriveAsync(string topic)
        {
            await using var consumer = client.CreateConsumer<int, byte[]>();
            consumer.Assign(new TopicPartitionStart(new(topic, 0), Start.Earliest) { End = new Offset(PerSecond * Seconds) });
            var times = new List<long>();
            await foreach (var record in consumer)
            {
                times.Add(Stopwatch.GetTimestamp());
            }

            return [.. times];
        }
    }

    private static async Task FillAsync(BrokerClient client, string topic, int partitions)
    {
        await client.Admin.CreateTopicAsync(new NewTopic(topic, partitions));
        await using var producer = client.CreateProducer<int, byte[]>();
        var (value, last) = (new byte[Bytes], new Queue<Task>());
        for (var i = 0; i < Records; i++)
        {
            last.Enqueue(producer.SendAsync(new(topic, (int)(i * 7919L % Keys), value)));
            if (last.Count > 50_000)
            {
                await last.Dequeue();
            }
        }

        await Task.WhenAll(last);
    }

    private static async Task<double> MeasureAsync(BrokerClient client, string job, string group, Func<Task> run)
    {
        using var process = Process.GetCurrentProcess();
        var running = run();
        var first = await ReachAsync(client, group, Records / 2, running);
        var (cpu, watch) = (process.TotalProcessorTime, Stopwatch.StartNew());
        await ReachAsync(client, group, Records, running);
        process.Refresh();
        var (time, used) = (watch.Elapsed.TotalSeconds, (process.TotalProcessorTime - cpu).TotalSeconds);
        Console.WriteLine($"  {job}: {(Records - first) / time:N0} records/s, {(Records - first) / used:N0} for each second of one core");
        await running;
        return (Records - first) / time;
    }

    /// <summary>Runs a new topology, and deletes what it has written.</summary>
    private static async Task<double> RateAsync(ActorSystem system, string job, Action<Topology> build, StreamOptions? options)
    {
        var (client, topology) = (BrokerClient.Get(system), new Topology($"run-{Guid.NewGuid():N}"));
        build(topology);
        await client.Admin.CreateTopicAsync(new NewTopic($"{topology.Name}-out", 1));
        var rate = await MeasureAsync(client, job, topology.Name, async () =>
        {
            using var stop = new CancellationTokenSource();
            var running = topology.RunAsync(system, options, stop.Token);
            await ReachAsync(client, topology.Name, Records, running);
            await stop.CancelAsync();
            await running;
        });
        foreach (var topic in await client.Admin.ListTopicsAsync())
        {
            if (topic.Name.StartsWith(topology.Name, StringComparison.Ordinal)) await client.Admin.DeleteTopicAsync(topic.Name);
        }

        if (options?.StateFolder is { } folder) Directory.Delete(folder, recursive: true);
        return rate;
    }

    private static async Task StreamizAsync(BrokerClient client, string bootstrap, string folder)
    {
        var config = new StreamConfig<Int32SerDes, ByteArraySerDes>
        {
            ApplicationId = "streamiz",
            BootstrapServers = bootstrap,
            StateDir = Path.Combine(folder, "streamiz"),
            AutoOffsetReset = Confluent.Kafka.AutoOffsetReset.Earliest,
            CommitIntervalMs = 1000,    // its progress is measured by its commits
        };
        var builder = new StreamBuilder();
        builder.Stream<int, byte[]>(Input).GroupByKey().Count(InMemory.As<int, long>("counted"));
        var streams = new KafkaStream(builder.Build(), config);
        await streams.StartAsync();
        var broken = new TaskCompletionSource();
        streams.StateChanged += (_, now) =>
        {
            if (now == KafkaStream.State.ERROR)
            {
                broken.TrySetException(new InvalidOperationException("Streamiz has given up: its log says why."));
            }
        };
        await ReachAsync(client, "streamiz", Records, broken.Task);
        streams.Dispose();
    }

    /// <summary>Waits until the group has committed this many records.</summary>
    /// <returns>The number at that moment.</returns>
    private static async Task<long> ReachAsync(BrokerClient client, string group, int records, Task running)
    {
        using var ticker = new PeriodicTimer(TimeSpan.FromMilliseconds(50));
        while (!running.IsCompleted && await ticker.WaitForNextTickAsync())
        {
            var committed = await client.Admin.GroupOffsetsAsync(group);
            var reached = committed.Where(each => each.Key.Topic is Input or PartitionedInput).Sum(each => each.Value.Offset.Value);
            if (reached >= records)
            {
                return reached;
            }
        }

        await running;
        return Records;
    }
}
