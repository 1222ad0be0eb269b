using System.Diagnostics;
using System.Globalization;
using ActorBroker.Backup.Trash;
using ActorBroker.Client;
using ActorBroker.Kafka.Messages;

namespace ActorBroker.Benchmarks.Cluster;

/// <summary>Three node processes: deleting and restoring a large topic, or what many deleted topics cost.</summary>
internal sealed class TrashBenchmark(NodeFleet fleet, BrokerAdmin admin, CancellationToken end)
{
    private const int ValueBytes = 100_000, TopicsAtOnce = 250, Restarts = 3;

    private readonly ResultTable _results = new();

    private long LargestNodeMegabytes => fleet.Ids.Max(id => fleet[id].ResidentBytes) / 1_000_000;

    public static async Task<int> RunAsync(string[] args)
    {
        var amount = args is [_, var given] ? int.Parse(given, CultureInfo.InvariantCulture) : 10_000;
        using var timeout = new CancellationTokenSource(TimeSpan.FromMinutes(20));
        using var fleet = new NodeFleet(3, [], logs: null);
        await fleet.StartAsync(timeout.Token);
        using var admin = new BrokerAdmin($"127.0.0.1:{fleet.KafkaPort(1)}");
        var benchmark = new TrashBenchmark(fleet, admin, timeout.Token);
        await (args is ["--topics", ..] ? benchmark.MeasureManyAsync(amount) : benchmark.MeasureLargeAsync(amount));
        benchmark._results.Print();
        return 0;
    }

    private async Task MeasureLargeAsync(int megabytes)
    {
        await CreateAndDeleteAsync(["warm-up"]);
        await fleet.CreateTopicAsync(1, "large", 1, end, replicas: 3);
        var log = new KnownLog("large", fleet.KafkaPort(1), ValueBytes);
        await log.AppendAsync((int)(megabytes * 1_000_000L / log.BatchBytes), end);

        var watch = Stopwatch.StartNew();
        await admin.DeleteTopicAsync("large", ct: end);
        var response = watch.ElapsedMilliseconds;
        await AwaitFoldersAsync("large-*", 0);
        _results.Add($"deleting {megabytes} MB", "no copy", $"response in {response} ms, removed in {watch.ElapsedMilliseconds} ms");
        if ((await admin.ListTrashAsync("large", end)).Items is not [var item])
        {
            return;    // a release without a trash
        }

        List<string> memory = [];
        var restore = new TrashRestore(admin, item, "large")
        {
            Progress = state =>
            {
                if (state.OffsetsCopied * 4 >= state.OffsetsTotal * memory.Count)
                {
                    memory.Add($"{LargestNodeMegabytes}, {Environment.WorkingSet / 1_000_000}");
                }
            },
        };
        watch.Restart();
        await restore.RunAsync(end);
        var rate = restore.BytesCopied / 1e6 / watch.Elapsed.TotalSeconds;
        var wrong = await log.CountWrongAsync(log.Count * 99L / 100, log.Count, end);
        _results.Add("restoring it", "100 MB/s", $"{rate:0} MB/s; {wrong} wrong batches in the last percent");
        _results.Add("MB of the largest node and of the client, at each quarter", "flat", string.Join("; ", memory));
    }

    private async Task MeasureManyAsync(int topics)
    {
        var watch = Stopwatch.StartNew();
        foreach (var names in Enumerable.Range(0, topics).Select(number => $"t{number}").Chunk(TopicsAtOnce))
        {
            await CreateAndDeleteAsync(names);
        }

        _results.Add($"{topics} topics created and deleted", "", $"{watch.Elapsed.TotalSeconds:0} s, {LargestNodeMegabytes} MB");
        for (var round = 0; round < Restarts; round++)
        {
            await Task.WhenAll(fleet.Ids.Select(id => fleet[id].TerminateAsync(end)));
            watch.Restart();
            await fleet.StartAsync(end);
            _results.Add("startup of all nodes", "", $"{watch.Elapsed.TotalSeconds:0.00} s, {LargestNodeMegabytes} MB");
        }
    }

    private async Task CreateAndDeleteAsync(string[] names)
    {
        var creation = new CreateTopicsRequest { TimeoutMs = 30_000 };
        creation.Topics.AddRange(
            names.Select(name => new CreateTopicsRequest.CreatableTopic { Name = name, NumPartitions = 1, ReplicationFactor = 3 }));
        var created = await KafkaClient.AskOnceAsync<CreateTopicsResponse>(fleet.KafkaPort(1), creation, end);
        created.Topics.ForEach(topic => Abuse.AbuseNode.Require(topic.ErrorCode));
        await AwaitFoldersAsync($"{names[^1]}-*", 1);

        using var client = await KafkaClient.ConnectAsync(fleet.KafkaPort(1), end);
        var deletion = new DeleteTopicsRequest { TopicNames = [.. names], TimeoutMs = 30_000 };
        (await client.AskAsync<DeleteTopicsResponse>(deletion, 5)).Responses.ForEach(topic => Abuse.AbuseNode.Require(topic.ErrorCode));
        await AwaitFoldersAsync($"{names[^1]}-*", 0);
    }

    private async Task AwaitFoldersAsync(string pattern, int count)
    {
        while (fleet.Ids.Select(id => Path.Combine(fleet.DataOf(id), "partitions"))
            .Any(folder => !Directory.Exists(folder) || Directory.GetDirectories(folder, pattern).Length != count))
        {
            await Pause.ForAsync(TimeSpan.FromMilliseconds(5), end);
        }
    }
}
