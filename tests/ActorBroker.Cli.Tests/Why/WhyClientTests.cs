using ActorBroker.Cli.Tests.Support;
using ActorBroker.Client;
using ActorBroker.Kafka;
using ActorBroker.Kafka.Messages;
using ActorBroker.Messages;
using ActorBroker.Tests.Support;

namespace ActorBroker.Cli.Tests.Why;

/// <summary><c>why</c> reports disconnects, rejections, throttling, fencing and disk failures, to authorized users only.</summary>
public sealed class WhyClientTests(WhyCommandFixture fixture) : IClassFixture<WhyCommandFixture>
{
    private BrokerNode Node => fixture.Node;

    [Fact]
    public async Task Rejection_and_disconnect_are_each_reported_once_however_often_the_client_retries()
    {
        for (var attempt = 0; attempt < 3; attempt++)
        {
            await using var client = await WhyCommandFixture.ConnectAsync(Node, "forger");
            await client.AskAsync<ProduceResponse>(KafkaRequests.Produce(CausalEvent.Topic, 0, KafkaRequests.Batch("all is well")), 9);
            await client.Stream.WriteAsync(new byte[] { 0x7f, 0, 0, 0, 0, 0, 0, 0 });
            await client.ExpectClosedAsync();
        }

        var lines = await Node.ExpectAsync(
            "client forger",
            "node 1 refused Produce to client forger at 127.0.0.1: __cluster_events is an internal topic",
            "node 1 closed the connection of client forger at 127.0.0.1: a request of # bytes; the limit is …");
        Assert.Equal(2, lines.Length);
        await Node.ExpectAsync("client 127.0.0.1", "node 1 closed the connection of client forger at 127.0.0.1: …");
    }

    [Fact]
    public async Task Client_above_its_quota_is_reported_as_throttled()
    {
        using var admin = new BrokerAdmin(Node.Bootstrap);
        await admin.AlterQuotaAsync(
            [new QuotaEntity("client-id", "etl")], new Dictionary<string, double> { ["producer_byte_rate"] = 1000 });
        await using var client = await WhyCommandFixture.ConnectAsync(Node, "etl");
        await client.AskAsync<ProduceResponse>(KafkaRequests.Produce("orders", 0, KafkaRequests.Batch(new string('x', 100_000))), 9);

        await Node.ExpectAsync(
            "client etl",
            "node 1 throttled client etl at 127.0.0.1 for # s: it exceeds the quota producer_byte_rate = 1000 of client-id etl");
    }

    [Fact]
    public async Task Transactions_are_aborted_by_a_new_producer_and_by_timeout()
    {
        await using var first = await WhyCommandFixture.ConnectAsync(Node, "pay-a");
        await using var second = await WhyCommandFixture.ConnectAsync(Node, "pay-b");
        await Eventually.TrueAsync(
            async () =>
                (await first.AskAsync<FindCoordinatorResponse>(new FindCoordinatorRequest { Key = "pay", KeyType = 1 }, 2)).ErrorCode == 0);
        await OpenAsync(first, timeoutMs: 600_000, partition: 0);
        await OpenAsync(second, timeoutMs: 200, partition: 1);

        await Node.ExpectAsync(
            "client pay",
            "the coordinator aborted the transaction of pay in orders-0: client pay-b at 127.0.0.1 began with the same transactional id",
            "the coordinator fenced earlier producers of pay: client pay-b at 127.0.0.1 began with the same transactional id",
            "the coordinator aborted the transaction of pay in orders-1: it was open for longer than 0.2 s (transaction.timeout.ms)");

        static async Task OpenAsync(KafkaClient client, int timeoutMs, int partition)
        {
            var producer = await Eventually.GetAsync(
                () => client.AskAsync<InitProducerIdResponse>(
                    new InitProducerIdRequest { TransactionalId = "pay", TransactionTimeoutMs = timeoutMs }, 4),
                        initialized => initialized.ErrorCode == 0);
            await client.AskAsync<AddPartitionsToTxnResponse>(new AddPartitionsToTxnRequest
            {
                V3AndBelowTransactionalId = "pay",
                V3AndBelowProducerId = producer.ProducerId,
                V3AndBelowProducerEpoch = producer.ProducerEpoch,
                V3AndBelowTopics = [new() { Name = "orders", Partitions = [partition] }],
            }, 3);
        }
    }

    [Fact]
    public async Task Disk_failure_of_a_partition_is_reported()
    {
        await using var client = await KafkaClient.ConnectAsync(Node);
        await client.CreateTopicAsync("fragile");
        await client.ProduceAsync("fragile", 0, "kept");
        fixture.Files.Broken = "fragile";
        Assert.Equal(
            ErrorCode.KafkaStorageError, (ErrorCode)(await client.ProduceBatchAsync("fragile", 0, KafkaRequests.Batch("lost"))).ErrorCode);

        await Node.ExpectAsync("partition fragile-0", "node 1 fenced fragile-0 against producers: …");
    }

    [Fact]
    public async Task Full_disk_is_recorded_once_there_is_space_again()
    {
        fixture.Files.DiskSpace = (100L << 30, 1 << 20);
        await Eventually.TrueAsync(() => Node.Health().Disk is not null);
        fixture.Files.DiskSpace = (100L << 30, 50L << 30);

        await Node.ExpectAsync(
            "node 1", "node 1 refuses producers: its disk has 1 MiB left, and 1 GiB is the minimum",
            "node 1 serves producers again: its disk has 50 GiB left");
    }

