using System.Diagnostics;
using ActorBroker.Benchmarks.Cluster;
using ActorBroker.Client;
using ActorBroker.Log.Files;
using ActorBroker.Messages;
using ActorBroker.Objects;
using ActorBroker.Partitions.Tiering;
using ActorBroker.Sessions.Transport;

namespace ActorBroker.Benchmarks.Tiering;

/// <summary>Benchmarks of tiered storage. The object store is a folder on the same disk as the nodes' data.</summary>
internal static class TieringBenchmark
{
    private static readonly TimeSpan Latency = TimeSpan.FromMilliseconds(50);

    public static async Task<int> RunAsync(string[] args)
    {
        var megabytes = 1000;
        var isValid = args is [_] || (args is [_, "--megabytes", var text] && int.TryParse(text, out megabytes));
        Func<string, Task>? part = (isValid ? args[0] : "") switch
        {
            "produce" => store => ProduceAsync(store, megabytes),
            "replay" => _ => ReplayAsync(megabytes),
            "join" => store => JoinAsync(store, megabytes),
            "open" => OpenAsync,
            _ => null,
        };
        if (part is null)
        {
            await Console.Error.WriteLineAsync("usage: tiering produce|replay|join|open [--megabytes N]");
            return 2;
        }

        return await InFolderAsync(part);
    }

    /// <summary>A node with a slow store, as a process that ends with its standard input.</summary>
    /// <remarks>For each line of input, it prints its allocations and garbage collections since the previous line.</remarks>
    public static Task<int> RunNodeAsync() => InFolderAsync(async folder =>
    {
        InlineCompletions.EnableForBrokerSocketsOnly();    // as the node's program does
        var store = new SlowStore(new FolderObjectStore(folder), Latency);
        await using var node = await BrokerNode.StartAsync(new() { Files = new DiskFiles(), ObjectStore = store });
        Console.WriteLine(node.Bootstrap);
        for (var (bytes, count, pauses) = (0L, 0, TimeSpan.Zero); await Console.In.ReadLineAsync() is not null;)
        {
            Console.WriteLine($"{(GC.GetTotalAllocatedBytes() - bytes) / 1e6:0} MB allocated, {GC.CollectionCount(0) - count} collections "
                + $"with {(GC.GetTotalPauseDuration() - pauses).TotalMilliseconds:0} ms of pauses");
            (bytes, count, pauses) = (GC.GetTotalAllocatedBytes(), GC.CollectionCount(0), GC.GetTotalPauseDuration());
        }
    });

    /// <summary>Reads old records in a process of its own, so that its garbage collections do not pause the client that measures the
    /// latency of new records.</summary>
    public static async Task<int> RunReaderAsync()
    {
        Console.WriteLine("ready");
        while ((await Console.In.ReadLineAsync())?.Split(' ') is [var bootstrap, var name, var size, var rateText]
            && int.TryParse(size, out var count) && int.TryParse(rateText, out var rateMax))
        {
            using var topic = new TieredTopic(bootstrap, name);
            Console.WriteLine($"{await topic.ReplayAsync(count, rateMax):0}");
        }

        return 0;
    }

    private static async Task<int> InFolderAsync(Func<string, Task> work)
    {
        var folder = Directory.CreateTempSubdirectory("actorbroker-bench-");
        try
        {
            await work(folder.FullName);
            return 0;
        }
        finally
        {
            folder.Delete(recursive: true);
        }
    }

    private static async Task ProduceAsync(string store, int megabytes)
    {
        using var fleet = new NodeFleet(1, [$"broker.object-store.url={store}"], null);
        await fleet.StartAsync(default);
        List<(bool IsTiered, double Rate)> rates = [];
        for (var run = 0; run < 18; run++)
        {
            using var topic = new TieredTopic($"127.0.0.1:{fleet.KafkaPort(1)}", $"run-{run}");
            var (isTiered, cpu) = (run % 4 is 1 or 2, fleet[1].Cpu);
            await topic.CreateAsync(isTiered);
            rates.Add((isTiered, await topic.ProduceAsync(megabytes)));
            var lag = Stopwatch.StartNew();
            await topic.UploadedAsync(isTiered ? megabytes : 0);
            Console.WriteLine($"tiering {(isTiered ? "on" : "off")}: {rates[^1].Rate:0} MB/s, done {lag.Elapsed.TotalSeconds:0.0} s later, "
                + $"{(fleet[1].Cpu - cpu).TotalMilliseconds / megabytes:0.00} s of node CPU per GB");
            await topic.Admin.DeleteTopicAsync(topic.Partition.Topic);
            await Pause.ForAsync(TimeSpan.FromSeconds(2), default);    // for the deletion
        }

        // The first two runs are a warm-up. The page cache that a run frees speeds up the next run, so runs with tiering and runs without
        // it have the same mix of predecessors.
        var measured = rates.Skip(2).ToLookup(run => run.IsTiered, run => run.Rate);
        Console.WriteLine($"on / off, means: {measured[true].Average() / measured[false].Average():0.00} (goal 0.85)");
    }

