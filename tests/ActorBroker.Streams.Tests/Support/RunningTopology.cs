using ActorBroker.Tests.Support;

namespace ActorBroker.Streams.Tests.Support;

/// <summary>One instance of a topology, which runs until it is disposed.</summary>
internal sealed class RunningTopology : IAsyncDisposable
{
    private readonly CancellationTokenSource _stop = new();
    private readonly StreamNode _node;
    private readonly Task _running;

    public RunningTopology(StreamNode node, Topology topology, StreamOptions? options = null) =>
        (_node, _running) = (node, topology.RunAsync(node.System, options, _stop.Token));

    /// <summary>Waits until a topic has at least this many records, or the topology has failed.</summary>
    public async Task<string[]> ReadAsync(string topic, int count)
    {
        await UntilAsync(async () => (await _node.ReadAsync<byte[], byte[]>(topic)).Length >= count);
        return [.. (await _node.ReadAsync<byte[], string>(topic)).Select(record => record.Value)];
    }

    public async Task UntilAsync(Func<Task<bool>> condition)
    {
        await Eventually.TrueAsync(async () => _running.IsCompleted || await condition());
        if (_running.IsCompleted) await _running;
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await StreamNode.WithTimeout(_running);
        _stop.Dispose();
    }
}
