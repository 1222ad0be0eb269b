using System.Text;
using System.Text.Json;
using ActorBroker.Clients.Acceptance.Drivers;
using ActorBroker.Clients.Acceptance.Programs;
using ActorBroker.Clients.Acceptance.Records;
using ActorBroker.Tests.Support;
using Confluent.Kafka;

namespace ActorBroker.Clients.Acceptance;

/// <summary>A consumer with a rack reads from the replica in that rack (KIP-392).</summary>
[Trait(Tier.Name, Tier.Integration)]
public sealed class RackTests
{
    private const int Count = 15_000;
    private static readonly TimeSpan TimeLimit = TimeSpan.FromSeconds(30);

    /// <summary>The broker that librdkafka reads the partition from.</summary>
    private int _source = -1;

    [Fact]
    public async Task A_consumer_reads_the_follower_in_its_rack_and_another_replica_when_that_is_gone()
    {
        await using var cluster = await ThreeNodes.StartAsync();
        await cluster[0].CreateTopicAsync("near", 1);
        var near = await LeaderAsync(cluster, "near") % 3 + 1;    // a follower
        KafkaRecord[] sent =
            [.. Enumerable.Range(0, Count).Select(i => KafkaRecord.ToSend("near", 0, null, Encoding.UTF8.GetBytes($"{i}")))];
        var options = new ProduceOptions(IsIdempotent: true, RecordsPerSecond: 1_500);
        var producing = ClientDrivers.ConfluentNet.ProduceAsync(cluster.Brokers, sent, options, new AckLog());

        using var consumer = Consumer(cluster, $"rack-{near}");
        consumer.Assign(new TopicPartitionOffset("near", 0, 0));
        var next = 0;
        for (var isKilled = false; next < Count;)
        {
            var record = consumer.Consume(TimeLimit);
            Assert.NotNull(record);
            Assert.Equal($"{next}", Encoding.UTF8.GetString(record.Message.Value));
            next++;
            if (!isKilled && next >= Count / 3 && _source == near)
            {
                await cluster[near - 1].KillAsync();
                isKilled = true;
            }

            Assert.True(isKilled || next < Count, $"read from {_source}, and not from {near}");
        }

        await producing;
        await Eventually.GetAsync(PollSource, source => source != near);

        // Statistics come every 100 ms, and only from within Consume.
        int PollSource()
        {
            Assert.Null(consumer.Consume(TimeSpan.FromMilliseconds(10)));
            return _source;
        }
    }

    private IConsumer<Ignore, byte[]> Consumer(ThreeNodes cluster, string rack)
    {
        var config = new ConsumerConfig
        {
            BootstrapServers = cluster.Brokers,
            GroupId = "near",
            ClientRack = rack,
            EnableAutoCommit = false,
            StatisticsIntervalMs = 100,
        };
        return new ConsumerBuilder<Ignore, byte[]>(config).SetStatisticsHandler((_, json) =>
        {
            using var statistics = JsonDocument.Parse(json);
            if (statistics.RootElement.GetProperty("topics").TryGetProperty("near", out var topic))
            {
                _source = topic.GetProperty("partitions").GetProperty("0").GetProperty("broker").GetInt32();
            }
        }).Build();
    }

    private static async Task<int> LeaderAsync(ThreeNodes cluster, string topic)
    {
        using var admin = new AdminClientBuilder(new AdminClientConfig { BootstrapServers = cluster.Brokers }).Build();
        // The node may not have the topic in its metadata yet.
        return await Eventually.GetAsync(
            () => admin.GetMetadata(topic, TimeLimit).Topics.Single().Partitions.SingleOrDefault()?.Leader ?? -1, leader => leader > 0);
    }
}
