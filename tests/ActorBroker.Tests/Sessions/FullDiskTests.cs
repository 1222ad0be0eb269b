using ActorBroker.Kafka;
using ActorBroker.Kafka.Messages;
using ActorBroker.Messages.Door;
using ActorBroker.Tests.Support;
using Akka.Actor;

namespace ActorBroker.Tests.Sessions;

/// <summary>A node whose free disk space is below the configured minimum.</summary>
public sealed class FullDiskTests
{
    private const long Total = 100_000_000_000;
    private readonly FailingFiles _files = new() { DiskSpace = (Total, Total / 2) };

    [Fact]
    public async Task Only_producers_are_rejected_until_space_is_freed()
    {
        using var folder = new TemporaryFolder();
        await using var node = await StartAsync(folder);
        await using var client = await KafkaClient.ConnectAsync(node);
        await client.CreateTopicAsync("t");
        Assert.Equal(0, await client.ProduceAsync("t", 0, "before"));
        Assert.Equal(("ok", null), (node.Health().Status, node.Health().Disk));

        _files.DiskSpace = (Total, 999_000_000);
        await Eventually.TrueAsync(() => node.Health().Status == "degraded");

        var refused = await client.ProduceBatchAsync("t", 0, KafkaRequests.Batch("refused"));
        Assert.Equal((ErrorCode.KafkaStorageError, -1), ((ErrorCode)refused.ErrorCode, refused.BaseOffset));
        Assert.Equal(
            "t-0: the node's disk has less than 953.7 MiB left, and takes no more records until 1.2 GiB are free", refused.ErrorMessage);
        Assert.Equal(["before"], await client.ConsumeAsync("t", 0));
        await client.CreateTopicAsync("small");
        Assert.Equal(0, (await client.AskAsync<DeleteRecordsResponse>(
            new DeleteRecordsRequest
            {
                TimeoutMs = 10_000,
                Topics = [new() { Name = "t", Partitions = [new() { PartitionIndex = 0, Offset = 1 }] }],
            }, 2)).Topics[0].Partitions[0].ErrorCode);

        _files.DiskSpace = (Total, 1_100_000_000);    // above the threshold, but not enough to resume
        var measures = _files.Measures;
        await Eventually.TrueAsync(() => _files.Measures > measures + 2);
        Assert.NotNull(node.Health().Disk);
        _files.DiskSpace = (Total, 1_300_000_000);
        await Eventually.TrueAsync(() => node.Health().Disk is null);
        Assert.Equal(1, await client.ProduceAsync("t", 0, "after"));
    }

    [Fact]
    public async Task Gateway_clients_get_a_retriable_error()
    {
        using var folder = new TemporaryFolder();
        _files.DiskSpace = (Total, 0);
        await using var node = await StartAsync(folder);
        await Eventually.TrueAsync(() => node.Health().Disk is not null);

        var failed = await node.System.ActorSelection(node.AkkaAddress + BrokerGateway.Path)
            .Ask<ProduceFailed>(new Produce("t", "k", "v"), TimeSpan.FromSeconds(30));

        Assert.True(failed.IsRetriable);
        Assert.Contains("the node's disk has less than", failed.Reason, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Without_a_threshold_a_node_writes_until_the_disk_is_full()
    {
        using var folder = new TemporaryFolder();
        _files.DiskSpace = (Total, 1);
        await using var node = await StartAsync(folder, "broker.storage.free-percent-min=0");
        await using var client = await KafkaClient.ConnectAsync(node);
        await client.CreateTopicAsync("t");
        Assert.Equal(0, await client.ProduceAsync("t", 0, "x"));
    }

    private Task<BrokerNode> StartAsync(TemporaryFolder folder, params string[] settings) => BrokerNode.StartAsync(new BrokerNodeOptions
    {
        DataFolder = folder.Path,
        Files = _files,
        Set = ["broker.storage.free-bytes-min=1000000000b", "broker.storage.free-check-interval=10ms", .. settings],
    });
}
