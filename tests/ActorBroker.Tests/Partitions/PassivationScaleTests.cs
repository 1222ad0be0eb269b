using System.Diagnostics;
using ActorBroker.Kafka;
using ActorBroker.Kafka.Messages;
using ActorBroker.Partitions.Passivation;
using ActorBroker.Tests.Support;
using Akka.Actor;
using Xunit.Abstractions;

namespace ActorBroker.Tests.Partitions;

/// <summary>A whole node with many partitions. The benchmark <c>partitions</c> does the same with 20,000.</summary>
/// <remarks>Runs alone, because it measures the heap of the whole process.</remarks>
[Collection(nameof(PassivationScaleTests))]
[CollectionDefinition(nameof(PassivationScaleTests), DisableParallelization = true)]
[Trait(Tier.Name, Tier.Integration)]
public sealed class PassivationScaleTests(ITestOutputHelper output)
{
    private const int Partitions = 2000;
    private const int BytesPerPartitionMax = 4 * 1024;
    private static readonly TimeSpan TimeLimit = TimeSpan.FromSeconds(60);

    [Fact]
    public async Task Two_thousand_passivated_partitions_are_cheap_and_a_restart_activates_none()
    {
        using var folder = new TemporaryFolder();
        var options = new BrokerNodeOptions { DataFolder = folder.Path, Set = ["broker.partition.idle-timeout=1d"] };
        await using (var node = await BrokerNode.StartAsync(options))
        {
            await using var client = await KafkaClient.ConnectAsync(node);
            await client.CreateTopicAsync("warm-up", partitions: 100);
            await ProduceAsync(client, "warm-up", 100);
            await PassivateAsync(node);
            var before = GC.GetTotalMemory(forceFullCollection: true);
            await client.CreateTopicAsync("many", Partitions);
            await AssertLowMemoryAsync(node, before);

            await ProduceAsync(client, "many", Partitions);
            await PassivateAsync(node);
            await AssertLowMemoryAsync(node, before);
        }

        var startedAt = TimeProvider.System.GetTimestamp();
        await using var again = await BrokerNode.StartAsync(options);
        output.WriteLine($"started again after {TimeProvider.System.GetElapsedTime(startedAt).TotalSeconds:F1} s");
        await AssertActiveAsync(again, 0);

        await using var back = await KafkaClient.ConnectAsync(again);
        Assert.Equal(1, await back.ProduceAsync("many", 1234, "more"));
        Assert.Equal(["a", "more"], await back.ConsumeAsync("many", 1234));
        await AssertActiveAsync(again, 1);
        await ProduceAsync(back, "many", Partitions);
    }

    /// <summary>After a start, the node opens each passivated log for a moment to check its size. An active one stays open for a day.
    /// </summary>
    private static async Task AssertActiveAsync(BrokerNode node, int count) =>
        await Eventually.GetAsync(() => Active(node), active => active.Count == count, TimeLimit);

    /// <summary>The actors of closed partitions may take a moment to stop.</summary>
    private static async Task AssertLowMemoryAsync(BrokerNode node, long before)
    {
        await Eventually.GetAsync(
            () => node.Actors().Count(child => child.Path.Name.Contains("many", StringComparison.Ordinal)), actors => actors == 0,
            TimeLimit);
        Assert.InRange(PerPartition(before), 0, BytesPerPartitionMax);
    }

    private static long PerPartition(long before) => Math.Max(0, GC.GetTotalMemory(forceFullCollection: true) - before) / Partitions;

    private static async Task ProduceAsync(KafkaClient client, string topic, int partitions)
    {
        var response = await client.AskAsync<ProduceResponse>(
            new ProduceRequest
            {
                Acks = -1,
                TimeoutMs = 30_000,
                TopicData =
                    [new()
                    {
                        Name = topic,
                        PartitionData =
                            [.. Enumerable.Range(0, partitions).Select(
                                number => new ProduceRequest.PartitionProduceData { Index = number, Records = KafkaRequests.Batch("a") })],
                    }],
            },
            9);
        Assert.All(response.Responses[0].PartitionResponses, partition => Assert.Equal(ErrorCode.None, (ErrorCode)partition.ErrorCode));
    }

    /// <summary>Names of the partitions that have open files.</summary>
    private static List<string> Active(BrokerNode node)
    {
        using var self = Process.GetCurrentProcess();
        return [.. Directory.EnumerateFiles($"/proc/{self.Id}/fd")
            .Select(file => new FileInfo(file).LinkTarget)
            .Where(
                target => target is not null
                    && target.StartsWith(Path.Combine(node.DataFolder, "partitions", "many"), StringComparison.Ordinal))
            .Select(target => Path.GetFileName(Path.GetDirectoryName(target))!)
            .Distinct()];
    }

    private static async Task PassivateAsync(BrokerNode node)
    {
        var partitions = node.System.ActorSelection("/user/broker/partitions");
        await Eventually.GetAsync(
            async () =>
            {
                for (var i = 0; i <= IdlePartitions.TicksPerTimeout; i++)
                {
                    partitions.Tell(new IdleTick());
                }

                await partitions.Ask<ActorIdentity>(new Identify(0), TimeLimit);
                return Active(node);
            },
            active => active.Count == 0,
            TimeLimit,
            "partitions that are awake");
    }
}
