namespace ActorBroker.Node;

/// <summary>The services that run as clients of a ready broker: connectors and the HTTP APIs. Each starts on first use.</summary>
internal sealed class EmbeddedServices : IAsyncDisposable
{
    private readonly NodeHttpServer? _health;
    private readonly InternalClient _client;
    private readonly NodeWorker _worker;
    private readonly NodeApis _apis;

    /// <param name="health">Null: there is no HTTP port.</param>
    public EmbeddedServices(BrokerNode node, NodeHttpServer? health, ConnectSettings connect)
    {
        _health = health;
        _client = new InternalClient(node.System.Settings.Config, node.Advertised[0].ToString(), $"node-{node.NodeId}")
        {
            Shortcut = node.Bootstrap,
            Clock = node.Services.Clock as Storage.ClusterClock ?? TimeProvider.System,
        };
        _worker = new NodeWorker(node, _client, connect);
        _apis = new NodeApis(node, _client, connect.Group);
        health?.Apis = _apis;
    }

    /// <summary>Must be called before the broker stops.</summary>
    public async ValueTask DisposeAsync()
    {
        _health?.Apis = null;
        await using (_client)
        await using (_worker)
        {
            await _apis.DisposeAsync();
        }
    }
}
