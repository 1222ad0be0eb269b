using System.Collections.Concurrent;
using System.Text;
using ActorBroker.Client.Tests.Retrying;
using ActorBroker.Kafka;
using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Messages.Delivery;
using ActorBroker.Tests.Support;
using Akka.Actor;

namespace ActorBroker.Client.Tests.Sharing;

public sealed class ShareConsumerTests(RetryNode node) : IClassFixture<RetryNode>
{
    private BrokerAdmin Admin => node.Client.Admin;

    [Fact]
    public async Task A_loop_accepts_what_it_passes_and_releases_where_it_breaks()
    {
        var options = await CreateAsync("loop", ["a", "b", "c"]);
        await using (var consumer = node.Client.CreateShareConsumer(options))
        {
            Assert.Equal("b", (await consumer.ElementAtAsync(1).AsTask().WaitAsync(RetryNode.TimeLimit)).Value);
            var group = await Admin.DescribeGroupAsync("loop");
            Assert.Equal(("share", new TopicPartition("loop", 0)), (group.ProtocolType, group.Members[0].Partitions[0]));
        }

        Assert.Equal((new Offset(1), 2), (await Admin.ShareGroupOffsetsAsync("loop"))[new("loop", 0)]);
        await Admin.AlterShareGroupOffsetsAsync("loop", new Dictionary<TopicPartition, Offset> { [new("loop", 0)] = new(3) });
        await UntilDoneAsync("loop");
        await Admin.DeleteShareGroupOffsetsAsync("loop", ["loop"]);
        Assert.Empty(await Admin.ShareGroupOffsetsAsync("loop"));
    }

    [Fact]
    public async Task Concurrent_handlers_keep_the_order_of_a_key_through_failures()
    {
        string[] values = [.. Enumerable.Range(0, 60).Select(i => $"{i % 5}-{i}")];
        await using var consumer = node.Client.CreateShareConsumer(await CreateAsync("keys", values, (ShareSettingNames.Ordering, "key")));
        var done = new ConcurrentQueue<string>();

        var processing = consumer.ProcessAsync(
            (job, _) =>
            {
                done.Enqueue(job is { Value: "2-7", DeliveryCount: 1 } ? throw new IOException("expected") : job.Value);
                return Task.CompletedTask;
            },
            workers: 8);
        await UntilDoneAsync("keys");
        await consumer.DrainAsync();
        await processing.WaitAsync(RetryNode.TimeLimit);

        Assert.Equal(values.OrderBy(value => value[0]), done.OrderBy(value => value[0]));
    }

    [Fact]
    public async Task A_pool_replaces_a_worker_that_throws_and_its_record_returns()
    {
        var done = new ConcurrentQueue<string>();
        var options = await CreateAsync("pool", ["a", "crash", "c", "d"]);

        var pool = node.System.ActorOf(ShareConsumerActor.Props(node.Client, options, Props.Create(() => new Worker(done)), workers: 2));
        await UntilDoneAsync("pool");
        node.System.Stop(pool);

        Assert.Equal(["a1", "c1", "crash2", "d1"], done.Order());
        await Eventually.TrueAsync(async () => (await Admin.DescribeGroupAsync("pool")).State == "Empty");
    }

    [Theory]
    [InlineData("cut")]
    [InlineData("failover")]
    [InlineData("refused")]
    public async Task A_commit_reports_a_lock_that_a_fault_took_and_the_record_returns(string fault)
    {
        await using var consumer = node.Client.CreateShareConsumer(await CreateAsync(fault, ["a"]));
        var first = await NextAsync(consumer);
        if (fault == "cut")
        {
            node.Node.Faults.CutConnections();
        }
        else if (fault == "failover")
        {
            (await node.Node.Faults.LoseLeaderAsync(fault)).Dispose();
        }
        else
        {
            node.Node.Faults.Refuse(ApiKey.ShareFetch, ErrorCode.ShareSessionNotFound, times: 1);
        }

        var second = await NextAsync(consumer);

        Assert.True(first.IsLockLost);
        first.Accept();
        Assert.False(await consumer.CommitAsync());
        second.Accept();
        Assert.True(await consumer.CommitAsync());
    }

