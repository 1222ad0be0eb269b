using ActorBroker.Messages.Door;
using ActorBroker.Tests.Support;
using Akka.Actor;
using Akka.Configuration;

namespace ActorBroker.Tests.Sessions;

/// <summary>An ordinary actor system writes and reads records in plain messages.</summary>
public sealed class GatewayTests : IDisposable
{
    private static readonly TimeSpan TimeLimit = TimeSpan.FromSeconds(30);

    private readonly ActorSystem _shop = ActorSystem.Create("shop", ConfigurationFactory.ParseString("""
        akka { loglevel = OFF, stdout-loglevel = OFF, actor.provider = remote, remote.dot-netty.tcp { hostname = "127.0.0.1", port = 0 } }
        """).WithFallback(BrokerGateway.Config));

    public void Dispose() => Assert.True(_shop.Terminate().Wait(TimeLimit));

    [Fact]
    public async Task Written_records_are_readable_by_the_gateway_and_by_Kafka_clients()
    {
        await using var node = await BrokerNode.StartAsync();
        await using var kafka = await KafkaClient.ConnectAsync(node);

        Assert.Equal(new Produced("orders", 0, 0, 7), await AskAsync<Produced>(node, new Produce("orders", "alice", "three apples", 7)));
        Assert.Equal(
            1,
            (await AskAsync<Produced>(
                node,
                new Produce(
                    "orders", (string?)null, null)
                {
                    Partition = 0,
                    TimestampMs = 5,
                    Headers = [new("h", null), new("h", "x"u8.ToArray())],
                })).Offset);

        Assert.Equal("three apples", (await kafka.ConsumeAsync("orders", 0))[0]);
        var read = await AskAsync<Records>(node, new Read("orders", 0, Read.Earliest) { Correlation = 9 });
        Assert.Equal((0, 2L, 2L, 9L), (read.Partition, read.Next, read.End, read.Correlation));
        Assert.Equal(
            [(0L, "alice", "three apples"), (1L, null, null)],
            read.Items.Select(record => (record.Offset, record.KeyText, record.ValueText)));
        Assert.Equal((5, 2), (read.Items[1].TimestampMs, read.Items[1].Headers.Count));
        Assert.Equal(1, Assert.Single((await AskAsync<Records>(node, new Read("orders", 0, 1))).Items).Offset);
        Assert.Empty((await AskAsync<Records>(node, new Read("orders", 0, 2))).Items);
    }

    [Fact]
    public async Task Records_pass_the_same_checks_as_those_of_a_Kafka_producer()
    {
        await using var node = await BrokerNode.StartAsync();
        await using var kafka = await KafkaClient.ConnectAsync(node);
        await kafka.CreateTopicAsync("t", 1, ("cleanup.policy", "compact"), ("message.timestamp.before.max.ms", "3600000"));
        (Produce Record, string Reason)[] invalid =
        [
            (new("t", (string?)null, "v"), "without a key"),
            (new("t", "k", "v") { TimestampMs = 5 }, "message.timestamp.before.max.ms"),
            (new("t", "k", "v") { TimestampMs = long.MaxValue / 2 }, "message.timestamp.after.max.ms"),
        ];

        foreach (var (record, reason) in invalid)
        {
            var failed = await AskAsync<ProduceFailed>(node, record);
            Assert.Contains(reason, failed.Reason, StringComparison.Ordinal);
            Assert.False(failed.IsRetriable);
        }

        Assert.Equal(0, (await AskAsync<Produced>(node, new Produce("t", "k", "v"))).Offset);
    }

    [Theory]
    [InlineData(int.MaxValue - 1)]
    [InlineData(uint.MaxValue - 1)]
    public void Records_without_a_key_get_valid_partitions_when_the_counter_wraps(uint start)
    {
        var turns = new Gateway.RoundRobin(start);

        Assert.Equal([0, 1, 2], Enumerable.Range(0, 6).Select(_ => turns.Next(3)).Distinct().Order());
    }

    [Fact]
    public async Task Read_waits_for_a_record_up_to_its_wait_time()
    {
        await using var node = await BrokerNode.StartAsync();
        await using var kafka = await KafkaClient.ConnectAsync(node);
        await kafka.CreateTopicAsync("t");

        Assert.Empty((await AskAsync<Records>(node, new Read("t", 0, Read.Latest) { WaitMax = TimeSpan.FromMilliseconds(50) })).Items);
        var waiting = AskAsync<Records>(node, new Read("t", 0, 0) { WaitMax = TimeSpan.FromMinutes(1) });
        await kafka.ProduceAsync("t", 0, "x");

        Assert.Equal("x", Assert.Single((await waiting).Items).ValueText);
    }

