extern alias Connect;

using Connect::ActorBroker.Connect.Schemas;
using Microsoft.AspNetCore.Http;

namespace ActorBroker.Node;

/// <summary>The handlers for producing records and for the schema registry. Each is created by its first authenticated request.</summary>
/// <remarks>Thread-safe.</remarks>
internal sealed class DataRoutes(BrokerNode node, OwnClient client, RequestPipeline pipeline)
{
    /// <summary>Serializers ask for associations, and need the registry's error format to learn that there are none.</summary>
    public static readonly string[] RegistryRoots = ["subjects", "schemas", "config", "compatibility", "mode", "associations"];

    private readonly Lazy<TopicsRoute> _topics = new(() => new TopicsRoute(node, client.Client));
    private readonly Lazy<RegistryRoute> _registry = new(() => new RegistryRoute(client));

    public SchemaRegistry Registry => _registry.Value.Registry;

    public static Task RefuseOtherTopicRouteAsync(HttpContext context, HttpCaller caller, CancellationToken ct) =>
        throw HttpRefusal.NotFound("Records are sent by POST /topics/NAME; there is nothing else below /topics.");

    public async Task ProduceAsync(HttpContext context, HttpCaller caller, CancellationToken ct)
    {
        var body = await pipeline.ReadBodyAsync(context, caller, ct);
        await _topics.Value.AnswerAsync(context, caller, context.Parameter("topic"), body, ct);
    }

    /// <summary>The registry is a library without a web server, and takes the path as segments.</summary>
    public async Task ServeRegistryAsync(HttpContext context, HttpCaller caller, CancellationToken ct)
    {
        string[] path = [.. context.Request.Path.Value!.Trim('/').Split('/').Select(Uri.UnescapeDataString)];
        var body = await pipeline.ReadBodyAsync(context, caller, ct);
        await _registry.Value.AnswerAsync(context, caller, path, body, ct);
    }

    /// <summary>A class of its own, so that the registry's assembly is loaded with it and no sooner.</summary>
    private sealed class RegistryRoute(OwnClient client)
    {
        public SchemaRegistry Registry { get; } = new(client.System);

        public async Task AnswerAsync(HttpContext context, HttpCaller caller, string[] path, byte[] body, CancellationToken ct)
        {
            var query = context.Request.Query;
            var request = new RegistryRequest(context.Request.Method, path, name => query[name], body)
            {
                User = caller.BoundUser,
                Allows = caller.Allows,
                Audit = (what, refusal) => caller.Audit("Schemas", what, refusal),
            };
            var answer = await Registry.AnswerAsync(request, ct);
            (context.Response.StatusCode, context.Response.ContentType) = (answer.Status, RegistryAnswer.ContentType);
            await context.Response.WriteAsync(answer.Body, context.RequestAborted);
        }
    }
}
