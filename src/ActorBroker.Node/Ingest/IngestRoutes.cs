using System.Text.Json;
using ActorBroker.Ingest.Otlp;
using ActorBroker.Ingest.Otlp.Messages;
using Google.Protobuf;
using Microsoft.AspNetCore.Http;
using static Microsoft.AspNetCore.Http.StatusCodes;

namespace ActorBroker.Node;

/// <summary>The routes of the ingest port, and their responses. No route reads a topic, uses a cookie, or redirects, which Segment's SDKs
/// would take for success.</summary>
/// <remarks>Thread-safe.</remarks>
internal sealed class IngestRoutes
{
    private const string Json = "application/json", Protobuf = "application/x-protobuf";

    private static readonly byte[] Success = """{"success":true}"""u8.ToArray();

    private readonly IngestPipeline _pipeline;
    private readonly Dictionary<string, RequestDelegate> _routes = new(StringComparer.OrdinalIgnoreCase);

    /// <summary>Apart from the refusals, so that a flood of those does not delay the preflights of visitors.</summary>
    private readonly RequestThrottle _keyless;

    public IngestRoutes(IngestPipeline pipeline)
    {
        _pipeline = pipeline;
        _keyless = new(requestsPerSecond: 2000, TimeProvider.System) { LargeBodies = pipeline.Refusals };
        foreach (var type in (string?[])["track", "page", "screen", "identify", "group", "alias", null])
        {
            var name = type ?? "batch";
            foreach (var path in (string[])[$"/v1/{name}", $"/v1/{name[0]}", $"/{name[0]}", $"/beacon/v1/{name}"])
            {
                _routes[path] = http => ServeEventsAsync(http, type);
            }
        }

        _routes["/v1/import"] = _routes["/v1/batch"];

        // Segment's browser SDK reports its own metrics there.
        _routes["/v1/m"] = _routes["/m"] = http =>
        {
            _keyless.Count(http);
            return RespondAsync(http, Status200OK, Json, Success);
        };
        foreach (var signal in OtlpSignal.All) _routes[signal.Path] = http => ServeOtlpAsync(http, signal);
    }

    public Task ServeAsync(HttpContext http)
    {
        var (request, headers) = (http.Request, http.Response.Headers);
        AllowOrigin(request, headers);
        var path = request.Path.Value!.Replace("//", "/", StringComparison.Ordinal).TrimEnd('/');
        var route = _routes.GetValueOrDefault(path);
        if (route is not null && HttpMethods.IsPost(request.Method)) return route(http);

        if (HttpMethods.IsGet(request.Method) && SdkSettings.KeyIn(path) is { } key)
        {
            _keyless.Count(http);
            return RespondAsync(http, Status200OK, Json, ToJson(SdkSettings.Of(key)));
        }

        if (HttpMethods.IsOptions(request.Method))
        {
            // A preflight has no write key, so only the request that follows is checked.
            var wanted = request.Headers.AccessControlRequestHeaders;
            _keyless.Count(http);
            http.Response.StatusCode = Status204NoContent;
            (headers.AccessControlAllowMethods, headers.AccessControlMaxAge) = ("POST", "86400");
            if (IsPrintable(wanted)) headers.AccessControlAllowHeaders = wanted;
            return Task.CompletedTask;
        }

        const string Routes = "This port takes POST to /v1/track, /v1/page, /v1/screen, /v1/identify, /v1/group, /v1/alias and /v1/batch, "
            + "and for OTLP to /v1/logs, /v1/traces and /v1/metrics.";
        _pipeline.Refusals.Count(http);
        if (route is not null) headers.Allow = "POST, OPTIONS";
        return RespondAsync(http, route is null ? Status404NotFound : Status405MethodNotAllowed, Json, ToJson(new { message = Routes }));
    }

    /// <summary>Errors get these headers too, or a page could not tell whether to retry. A beacon always asks for credentials, which this
    /// port ignores.</summary>
    private static void AllowOrigin(HttpRequest request, IHeaderDictionary headers)
    {
        headers.Vary = "Origin";
        if (!IsPrintable(request.Headers.Origin)) return;
        (headers.AccessControlAllowOrigin, headers.AccessControlAllowCredentials) = (request.Headers.Origin, "true");
        headers.AccessControlExposeHeaders = "Retry-After";
    }

    private static bool IsPrintable(string? header) => header is [_, ..] && !header.AsSpan().ContainsAnyExceptInRange(' ', '~');

    private static byte[] ToJson(object value) => JsonSerializer.SerializeToUtf8Bytes(value, HttpApi.Json);

    private static Task RespondAsync(HttpContext http, int status, string contentType, byte[] body)
    {
        var response = http.Response;
        (response.StatusCode, response.ContentType, response.ContentLength) = (status, contentType, body.Length);
        response.Headers.XContentTypeOptions = "nosniff";
        return response.Body.WriteAsync(body).AsTask();
    }

    private async Task ServeEventsAsync(HttpContext http, string? type)
    {
        var outcome = await _pipeline.ServeAsync(http, "events", request => TrackingHandler.HandleAsync(request, type));
        var status = outcome is { Stored: 0, Rejected: > 0 } ? Status400BadRequest : outcome.Status;
        int? rejected = outcome.Rejected > 0 ? outcome.Rejected : null;
        var body = outcome.Message is null ? Success : ToJson(new { success = status == Status200OK, rejected, outcome.Message });
        await RespondAsync(http, status, Json, body);
    }

    private async Task ServeOtlpAsync(HttpContext http, OtlpSignal signal)
    {
        var isJson = http.Request.ContentType?.Contains("protobuf", StringComparison.OrdinalIgnoreCase) != true;
        var outcome = await _pipeline.ServeAsync(
            http, "otlp-http", request => OtlpHandler.HandleAsync(request, signal, isJson, request.ReadBodyAsync));
        await RespondAsync(http, outcome.Status, isJson ? Json : Protobuf, isJson ? AsJson(outcome, signal) : AsProtobuf(outcome));

        static byte[] AsProtobuf(IngestOutcome outcome) => outcome.Status == Status200OK
            ? OtlpHandler.ResponseOf(outcome).ToByteArray()
            : new ErrorStatus { Message = outcome.Message }.ToByteArray();

        static byte[] AsJson(IngestOutcome outcome, OtlpSignal signal) => ToJson(outcome switch
        {
            { Status: not Status200OK } => new { outcome.Message },
            { Message: { } why } => new
            {
                partialSuccess = new Dictionary<string, string> { [signal.RejectedName] = $"{outcome.Rejected}", ["errorMessage"] = why },
            },
            _ => new object(),
        });
    }
}
