using ActorBroker.Kafka;
using ActorBroker.Kafka.Messages;
using ActorBroker.Log;
using ActorBroker.Storage;
using ActorBroker.Tests.Support;

namespace ActorBroker.Tests.Partitions;

public sealed class PartitionFailureTests
{
    [Theory]
    [InlineData("os")]
    [InlineData("before-ack")]
    public async Task Disk_error_fails_only_the_affected_partition(string flushPolicy)
    {
        using var folder = new TemporaryFolder();
        var files = new FailingFiles();
        var options = new BrokerNodeOptions { DataFolder = folder.Path, Files = files, Set = [$"broker.log.flush-policy={flushPolicy}"] };
        await using (var node = await BrokerNode.StartAsync(options))
        {
            await using var client = await KafkaClient.ConnectAsync(node);
            await client.CreateTopicAsync("t", partitions: 2);
            await client.ProduceAsync("t", 0, "zero");
            await client.ProduceAsync("t", 1, "one");
            Assert.Equal("ok", node.Health().Status);

            files.Broken = "t-1";
            Assert.Equal(
                ErrorCode.KafkaStorageError, (ErrorCode)(await client.ProduceBatchAsync("t", 1, KafkaRequests.Batch("lost"))).ErrorCode);
            await DegradedAsync(node);

            Assert.Equal("t-1", Assert.Single(node.Health().Fenced).Partition);

            Assert.Equal(
                ErrorCode.KafkaStorageError, (ErrorCode)(await client.ProduceBatchAsync("t", 1, KafkaRequests.Batch("late"))).ErrorCode);
            Assert.Equal(["one"], await client.ConsumeAsync("t", 1));
            Assert.Equal(ErrorCode.None, await ListOffsetsErrorAsync(client, "t", 1));
            Assert.Equal(1, await client.ProduceAsync("t", 0, "more"));
            Assert.Equal(["zero", "more"], await client.ConsumeAsync("t", 0));
            await client.CreateTopicAsync("new");
            Assert.Equal(0, await client.ProduceAsync("new", 0, "x"));
        }

        files.Broken = null;
        await using var again = await BrokerNode.StartAsync(options);
        await using var back = await KafkaClient.ConnectAsync(again);
        Assert.Equal("ok", again.Health().Status);
        Assert.Equal("one", (await back.ConsumeAsync("t", 1))[0]);
        await back.ProduceAsync("t", 1, "again");
    }

    [Fact]
    public async Task Waiting_consumer_gets_an_error_when_its_partition_becomes_unreadable()
    {
        var files = new FailingFiles();
        await using var node = await BrokerNode.StartAsync(new BrokerNodeOptions { Files = files });
        await using var consumer = await KafkaClient.ConnectAsync(node);
        await using var producer = await KafkaClient.ConnectAsync(node);
        await producer.CreateTopicAsync("t");
        await consumer.SendAsync(KafkaRequests.Fetch("t", 0, 0, maxWaitMs: 30_000), 11);

        files.Unflushable = "t-0";
        Assert.Equal(
            ErrorCode.KafkaStorageError, (ErrorCode)(await producer.ProduceBatchAsync("t", 0, KafkaRequests.Batch("lost"))).ErrorCode);

        var response = (await consumer.ReadAsync<FetchResponse>()).Responses[0].Partitions[0];
        Assert.Equal(ErrorCode.KafkaStorageError, (ErrorCode)response.ErrorCode);
        Assert.True(response.Records is { Length: 0 });
    }

    [Fact]
    public async Task Consumer_at_the_end_of_a_failed_partition_times_out_without_an_error()
    {
        var files = new FailingFiles();
        await using var node = await BrokerNode.StartAsync(new BrokerNodeOptions { Files = files });
        await using var consumer = await KafkaClient.ConnectAsync(node);
        await using var producer = await KafkaClient.ConnectAsync(node);
        await producer.CreateTopicAsync("t");
        await producer.ProduceAsync("t", 0, "one");
        await consumer.SendAsync(KafkaRequests.Fetch("t", 0, 1, maxWaitMs: 300), 11);

        files.Broken = "t-0";
        Assert.Equal(
            ErrorCode.KafkaStorageError, (ErrorCode)(await producer.ProduceBatchAsync("t", 0, KafkaRequests.Batch("lost"))).ErrorCode);

        var response = (await consumer.ReadAsync<FetchResponse>()).Responses[0].Partitions[0];
        Assert.Equal((0, 1L), (response.ErrorCode, response.HighWatermark));
        Assert.Equal(ErrorCode.None, await FetchErrorAsync(consumer, "t", 0));
    }

