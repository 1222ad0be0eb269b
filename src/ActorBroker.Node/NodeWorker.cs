using ActorBroker.Connect;
using Akka.Event;

namespace ActorBroker.Node;

/// <summary>Lets a node run connectors, from the moment when its cluster has had one. Until then nothing of them is loaded.</summary>
internal sealed class NodeWorker : IAsyncDisposable
{
    private readonly CancellationTokenSource _end = new();
    private readonly Task _started;
    private IAsyncDisposable? _worker;

    public NodeWorker(BrokerNode node, OwnClient client, ConnectSettings settings) =>
        _started = settings.IsEnabled
            ? StartWhenNeededAsync(node, settings.Group, () => ConnectWorker.Start(client.System, settings.ToOptions() with { Worker = $"node {node.NodeId}" }))
            : Task.CompletedTask;

    public async ValueTask DisposeAsync()
    {
        await _end.CancelAsync().ConfigureAwait(false);
        await _started.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (_worker is not null) await _worker.DisposeAsync().ConfigureAwait(false);
        _end.Dispose();
    }

    private async Task StartWhenNeededAsync(BrokerNode node, string group, Func<IAsyncDisposable> start)
    {
        await node.AwaitTopicAsync(OwnNames.ConnectorDescriptionsOf(group), _end.Token).ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        try
        {
            _worker = start();
        }
        catch (Exception cause)
        {
            node.System.Log.Error("This node runs no connectors: {0}", cause.Message);
        }
    }
}
