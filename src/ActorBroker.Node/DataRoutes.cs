using ActorBroker.Client;
using ActorBroker.Connect.Schemas;
using ActorBroker.Limits;
using Akka.Configuration;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace ActorBroker.Node;

/// <summary>The routes of the HTTP port that reach topics: records in, and the schema registry. Each is made by the first caller who is let in.</summary>
/// <remarks>Any thread.</remarks>
internal sealed class DataRoutes(BrokerNode node, OwnClient client) : IAsyncDisposable
{
    private const int BodyBytesMax = ByteSizes.MiB;
    private const int RequestsMax = 64, UploadsPerAddressMax = 48;
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan EndPatience = TimeSpan.FromSeconds(2);

    /// <summary>Serializers ask for associations, and have to hear in the registry's words that there are none.</summary>
    private static readonly string[] Roots = ["/topics", "/subjects", "/schemas", "/config", "/compatibility", "/mode", "/associations"];
    private readonly Lazy<TopicsRoute> _topics = new(() => new TopicsRoute(node, client.Client));
    private readonly Lazy<RegistryRoute> _registry = new(() => new RegistryRoute(client));
    private readonly CancellationTokenSource _end = new();
    private readonly TaskCompletionSource _drained = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Turns _requests = new("requests", RequestsMax, userMax: 16);

    /// <summary>Bodies being received, by address: an unsecured node has no users to limit, and one stalled client must not take all.</summary>
    private readonly Turns _uploads = new("uploads", RequestsMax, UploadsPerAddressMax);
    private bool _isEnding;

    /// <summary>Made at the first call.</summary>
    public SchemaRegistry Registry => _registry.Value.Registry;

    public static bool Has(PathString path) => Roots.Any(root => path.StartsWithSegments(root, StringComparison.Ordinal));

    public async Task AnswerAsync(HttpContext context)
    {
        context.Response.Headers.XContentTypeOptions = "nosniff";
        try
        {
            await ServeAsync(context, DataCallers.LogIn(node, context));
        }
        catch (Exception cause) when (!context.Response.HasStarted && RefusalOf(cause) is { } refusal)
        {
            await refusal.SendAsync(context);
        }
    }

    /// <summary>Requests that are under way get a moment.</summary>
    public async ValueTask DisposeAsync()
    {
        Interlocked.Exchange(ref _isEnding, true);
        if (!_requests.IsIdle) await _drained.Task.WaitAsync(EndPatience).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await _end.CancelAsync();
        _end.Dispose();
    }

    private static HttpRefusal? RefusalOf(Exception cause) => cause switch
    {
        HttpRefusal refusal => refusal,
        BadHttpRequestException { StatusCode: StatusCodes.Status413PayloadTooLarge } large => new(large.StatusCode, $"The body has more than {BodyBytesMax} bytes. Send less at a time."),
        ObjectDisposedException or ClientClosedException => HttpRefusal.NotReady(),
        OperationCanceledException => new(StatusCodes.Status408RequestTimeout, $"The body did not come within {Patience.TotalSeconds} s, or before the node ended. Send it again."),
        ConfigurationException => new(StatusCodes.Status500InternalServerError,
            $"The node's own client cannot be created: {cause.Message}"),
        _ => null,
    };

    /// <summary>Of the target as it came: a subject may have escaped slashes and percent signs.</summary>
    private static string[] PathOf(HttpContext context) =>
        [.. (context.Features.GetRequiredFeature<IHttpRequestFeature>().RawTarget is ['/', ..] target ? target : context.Request.Path.ToUriComponent())
            .Split('?')[0].Trim('/').Split('/').Select(Uri.UnescapeDataString)];

    private async Task<byte[]> ReadBodyAsync(HttpContext context, CancellationToken ct)
    {
        if (context.Request.Headers.ContentEncoding is [not "identity" and var encoding, ..])
        {
            throw new HttpRefusal(StatusCodes.Status415UnsupportedMediaType, $"A body in {encoding} is not supported. Send it without Content-Encoding.");
        }

        context.Features.GetRequiredFeature<IHttpMaxRequestBodySizeFeature>().MaxRequestBodySize = BodyBytesMax;
        using var upload = _uploads.TryTake(HealthEndpoint.AddressOf(context)) ?? throw new HttpRefusal(
            StatusCodes.Status429TooManyRequests, $"This address is sending {UploadsPerAddressMax} request bodies, the limit. Finish those first.");
        using var body = new MemoryStream();
        await context.Request.Body.CopyToAsync(body, ct);
        return body.ToArray();
    }

    private async Task ServeAsync(HttpContext context, HttpCaller caller)
    {
        try
        {
            // A caller who hangs up keeps its place until its work is done: the limit is one of work.
            using var turn = _requests.TryTake(caller.BoundUser) ?? throw new HttpRefusal(StatusCodes.Status429TooManyRequests, $"{_requests.Refusal} Send records in batches.");
            using var patience = CancellationTokenSource.CreateLinkedTokenSource(_end.Token);
            patience.CancelAfter(Patience);
            var (path, body) = (PathOf(context), await ReadBodyAsync(context, patience.Token));
            await (path switch
            {
                ["topics", var topic] when HttpMethods.IsPost(context.Request.Method) => _topics.Value.AnswerAsync(context, caller, topic, body, patience.Token),
                ["topics", ..] => throw new HttpRefusal(StatusCodes.Status404NotFound, "Records are sent by POST /topics/NAME; there is nothing else below /topics."),
                _ => _registry.Value.AnswerAsync(context, caller, path, body, patience.Token),
            });
        }
        finally
        {
            if (_requests.IsIdle && Volatile.Read(ref _isEnding)) _drained.TrySetResult();
        }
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
