using ActorBroker.WebConsole;
using ActorBroker.WebConsole.Api;
using ActorBroker.WebConsole.Http;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;

namespace ActorBroker.Node;

/// <summary>Maps the web console's pages and API. Its assembly is loaded by the first request for one of them.</summary>
/// <remarks>Thread-safe.</remarks>
internal sealed class ConsoleRoutes(NodeApis apis, InternalClient client) : IAsyncDisposable
{
    public static readonly HttpApi Api = new("console", 2 * ByteSizes.MiB, refusal => new { refusal.Status, refusal.Message })
    {
        Anonymous = AnonymousAccess.Console,

        // For "Basic" a browser would open its own dialog over the login page.
        Challenge = request => request.Headers.ContainsKey(ConsoleSessions.PageHeader) ? "Cookie" : HttpServer.BasicChallenge,
    };

    /// <summary>It has its own name, and so its own limit: logins that wait for the provider must not keep out passwords.</summary>
    private static readonly HttpApi SignOnApi = Api with { Name = "single sign-on", Anonymous = AnonymousAccess.Public };

    private readonly Lazy<Loaded> _console = new(() => new Loaded(apis, client));

    /// <summary>A page that reloads itself until the node is ready.</summary>
    public static Task ShowNotReadyAsync(HttpContext context)
    {
        var (response, refusal) = (context.Response, HttpRefusal.NotReady());
        (response.StatusCode, response.ContentType, response.Headers["Refresh"]) = (refusal.Status, "text/plain; charset=utf-8", "3");
        return response.WriteAsync(refusal.Message, context.RequestAborted);
    }

    public static Task ShowPageWhileStartingAsync(HttpContext context) => StartingConsole.ShowPageAsync(context);

    public static Task RefuseWhileStartingAsync(HttpContext context, Membership.AbsentPeers? peers) =>
        Api.RefuseAsync(context, StartingConsole.RefusalOf(peers));

    public Task ShowPageAsync(HttpContext context) => _console.Value.ShowPageAsync(context);

    public Task SignOnAsync(HttpContext context) => _console.Value.SignOnAsync(context);

    public Task ServeAsync(HttpContext context) => _console.Value.ServeAsync(context);

    public ValueTask DisposeAsync() => _console.IsValueCreated ? _console.Value.DisposeAsync() : ValueTask.CompletedTask;

    private sealed class Loaded(NodeApis apis, InternalClient client) : IAsyncDisposable
    {
        private readonly ConsoleApp _console = new(new ConsoleHost(apis.Node, () => client.Client, () => apis.Data.Registry));
        private RequestDelegate? _router;

        public Task ShowPageAsync(HttpContext context) => _console.ShowPageAsync(context);

        public Task SignOnAsync(HttpContext context) =>
            apis.Pipeline.ServeAsync(context, SignOnApi, (_, caller, _) => _console.SignOnAsync(context, caller));

        public async Task ServeAsync(HttpContext context)
        {
            await LazyInitializer.EnsureInitialized(ref _router, () => HttpServer.Router(Map))(context);
            if (context.GetEndpoint() is RouteEndpoint) return;

            // Routing has set a status, but no message.
            RequestPipeline.AllowBody(context, Api);
            await Api.RefuseAsync(context, context.Response.StatusCode == StatusCodes.Status405MethodNotAllowed
                ? new HttpRefusal(StatusCodes.Status405MethodNotAllowed, $"This route allows only {context.Response.Headers.Allow}.")
                : HttpRefusal.NotFound($"There is no such route. {RouteTable.Root}openapi.json lists them all."));
        }

        public ValueTask DisposeAsync() => _console.DisposeAsync();

        private void Map(IEndpointRouteBuilder routes)
        {
            foreach (var route in RouteTable.All)
            {
                var api = route.IsPublic ? Api with { Anonymous = AnonymousAccess.Public } : Api with { SessionUser = _console.UserOf };
                routes.MapMethods(RouteTable.Root + route.Path, [route.Method], context =>
                    apis.Pipeline.ServeAsync(context, api, (_, caller, ct) => _console.ServeAsync(context, route, caller, ct)));
            }
        }
    }
}
