using ActorBroker.Connect.Schemas;
using ActorBroker.Registry.Schemas;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Routing;

namespace ActorBroker.Node;

/// <summary>Routes authenticated requests to the schema registry. Creating it loads the registry's assembly.</summary>
/// <remarks>Thread-safe.</remarks>
internal sealed class RegistryEndpoints
{
    private readonly RequestDelegate _router;

    public RegistryEndpoints(InternalClient client) => (Registry, _router) = (new(client.System), HttpServer.Router(Map));

    public SchemaRegistry Registry { get; }

    public Task ServeAsync(HttpContext context, HttpCaller caller, byte[] body, CancellationToken ct)
    {
        var query = context.Request.Query;
        string[] path = [.. context.Request.Path.Value!.Trim('/').Split('/').Select(Uri.UnescapeDataString)];
        var request = new RegistryRequest(context.Request.Method, path, name => query[name], body)
        {
            User = caller.RateLimitedUser,
            Allows = caller.Allows,
            Audit = (what, refusal) => caller.Audit("Schemas", what, refusal),
        };
        context.Features.Set(new Admitted(request, ct));
        return _router(context);
    }

    private static RequestDelegate ToEndpoint(Func<HttpContext, Admitted, Task<RegistryAnswer>> serve) => async context =>
    {
        var response = await serve(context, context.Features.GetRequiredFeature<Admitted>());
        (context.Response.StatusCode, context.Response.ContentType) = (response.Status, RegistryAnswer.ContentType);
        await context.Response.WriteAsync(response.Body, context.RequestAborted);
    };

    private void Map(IEndpointRouteBuilder routes)
    {
        foreach (var route in RegistryRoute.All)
        {
            routes.MapMethods(route.Template, [route.Method], ToEndpoint((context, admitted) => Registry.ServeAsync(
                route, admitted.Request, name => context.GetRouteValue(name) is null ? null : context.Parameter(name), admitted.Ct)));
        }

        // The registry has its own errors for an unknown route, and for an empty segment, which no parameter matches.
        routes.Map("/{**rest}", ToEndpoint((_, admitted) => Registry.AnswerAsync(admitted.Request, admitted.Ct)));
    }

    private sealed record Admitted(RegistryRequest Request, CancellationToken Ct);
}
