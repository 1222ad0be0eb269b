using System.Text;
using ActorBroker.Clients.Acceptance.Drivers;
using ActorBroker.Clients.Acceptance.Programs;
using ActorBroker.Clients.Acceptance.Records;

namespace ActorBroker.Clients.Acceptance;

/// <summary>Clients of a three-node cluster whose nodes restart or fail.</summary>
[Trait(Tier.Name, Tier.Integration)]
public sealed class ClusterTests
{
    private const int Partitions = 6;
    private const int Count = 30_000;
    private const int RecordsPerSecond = 1_500;
    private static readonly TimeSpan TimeLimit = TimeSpan.FromSeconds(60);

    /// <summary>Records of idempotent producers are stored once and in order. For the other producers, every acknowledged record is
    /// stored.</summary>
    [Fact]
    [Trait(Tier.Name, Tier.Gate)]
    public async Task Producers_notice_nothing_of_a_rolling_restart()
    {
        var present = await ClientDrivers.PresentAsync();
        await using var cluster = await ThreeNodes.StartAsync();
        var lastStop = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var loads = new List<(ClientDriver Client, bool IsIdempotent, List<KafkaRecord> Sent, AckLog Acks, Task Producing)>();
        foreach (var (name, codec, isIdempotent) in ((string, string, bool)[])[("native", "zstd", true), ("confluent-kafka", "zstd", true),
            ("kafka-java", "none", true), ("kafka-python", "lz4", false)])
        {
            if (present.SingleOrDefault(one => one.Name == name) is { } client)
            {
                await cluster[0].CreateTopicAsync(name, Partitions);
                var (sent, acks) = (Records(name), new AckLog());
                var options = new ProduceOptions(codec, "all", isIdempotent, RecordsPerSecond) { LastFault = lastStop.Task };
                loads.Add((client, isIdempotent, sent, acks, client.ProduceAsync(cluster.Brokers, sent, options, acks)));
            }
        }

        var producing = Task.WhenAll(loads.Select(load => load.Producing));
        for (var i = 0; i < cluster.Nodes.Count; i++)
        {
            var reached = Task.WhenAll(loads.Select(load => load.Acks.ReachesAsync((i + 1) * Count / 15)));
            if (await Task.WhenAny(reached, producing).WaitAsync(TimeLimit) == producing) await producing;
            Assert.False(producing.IsCompleted, "all was produced before the nodes were restarted");
            if (i == cluster.Nodes.Count - 1) lastStop.SetResult();
            Assert.Equal(0, await cluster[i].StopAsync());
            await cluster[i].StartAgainAsync();
        }

        await producing;
        foreach (var (client, isIdempotent, sent, acks, _) in loads)
        {
            var received = await client.ConsumeAsync(cluster.Brokers, [client.Name]);
            if (isIdempotent) RoundTrip.IsCompleteAllowingGaps(sent, received);
            RoundTrip.OffsetsHaveNoGaps(received);
            RoundTrip.HasAllAcknowledged(sent, acks, received);
        }
    }

    [Fact]
    public async Task Groups_resume_at_their_committed_offsets_after_each_node_has_left_in_turn()
    {
        var clients = await ClientDrivers.PresentAsync();
        // If its coordinator moves, kafkajs keeps committing to the old one and gives up before it rejoins. The long balance delay ensures
        // that partitions, and thus coordinators, move only when their nodes leave.
        await using var cluster = await ThreeNodes.StartAsync(balanceDelay: "1h");
        await cluster[0].CreateTopicAsync("shared", Partitions);
        var sent = Records("shared")[..300];
        await ClientDrivers.Native.ProduceAsync(cluster.Brokers, sent, new ProduceOptions(), new AckLog());

        var received = clients.ToDictionary(client => client, _ => new List<KafkaRecord>());
        foreach (var node in cluster.Nodes)
        {
            foreach (var client in clients)
            {
                received[client].AddRange(
                    await client.ConsumeInGroupAsync(cluster.Brokers, $"travelling-{client.Name}", "shared", sent.Count / 3));
            }

            Assert.Equal(0, await node.StopAsync());
            await node.StartAgainAsync();
        }

        Assert.All(received.Values, all => RoundTrip.IsComplete(sent, all));
    }

    /// <summary>The producers know the new leaders before their requests to the old one fail. librdkafka's threads then race, and a later
    /// batch may overtake the retry. Many producers and partitions make that likely.</summary>
    [SkippableFact]
    public async Task Idempotent_producers_survive_a_leader_that_freezes_and_then_dies()
    {
        const int ManyPartitions = 30;
        var client = await ClientDrivers.RequireAsync("confluent-kafka");
        await using var cluster = await ThreeNodes.StartAsync();
        var death = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var options = new ProduceOptions(IsIdempotent: true, RecordsPerSecond: 150)
        {
            LastFault = death.Task,
            Settings = ["linger.ms=0", "topic.metadata.refresh.interval.ms=1000"],
        };
        var loads = Enumerable.Range(0, 8).Select(i => (Sent: Records($"frozen-{i}", 2_000, ManyPartitions), Acks: new AckLog())).ToList();
        foreach (var (sent, _) in loads) await cluster[0].CreateTopicAsync(sent[0].Topic, ManyPartitions);
        var producing = Task.WhenAll(loads.Select(load => client.ProduceAsync(cluster.Brokers, load.Sent, options, load.Acks)));
        await AllReachAsync(150);

        // At the producers' pace, this is after the failover and a metadata refresh, and before their requests time out.
        await cluster[1].FreezeAsync();
        await AllReachAsync(850);
        await cluster[1].KillAsync();
        death.SetResult();

        await producing;
        foreach (var (sent, acks) in loads)
        {
            // If the overtaken batch was written, the client infers that from the later one's success, and reports it without offsets.
            Assert.Equal(sent.Count, acks.Count);
            RoundTrip.IsCompleteAllowingGaps(sent, await client.ConsumeAsync(cluster[0].Broker, [sent[0].Topic]));
        }

        Task AllReachAsync(int count) => Task.WhenAll(loads.Select(load => load.Acks.ReachesAsync(count))).WaitAsync(TimeLimit);
    }

    private static List<KafkaRecord> Records(string topic, int count = Count, int partitions = Partitions) =>
        [.. Enumerable.Range(0, count).Select(
            i => KafkaRecord.ToSend(topic, i % partitions, Encoding.UTF8.GetBytes($"key {i}"), Encoding.UTF8.GetBytes($"value {i}")))];
}
