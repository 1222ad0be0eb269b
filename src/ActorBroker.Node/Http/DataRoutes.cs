using ActorBroker.Connect.Schemas;
using Microsoft.AspNetCore.Http;

namespace ActorBroker.Node;

/// <summary>The handlers for records, keys and the schema registry. Each is created by its first authenticated request.</summary>
/// <remarks>Thread-safe.</remarks>
internal sealed class DataRoutes(BrokerNode node, InternalClient client, RequestPipeline pipeline)
{
    /// <summary>The first path segments of the schema registry's routes. <c>associations</c> is not supported, but Confluent's serializers
    /// request it and need an error in the registry's format to learn that there are none.</summary>
    public static readonly string[] RegistryRoots = ["subjects", "schemas", "config", "compatibility", "mode", "associations"];

    private readonly Lazy<TopicsRoute> _topics = new(() => new TopicsRoute(node.Services, client.Client));
    private readonly Lazy<RegistryEndpoints> _registry = new(() => new RegistryEndpoints(client));

    public SchemaRegistry Registry => _registry.Value.Registry;

    public KeyRoutes Keys => field ??= new(node, client, StoredKeys);

    public ErasureRoutes Erasures => new(node, client, StoredKeys);

    private StoredKeys StoredKeys => new(node, () => Registry);

    public static Task RefuseOtherTopicRouteAsync(HttpContext context, HttpCaller caller, CancellationToken ct) =>
        throw HttpRefusal.NotFound(
            "Below /topics there are POST /topics/NAME; GET, PUT and DELETE /topics/NAME/keys/KEY; GET /topics/NAME/keys/KEY/history; "
            + "POST /topics/NAME/keys/KEY/erase; and GET /topics/NAME/erasures/ID. Write a slash in a key as %2F.");

    public async Task ProduceAsync(HttpContext context, HttpCaller caller, CancellationToken ct)
    {
        var body = await pipeline.ReadBodyAsync(context, caller, ct);
        await (KeyRoutes.IsConditional(context.Request)
            ? Keys.PostAsync(context, caller, body, ct)
            : _topics.Value.RespondAsync(context, caller, context.Parameter("topic"), body, ct));
    }

    public async Task WriteKeyAsync(HttpContext context, HttpCaller caller, CancellationToken ct)
    {
        var body = await pipeline.ReadBodyAsync(context, caller, ct);
        await Keys.WriteAsync(context, caller, body, ct);
    }

    public async Task ServeRegistryAsync(HttpContext context, HttpCaller caller, CancellationToken ct)
    {
        var body = await pipeline.ReadBodyAsync(context, caller, ct);
        await _registry.Value.ServeAsync(context, caller, body, ct);
    }
}