    [Theory]
    [InlineData("true")]
    [InlineData("false")]
    public async Task A_rejected_record_is_listed_and_replayed_with_or_without_a_copy(string copies)
    {
        var (name, topic) = ($"copy-{copies}", $"dlq.{copies}");
        await using var consumer = node.Client.CreateShareConsumer(
            await CreateAsync(name, ["job"], (ShareSettingNames.DeadLetterTopic, topic), (ShareSettingNames.DeadLetterCopy, copies)));
        (await NextAsync(consumer)).Reject();
        await UntilDoneAsync(name);

        Assert.Contains(new DeadLetterTopic(topic, 1, 0, false), await Admin.ListDeadLetterTopicsAsync());
        var letter = await Admin.ReadDeadLettersAsync(topic).SingleAsync();
        Assert.Equal(($"{name}-0@0", name, 1, copies == "false"), (letter.Origin, letter.Group, letter.Attempts, letter.Value is null));
        var raw = Assert.Single(await node.Node.ReadAsync(topic));
        Assert.Equal(6, raw.Headers.Count(header => header.Name.StartsWith("__dlq.errors.", StringComparison.Ordinal)));
        await Admin.ReplayDeadLettersAsync(topic);

        var again = await NextAsync(consumer);
        Assert.Equal(("j", "job", "trace"), (again.Key, again.Value, Assert.Single(again.Record.Headers).Key));
    }

    [Fact]
    public async Task The_name_of_a_consumer_group_fails_the_reader()
    {
        var options = await CreateAsync("taken", ["a"]);
        await Admin.AlterGroupOffsetsAsync("taken", new Dictionary<TopicPartition, Offset> { [new("taken", 0)] = Offset.Zero });
        await using var consumer = node.Client.CreateShareConsumer(options);

        Assert.Contains("consumer group", (await Assert.ThrowsAsync<GroupException>(() => NextAsync(consumer))).Message);
    }

    [Fact]
    public async Task Consumer_error_suggests_that_the_group_may_be_a_share_group()
    {
        await CreateAsync("queue", ["a"]);
        await Admin.AlterShareGroupOffsetsAsync("queue", new Dictionary<TopicPartition, Offset> { [new("queue", 0)] = Offset.Zero });
        await using var consumer = node.Client.CreateConsumer<string, string>(new() { GroupId = "queue" });
        consumer.Subscribe("queue");

        var refused = await Assert.ThrowsAsync<GroupException>(() => consumer.FirstAsync().AsTask().WaitAsync(RetryNode.TimeLimit));

        Assert.Contains("share group", refused.Message);
    }

    [Fact]
    public async Task A_record_that_ends_its_consumer_does_not_use_up_the_deliveries_of_prefetched_ones()
    {
        var options = await CreateWithOneBatchAsync("poison", ["poison", "a", "b", "c", "d", "e"]);
        for (var delivery = 1; delivery <= 5; delivery++)
        {
            await using var consumer = node.Client.CreateShareConsumer(options);
            var job = await NextAsync(consumer);
            Assert.Equal(("poison", delivery), (job.Value, job.DeliveryCount));

            // These round trips also give a prefetch the time to happen.
            Assert.Single((await Admin.DescribeGroupAsync("poison")).Members);
            Assert.Equal(6, (await Admin.ShareGroupOffsetsAsync("poison"))[new("poison", 0)].Lag);
        }

        await Eventually.TrueAsync(async () => (await Admin.ShareGroupOffsetsAsync("poison"))[new("poison", 0)] == (new Offset(1), 5));
        await using var survivor = node.Client.CreateShareConsumer(options);
        var rest = survivor.Take(5).Select(job => job.Value).ToArrayAsync();
        Assert.Equal(["a", "b", "c", "d", "e"], await rest.AsTask().WaitAsync(RetryNode.TimeLimit));
    }

