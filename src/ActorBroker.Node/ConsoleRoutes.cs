using ActorBroker.WebConsole;
using Microsoft.AspNetCore.Http;

namespace ActorBroker.Node;

/// <summary>The routes of the HTTP port that are the web console's. Its assembly is loaded with the first request for one of them, and no sooner.</summary>
/// <remarks>Any thread.</remarks>
internal sealed class ConsoleRoutes(BrokerNode node, OwnClient client, DataRoutes data) : IAsyncDisposable
{
    private readonly Lazy<Loaded> _console = new(() => new Loaded(node, client, data));

    public static bool IsPage(HttpRequest request) =>
        HttpMethods.IsGet(request.Method) && (request.Path == "/" || request.Path.StartsWithSegments("/console", StringComparison.Ordinal));

    public static bool IsApi(PathString path) => path.StartsWithSegments("/api", StringComparison.Ordinal);

    /// <summary>While there is no node: a page that looks again by itself, or a refusal in the console's form.</summary>
    public static Task TellNotReadyAsync(HttpContext context)
    {
        const string Message = "This node is starting, stopping, or waiting for a majority of its cluster. See its log, or try another node.";
        var response = context.Response;
        response.StatusCode = StatusCodes.Status503ServiceUnavailable;
        if (!IsPage(context.Request)) return response.WriteAsJsonAsync(new { status = response.StatusCode, Message }, context.RequestAborted);
        (response.ContentType, response.Headers["Refresh"]) = ("text/plain; charset=utf-8", "3");
        return response.WriteAsync(Message, context.RequestAborted);
    }

    public Task AnswerAsync(HttpContext context) => _console.Value.AnswerAsync(context);

    public ValueTask DisposeAsync() => _console.IsValueCreated ? _console.Value.DisposeAsync() : ValueTask.CompletedTask;

    private sealed class Loaded(BrokerNode node, OwnClient client, DataRoutes data) : IAsyncDisposable
    {
        private readonly ConsoleSite _site = new(new ConsoleHost(node, () => client.Client, () => data.Registry, context => VisitorOf(node, context)));

        public Task AnswerAsync(HttpContext context) => IsPage(context.Request) ? _site.ShowPageAsync(context) : _site.AnswerAsync(context);

        public ValueTask DisposeAsync() => _site.DisposeAsync();

        private static Visitor VisitorOf(BrokerNode node, HttpContext context)
        {
            var address = HealthEndpoint.AddressOf(context);
            var (user, password) = BasicLogin.Read(context.Request.Headers.Authorization);
            return new Visitor(address, user, password, DataCallers.IsOpenTo(node, address));
        }
    }
}