    [Fact]
    public async Task Events_topic_is_internal_and_bounded()
    {
        await using var client = await WhyCommandFixture.ConnectAsync(Node, "curious");
        await client.AskAsync<ProduceResponse>(KafkaRequests.Produce("orders", 0, []), 9);
        await Node.ExpectAsync("client curious", "node 1 refused …");
        using var admin = new BrokerAdmin(Node.Bootstrap);

        Assert.DoesNotContain(CausalEvent.Topic, (await Node.RunAsync("topics list")).Ok().Output, StringComparison.Ordinal);
        (await Node.RunAsync($"topics delete {CausalEvent.Topic}")).FailedWith(1);
        Assert.Contains(
            "stays delete", (await Node.RunAsync($"topics alter {CausalEvent.Topic} --config cleanup.policy=compact")).FailedWith(1).Error,
            StringComparison.Ordinal);
        (await Node.RunAsync($"topics alter {CausalEvent.Topic} --config retention.ms=86400000")).Ok();
        Assert.Matches(
            @"cleanup\.policy\W+delete[^$]*retention\.bytes\W+33554432",
            (await Node.RunAsync($"topics describe {CausalEvent.Topic}")).Ok().Output);
    }

    [Fact]
    public async Task History_needs_Describe_on_the_cluster_and_a_filter_limits_it_to_visible_resources()
    {
        var hash = (await CliRun.WithInputAsync("secret\n", "users", "hash")).Ok().Output.Trim();
        await using var node = await BrokerNode.StartAsync(new BrokerNodeOptions
        {
            Set =
            [
                "broker.events.enabled=on", "broker.security.authorization=on",
                "broker.kafka.listeners.closed={ host = \"127.0.0.1\", protocol = sasl_plaintext }",
                $"broker.security.administrators.root={hash}", "broker.groups.offsets-partitions=1",
                "broker.groups.consumer.session-timeout=10m", "akka.loglevel=OFF",
            ],
        });
        using var root = new BrokerAdmin(new AdminOptions([$"127.0.0.1:{node.Advertised[1].Port}"])
        {
            Security = new ClientSecurity { Mechanism = "SCRAM-SHA-256", User = "root", Password = "secret" },
        });
        await root.CreateTopicAsync(new NewTopic("orders"));
        await root.CreateAclsAsync(
            [Rule(ResourceKind.Topic, AccessRule.Everything, AccessOperation.Read),
                Rule(ResourceKind.Group, AccessRule.Everything, AccessOperation.Read)]);
        await WhyCommandFixture.AwaitCoordinatorsAsync(node);
        using var member = await ConsumerProtocolMember.ConnectAsync(node, "billing", "alice");
        await member.AwaitAsync(1);
        await Eventually.GetAsync(() => root.ReadEventsAsync(), events => events.Count == 3);

        Assert.Contains(
            $"requires Read on the topic {CausalEvent.Topic}", (await node.WhyAsync("group billing")).FailedWith(1).Error,
            StringComparison.Ordinal);
        await root.CreateAclsAsync([Rule(ResourceKind.Cluster, AccessRule.ClusterName, AccessOperation.Describe)]);
        await node.ExpectAsync(
            "", "billing gave orders-0 to member alice: member alice joined", "node 1 refused Fetch to client actorbroker at 127.0.0.1: …");

        Assert.Equal(
            [EventKinds.MemberJoined, EventKinds.Rebalance, EventKinds.PartitionsAssigned], await KindsForAsync("billing", "orders"));
        Assert.Equal([EventKinds.MemberJoined, EventKinds.Rebalance], await KindsForAsync("billing"));
        Assert.Empty(await KindsForAsync("orders"));
        Assert.Equal([EventKinds.Refusal], (await KindsForAsync(AccessRule.ClusterName)).Distinct());

        static AccessRule Rule(ResourceKind kind, string name, AccessOperation operation) =>
            new(kind, name, false, "User:ANONYMOUS", AccessRule.Everything, operation, true);

        async Task<IEnumerable<string>> KindsForAsync(params string[] names) =>
            (await root.ReadEventsAsync(new EventFilter { MayDescribe = (_, name) => names.Contains(name) })).Select(entry => entry.Kind);
    }

    [Fact]
    public async Task Idle_disconnect_is_reported_but_the_events_topic_is_not_created_on_a_full_disk()
    {
        var files = new FailingFiles { DiskSpace = (100L << 30, 1 << 20) };
        await using var node = await BrokerNode.StartAsync(new BrokerNodeOptions
        {
            Files = files,
            Set = ["broker.events.enabled=on", "broker.kafka.idle-timeout=1s", "broker.storage.free-bytes-min=0",
                "broker.storage.free-percent-min=0"],
        });
        await using var client = await KafkaClient.ConnectAsync(node);
        await client.ExpectClosedAsync();
        var measures = files.Measures;
        await Eventually.TrueAsync(() => files.Measures >= measures + 2);
        Assert.Equal(0, node.Health().Topics);
        files.DiskSpace = null;

        await node.ExpectAsync(
            "node 1", "node 1 closed the connection of a client at 127.0.0.1: it was idle for 1 s (broker.kafka.idle-timeout)");
    }
}
