using System.Diagnostics;
using System.Reflection;
using System.Runtime.Loader;
using ActorBroker.Client;
using ActorBroker.Streams;
using Akka.Actor;
using Akka.Streams;
using Akka.Streams.Dsl;

namespace ActorBroker.Benchmarks.Streams;

/// <summary>The rate of an Akka stream that commits, and its memory while a record is stuck and through an outage.</summary>
internal static class CommittingBenchmark
{
    private const string Topic = "orders";
    private const int Records = 3_000_000, Partitions = 4, Bytes = 100;

    /// <param name="args"><c>--before FOLDER</c> also runs the stream with the client libraries in that folder.</param>
    public static async Task<int> RunAsync(string[] args)
    {
        var (node, words) = await Peer.StartAsync("node-peer");
        await FillAsync(words[0]);
        List<(string, Func<Task<double>>)> ways =
        [
            (Comparison.Defaults, () => DefaultRateAsync(words[0])),
            (Comparison.OldDefaults, () => RateAsync(words[0], NewGroup() with { IsolationLevel = IsolationLevel.ReadUncommitted })),
        ];
        if (Comparison.Option(args, "--before") is { } folder)
        {
            var earlier = EarlierLibraries.Load(Path.GetFullPath(folder));
            ways.Add(("before", () => earlier(words[0])));
        }

        await new Comparison(Rounds: 11, WarmUps: 2).With(args).RunAsync("committing", [.. ways]);
        if (Comparison.Option(args, "--only") == "rates")
        {
            await Peer.StopAsync(node);
            return 0;
        }

        await MeasureStuckRecordAsync(words[0]);
        await MeasureOutageAsync(words[0], node);
        return 0;
    }

    /// <summary>Uses only what release 1.5.0 has.</summary>
    private static Task<double> DefaultRateAsync(string bootstrap) => RateAsync(bootstrap, NewGroup());

    private static ActorSystem Connect(string bootstrap) =>
        ActorSystem.Create("bench", $"akka.loglevel = ERROR\nactorbroker.client.contact-points = [\"{bootstrap}\"]");

    private static ConsumerOptions<byte[], byte[]> NewGroup() => new() { GroupId = $"{Guid.NewGuid()}" };

    private static string Heap() => $"{GC.GetTotalMemory(forceFullCollection: true) / 1e6:0} MB";

    private static async Task FillAsync(string bootstrap)
    {
        using var system = Connect(bootstrap);
        var (client, value) = (BrokerClient.Get(system), new byte[Bytes]);
        await client.Admin.CreateTopicAsync(new NewTopic(Topic, Partitions));
        await Source.From(Enumerable.Range(0, Records))
            .Select(i => new ProducerRecord<byte[], byte[]>(Topic, null, value) { Partition = i % Partitions })
            .RunWith(client.ProducerSink<byte[], byte[]>(), system.Materializer());
    }

    /// <summary>From the first record until the last is committed.</summary>
    private static async Task<double> RateAsync(string bootstrap, ConsumerOptions<byte[], byte[]> options)
    {
        using var system = Connect(bootstrap);
        var (client, watch) = (BrokerClient.Get(system), new Stopwatch());
        await client.StrictCommittableSource(options, Topic).Take(Records)
            .Select(each =>
            {
                watch.Start();
                return each.Offset;
            })
            .RunWith(client.CommitSink(), system.Materializer());
        return Records / watch.Elapsed.TotalSeconds;
    }

    private static async Task MeasureStuckRecordAsync(string bootstrap)
    {
        using var system = Connect(bootstrap);
        var (client, stuck, count) = (BrokerClient.Get(system), new TaskCompletionSource(), 0);
        await client.StrictCommittableSource(NewGroup(), Topic).Take(Records)
            .SelectAsyncUnordered(8, async each =>
            {
                if (++count % (Records / 5) == 0) Console.WriteLine($"  heap with {count:N0} records behind a stuck one: {Heap()}");
                if (count == Records) stuck.SetResult();
                await (count == 1 ? stuck.Task : Task.CompletedTask);
                return each.Offset;
            })
            .RunWith(client.CommitSink(), system.Materializer());
    }

    private static async Task MeasureOutageAsync(string bootstrap, Process node)
    {
        using var system = Connect(bootstrap);
        var (client, count) = (BrokerClient.Get(system), 0);
        var finished = client.StrictCommittableSource(NewGroup(), Topic)
            .Select(each =>
            {
                if (++count == Records / 10) node.StandardInput.Close();
                return (new ProducerRecord<byte[], byte[]>("copies", null, each.Record.Value), each.Offset);
            })
            .Via(client.ProducerFlow<byte[], byte[], CommittableOffset>()).Select(each => each.With)
            .RunWith(client.CommitSink(), system.Materializer());
        await node.WaitForExitAsync();
        using var timer = new PeriodicTimer(TimeSpan.FromSeconds(30));
        for (var seconds = 0; seconds <= 150; seconds += 30)
        {
            Console.WriteLine($"  heap after {seconds} s without a node: {Heap()}{(finished.IsCompleted ? "; the stream has ended" : "")}");
            if (seconds < 150) await timer.WaitForNextTickAsync();
        }
    }

    /// <summary>This program once more, bound to other builds of the project's libraries.</summary>
    private sealed class EarlierLibraries(string folder) : AssemblyLoadContext
    {
        public static Func<string, Task<double>> Load(string folder) => new EarlierLibraries(folder)
            .LoadFromAssemblyPath(typeof(CommittingBenchmark).Assembly.Location).GetType(typeof(CommittingBenchmark).FullName!)!
            .GetMethod(nameof(DefaultRateAsync), BindingFlags.NonPublic | BindingFlags.Static)!
            .CreateDelegate<Func<string, Task<double>>>();

        protected override Assembly? Load(AssemblyName name) => name.Name!.StartsWith("ActorBroker.", StringComparison.Ordinal)
            ? LoadFromAssemblyPath(Path.Combine(folder, $"{name.Name}.dll"))
            : null;
    }
}
