using ActorBroker.Kafka;
using ActorBroker.Kafka.Messages;
using ActorBroker.Log;
using ActorBroker.Tests.Support;

namespace ActorBroker.Tests.Partitions;

public sealed class SegmentAndFlushSettingTests
{
    [Fact]
    public async Task Small_segments_roll_and_still_take_larger_batches()
    {
        using var folder = new TemporaryFolder();
        await using var node = await BrokerNode.StartAsync(new BrokerNodeOptions { DataFolder = folder.Path });
        await using var client = await KafkaClient.ConnectAsync(node);
        await client.CreateTopicAsync("tiny", 1, ("segment.bytes", "200"));

        for (var batch = 0; batch < 3; batch++)
        {
            await client.ProduceAsync("tiny", 0, new string('x', 300));
        }

        var partition = Directory.EnumerateDirectories(folder.Path, "tiny-0*", SearchOption.AllDirectories).First();
        Assert.Equal(3, Directory.GetFiles(partition, "*.log").Length);
    }

    /// <summary>Each write adds a segment and each compaction removes one, so every write leaves the same number of segments.</summary>
    [Fact]
    public async Task Segment_that_rolls_just_after_a_compaction_is_flushed_and_compacted()
    {
        using var folder = new TemporaryFolder();
        await using var node = await BrokerNode.StartAsync(
            new BrokerNodeOptions { DataFolder = folder.Path, Set = ["broker.storage.retention-check-interval=100ms"] });
        await using var client = await KafkaClient.ConnectAsync(node);
        await client.CreateTopicAsync(
            "latest", 1, ("segment.bytes", "200"), ("cleanup.policy", "compact"), ("min.cleanable.dirty.ratio", "0"));

        for (var write = 0; write < 6; write++)
        {
            var batch = new BatchWriter();
            batch.Add(TimeProvider.System.GetUtcNow().ToUnixTimeMilliseconds(), "key"u8.ToArray(), new byte[300]);
            Assert.Equal(0, (await client.ProduceBatchAsync("latest", 0, batch.ToArray())).ErrorCode);

            await Eventually.TrueAsync(() => CountRecords() <= 2);
        }

        int CountRecords() => new DirectoryInfo(Path.Combine(folder.Path, "partitions", "latest-0")).EnumerateFiles("*.log")
            .Count(segment => !segment.Exists || segment.Length > 300);
    }

    /// <summary>Flushes fail, so the response shows whether it has waited for one, and the partition's failure that one has run.</summary>
    [Theory]
    [InlineData("flush.messages", "1", ErrorCode.KafkaStorageError)]
    [InlineData("flush.ms", "0", ErrorCode.KafkaStorageError)]
    [InlineData("flush.messages", "2", ErrorCode.None)]
    [InlineData("flush.ms", "1000", ErrorCode.None)]
    public async Task Kafkas_flush_settings_also_flush_records_with_acks_1(string name, string value, ErrorCode expected)
    {
        var files = new FailingFiles(isDurable: false);
        await using var node = await BrokerNode.StartAsync(new BrokerNodeOptions { Files = files });
        await using var client = await KafkaClient.ConnectAsync(node);
        await client.CreateTopicAsync("t", 1, (name, value));
        await client.ProduceAsync("t", 0, "1");
        files.Unflushable = "t-0";
        var request = KafkaRequests.Produce("t", 0, KafkaRequests.Batch("2"));
        request.Acks = 1;

        var response = await client.AskAsync<ProduceResponse>(request, 9);

        Assert.Equal(expected, (ErrorCode)response.Responses[0].PartitionResponses[0].ErrorCode);
        await Eventually.TrueAsync(() => node.Services.Partitions.FindLeader(new("t", 0))?.OfflineReason is not null);
    }

    /// <summary>The test makes flushes fail, and detects the flush by the partition going offline.</summary>
    [Fact]
    public async Task Log_is_flushed_after_flush_messages_records()
    {
        using var folder = new TemporaryFolder();
        var files = new FailingFiles();
        await using var node = await BrokerNode.StartAsync(new BrokerNodeOptions { DataFolder = folder.Path, Files = files });
        await using var client = await KafkaClient.ConnectAsync(node);
        await client.CreateTopicAsync("counted", 1, ("flush.policy", "os"), ("flush.messages", "4"));
        await client.ProduceAsync("counted", 0, "1");
        files.Unflushable = "counted-0";
        await client.ProduceAsync("counted", 0, "2");
        await client.ProduceAsync("counted", 0, "3");
        Assert.Null(Failure());

        await client.ProduceBatchAsync("counted", 0, KafkaRequests.Batch("4"));

        await Eventually.TrueAsync(() => Failure() is not null);

        object? Failure() => node.Services.Partitions.FindLeader(new("counted", 0))?.OfflineReason;
    }
}
