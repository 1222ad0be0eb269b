namespace ActorBroker.Node;

/// <summary>What runs beside a broker that is ready, as its client: connectors, and the routes of the HTTP port. Each begins with its first use.</summary>
internal sealed class NodeCompanions : IAsyncDisposable
{
    private readonly HealthEndpoint? _health;
    private readonly OwnClient _client;
    private readonly NodeWorker _worker;
    private readonly DataRoutes _data;
    private readonly ConsoleRoutes _console;

    /// <param name="health">Null: there is no HTTP port.</param>
    public NodeCompanions(BrokerNode node, HealthEndpoint? health, ConnectSettings connect)
    {
        _health = health;
        _client = new OwnClient(node.System.Settings.Config, node.Advertised[0].ToString(), $"node-{node.NodeId}") { Shortcut = node.Bootstrap };
        _worker = new NodeWorker(node, _client, connect);
        _data = new DataRoutes(node, _client);
        _console = new ConsoleRoutes(node, _client, _data);
        health?.Console = _console;
        health?.Data = _data;
        health?.Node = node;
    }

    /// <summary>Before the broker ends.</summary>
    public async ValueTask DisposeAsync()
    {
        _health?.Node = null;
        _health?.Data = null;
        _health?.Console = null;
        await using (_client)
        await using (_worker)
        await using (_data)
        {
            await _console.DisposeAsync();
        }
    }
}