    [Fact]
    public async Task A_consumer_with_enough_prefetched_records_acknowledges_without_fetching()
    {
        var options = await CreateWithOneBatchAsync("ample", [.. Enumerable.Repeat("x", 110)]);
        await using var first = node.Client.CreateShareConsumer(options);
        (await NextAsync(first)).Accept();
        await Eventually.TrueAsync(async () => (await Admin.ShareGroupOffsetsAsync("ample")).Values.Any(offset => offset.Lag == 109));

        await using var second = node.Client.CreateShareConsumer(options);

        Assert.Equal(options.MaxUnacked, (await NextAsync(second)).Record.Offset.Value);
    }

    [Fact]
    public async Task The_records_before_damage_are_delivered_once_and_then_the_consumer_fails()
    {
        var options = await CreateWithOneBatchAsync("damaged", ["a", "b", "c"]);
        await node.WriteAsync("damaged", ["will be damaged"]);
        var path = Path.Combine(node.Node.DataFolder, "partitions", "damaged-0", $"{0:D20}.log");
        await using (var file = new FileStream(path, FileMode.Open, FileAccess.Write, FileShare.ReadWrite | FileShare.Delete))
        {
            file.Position = file.Length - 1;
            file.WriteByte(0xFF);
        }

        await using var consumer = node.Client.CreateShareConsumer(options);
        List<string> received = [];
        using var limit = new CancellationTokenSource(RetryNode.TimeLimit);

        await Assert.ThrowsAnyAsync<BrokerException>(async () =>
        {
            await foreach (var job in consumer.WithCancellation(limit.Token))
            {
                received.Add(job.Value);
            }
        });

        Assert.Equal(["a", "b", "c"], received);
        await Eventually.TrueAsync(async () => (await Admin.ShareGroupOffsetsAsync("damaged")).Values.Any(offset => offset.Lag == 1));
    }

    private static async Task<ShareRecord<string, string>> NextAsync(ShareConsumer<string, string> consumer) =>
        (await consumer.ReceiveAsync().AsTask().WaitAsync(RetryNode.TimeLimit))!;

    private Task UntilDoneAsync(string name) =>
        Eventually.TrueAsync(async () => (await Admin.ShareGroupOffsetsAsync(name)).Values.Any(offset => offset.Lag == 0));

    private async Task<ShareConsumerOptions<string, string>> CreateAsync(string name, string[] values, params (string, string)[] settings)
    {
        await node.WriteAsync(name, values);

        // ShareDefaultsTests has the back-off, on a clock of its own.
        await Admin.AlterGroupConfigsAsync(name, settings.Append((ShareSettingNames.Backoff, "0")).ToDictionary());
        return new ShareConsumerOptions<string, string> { GroupId = name, Topics = [name] };
    }

    private async Task<ShareConsumerOptions<string, string>> CreateWithOneBatchAsync(string name, string[] values)
    {
        var options = await CreateAsync(name, [], (ShareSettingNames.AssignmentInterval, "0"));
        var batch = new BatchWriter();
        foreach (var value in values)
        {
            batch.Add(DateTimeOffset.UtcNow.ToUnixTimeMilliseconds(), NullableBytes.Null, Encoding.UTF8.GetBytes(value));
        }

        await new PartitionBatches(Admin, new(name, 0)).AppendAsync([batch.ToArray()]);
        return options;
    }

    private sealed class Worker : ReceiveActor
    {
        public Worker(ConcurrentQueue<string> done) => Receive<ShareRecord<string, string>>(job =>
        {
            var delivery = $"{job.Value}{job.DeliveryCount}";
            done.Enqueue(delivery == "crash1" ? throw new IOException("expected") : delivery);
            job.Accept();
        });
    }
}
