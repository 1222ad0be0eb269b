using ActorBroker.Tests.Support;

namespace ActorBroker.Tests.Partitions;

/// <summary>The flushes that acknowledgements wait for, while fsyncs of the topic <c>held</c> do not return.</summary>
public sealed class ParallelFlushTests : IAsyncLifetime, IDisposable
{
    private readonly TemporaryFolder _folder = new();
    private readonly FailingFiles _files = new(isDurable: false);
    private readonly TaskCompletionSource _release = new();
    private BrokerNode _node = null!;
    private int _held;

    public async Task InitializeAsync() => _node = await BrokerNode.StartAsync(
        new BrokerNodeOptions { DataFolder = _folder.Path, Files = _files, Set = ["broker.storage.flush-threads=1"] });

    public async Task DisposeAsync()
    {
        _release.TrySetResult();
        await _node.DisposeAsync();
    }

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task Sixteen_partitions_flush_at_once_and_none_acknowledges_early()
    {
        await CreateAsync("held", 20);
        HoldFlushes();

        Task<long>[] writes = [.. Enumerable.Range(0, 20).Select(partition => ProduceAsync("held", partition))];

        await Eventually.TrueAsync(() => Volatile.Read(ref _held) == 16);
        Assert.DoesNotContain(writes, write => write.IsCompleted);
        _release.SetResult();
        Assert.All(await Task.WhenAll(writes), offset => Assert.Equal(1, offset));
    }

    [Fact]
    public async Task An_acknowledgement_does_not_wait_for_the_roll_of_another_topic()
    {
        await CreateAsync("durable", 1);
        await CreateAsync("held", 1, ("flush.policy", "os"), ("segment.bytes", "200"));
        HoldFlushes();
        await ProduceAsync("held", 0);
        await Eventually.TrueAsync(() => Volatile.Read(ref _held) == 1);

        Assert.Equal(1, await ProduceAsync("durable", 0));
    }

    private void HoldFlushes() => _files.WaitingForDisk = path =>
    {
        if (path.Contains("held-", StringComparison.Ordinal) && path.EndsWith(".log", StringComparison.Ordinal))
        {
            Interlocked.Increment(ref _held);
            ((IAsyncResult)_release.Task).AsyncWaitHandle.WaitOne();
        }
    };

    /// <summary>Gives each partition one record, so that its log is open.</summary>
    private async Task CreateAsync(string topic, int partitions, params (string, string)[] settings)
    {
        await using var client = await KafkaClient.ConnectAsync(_node);
        await client.CreateTopicAsync(topic, partitions, settings);
        await Task.WhenAll(Enumerable.Range(0, partitions).Select(partition => ProduceAsync(topic, partition)));
    }

    private async Task<long> ProduceAsync(string topic, int partition)
    {
        await using var client = await KafkaClient.ConnectAsync(_node);
        return await client.ProduceAsync(topic, partition, new string('x', 300));
    }
}
