using System.Collections.Concurrent;
using ActorBroker.Kafka;
using ActorBroker.Kafka.Messages;
using ActorBroker.Log;
using ActorBroker.Storage;
using ActorBroker.Tests.Support;
using ActorBroker.Versions;

namespace ActorBroker.Tests.Storage;

/// <summary>What a node's acknowledgements wait for. The simulation checks what a power failure leaves.</summary>
public sealed class SharedLogNodeTests : IAsyncLifetime, IDisposable
{
    private const int Partitions = 8;
    private const string Small = "broker.storage.shared-log-size=1m";

    private readonly TemporaryFolder _folder = new();
    private readonly FailingFiles _files = new(isDurable: false);
    private readonly ConcurrentQueue<string> _flushed = new();
    private readonly TaskCompletionSource _release = new();
    private BrokerNode? _node;

    private string SharedPath => Path.Combine(_node!.DataFolder, SharedLog.FileName);

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        _release.TrySetResult();
        await (_node?.StopAsync() ?? Task.CompletedTask);
    }

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task By_default_all_waiting_partitions_share_one_flush_and_none_acknowledges_before_it()
    {
        await StartSharingAsync();
        HoldFlushes();
        var first = ProduceAsync(0, "first");
        await Eventually.TrueAsync(() => !_flushed.IsEmpty);

        Task[] others = [.. Enumerable.Range(1, Partitions - 1).Select(partition => ProduceAsync(partition, "waiting"))];
        await Eventually.TrueAsync(() => NodeStorage.Of(_node!.System).SharedFlushes.Count == Partitions - 1);

        Assert.DoesNotContain([first, .. others], write => write.IsCompleted);
        Assert.DoesNotContain("first", await ConsumeAsync(0));
        _release.SetResult();
        await Task.WhenAll([first, .. others]);
        Assert.Equal([SharedPath, SharedPath], _flushed);
    }

    [Fact]
    public async Task A_record_with_acks_1_is_acknowledged_and_read_without_a_flush()
    {
        await StartSharingAsync(Small);
        HoldFlushes();

        await ProduceAsync(0, "fast", acks: 1);

        Assert.Equal("fast", (await ConsumeAsync(0))[^1]);
        Assert.Empty(_flushed);
        Assert.True(Holds(SegmentOf(0), "fast"));    // so it survives the process
    }

    [Fact]
    public async Task A_record_with_acks_1_is_read_only_after_the_unflushed_one_before_it()
    {
        await StartSharingAsync(Small);
        HoldFlushes();
        var safe = ProduceAsync(0, "safe");
        await Eventually.TrueAsync(() => !_flushed.IsEmpty);

        await ProduceAsync(0, "fast", acks: 1);

        Assert.Empty((await ConsumeAsync(0)).Intersect(["safe", "fast"]));
        _release.SetResult();
        await safe;
        Assert.Equal(["safe", "fast"], (await ConsumeAsync(0))[^2..]);
    }

    [Fact]
    public async Task A_change_to_os_writes_the_buffered_records_because_they_then_count_without_a_flush()
    {
        await StartSharingAsync(Small);
        HoldFlushes();
        var write = ProduceAsync(0, "buffered");
        await Eventually.TrueAsync(() => !_flushed.IsEmpty);
        Assert.False(Holds(SegmentOf(0), "buffered"));

        await using var client = await KafkaClient.ConnectAsync(_node!);
        var change = new IncrementalAlterConfigsRequest { Resources = [new() { ResourceType = 2, ResourceName = "t" }] };
        change.Resources[0].Configs.Add(new() { Name = "flush.policy", Value = "os" });
        await client.AskAsync<IncrementalAlterConfigsResponse>(change, 1);

        await Eventually.TrueAsync(() => Holds(SegmentOf(0), "buffered"), TimeSpan.FromSeconds(10));
        _release.SetResult();
        await write;
    }

    [Fact]
    public async Task After_a_failed_flush_a_partition_acknowledges_only_what_it_has_flushed_itself()
    {
        await StartSharingAsync(Small);
        (_files.Unflushable, _files.WaitingForDisk) = (SharedLog.FileName, _flushed.Enqueue);

        await ProduceAsync(0, "a");

        Assert.Contains(SegmentOf(0), _flushed);
        Assert.Equal("ok", _node!.Health().Status);
    }

    [Fact]
    public async Task A_deleted_topic_leaves_the_shared_log_and_a_clean_stop_empties_it()
    {
        await StartSharingAsync(Small);
        await ProduceAsync(0, "secret");
        Assert.True(Holds(SharedPath, "secret"));

        await using var client = await KafkaClient.ConnectAsync(_node!);
        await client.AskAsync<DeleteTopicsResponse>(new DeleteTopicsRequest { TopicNames = ["t"], TimeoutMs = 10_000 }, 5);

        await Eventually.TrueAsync(() => !Holds(SharedPath, "secret"));
        await _node!.StopAsync();
        Assert.Equal(2 * SharedLogSector.Bytes, new FileInfo(SharedPath).Length);
    }

    [Fact]
    public async Task A_directory_that_the_previous_release_can_open_has_no_shared_log()
    {
        await StartAsync(BrokerRelease.Previous, Small);
        _files.WaitingForDisk = _flushed.Enqueue;
        for (var i = 0; i < 50; i++) await ProduceAsync(0, "a");

        Assert.Equal(50, _flushed.Count(path => path == SegmentOf(0)));
        Assert.Empty(Directory.GetFiles(_node!.DataFolder, "shared*", SearchOption.AllDirectories));
    }

    private static bool Holds(string path, string value) =>
        new Log.Files.DiskFiles().ReadAll(path).AsSpan().IndexOf(System.Text.Encoding.UTF8.GetBytes(value)) >= 0;

    private string SegmentOf(int partition) =>
        Path.Combine(NodeStorage.Of(_node!.System).FolderOf(new("t", partition)), SegmentFileName.Of(Offset.Zero, SegmentFileName.Log));

    private async Task StartAsync(BrokerRelease release, params string[] settings)
    {
        _node = await BrokerNode.StartAsync(new() { DataFolder = _folder.Path, Files = _files, Release = release, Set = settings });
        await using var client = await KafkaClient.ConnectAsync(_node);
        await client.CreateTopicAsync("t", Partitions);
    }

    /// <summary>Writes until every partition uses the shared log.</summary>
    private async Task StartSharingAsync(params string[] settings)
    {
        await StartAsync(BrokerRelease.Current, settings);
        await Eventually.TrueAsync(async () =>
        {
            await Task.WhenAll(Enumerable.Range(0, 10 * Partitions).Select(i => ProduceAsync(i % Partitions, "a")));
            return Directory.GetFiles(_node!.DataFolder, SharedTailFile.FileName, SearchOption.AllDirectories).Length >= Partitions;
        });
    }

    private void HoldFlushes() => _files.WaitingForDisk = path =>
    {
        if (path == SharedPath || Path.GetFileName(Path.GetDirectoryName(path))!.StartsWith("t-", StringComparison.Ordinal))
        {
            _flushed.Enqueue(path);
            ((IAsyncResult)_release.Task).AsyncWaitHandle.WaitOne();
        }
    };

    private async Task ProduceAsync(int partition, string value, short acks = -1)
    {
        await using var client = await KafkaClient.ConnectAsync(_node!);
        var response = await client.AskAsync<ProduceResponse>(KafkaRequests.Produce("t", partition, KafkaRequests.Batch(value), acks), 9);
        Assert.Equal(ErrorCode.None, (ErrorCode)response.Responses[0].PartitionResponses[0].ErrorCode);
    }

    private async Task<List<string>> ConsumeAsync(int partition)
    {
        await using var client = await KafkaClient.ConnectAsync(_node!);
        return await client.ConsumeAsync("t", partition);
    }
}
