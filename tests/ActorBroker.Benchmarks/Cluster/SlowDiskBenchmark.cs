using System.Diagnostics;
using ActorBroker.Client;
using Akka.Actor;

namespace ActorBroker.Benchmarks.Cluster;

/// <summary>Three node processes whose every fsync takes 2 s longer, while partitions open and the metadata takes snapshots.
/// Counts elections, and measures a producer whose partitions were open before. Needs Linux and gcc.</summary>
internal static class SlowDiskBenchmark
{
    private const int Partitions = 12;

    private static readonly TimeSpan Duration = TimeSpan.FromSeconds(30);

    public static async Task<int> RunAsync()
    {
        using var slow = await SlowFlushes.PreloadAsync(delayMs: 2000);
        using var timeout = new CancellationTokenSource(3 * Duration);
        using var fleet = new NodeFleet(3, ["broker.cluster.records-per-snapshot=10"], logs: null);
        await fleet.StartAsync(timeout.Token);
        return await MeasureAsync(fleet, slow, timeout.Token).WaitAsync(timeout.Token);
    }

    private static async Task<int> MeasureAsync(NodeFleet fleet, SlowFlushes slow, CancellationToken end)
    {
        using var system = ActorSystem.Create("bench", $"actorbroker.client.contact-points = [\"127.0.0.1:{fleet.KafkaPort(1)}\"]");
        var client = BrokerClient.Get(system);
        var steady = client.CreateProducer(new ProducerOptions<string, string>());
        var opening = client.CreateProducer(new ProducerOptions<string, string>());
        await fleet.CreateTopicAsync(1, "steady", Partitions, end, replicas: 3);
        await WriteAllAsync(opening, "steady");
        while ((await client.Admin.DescribeQuorumAsync(ct: end)).Members.Count(member => member.IsVoter) < 3)
        {
            await Pause.ForAsync(TimeSpan.FromMilliseconds(100), end);
        }

        await WriteForAsync(steady, TimeSpan.FromSeconds(3), end);
        var (before, epochsBefore) = (await client.Admin.DescribeQuorumAsync(ct: end), await EpochsAsync());

        slow.Begin();
        using var slowPhase = new CancellationTokenSource(Duration);
        using var recovery = slowPhase.Token.Register(slow.End);    // also if the load is stuck
        Console.WriteLine($"slow fsyncs begin; the metadata is {before}");
        var writing = WriteForAsync(steady, Duration, end);
        List<Task> firstRecords = [];
        while (!slowPhase.IsCancellationRequested)
        {
            var topic = $"new-{firstRecords.Count}";
            await fleet.CreateTopicAsync(1, topic, Partitions, end, replicas: 3);
            firstRecords.Add(WriteAllAsync(opening, topic));
        }

        var waits = await writing;
        var elections = (await client.Admin.DescribeQuorumAsync(ct: end)).Epoch.Value - before.Epoch.Value;
        Console.WriteLine($"{Duration.TotalSeconds} s with 2 s fsyncs, {firstRecords.Count * Partitions} partitions created");
        Console.WriteLine($"metadata elections: {elections}; elections of the steady topic: {await EpochsAsync() - epochsBefore}");
        Console.WriteLine($"steady producer, {waits.Count} rounds: p99 {waits[waits.Count * 99 / 100]:N0} ms, longest {waits[^1]:N0} ms");
        await Task.WhenAll(firstRecords);
        Console.WriteLine("every new partition has taken its first record");
        return elections == 0 ? 0 : 1;

        async Task<int> EpochsAsync() => (await fleet.MetadataAsync(1, "steady", end)).Topics[0].Partitions.Sum(each => each.LeaderEpoch);
    }

    /// <returns>The milliseconds of each round, sorted.</returns>
    private static async Task<List<double>> WriteForAsync(Producer<string, string> producer, TimeSpan duration, CancellationToken end)
    {
        List<double> waits = [];
        for (var clock = Stopwatch.StartNew(); clock.Elapsed < duration; await Pause.ForAsync(TimeSpan.FromMilliseconds(50), end))
        {
            var startedAt = clock.Elapsed;
            await WriteAllAsync(producer, "steady");
            waits.Add((clock.Elapsed - startedAt).TotalMilliseconds);
        }

        return [.. waits.Order()];
    }

    private static async Task WriteAllAsync(Producer<string, string> producer, string topic) =>
        await Task.WhenAll(Enumerable.Range(0, Partitions).Select(partition =>
            producer.SendAsync(new ProducerRecord<string, string>(topic, null, "value") { Partition = partition })));
}
