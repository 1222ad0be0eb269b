using ActorBroker.Connect;
using ActorBroker.Storage;
using ActorBroker.Tables;
using ActorBroker.Tables.Catalogs;
using Akka.Event;

namespace ActorBroker.Node;

/// <summary>Runs connectors on a node. Loads nothing until the cluster has its first connector.</summary>
internal sealed class NodeWorker : IAsyncDisposable
{
    private readonly CancellationTokenSource _end = new();
    private readonly Task _started;
    private IAsyncDisposable? _worker;
    private ExternalCatalog? _catalog;

    public NodeWorker(BrokerNode node, InternalClient client, ConnectSettings settings) => _started = Task.WhenAll(
        TableTopicWatcher.RunAsync(node, client, settings.Group, _end.Token),
        settings.IsEnabled ? StartWhenNeededAsync(node, settings.Group, () => Start(node, client, settings)) : Task.CompletedTask);

    public async ValueTask DisposeAsync()
    {
        await _end.CancelAsync().ConfigureAwait(false);
        await _started.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (_worker is not null) await _worker.DisposeAsync().ConfigureAwait(false);
        _catalog?.Dispose();
        _end.Dispose();
    }

    private ConnectWorker Start(BrokerNode node, InternalClient client, ConnectSettings settings)
    {
        _catalog = settings.TableCatalog is { } external ? new ExternalCatalog(external) : null;

        var writers = TableConcurrency.OfNode(Environment.ProcessorCount, TableConcurrency.AvailableBytes);
        var tables = new TableContext(node.Bucket.Store, writers)
        {
            AfterCommit = _catalog is null ? null : _catalog.PublishAsync,
            WhyUnusable = () => node.Bucket.IsShared || node.Metadata.Current.Nodes.Count <= 1 ? null : NodeBucket.NotShared,
        };
        var options = settings.ToOptions() with { Worker = $"node {node.NodeId}", Clock = client.Clock };
        return ConnectWorker.Start(client.System, TableConnector.AddTo(options, tables));
    }

    private async Task StartWhenNeededAsync(BrokerNode node, string group, Func<IAsyncDisposable> start)
    {
        await node.AwaitTopicAsync(InternalNames.ConnectorDescriptionsOf(group), _end.Token).ConfigureAwait(
            ConfigureAwaitOptions.ForceYielding);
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
