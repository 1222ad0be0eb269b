using System.Diagnostics;
using ActorBroker.Client;
using ActorBroker.Messages.Delivery;
using Akka.Actor;
using Akka.Configuration;

namespace ActorBroker.Benchmarks.Shares;

/// <summary>Share groups on one partition of one node: acknowledged records a second, and how busy 100 workers are kept.</summary>
internal static class ShareBenchmark
{
    private const string Topic = "jobs";
    private const int Records = 2_000_000;
    private const int Workers = 100;

    private static readonly TimeSpan Work = TimeSpan.FromMilliseconds(10);
    private static readonly TimeSpan Duration = TimeSpan.FromSeconds(3);

    private static readonly Dictionary<string, string> OldDefaults = new()
    {
        [ShareSettingNames.OffsetReset] = "earliest",    // it was the end, where a drain finds nothing
        [ShareSettingNames.IsolationLevel] = "read_uncommitted",
        [ShareSettingNames.Backoff] = "0",
        [ShareSettingNames.DeadLetterCopy] = "false",
    };

    public static async Task<int> RunAsync(string[] args)
    {
        var (node, words) = await Peer.StartAsync("node-peer");
        using var system = ActorSystem.Create("bench", ConfigurationFactory.ParseString($$"""
            akka.loglevel = WARNING
            actorbroker.client.contact-points = ["{{words[0]}}"]
            """));
        var client = BrokerClient.Get(system);
        await FillAsync(client);
        foreach (var ordering in (string[])["none", "key"])
        {
            Dictionary<string, string> settings = ordering == "none" ? [] : new() { [ShareSettingNames.Ordering] = ordering };
            await new Comparison(Rounds: 7, WarmUps: 1).With(args).RunAsync(
                $"ordering {ordering}",
                (Comparison.Defaults, () => DrainAsync(client, settings)),
                (Comparison.OldDefaults, () => DrainAsync(client, new(settings.Concat(OldDefaults)))));
            var (nodeTime, ownTime) = (node.TotalProcessorTime, Environment.CpuUsage.TotalTime);
            await DrainAsync(client, settings);
            node.Refresh();
            Console.WriteLine($"ordering {ordering}, defaults: node at {node.WorkingSet64 >> 20} MB; CPU per "
                + $"record: node {(node.TotalProcessorTime - nodeTime).TotalMicroseconds / Records:0.00} µs, "
                + $"client {(Environment.CpuUsage.TotalTime - ownTime).TotalMicroseconds / Records:0.00} µs");
        }

        await WorkAsync(client, members: 1, maxUnacked: 4 * Workers);
        await WorkAsync(client, members: Workers, maxUnacked: 100);    // the default
        await WorkAsync(client, members: Workers, maxUnacked: 4);
        await system.Terminate();
        await Peer.StopAsync(node);
        return 0;
    }

    private static async Task FillAsync(BrokerClient client)
    {
        await client.Admin.CreateTopicAsync(new NewTopic(Topic, 1));
        await using var producer = client.CreateProducer<int, byte[]>();
        var value = new byte[100];
        foreach (var chunk in Enumerable.Range(0, Records).Chunk(20_000))
        {
            await Task.WhenAll(chunk.Select(i => producer.SendAsync(new ProducerRecord<int, byte[]>(Topic, i % 1000, value))));
        }
    }

    private static ShareConsumerOptions<int, byte[]> NewGroup(int maxUnacked) =>
        new() { GroupId = $"{Guid.NewGuid()}", Topics = [Topic], MaxUnacked = maxUnacked };

    private static async Task<double> DrainAsync(BrokerClient client, Dictionary<string, string> settings)
    {
        var options = NewGroup(maxUnacked: 2000);
        if (settings.Count > 0) await client.Admin.AlterGroupConfigsAsync(options.GroupId, settings);
        var watch = Stopwatch.StartNew();
        await using var consumer = client.CreateShareConsumer(options);
        for (var i = 0; i < Records; i++)
        {
            (await consumer.ReceiveAsync())!.Accept();
        }

        var isDone = await consumer.CommitAsync() && (await client.Admin.ShareGroupOffsetsAsync(options.GroupId)).Values.Single().Lag == 0;
        return isDone ? Records / watch.Elapsed.TotalSeconds : throw new InvalidOperationException("Not all records were acknowledged.");
    }

    /// <summary>Workers are threads, because the runtime's timers are too coarse for 10 ms.</summary>
    private static async Task WorkAsync(BrokerClient client, int members, int maxUnacked)
    {
        var options = NewGroup(maxUnacked);
        var consumers = Enumerable.Range(0, members).Select(_ => client.CreateShareConsumer(options)).ToArray();
        var (watch, done) = (Stopwatch.StartNew(), 0);
        await Task.WhenAll(Enumerable.Range(0, Workers).Select(worker => Task.Factory.StartNew(
            () => Run(consumers[worker % members]), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default)));
        await Task.WhenAll(consumers.Select(consumer => consumer.DisposeAsync().AsTask()));
        Console.WriteLine($"{Workers} workers with 10 ms of work, members {members}, MaxUnacked {maxUnacked}: "
            + $"{done / Duration.TotalSeconds:N0} records/s, {done * Work / (Workers * Duration):P0} of the ideal rate");

        void Run(ShareConsumer<int, byte[]> consumer)
        {
            using var never = new ManualResetEvent(false);
            for (var now = watch.Elapsed; now < 2 * Duration; now = watch.Elapsed)
            {
                Interlocked.Add(ref done, now >= Duration ? 1 : 0);    // the first half is for joining and warming up
                var job = consumer.ReceiveAsync().AsTask().GetAwaiter().GetResult()!;
                never.WaitOne(Work);
                job.Accept();
            }
        }
    }
}
