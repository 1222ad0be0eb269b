namespace ActorBroker.Node;

/// <summary>The APIs of a node that is ready. Each loads its assemblies with its first request.</summary>
internal sealed class NodeApis : IAsyncDisposable
{
    public NodeApis(BrokerNode node, InternalClient client, string workerGroup)
    {
        Node = node;
        Pipeline = new RequestPipeline(node);
        Data = new DataRoutes(node, client, Pipeline);
        Catalog = new CatalogRoutes(node, client, Pipeline, workerGroup);
        Console = new ConsoleRoutes(this, client);
    }

    public BrokerNode Node { get; }

    public RequestPipeline Pipeline { get; }

    public DataRoutes Data { get; }

    public CatalogRoutes Catalog { get; }

    public ConsoleRoutes Console { get; }

    public async ValueTask DisposeAsync()
    {
        await using (Pipeline)
        {
            await Console.DisposeAsync();
        }
    }
}
