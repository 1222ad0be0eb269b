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

    /// <summary>The flush shows by failing, which takes the partition offline.</summary>
    [Fact]
    public async Task Log_is_flushed_after_flush_messages_records()
    {
        using var folder = new TemporaryFolder();
        var files = new FailingFiles();
        await using var node = await BrokerNode.StartAsync(new BrokerNodeOptions { DataFolder = folder.Path, Files = files });
        await using var client = await KafkaClient.ConnectAsync(node);
        await client.CreateTopicAsync("counted", 1, ("flush.messages", "4"));
        await client.ProduceAsync("counted", 0, "1");
        files.Unflushable = "counted-0";
        await client.ProduceAsync("counted", 0, "2");
        await client.ProduceAsync("counted", 0, "3");
        Assert.Null(Failure());

        await client.ProduceBatchAsync("counted", 0, KafkaRequests.Batch("4"));

        await Eventually.TrueAsync(() => Failure() is not null);

        object? Failure() => node.Services.Partitions.FindLeader(new("counted", 0))?.Fenced;
    }
}
