using ActorBroker.Client.Tests.Producing;
using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Tests.Support;
using static ActorBroker.Client.Tests.Consuming.RecordStore;

namespace ActorBroker.Client.Tests.Consuming;

/// <summary>What a client knows about a topic ends with that topic's ID.</summary>
public sealed class RecreatedTopicTests
{
    private static readonly TopicPartition First = At("t");

    [Theory]
    [InlineData(GroupProtocol.Consumer)]
    [InlineData(GroupProtocol.Classic)]
    [InlineData(null)]
    public async Task A_consumer_that_is_behind_reads_all_of_the_new_topic(GroupProtocol? protocol)
    {
        await using var node = await StartAsync(records: 100);
        await using var consumer = node.Client.CreateConsumer<string, string>(
            new() { GroupId = "g", GroupProtocol = protocol, BufferBytes = 64 * 1024, HeartbeatInterval = TimeSpan.FromMilliseconds(50) });
        if (protocol is null) consumer.Assign(First);
        else consumer.Subscribe("t");
        await using var records = new ConsumerEnumeration(consumer);
        await records.NextAsync(40);

        await RecreateAsync(node, records: 100);
        await Outcome(consumer.CommitAsync());

        Assert.Empty(await node.Client.Admin.GroupOffsetsAsync("g"));
        Assert.Equal(Offset.Zero, (await FirstNewAsync(records)).Offset);
    }

    [Fact]
    public async Task An_offset_that_the_application_has_kept_from_the_deleted_topic_is_not_committed()
    {
        await using var node = await StartAsync(records: 10);
        await using var consumer = node.Client.CreateConsumer<string, string>(new() { GroupId = "g", CommitMode = CommitMode.Manual });
        consumer.Assign(First);
        await using var records = new ConsumerEnumeration(consumer);
        await records.NextAsync(10);
        await RecreateAsync(node, records: 20);
        await FirstNewAsync(records);

        await Outcome(consumer.CommitAsync([KeyValuePair.Create(First, new Offset(10))]));
        Assert.Empty(await node.Client.Admin.GroupOffsetsAsync("g"));

        await Outcome(consumer.CommitAsync([KeyValuePair.Create(First, new Offset(1))]));
        Assert.Equal(1, (await node.Client.Admin.GroupOffsetsAsync("g"))[First].Offset.Value);
    }

    [Fact]
    public async Task A_transaction_keeps_its_results_but_not_the_offsets_of_the_deleted_topic()
    {
        await using var node = await StartAsync(records: 10);
        await using var consumer = node.Client.CreateConsumer<string, string>(
            new() { GroupId = "g", CommitMode = CommitMode.Manual, BufferBytes = 64 * 1024 });
        await using var producer = node.Client.CreateProducer<string, string>(new() { TransactionalId = "x" });
        consumer.Assign(new TopicPartitionStart(First, Start.Earliest) { End = new Offset(5) });
        await ReadAsync(consumer, 5);
        await node.Client.Admin.DeleteTopicAsync("t");
        await node.Client.Admin.CreateTopicAsync(new NewTopic("t", 1));

        await using var transaction = await producer.BeginTransactionAsync();
        await Outcome(producer.SendAsync(new("results", null, "result")));
        await Outcome(transaction.SendOffsetsAsync(consumer));
        await Outcome(transaction.CommitAsync());

        Assert.Empty(await node.Client.Admin.GroupOffsetsAsync("g"));
        Assert.Equal("result", Assert.Single(await node.ReadAsync("results")).Value);
    }

    [Fact]
    public async Task A_group_that_starts_at_the_end_reads_the_new_topic_from_its_start()
    {
        await using var node = await StartAsync(records: 3);
        await using var consumer = node.Client.CreateConsumer<string, string>(new() { GroupId = "g", OffsetReset = OffsetReset.Latest });
        consumer.Subscribe("t");
        await Eventually.TrueAsync(() => consumer.Lag(First) == 0);

        await RecreateAsync(node, records: 5);

        await using var records = new ConsumerEnumeration(consumer);
        Assert.Equal(Offset.Zero, (await FirstNewAsync(records)).Offset);
    }

    [Fact]
    public async Task A_consumer_that_must_not_reset_is_told_and_can_seek_in_the_new_topic()
    {
        await using var node = await StartAsync(records: 3);
        await using var consumer = node.Client.CreateConsumer<string, string>(new() { OffsetReset = OffsetReset.Error });
        consumer.Assign(new TopicPartitionStart(First, Start.Earliest));
        await using var records = new ConsumerEnumeration(consumer);
        await records.NextAsync(3);
        await RecreateAsync(node, records: 5);

        var failure = await Assert.ThrowsAsync<OffsetOutOfRangeException>(() => FirstNewAsync(records));

        Assert.Contains("deleted and created again. Seek", failure.Message, StringComparison.Ordinal);
        await Outcome(consumer.SeekAsync(First, new Offset(2)));
        Assert.Equal(2, (await FirstNewAsync(records)).Offset.Value);
    }

    [Fact]
    public async Task A_producer_moves_records_out_of_partitions_that_the_new_topic_lacks()
    {
        await using var node = await ProducerNode.StartAsync();
        await node.Client.Admin.CreateTopicAsync(new NewTopic("t", 8));
        await FillAsync(node, "old", 20);
        await node.Client.Admin.DeleteTopicAsync("t");
        await node.Client.Admin.CreateTopicAsync(new NewTopic("t", 1));

        await FillAsync(node, "new", 20);

        Assert.Equal(20, (await node.ReadAsync("t")).Count);
    }

    private static async Task<ProducerNode> StartAsync(int records)
    {
        var node = await ProducerNode.StartAsync();
        await node.Client.Admin.CreateTopicAsync(new NewTopic("t", 1));
        await FillAsync(node, "old", records);
        return node;
    }

    private static async Task RecreateAsync(ProducerNode node, int records)
    {
        await node.Client.Admin.DeleteTopicAsync("t");
        await node.Client.Admin.CreateTopicAsync(new NewTopic("t", 1));
        await FillAsync(node, "new", records);
    }

    private static async Task FillAsync(ProducerNode node, string prefix, int count)
    {
        await using var producer = node.Client.CreateProducer<string, string>(new() { BatchBytes = 16 * 1024 });
        var value = new string('x', 10_000);
        await Outcome(Task.WhenAll(Enumerable.Range(0, count).Select(i => producer.SendAsync(new("t", $"{prefix}-{i}", value)))));
    }

    private static async Task<ConsumeResult<string, string>> FirstNewAsync(ConsumerEnumeration records)
    {
        while (true)
        {
            try
            {
                if (await records.NextAsync() is { Key: ['n', ..] } record) return record;
            }
            catch (UnknownTopicOrPartitionException)
            {
                // An assigned consumer has looked between the deletion and the creation.
            }
        }
    }
}