    [Fact]
    public async Task Failed_flush_rejects_readers_too()
    {
        var files = new FailingFiles();
        await using var node = await BrokerNode.StartAsync(new BrokerNodeOptions { Files = files });
        await using var client = await KafkaClient.ConnectAsync(node);
        await client.CreateTopicAsync("t", partitions: 2);
        await client.ProduceAsync("t", 1, "one");

        files.Unflushable = "t-1";
        Assert.Equal(
            ErrorCode.KafkaStorageError, (ErrorCode)(await client.ProduceBatchAsync("t", 1, KafkaRequests.Batch("lost"))).ErrorCode);

        Assert.Equal(ErrorCode.KafkaStorageError, await FetchErrorAsync(client, "t", 1));
        Assert.Equal(ErrorCode.KafkaStorageError, await ListOffsetsErrorAsync(client, "t", 1));
        Assert.Equal(0, await client.ProduceAsync("t", 0, "zero"));
    }

    [Theory]
    [InlineData("t-1", ".log")]
    [InlineData("t-1", ".index")]
    public async Task Read_error_fails_the_partition_and_the_node_keeps_running(string partition, string ending)
    {
        var files = new FailingFiles();
        await using var node = await BrokerNode.StartAsync(
            new BrokerNodeOptions { Files = files, Set = ["broker.log.index-interval-bytes=1"] });
        await using var client = await KafkaClient.ConnectAsync(node);
        await client.CreateTopicAsync("t", partitions: 2);
        for (var i = 0; i < 200; i++)
        {
            await client.ProduceAsync("t", 1, "one");
        }

        files.Unreadable = ending == ".log" ? $"{partition}{Path.DirectorySeparatorChar}" : ending;
        Assert.Equal(ErrorCode.KafkaStorageError, await FetchErrorAsync(client, "t", 1, from: 100));
        files.Unreadable = $"{partition}{Path.DirectorySeparatorChar}";    // attempts to reopen the partition fail too

        Assert.Equal(ErrorCode.KafkaStorageError, await FetchErrorAsync(client, "t", 1));
        Assert.Equal(
            ErrorCode.KafkaStorageError, (ErrorCode)(await client.ProduceBatchAsync("t", 1, KafkaRequests.Batch("lost"))).ErrorCode);
        Assert.Equal(0, await client.ProduceAsync("t", 0, "zero"));
        Assert.Equal(["zero"], await client.ConsumeAsync("t", 0));
        await DegradedAsync(node);
        Assert.Contains("input/output error", Assert.Single(node.Health().Fenced).Reason, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Corruption_found_by_a_read_fails_its_range_and_names_file_and_position()
    {
        using var folder = new TemporaryFolder();
        await using var node = await BrokerNode.StartAsync(new BrokerNodeOptions { DataFolder = folder.Path });
        await using var client = await KafkaClient.ConnectAsync(node);
        await client.CreateTopicAsync("t", partitions: 2);
        await client.ProduceAsync("t", 1, "one");
        await client.ProduceAsync("t", 1, "two");

        const int MagicAt = 16;
        await using (var log = new FileStream(
            Assert.Single(Directory.GetFiles(Path.Combine(folder.Path, "partitions", "t-1"), "*.log")), FileMode.Open, FileAccess.Write,
            FileShare.ReadWrite))
        {
            log.Position = MagicAt;
            log.WriteByte(9);
        }

        await Eventually.GetAsync(() => FetchErrorAsync(client, "t", 1), error => error == ErrorCode.CorruptMessage);
        Assert.Equal(2, await client.ProduceAsync("t", 1, "three"));
        await DegradedAsync(node);
        var range = Assert.Single(NodeStorage.Of(node.System).Damage.Open).Range;
        Assert.Equal(("00000000000000000000.log", 0, 1), (Path.GetFileName(range.File), range.Position, range.End.Value));
    }

    [Fact]
    public async Task Unopenable_partition_fails_at_startup_and_the_others_serve()
    {
        using var folder = new TemporaryFolder();
        var files = new FailingFiles();
        var options = new BrokerNodeOptions { DataFolder = folder.Path, Files = files, Set = ["broker.partition.idle-timeout=off"] };
        await using (var node = await BrokerNode.StartAsync(options))
        {
            await using var client = await KafkaClient.ConnectAsync(node);
            await client.CreateTopicAsync("t", partitions: 2);
            await client.ProduceAsync("t", 0, "zero");
            await client.ProduceAsync("t", 1, "one");
        }

        files.Unopenable = $"t-1{Path.DirectorySeparatorChar}0";
        await using (var node = await BrokerNode.StartAsync(options))
        {
            await using var client = await KafkaClient.ConnectAsync(node);
            Assert.Contains("too many open files", Assert.Single(node.Health().Fenced).Reason, StringComparison.Ordinal);
            Assert.Equal(ErrorCode.KafkaStorageError, await FetchErrorAsync(client, "t", 1));
            Assert.Equal(["zero"], await client.ConsumeAsync("t", 0));
        }

        files.Unopenable = null;
        await using var well = await BrokerNode.StartAsync(options);
        await using var back = await KafkaClient.ConnectAsync(well);
        Assert.Equal(["one"], await back.ConsumeAsync("t", 1));
    }

    [Fact]
    public async Task Node_with_a_full_disk_stops_and_has_all_records_after_a_restart()
    {
        using var folder = new TemporaryFolder();
        var files = new FailingFiles();
        var options = new BrokerNodeOptions { DataFolder = folder.Path, Files = files };
        await using (var node = await BrokerNode.StartAsync(options))
        {
            await using var client = await KafkaClient.ConnectAsync(node);
            await client.CreateTopicAsync("t", partitions: 2);
            await client.ProduceAsync("t", 0, "zero");
            await client.ProduceAsync("t", 1, "one");
            files.Broken = "partitions";
        }

        files.Broken = null;
        await using var again = await BrokerNode.StartAsync(options);
        await using var back = await KafkaClient.ConnectAsync(again);
        Assert.Equal("ok", again.Health().Status);
        Assert.Equal(["zero"], await back.ConsumeAsync("t", 0));
        Assert.Equal(1, await back.ProduceAsync("t", 1, "two"));
    }

    [Fact]
    public async Task Topic_creation_that_cannot_be_stored_fails_with_the_reason_and_the_node_keeps_running()
    {
        using var folder = new TemporaryFolder();
        var files = new FailingFiles();
        var options = new BrokerNodeOptions { DataFolder = folder.Path, Files = files };
        await using (var node = await BrokerNode.StartAsync(options))
        {
            await using var client = await KafkaClient.ConnectAsync(node);
            await client.CreateTopicAsync("t");

            // Breaks only the metadata log's segment. Raft's hard state is in a separate file and stays writable.
            files.Broken = $"{Path.DirectorySeparatorChar}metadata{Path.DirectorySeparatorChar}0000";
            var first = await CreateAsync(client, "new");
            Assert.Equal(ErrorCode.NotController, (ErrorCode)first.ErrorCode);    // the topic may exist, so the client must check
            var later = await Eventually.GetAsync(
                () => CreateAsync(client, "new", timeoutMs: 1000),    // a stopping controller may not respond
                response => (ErrorCode)response.ErrorCode == ErrorCode.KafkaStorageError,
                TimeSpan.FromMinutes(1));
            Assert.Contains("no space left", later.ErrorMessage, StringComparison.Ordinal);

            Assert.Equal("degraded", node.Health().Status);
            Assert.Equal(0, await client.ProduceAsync("t", 0, "goes on"));
            Assert.Equal(["goes on"], await client.ConsumeAsync("t", 0));
            files.Broken = null;
        }

        await using var again = await BrokerNode.StartAsync(options);
        await using var back = await KafkaClient.ConnectAsync(again);
        Assert.Equal("ok", again.Health().Status);
        await back.CreateTopicAsync("another");
        Assert.Equal(["goes on"], await back.ConsumeAsync("t", 0));
    }

    [Fact]
    public async Task Failed_partition_can_be_deleted_and_its_topic_recreated()
    {
        var files = new FailingFiles();
        await using var node = await BrokerNode.StartAsync(new BrokerNodeOptions { Files = files });
        await using var client = await KafkaClient.ConnectAsync(node);
        await client.CreateTopicAsync("t");
        files.Broken = "t-0";
        await client.ProduceBatchAsync("t", 0, KafkaRequests.Batch("lost"));
        files.Broken = null;

        var gone = await client.AskAsync<DeleteTopicsResponse>(new DeleteTopicsRequest { TopicNames = ["t"], TimeoutMs = 10_000 }, 5);
        Assert.Equal(ErrorCode.None, (ErrorCode)gone.Responses[0].ErrorCode);
        await client.CreateTopicAsync("t");
        Assert.Equal(0, await client.ProduceAsync("t", 0, "new"));
        Assert.Equal("ok", node.Health().Status);
    }

    [Theory]
    [Trait(Tier.Name, Tier.Integration)]
    [InlineData(true, false)]
    [InlineData(false, false)]
    [InlineData(false, true)]
    [InlineData(true, true)]
    public async Task Failed_deletion_is_retried_and_spares_a_recreated_topic(bool failsAtRename, bool isRecreated)
    {
        var files = new FailingFiles();
        await using var node = await BrokerNode.StartAsync(new BrokerNodeOptions { Files = files });
        await using var client = await KafkaClient.ConnectAsync(node);
        await client.CreateTopicAsync("t");
        await client.ProduceAsync("t", 0, "old");
        var (partitions, failures) = (Path.Combine(node.DataFolder, "partitions"), 0);
        (files.Renaming, files.DeletingFolder) = failsAtRename ? ((Action<string>?)Fail, (Action<string>?)null) : (null, Fail);

        await client.AskAsync<DeleteTopicsResponse>(new DeleteTopicsRequest { TopicNames = ["t"], TimeoutMs = 10_000 }, 5);
        await Eventually.TrueAsync(() => Volatile.Read(ref failures) >= 2);    // the partition's own attempt, and its shard's first
        (files.Renaming, files.DeletingFolder) = (null, null);
        if (isRecreated)
        {
            await client.CreateTopicAsync("t");
            await Eventually.GetAsync(() => client.ProduceBatchAsync("t", 0, KafkaRequests.Batch("new")), reply => reply.ErrorCode == 0);
        }

        var folder = Path.Combine(partitions, "t-0");
        await Eventually.TrueAsync(() => Directory.Exists(folder) == isRecreated && !Directory.Exists($"{folder}.deleted"));
        if (isRecreated)
        {
            Assert.Equal(["new"], await client.ConsumeAsync("t", 0));
        }

        void Fail(string path)
        {
            if (Path.GetFileName(path).StartsWith("t-0", StringComparison.Ordinal))
            {
                Interlocked.Increment(ref failures);
                throw new LogIOException($"{path}: input/output error (test)", path);
            }
        }
    }

    [Fact]
    public async Task Corruption_inside_a_log_is_reported_at_startup_and_nothing_is_truncated()
    {
        using var folder = new TemporaryFolder();
        var files = new FailingFiles();
        var options = new BrokerNodeOptions { DataFolder = folder.Path, Files = files };
        await using (var node = await BrokerNode.StartAsync(options))
        {
            await using var client = await KafkaClient.ConnectAsync(node);
            await client.CreateTopicAsync("t", partitions: 2);
            for (var i = 0; i < 3; i++)
            {
                await client.ProduceAsync("t", 0, "zero");
                await client.ProduceAsync("t", 1, $"{i}");
            }

            // A failed partition is left as after a crash: the next start checks every batch.
            files.Broken = "t-1";
            await client.ProduceBatchAsync("t", 1, KafkaRequests.Batch("lost"));
        }

        files.Broken = null;
        var log = Assert.Single(Directory.GetFiles(Path.Combine(folder.Path, "partitions", "t-1"), "*.log"));
        var bytes = await File.ReadAllBytesAsync(log);
        bytes[(bytes.Length / 3) + 63] ^= 0xff;
        await File.WriteAllBytesAsync(log, bytes);

        await using var again = await BrokerNode.StartAsync(options);
        await using var back = await KafkaClient.ConnectAsync(again);
        await DegradedAsync(again);
        var damage = Assert.Single(NodeStorage.Of(again.System).Damage.Open);
        Assert.Equal(("t-1", 1, 2), (damage.Partition.ToString(), damage.Range.From.Value, damage.Range.End.Value));
        Assert.Equal(3, await back.ProduceAsync("t", 1, "behind the damage"));
        Assert.Equal(["zero", "zero", "zero"], await back.ConsumeAsync("t", 0));
        Assert.Equal(3, await back.ProduceAsync("t", 0, "goes on"));
    }

    /// <summary>The node learns of a failed partition after the client does.</summary>
    private static Task DegradedAsync(BrokerNode node) => Eventually.TrueAsync(() => node.Health().Status == "degraded");

    private static async Task<CreateTopicsResponse.CreatableTopicResult> CreateAsync(
        KafkaClient client, string topic, int timeoutMs = 10_000) =>
        (await client.AskAsync<CreateTopicsResponse>(
            new CreateTopicsRequest { TimeoutMs = timeoutMs, Topics = [new() { Name = topic, NumPartitions = 1, ReplicationFactor = 1 }] },
            5)).Topics[0];

    private static async Task<ErrorCode> FetchErrorAsync(KafkaClient client, string topic, int partition, long from = 0) =>
        (ErrorCode)(await client.AskAsync<FetchResponse>(
            KafkaRequests.Fetch(topic, partition, from), 11)).Responses[0].Partitions[0].ErrorCode;

    private static async Task<ErrorCode> ListOffsetsErrorAsync(KafkaClient client, string topic, int partition) =>
        (ErrorCode)(await client.AskAsync<ListOffsetsResponse>(
            new ListOffsetsRequest
            {
                Topics = [new() { Name = topic, Partitions = [new() { PartitionIndex = partition, Timestamp = -1 }] }],
            }, 5)).Topics[0].Partitions[0].ErrorCode;
}