    private static async Task ReplayAsync(int megabytes)
    {
        const int SegmentMiB = 32;
        var (node, words) = await Peer.StartAsync("tiering-node", isNode: true);
        var (reader, _) = await Peer.StartAsync("tiering-reader");
        try
        {
            using var tail = new TieredTopic(words[0], "tail");
            await tail.CreateAsync(isTiered: false);
            List<long> peaks = [];
            foreach (var (size, rateMax) in ((int, int)[])[(megabytes / 10, 0), (megabytes, 0), (megabytes, 200)])
            {
                using var topic = new TieredTopic(words[0], $"history-{size}-{rateMax}");
                await topic.CreateAsync(isTiered: true, localBytes: 0, SegmentMiB);
                await topic.ProduceAsync(size + 40);    // so that nothing of the replayed part is local
                await topic.UploadedAsync(size + 40, SegmentMiB << 20);
                var baseline = await tail.TailAsync(Pause.ForAsync(TimeSpan.FromSeconds(3), default));
                await CollectionsAsync();
                await reader.StandardInput.WriteLineAsync($"{words[0]} {topic.Partition.Topic} {size} {rateMax}");
                var (cpu, replay) = (node.TotalProcessorTime, reader.StandardOutput.ReadLineAsync());
                var busy = await tail.TailAsync(replay);
                node.Refresh();
                peaks.Add(node.PeakWorkingSet64);
                Console.WriteLine($"replay of {size} MB{(rateMax > 0 ? ", paced" : "")}: {await replay} MB/s (goal 200), "
                    + $"{(node.TotalProcessorTime - cpu).TotalMilliseconds / size:0.00} s of node CPU per GB; "
                    + $"tail p99 {busy:0.00} ms, quiet {baseline:0.00} ms (goal: twice); {await CollectionsAsync()}");
            }

            Console.WriteLine($"peak memory after uploading and replaying: {peaks[0] / 1e6:0} MB, "
                + $"and {peaks[1] / 1e6:0} MB with ten times the data (goal: flat)");
        }
        finally
        {
            await Peer.StopAsync(reader);
            await Peer.StopAsync(node);
        }

        async Task<string?> CollectionsAsync()
        {
            await node.StandardInput.WriteLineAsync();
            return await node.StandardOutput.ReadLineAsync();
        }
    }

    private static async Task JoinAsync(string store, int megabytes)
    {
        const int LocalBytes = 200_000_000, Step = 500;
        using var fleet = new NodeFleet(3, [$"broker.object-store.url={store}"], null);
        await fleet.StartAsync(default);
        using var topic = new TieredTopic($"127.0.0.1:{fleet.KafkaPort(1)}", "history");
        await topic.CreateAsync(isTiered: true, LocalBytes, segmentMiB: 32, replicas: 3);
        for (var done = 0; done < megabytes; done += Step)
        {
            await topic.ProduceAsync(Math.Min(Step, megabytes - done));
            await topic.UploadedAsync(done);    // wait for the upload, which limits the use of local disk space
        }

        await topic.UploadedAsync(megabytes, LocalBytes + (32 << 20));
        Console.WriteLine($"the leader holds {(await topic.ReplicaAsync()).Bytes / 1e6:0} MB");
        var (clock, fourth) = (Stopwatch.StartNew(), new NodeId(4));
        fleet.StartNew(fourth.Value);
        await fleet[fourth.Value].Ready;
        await topic.Admin.ReassignPartitionsAsync([topic.Partition], [.. (await topic.DescribeAsync()).Replicas, fourth]);
        await TieredTopic.UntilAsync(async () => (await topic.DescribeAsync()).InSync.Contains(fourth));
        Console.WriteLine($"history of {megabytes} MB: a fourth node is in sync {clock.Elapsed.TotalSeconds:0.0} s after its start "
            + $"(goal 15), and holds {(await topic.ReplicaAsync(fourth)).Bytes / 1e6:0} MB");
    }

    /// <summary>Measures how long a partition with 100,000 remote segments takes to open. Only the manifest that lists the segments is
    /// written to the store, and the partition loads it as it would after a restore.</summary>
    private static async Task OpenAsync(string folder)
    {
        const int Segments = 100_000;
        var store = new FolderObjectStore(folder, isDurable: false);
        await using var node = await BrokerNode.StartAsync(new() { ObjectStore = new SlowStore(store, Latency) });
        using var topic = new TieredTopic(node.Bootstrap, "history");
        await topic.CreateAsync(isTiered: false);
        await node.Bucket.Ownership!.RequireAsync(default);
        await WriteManifestAsync(new(store, node.Bucket.Cache, node.Metadata.Current.Topics["history"].Id, 0), Segments);
        var (heap, clock) = (GC.GetTotalAllocatedBytes(precise: true), Stopwatch.StartNew());
        await topic.Admin.AlterConfigsAsync(
            "history", new Dictionary<string, string> { ["remote.storage.enable"] = "true", ["remote.log.restore"] = "true" });
        await TieredTopic.UntilAsync(async () => (await topic.EndAsync()).Value == Segments);
        Console.WriteLine($"{Segments} remote segments: open after {clock.Elapsed.TotalSeconds:0.00} s (goal 1), "
            + $"with {(GC.GetTotalAllocatedBytes(precise: true) - heap) / 1e6:0.0} MB allocated (goal 20)");
    }

    private static async Task WriteManifestAsync(RemoteObjects objects, int segments)
    {
        var (now, stamp) = (DateTimeOffset.UtcNow.ToUnixTimeMilliseconds(), 0L);
        var editor = new ManifestEditor(objects, RemoteRoot.New(1, 0), () => new(1, ++stamp, 1), now, default);
        await editor.LoadAsync();
        for (var i = 0; i < segments; i++)
        {
            editor.Append(new RemoteExtent(editor.NextId(), 17 << 20, i, i + 1, 16 << 20, now, now));
        }

        await editor.SaveAsync();
    }
}
