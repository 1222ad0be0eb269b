extern alias Connect;

using Connect::ActorBroker.Connect.Schemas;
using Microsoft.AspNetCore.Http;

namespace ActorBroker.Node;

/// <summary>The handlers for producing records and for the schema registry. Each is created by its first authenticated request.</summary>
/// <remarks>Thread-safe.</remarks>
internal sealed class DataRoutes(BrokerNode node, InternalClient client, RequestPipeline pipeline)
{
    /// <summary>Serializers ask for associations, and need the registry's error format to learn that there are none.</summary>
    public static readonly string[] RegistryRoots = ["subjects", "schemas", "config", "compatibility", "mode", "associations"];

    private readonly Lazy<TopicsRoute> _topics = new(() => new TopicsRoute(node, client.Client));
    private readonly Lazy<RegistryEndpoints> _registry = new(() => new RegistryEndpoints(client));

    public SchemaRegistry Registry => _registry.Value.Registry;

    public static Task RefuseOtherTopicRouteAsync(HttpContext context, HttpCaller caller, CancellationToken ct) =>
        throw HttpRefusal.NotFound("Records are sent by POST /topics/NAME; there is nothing else below /topics.");

    public async Task ProduceAsync(HttpContext context, HttpCaller caller, CancellationToken ct)
    {
        var body = await pipeline.ReadBodyAsync(context, caller, ct);
        await _topics.Value.RespondAsync(context, caller, context.Parameter("topic"), body, ct);
    }

    public async Task ServeRegistryAsync(HttpContext context, HttpCaller caller, CancellationToken ct)
    {
        var body = await pipeline.ReadBodyAsync(context, caller, ct);
        await _registry.Value.ServeAsync(context, caller, body, ct);
    }
}
