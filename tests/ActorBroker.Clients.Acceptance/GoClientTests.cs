using System.Text;
using ActorBroker.Client;
using ActorBroker.Clients.Acceptance.Drivers;
using ActorBroker.Clients.Acceptance.Programs;
using ActorBroker.Clients.Acceptance.Records;
using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Tests.Support;

namespace ActorBroker.Clients.Acceptance;

/// <summary>sarama and kafka-go, which share no code with librdkafka or the Java client.</summary>
[Trait(Tier.Name, Tier.Integration)]
public sealed class GoClientTests(NodeFixture fixture) : IClassFixture<NodeFixture>
{
    private const string Offsets = "__consumer_offsets";
    private const string OneCoordinator = "broker.groups.offsets-partitions=1";

    [SkippableTheory]
    [InlineData("sarama", true)]
    [InlineData("kafka-go", false)]
    public async Task A_producer_and_a_group_lose_nothing_when_their_leader_and_coordinator_is_killed(string client, bool isIdempotent)
    {
        await GoClient.Program.RequireAsync();
        await using var cluster = await ThreeNodes.StartAsync(balanceDelay: "1h", [OneCoordinator]);
        using var admin = new BrokerAdmin(cluster.Brokers);
        await admin.CreateTopicAsync(new NewTopic("t", 6, ReplicationFactor: 3));
        await using var producer = new GoClient(client, "produce", cluster.Brokers, "t");
        await using GoClient one = new(client, "group", cluster.Brokers, "t"), two = new(client, "group", cluster.Brokers, "t");
        await Task.WhenAll(one.ReachesAsync(20), two.ReachesAsync(20));
        var coordinator = await CoordinatorAsync(admin);
        Assert.Contains((await admin.DescribeTopicsAsync(["t"]))[0].Partitions, partition => partition.Leader.Value == coordinator);

        await cluster[coordinator - 1].KillAsync();
        await producer.ReachesAsync(producer.Numbers.Count + 100);
        await producer.FinishAsync();

        var stored = (await ClientDrivers.Native.ConsumeAsync(cluster.Brokers, ["t"], producer.Numbers.Count)).Count;
        await CommittedAsync(admin, stored);
        await Eventually.GetAsync(() => producer.Numbers.Except(one.Numbers).Except(two.Numbers).Count(), unread => unread == 0);
        if (isIdempotent) Assert.Equal(producer.Numbers.Count, stored);
    }

    [SkippableTheory]
    [InlineData("sarama")]
    [InlineData("kafka-go")]
    public async Task A_group_follows_its_coordinator_and_reads_nothing_again_that_it_has_committed(string client)
    {
        await GoClient.Program.RequireAsync();
        await using var first = await NodeProcess.StartAsync(OneCoordinator);
        using var admin = new BrokerAdmin(first.Broker);
        await first.CreateTopicAsync("t", 1);
        await ProduceAsync(first, "t", 0);
        await using var member = new GoClient(client, "group", first.Broker, "t");
        await CommittedAsync(admin, 1);

        await using var second = await NodeProcess.JoinAsync(first, 2, OneCoordinator);
        await MoveCoordinatorAsync(admin);
        await ProduceAsync(first, "t", 1);

        await member.ReachesAsync(2);
        await CommittedAsync(admin, 2);
        Assert.Single(member.Numbers, 0);
    }

    /// <summary>An offset manager sends no heartbeats, so OffsetFetch is its first request to the former coordinator.</summary>
    [SkippableFact]
    public async Task Sarama_reads_its_offsets_after_asking_the_former_coordinator()
    {
        await GoClient.Program.RequireAsync();
        await using var first = await NodeProcess.StartAsync(OneCoordinator);
        using var admin = new BrokerAdmin(first.Broker);
        await first.CreateTopicAsync("t", 2);
        await admin.AlterGroupOffsetsAsync("t", new Dictionary<TopicPartition, Offset> { [new("t", 0)] = new(7), [new("t", 1)] = new(8) });
        await using var manager = new GoClient("sarama", "offset", first.Broker, "t");
        await manager.ReachesAsync(1);

        await using var second = await NodeProcess.JoinAsync(first, 2, OneCoordinator);
        await MoveCoordinatorAsync(admin);
        await manager.FinishAsync();

        Assert.Equal([7, 8], manager.Numbers);
    }

    [SkippableTheory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_kafka_go_reader_that_starts_before_its_topic_exists_reads_it(bool isAutoCreated)
    {
        await GoClient.Program.RequireAsync();
        await using var node = await NodeProcess.StartAsync($"broker.topics.auto-create={(isAutoCreated ? "on" : "off")}");
        using var admin = new BrokerAdmin(node.Broker);
        await using var member = new GoClient("kafka-go", "group", node.Broker, "t");
        await Eventually.GetAsync(() => admin.DescribeGroupAsync("t"), group => group.State == "Stable");

        if (!isAutoCreated) await node.CreateTopicAsync("t", 1);
        await ProduceAsync(node, "t", 5);

        await member.ReachesAsync(1);
        Assert.Equal([5], member.Numbers);
    }

    /// <summary>Consumers get an empty batch in place of each delayed record, see <see cref="EmptyBatchTests"/>.</summary>
    [SkippableTheory]
    [InlineData("sarama")]
    [InlineData("kafka-go")]
    public async Task A_group_reads_past_empty_batches(string client)
    {
        await GoClient.Program.RequireAsync();
        var node = await fixture.NodeAsync();
        await node.CreateTopicAsync(client, 1);
        await WriteAsync(-1, -1, -1, 0, -1, 1, -1, -1, 2, -1, -1);
        await using var member = new GoClient(client, "group", node.Broker, client);
        await member.ReachesAsync(3);

        await WriteAsync(-1, -1, 3, -1, 4);

        await member.ReachesAsync(5);
        Assert.Equal([0, 1, 2, 3, 4], member.Numbers);

        async Task WriteAsync(params int[] values)
        {
            foreach (var value in values) await ProduceAsync(node, client, value, isDelayed: value < 0);
        }
    }

    private static Task ProduceAsync(NodeProcess node, string topic, int value, bool isDelayed = false)
    {
        var record = KafkaRecord.ToSend(
            topic, 0, null, Encoding.UTF8.GetBytes($"{value}"), -1, isDelayed ? [new("deliver-after", "1h"u8.ToArray())] : []);
        return ClientDrivers.Native.ProduceAsync(node.Broker, [record], new ProduceOptions(), new AckLog());
    }

    private static async Task CommittedAsync(BrokerAdmin admin, int records) => await Eventually.GetAsync(
        async () => (await admin.GroupOffsetsAsync("t")).Values.Sum(committed => committed.Offset.Value), sum => sum == records,
        TimeSpan.FromSeconds(90));

    private static async Task<int> CoordinatorAsync(BrokerAdmin admin) =>
        (await admin.DescribeTopicsAsync([Offsets]))[0].Partitions[0].Leader.Value;

    private static async Task MoveCoordinatorAsync(BrokerAdmin admin)
    {
        await admin.ReassignPartitionsAsync([new(Offsets, 0)], [new(2)]);
        await Eventually.GetAsync(() => CoordinatorAsync(admin), node => node == 2);
    }
}
