using ActorBroker.Clients.Acceptance.Drivers;
using ActorBroker.Clients.Acceptance.Programs;
using ActorBroker.Clients.Acceptance.Records;
using ActorBroker.Tests.Support;
using Confluent.Kafka;

namespace ActorBroker.Clients.Acceptance;

/// <summary>Groups of the new consumer protocol (group.protocol=consumer, KIP-848), with librdkafka's newest client.</summary>
[Trait(Tier.Name, Tier.Integration)]
public sealed class ConsumerProtocolTests(NodeFixture fixture) : IClassFixture<NodeFixture>
{
    private const int Partitions = 6;
    private static readonly TimeSpan TimeLimit = TimeSpan.FromSeconds(30);

    [Fact]
    [Trait(Tier.Name, Tier.Gate)]
    public async Task Members_come_and_go_and_each_record_is_read_once()
    {
        var node = await NodeAsync();
        await node.CreateTopicAsync("next", Partitions);
        var sent = await ProduceAsync(node, "next", 0);
        await using var first = new ConfluentMember(node.Broker, "next-members", "next");
        await AssignedAsync(Partitions, first);
        await using var second = new ConfluentMember(node.Broker, "next-members", "next");
        await AssignedAsync(3, first, second);
        var third = new ConfluentMember(node.Broker, "next-members", "next");
        await AssignedAsync(2, first, second, third);

        sent.AddRange(await ProduceAsync(node, "next", 1));
        await ReadAsync(sent.Count, first, second, third);
        await third.DisposeAsync();
        await AssignedAsync(3, first, second);
        sent.AddRange(await ProduceAsync(node, "next", 2));
        await ReadAsync(sent.Count, first, second, third);

        IsComplete(sent, first, second, third);
    }

    [Fact]
    public async Task A_group_continues_where_it_was_and_after_its_node_was_killed()
    {
        await using var node = await NodeProcess.StartAsync();
        await node.CreateTopicAsync("again", Partitions);
        var sent = await ProduceAsync(node, "again", 0);
        var before = new ConfluentMember(node.Broker, "again-members", "again");
        await ReadAsync(sent.Count, before);
        await before.DisposeAsync();

        await using var after = new ConfluentMember(node.Broker, "again-members", "again");
        await AssignedAsync(Partitions, after);
        await node.KillAsync();
        await node.StartAgainAsync();
        var more = await ProduceAsync(node, "again", 1);
        await ReadAsync(more.Count, after);

        IsComplete([.. sent, .. more], before, after);
    }

    [Fact]
    public async Task A_pattern_finds_topics_that_are_made_later()
    {
        var node = await NodeAsync();
        await node.CreateTopicAsync("pattern-1", 1);
        await using var member = new ConfluentMember(node.Broker, "pattern-members", "^pattern-.*");
        await AssignedAsync(1, member);
        await node.CreateTopicAsync("no-pattern-2", 1);
        await node.CreateTopicAsync("pattern-2", 2);
        await AssignedAsync(3, member);
    }

    [Fact]
    public async Task A_static_member_restarts_and_the_others_keep_reading()
    {
        var node = await NodeAsync();
        await node.CreateTopicAsync("static-next", 4);
        await using var other = new ConfluentMember(node.Broker, "static-next", "static-next", instance: "other");
        var restarted = new ConfluentMember(node.Broker, "static-next", "static-next", instance: "restarted");
        await AssignedAsync(2, restarted, other);
        var lost = other.Lost;

        await restarted.DisposeAsync();
        await using var back = new ConfluentMember(node.Broker, "static-next", "static-next", instance: "restarted");
        await AssignedAsync(2, back);

        Assert.Equal((2, lost), (other.Assigned, other.Lost));
    }

