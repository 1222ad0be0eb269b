using ActorBroker.Client;
using ActorBroker.Clients.Acceptance.Programs;
using ActorBroker.Tests.Support;
using Confluent.Kafka;

namespace ActorBroker.Clients.Acceptance;

[Trait(Tier.Name, Tier.Integration)]
public sealed class CoordinatorMoveTests
{
    private const string Offsets = "__consumer_offsets";

    /// <summary>A consumer without membership sends no heartbeats, so OffsetFetch is its first request to the former coordinator.</summary>
    [Fact]
    public async Task Librdkafka_resumes_at_its_committed_offset_after_asking_the_former_coordinator()
    {
        await using var first = await NodeProcess.StartAsync("broker.groups.offsets-partitions=1");
        await first.CreateTopicAsync("t", 1);
        using var producer = new ProducerBuilder<Null, string>(new ProducerConfig { BootstrapServers = first.Broker }).Build();
        await producer.ProduceAsync("t", new() { Value = "read" });
        await producer.ProduceAsync("t", new() { Value = "unread" });
        using var admin = new BrokerAdmin(first.Broker);
        await admin.AlterGroupOffsetsAsync("g", new Dictionary<Messages.TopicPartition, Log.Offset> { [new("t", 0)] = new(1) });
        using var consumer = new ConsumerBuilder<Null, string>(
            new ConsumerConfig { BootstrapServers = first.Broker, GroupId = "g", EnableAutoCommit = false }).Build();
        Assert.Equal(1, consumer.Committed([new("t", 0)], TimeSpan.FromSeconds(30))[0].Offset.Value);

        await using var second = await NodeProcess.JoinAsync(first, 2, "broker.groups.offsets-partitions=1");
        await admin.ReassignPartitionsAsync([new(Offsets, 0)], [new(2)]);
        await Eventually.TrueAsync(async () => (await admin.DescribeTopicsAsync([Offsets]))[0].Partitions[0].Leader.Value == 2);
        consumer.Assign(new TopicPartition("t", 0));

        Assert.Equal("unread", consumer.Consume(TimeSpan.FromSeconds(30))?.Message.Value);
    }
}