    [Fact]
    public async Task Records_of_a_key_keep_their_order_and_their_partition()
    {
        const int Count = 900;    // an inbox holds 1000
        await using var node = await BrokerNode.StartAsync(new BrokerNodeOptions { Set = ["broker.gateway.requests-max=10000"] });
        await using var kafka = await KafkaClient.ConnectAsync(node);
        await kafka.CreateTopicAsync("t", partitions: 4);
        using var inbox = Inbox.Create(_shop);
        var gateway = _shop.ActorSelection(node.AkkaAddress + BrokerGateway.Path);
        var target = await gateway.ResolveOne(TimeLimit);
        for (var i = 0; i < Count; i++)
        {
            inbox.Send(target, new Produce("t", $"key {i % 8}", $"{i}", i));
        }

        var written = Enumerable.Range(0, Count).Select(_ => Assert.IsType<Produced>(inbox.Receive(TimeLimit))).ToArray();

        foreach (var key in written.GroupBy(record => record.Correlation % 8))
        {
            Assert.Single(key.DistinctBy(record => record.Partition));
            Assert.Equal(key.OrderBy(record => record.Correlation), key.OrderBy(record => record.Offset));
        }
    }

    [Fact]
    public async Task Records_for_a_topic_being_created_wait_in_order()
    {
        const int Count = 900;
        await using var node = await BrokerNode.StartAsync();
        using var inbox = Inbox.Create(_shop);
        var target = await _shop.ActorSelection(node.AkkaAddress + BrokerGateway.Path).ResolveOne(TimeLimit);
        for (var i = 0; i < Count; i++)
        {
            inbox.Send(target, new Produce("new", "key", $"{i}", i));
        }

        var written = Enumerable.Range(0, Count).Select(_ => Assert.IsType<Produced>(inbox.Receive(TimeLimit))).ToArray();

        Assert.All(written, record => Assert.Equal(record.Correlation, record.Offset));
    }

    [Fact]
    public async Task Record_larger_than_the_requested_size_is_returned_whole()
    {
        await using var node = await BrokerNode.StartAsync();
        await AskAsync<Produced>(node, new Produce("t", "k", new string('x', 900_000)));
        await AskAsync<Produced>(node, new Produce("t", "k", "small"));

        var read = await AskAsync<Records>(node, new Read("t", 0, 0));

        Assert.Equal(900_000, Assert.Single(read.Items).ValueText!.Length);
        Assert.Equal("small", Assert.Single((await AskAsync<Records>(node, new Read("t", 0, read.Next))).Items).ValueText);
    }

    [Fact]
    public async Task Invalid_request_is_rejected_with_the_reason()
    {
        await using var node = await BrokerNode.StartAsync();
        await using var kafka = await KafkaClient.ConnectAsync(node);
        await kafka.CreateTopicAsync("t");

        Assert.Contains(
            "a topic name has only", (await AskAsync<ProduceFailed>(node, new Produce("no topic!", "k", "v"))).Reason,
            StringComparison.Ordinal);
        Assert.Contains(
            "an internal topic", (await AskAsync<ProduceFailed>(node, new Produce("__consumer_offsets", "k", "v"))).Reason,
            StringComparison.Ordinal);
        Assert.Contains(
            "no partition 3", (await AskAsync<ProduceFailed>(node, new Produce("t", "k", "v") { Partition = 3 })).Reason,
            StringComparison.Ordinal);
        Assert.Contains(
            "max.message.bytes", (await AskAsync<ProduceFailed>(node, new Produce("t", "k", new string('x', 2_000_000)))).Reason,
            StringComparison.Ordinal);
        Assert.Throws<ArgumentOutOfRangeException>(() => new Produce("t", "k", "v") { Partition = -1 });
        Assert.Contains("no such topic", (await AskAsync<ReadFailed>(node, new Read("none", 0, 0))).Reason, StringComparison.Ordinal);
        Assert.Contains("from 0 to 0", (await AskAsync<ReadFailed>(node, new Read("t", 0, 5))).Reason, StringComparison.Ordinal);
        Assert.DoesNotContain("none", node.Metadata.Current.Topics.Keys);
    }

    [Fact]
    public async Task Data_beyond_the_message_size_limit_takes_several_reads()
    {
        await using var node = await BrokerNode.StartAsync(new BrokerNodeOptions
        {
            Config =
                "akka.remote.dot-netty.tcp.maximum-frame-size = 1200k, broker.log.batch-bytes-max = 1m, broker.gateway.read-bytes-max = 8m",
        });
        await using var kafka = await KafkaClient.ConnectAsync(node);
        await kafka.CreateTopicAsync("t");
        for (var i = 0; i < 10; i++)
        {
            await kafka.ProduceAsync("t", 0, new string((char)('a' + i), 300_000));
        }

        var (letters, requests) = ("", 0);
        for (long next = 0; next < 10; requests++)
        {
            var read = await AskAsync<Records>(node, new Read("t", 0, next, int.MaxValue));
            letters += string.Concat(read.Items.Select(record => record.ValueText![0]));
            next = read.Next;
        }

        Assert.Equal("abcdefghij", letters);
        Assert.InRange(requests, 3, 5);
    }

    [Fact]
    public async Task Gateway_can_be_disabled()
    {
        await using var node = await BrokerNode.StartAsync(new BrokerNodeOptions { Set = ["broker.gateway.enabled=off"] });
        await Assert.ThrowsAsync<ActorNotFoundException>(
            () => _shop.ActorSelection(node.AkkaAddress + BrokerGateway.Path).ResolveOne(TimeSpan.FromSeconds(5)));
    }

    private async Task<T> AskAsync<T>(BrokerNode node, IGatewayMessage message) =>
        Assert.IsType<T>(await _shop.ActorSelection(node.AkkaAddress + BrokerGateway.Path).Ask<object>(message, TimeLimit));
}
