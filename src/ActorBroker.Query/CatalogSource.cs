using System.Net;
using System.Text.Json;
using System.Text.Json.Nodes;
using ActorBroker.Cli;
using ActorBroker.Cli.Commands;
using ActorBroker.Cli.Input;
using ActorBroker.Cli.Output;
using ActorBroker.Client;
using ActorBroker.Objects;
using ActorBroker.Tables.Catalogs;

namespace ActorBroker.Query;

/// <summary>Reads tables and their files through a node's catalog. That needs Read on the topic, and no access to the bucket.</summary>
internal sealed class CatalogSource : ITableSource
{
    private const int ResponseBytesMax = 32 * ByteSizes.MiB;
    private static readonly TimeSpan FirstPause = TimeSpan.FromMilliseconds(100), PauseMax = TimeSpan.FromSeconds(2);
    private readonly HttpClient _http;
    private readonly TimeProvider _clock;

    /// <exception cref="UsageException">The URL is invalid.</exception>
    public CatalogSource(CommandContext context, string url)
    {
        if (!Uri.TryCreate($"{url.TrimEnd('/')}/", UriKind.Absolute, out var root)
            || root is not { Scheme: "http" or "https", UserInfo: "" })
        {
            throw new UsageException("--catalog must be a URL without credentials, such as http://127.0.0.1:9644/iceberg");
        }

        (_clock, RegistryUrl) = (context.Io.Clock, new Uri(root, "..").AbsoluteUri);
        _http = RegistryAccess.HttpClientOf(
            ClientConfigFile.Properties(context.Get(SharedOptions.ClientConfig)), context.Admin.Options.Security);
        (_http.BaseAddress, _http.MaxResponseContentBufferSize) = (root, ResponseBytesMax);
        _http.Timeout = TimeSpan.FromSeconds(context.Get(SharedOptions.Timeout));
    }

    public string RegistryUrl { get; }

    public async Task<StoredTable?> FindAsync(TopicDescription topic, CancellationToken ct)
    {
        var path = PathOf(topic);
        var response = await GetAsync(path, ct);
        var body = Parse(response.Body);
        if (TypeOf(body) == "NoSuchTableException") return null;
        var url = body?["metadata-location"]?.ToString() ?? throw FailureOf(response);
        var location = StoredTable.LocationOf(url, topic);
        return new StoredTable(url, location, async (name, position, into, cancel) =>
        {
            var file = Uri.EscapeDataString($"{location}/{name}");
            var range = await GetAsync($"{path}/file?url={file}&position={position}&length={into.Length}", cancel);
            if (range.Status == HttpStatusCode.NotFound && TypeOf(Parse(range.Body)) == TableLocator.NoSuchFile)
            {
                throw new ObjectStoreException(ObjectStoreError.NotFound, $"cannot read {location}/{name}: the object does not exist");
            }

            return range.Status == HttpStatusCode.OK && range.Body.AsMemory().TryCopyTo(into) ? range.Body.Length : throw FailureOf(range);
        });
    }

    public async Task<string?> LossesAsync(TopicDescription topic, CancellationToken ct)
    {
        var response = await GetAsync($"{PathOf(topic)}/losses", ct);
        return response.Status switch
        {
            HttpStatusCode.OK => Parse(response.Body)?["losses"]?.ToString(),
            HttpStatusCode.NotFound => null,    // a node of a release before 2.0
            _ => throw FailureOf(response),
        };
    }

    public void Dispose() => _http.Dispose();

    private static string PathOf(TopicDescription topic) =>
        $"v1/namespaces/{TableLocator.Namespace}/tables/{Uri.EscapeDataString(topic.Name)}";

    /// <summary>A user's concurrent queries share one request limit, and the node answers 503 while its object store does. A proxy in
    /// front of a restarting node answers 502 or 504.</summary>
    private static bool IsTransient(HttpStatusCode status) => status is HttpStatusCode.TooManyRequests
        or HttpStatusCode.BadGateway or HttpStatusCode.ServiceUnavailable or HttpStatusCode.GatewayTimeout;

    /// <summary>Whether an established connection was lost. A failure to connect is reported at once, because the URL may be wrong.
    /// </summary>
    private static bool IsDropped(HttpRequestException cause) =>
        cause is { HttpRequestError: HttpRequestError.ResponseEnded or HttpRequestError.Unknown, InnerException: IOException };

    private static string? TypeOf(JsonObject? body) => (body?["error"] as JsonObject)?["type"]?.ToString();

    private static JsonObject? Parse(byte[] body)
    {
        try
        {
            return JsonNode.Parse(body) as JsonObject;
        }
        catch (JsonException)
        {
            return null;
        }
    }

    private async Task<Response> GetAsync(string path, CancellationToken ct)
    {
        try
        {
            var startedAt = _clock.GetTimestamp();
            for (var pause = FirstPause; ; pause = pause * 2 < PauseMax ? pause * 2 : PauseMax)
            {
                try
                {
                    using var response = await _http.GetAsync(new Uri(path, UriKind.Relative), ct);
                    if (response.StatusCode == HttpStatusCode.Unauthorized)
                    {
                        throw new CliException($"the catalog {_http.BaseAddress} returned 401: {RegistryAccess.WhyUnauthorized(response)}");
                    }

                    if (!IsTransient(response.StatusCode) || IsLate())
                    {
                        return new(response.StatusCode, await response.Content.ReadAsByteArrayAsync(ct));
                    }
                }
                catch (HttpRequestException dropped) when (IsDropped(dropped) && !IsLate())
                {
                    // Repeated after the pause.
                }

                await Task.Delay(pause, _clock, ct);
            }

            bool IsLate() => _clock.GetElapsedTime(startedAt) > _http.Timeout;
        }
        catch (Exception cause) when (cause is HttpRequestException or OperationCanceledException && !ct.IsCancellationRequested)
        {
            var why = RegistryAccess.WhyUnreachable(_http.BaseAddress!, cause);
            throw new CliException($"the catalog {_http.BaseAddress} cannot be reached: {why}", cause);
        }
    }

    private CliException FailureOf(Response response)
    {
        var why = (Parse(response.Body)?["error"] as JsonObject)?["message"]?.ToString()
            ?? "the URL of a node's catalog ends in /iceberg";
        return new CliException($"the catalog {_http.BaseAddress} returned {(int)response.Status}: {TextTable.Printable(why)}");
    }

    private readonly record struct Response(HttpStatusCode Status, byte[] Body);
}
