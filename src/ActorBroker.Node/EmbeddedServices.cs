namespace ActorBroker.Node;

/// <summary>The services that run as clients of a ready broker: connectors, the HTTP APIs and ingest. Each starts on first use.</summary>
internal sealed class EmbeddedServices : IAsyncDisposable
{
    private readonly NodeHttpServer? _http;
    private readonly IngestServer? _ingest;
    private readonly InternalClient _client;
    private readonly NodeWorker _worker;
    private readonly NodeApis _apis;

    /// <param name="http">Null: there is no HTTP port.</param>
    /// <param name="ingest">Null: there is no ingest port.</param>
    public EmbeddedServices(BrokerNode node, NodeHttpServer? http, ConnectSettings connect, IngestServer? ingest = null)
    {
        (_http, _ingest) = (http, ingest);
        _client = new InternalClient(node.System.Settings.Config, node.Advertised[0].ToString(), $"node-{node.NodeId}")
        {
            LocalAddress = node.Bootstrap,
            Clock = node.Services.Clock as Storage.ClusterClock ?? TimeProvider.System,
        };
        node.Services.Activity.OwnClientId =
            node.System.Settings.Config.GetString("actorbroker.client.client-id") is [_, ..] id ? id : null;
        _worker = new NodeWorker(node, _client, connect);
        _apis = new NodeApis(node, _client, connect.Group);
        http?.Apis = _apis;
        ingest?.Open(node, _client, _apis.Data);
    }

    /// <summary>Must be called before the broker stops.</summary>
    public async ValueTask DisposeAsync()
    {
        _http?.Apis = null;
        await using (_client)
        await using (_worker)
        {
            await Task.WhenAll(_apis.DisposeAsync().AsTask(), _ingest?.CloseAsync() ?? Task.CompletedTask);
        }
    }
}