    [Fact]
    public async Task Offsets_are_committed_in_a_producers_transaction()
    {
        var node = await NodeAsync();
        await node.CreateTopicAsync("next-input", Partitions);
        await ProduceAsync(node, "next-input", 0);
        using var consumer = new ConsumerBuilder<Ignore, Ignore>(new ConsumerConfig
        {
            BootstrapServers = node.Broker,
            GroupId = "next-transactions",
            GroupProtocol = GroupProtocol.Consumer,
            AutoOffsetReset = AutoOffsetReset.Earliest,
            EnableAutoCommit = false,
        }).Build();
        consumer.Subscribe("next-input");
        var read = consumer.Consume(TimeLimit);
        using var producer = new ProducerBuilder<Null, Null>(
            new ProducerConfig { BootstrapServers = node.Broker, TransactionalId = "next-tx" }).Build();
        producer.InitTransactions(TimeLimit);

        producer.BeginTransaction();
        producer.SendOffsetsToTransaction([new TopicPartitionOffset(read.TopicPartition, 1)], consumer.ConsumerGroupMetadata, TimeLimit);
        producer.CommitTransaction(TimeLimit);

        Assert.Equal(1, consumer.Committed([read.TopicPartition], TimeLimit).Single().Offset.Value);
        consumer.Close();
    }

    /// <summary>A rolling migration of an application from one protocol to the other, and back.</summary>
    [Theory]
    [InlineData(PartitionAssignmentStrategy.CooperativeSticky)]
    [InlineData(PartitionAssignmentStrategy.Range)]
    public async Task A_group_changes_its_protocol_while_it_reads(PartitionAssignmentStrategy strategy)
    {
        var node = await NodeAsync();
        var topic = $"change-{strategy}";
        await node.CreateTopicAsync(topic, Partitions);
        var sent = await ProduceAsync(node, topic, 0);
        await using var old = new ConfluentMember(node.Broker, topic, topic, strategy);
        var older = new ConfluentMember(node.Broker, topic, topic, strategy);
        await AssignedAsync(3, old, older);

        var @new = new ConfluentMember(node.Broker, topic, topic);
        await AssignedAsync(2, old, older, @new);
        sent.AddRange(await ProduceAsync(node, topic, 1));
        await ReadAsync(sent.Count, old, older, @new);
        await older.DisposeAsync();
        await AssignedAsync(3, old, @new);
        sent.AddRange(await ProduceAsync(node, topic, 2));
        await ReadAsync(sent.Count, old, older, @new);

        await @new.DisposeAsync();
        await AssignedAsync(Partitions, old);
        await using var last = new ConfluentMember(node.Broker, topic, topic, strategy);
        await AssignedAsync(3, old, last);
        sent.AddRange(await ProduceAsync(node, topic, 3));
        await ReadAsync(sent.Count, old, older, @new, last);
        IsComplete(sent, old, older, @new, last);
    }

    private Task<NodeProcess> NodeAsync() => fixture.NodeAsync();

    private static async Task<List<KafkaRecord>> ProduceAsync(NodeProcess node, string topic, byte round)
    {
        List<KafkaRecord> records =
            [.. Enumerable.Range(0, 60).Select(i => KafkaRecord.ToSend(topic, i % Partitions, null, [round, (byte)i]))];
        await ClientDrivers.ConfluentNet.ProduceAsync(node.Broker, records, new ProduceOptions(), new AckLog());
        return records;
    }

    /// <summary>Asserts that the members together have read exactly the sent records. A partition moves between members, so their records
    /// are merged by offset first.</summary>
    private static void IsComplete(List<KafkaRecord> sent, params ConfluentMember[] members) =>
        RoundTrip.IsComplete(sent, [.. members.SelectMany(member => member.Records).OrderBy(record => record.Offset)]);

    private static Task<string> AssignedAsync(int each, params ConfluentMember[] members) =>
        Eventually.GetAsync(
            () => string.Join(' ', members.Select(member => member.Assigned)),
            assigned => assigned.Split(' ').All(count => count == $"{each}"));

    private static Task<int> ReadAsync(int records, params ConfluentMember[] members) =>
        Eventually.GetAsync(() => members.Sum(member => member.Records.Count), read => read >= records);
}
