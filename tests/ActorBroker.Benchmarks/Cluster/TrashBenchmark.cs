using System.Diagnostics;
using System.Globalization;
using ActorBroker.Backup.Trash;
using ActorBroker.Client;
using ActorBroker.Kafka.Messages;
using ActorBroker.Log;

namespace ActorBroker.Benchmarks.Cluster;

/// <summary>Three node processes: deleting and undeleting a large topic, or what many deleted topics cost.</summary>
internal sealed class TrashBenchmark(NodeFleet fleet, BrokerAdmin admin, ResultTable results, CancellationToken end)
{
    private const int ValueBytes = 100_000, TopicsAtOnce = 250, WritesAtOnce = 16, Restarts = 5;

    /// <summary>After it, the nodes have elected their leaders, and collected their garbage.</summary>
    private static readonly TimeSpan SettleTime = TimeSpan.FromSeconds(20);

    private long LargestNodeMegabytes => fleet.Ids.Max(id => fleet[id].ResidentBytes) / 1_000_000;

    private long StoredBytes => fleet.Ids.Sum(id =>
        new DirectoryInfo(fleet.DataOf(id)).EnumerateFiles("*", SearchOption.AllDirectories).Sum(file => file.Length));

    public static async Task<int> RunAsync(string[] args)
    {
        var amount = args is [_, var given, ..] ? int.Parse(given, CultureInfo.InvariantCulture) : 10_000;
        string?[] programs = args is [.., "--before", var before] ? [Path.GetFullPath(before), null] : [null];
        var results = new ResultTable();
        using var timeout = new CancellationTokenSource(TimeSpan.FromMinutes(30));
        foreach (var program in programs)
        {
            using var fleet = new NodeFleet(3, [], logs: null) { Program = program };
            await fleet.StartAsync(timeout.Token);
            using var admin = new BrokerAdmin($"127.0.0.1:{fleet.KafkaPort(1)}");
            var benchmark = new TrashBenchmark(fleet, admin, results, timeout.Token);
            await (args is ["--topics", ..] ? benchmark.MeasureManyAsync(amount) : benchmark.MeasureLargeAsync(amount));
        }

        results.Print();
        return 0;
    }

    private async Task MeasureLargeAsync(int megabytes)
    {
        await fleet.CreateTopicAsync(1, "large", 1, end, replicas: 3);
        var log = new KnownLog("large", fleet.KafkaPort(1), ValueBytes);
        await log.AppendAsync((int)(megabytes * 1_000_000L / log.BatchBytes), end);

        var watch = Stopwatch.StartNew();
        await admin.DeleteTopicAsync("large", ct: end);
        results.Add($"deleting {megabytes} MB", "", $"{watch.ElapsedMilliseconds} ms");
        await Pause.ForAsync(SettleTime, end);

        var (storedBefore, disk) = (StoredBytes, new DriveInfo(fleet.DataOf(1)));
        var fill = 1 - ((double)disk.AvailableFreeSpace / disk.TotalSize);
        watch.Restart();
        await new TrashRestore(admin, (await admin.ListTrashAsync("large", end)).Items.Single(), "large").RunAsync(end);
        var wrong = await log.CountWrongAsync(log.Count - 1, log.Count, end);
        results.Add($"undeleting it and reading its end, the disk {fill:P0} full", "under 10 s", $"{watch.ElapsedMilliseconds} ms");
        results.Add("more space than before the undelete", "under 1%", $"{((double)StoredBytes / storedBefore) - 1:P3}");
        results.Add("wrong batches", "0", $"{wrong + await log.CountWrongAsync(0, log.Count, end)}");
    }

    private async Task MeasureManyAsync(int topics)
    {
        // Release 1.4.0 can fail to restart a cluster that has no topic at all.
        await fleet.CreateTopicAsync(1, "kept", 1, end, replicas: 3);
        var (watch, build) = (Stopwatch.StartNew(), fleet.Program is null ? "" : "before: ");
        foreach (var names in Enumerable.Range(0, topics).Select(number => $"t{number}").Chunk(TopicsAtOnce))
        {
            await CreateAndDeleteAsync(names);
        }

        var took = watch.Elapsed;
        await Pause.ForAsync(SettleTime, end);
        results.Add($"{build}{topics} topics created and deleted", "", $"{took.TotalSeconds:0} s, then {LargestNodeMegabytes} MB");
        List<double> startups = [];
        for (var round = 0; round < Restarts; round++)
        {
            await Task.WhenAll(fleet.Ids.Select(id => fleet[id].TerminateAsync(end)));
            watch.Restart();
            await fleet.StartAsync(end);
            startups.Add(watch.Elapsed.TotalSeconds);
            await Pause.ForAsync(SettleTime, end);
        }

        var median = startups.Order().ElementAt(Restarts / 2);
        results.Add($"{build}startup of all nodes, median", "", $"{median:0.00} s, then {LargestNodeMegabytes} MB");
    }

    private async Task CreateAndDeleteAsync(string[] names)
    {
        var creation = new CreateTopicsRequest { TimeoutMs = 30_000 };
        creation.Topics.AddRange(
            names.Select(name => new CreateTopicsRequest.CreatableTopic { Name = name, NumPartitions = 1, ReplicationFactor = 3 }));
        var created = await KafkaClient.AskOnceAsync<CreateTopicsResponse>(fleet.KafkaPort(1), creation, end);
        created.Topics.ForEach(topic => Abuse.AbuseNode.Require(topic.ErrorCode));
        await WriteAsync(names);

        using var client = await KafkaClient.ConnectAsync(fleet.KafkaPort(1), end);
        var deletion = new DeleteTopicsRequest { TopicNames = [.. names], TimeoutMs = 30_000 };
        (await client.AskAsync<DeleteTopicsResponse>(deletion, 5)).Responses.ForEach(topic => Abuse.AbuseNode.Require(topic.ErrorCode));
    }

    /// <summary>A topic without records has no directory, and would cost less than a real one.</summary>
    private Task WriteAsync(string[] names) => Parallel.ForEachAsync(
        names, new ParallelOptions { MaxDegreeOfParallelism = WritesAtOnce, CancellationToken = end }, async (name, token) =>
        {
            var batch = new BatchWriter();
            batch.Add(DateTimeOffset.UtcNow.ToUnixTimeMilliseconds(), null, new byte[1]);
            await new PartitionBatches(admin, new(name, 0)).AppendAsync([batch.ToArray()], TimeSpan.FromSeconds(30), token);
        });
}
