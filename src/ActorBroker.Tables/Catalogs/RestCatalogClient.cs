using System.Net;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace ActorBroker.Tables.Catalogs;

/// <summary>The address of an external Iceberg REST catalog, and how to authenticate to it.</summary>
/// <param name="Url">The base URL, without <c>/v1</c>.</param>
internal sealed record RestCatalogOptions(Uri Url)
{
    public string Namespace { get; init; } = "actorbroker";

    public string? Warehouse { get; init; }

    /// <summary>A fixed bearer token.</summary>
    public string? Token { get; init; }

    /// <summary>For OAuth 2's client credentials grant.</summary>
    public NetworkCredential? Client { get; init; }

    /// <summary>Null selects the catalog's token endpoint.</summary>
    public Uri? TokenUrl { get; init; }

    public string Scope { get; init; } = "catalog";

    /// <summary>Omits the secrets.</summary>
    public override string ToString() => Url.ToString();
}

/// <summary>Sends requests to an Iceberg REST catalog: finds its path prefix, and gets and renews the access token.</summary>
/// <remarks>Thread-safe. Every failure is an <see cref="IOException"/>.</remarks>
internal sealed class RestCatalogClient(RestCatalogOptions options) : IDisposable
{
    private const int ResponseBytesMax = 32 * ByteSizes.MiB, MessageLengthMax = 300;
    private const HttpStatusCode TokenExpired = (HttpStatusCode)419;
    private readonly string _root = $"{options.Url.AbsoluteUri.TrimEnd('/')}/v1/";
    private readonly HttpClient _http = new(HttpHandlers.Create(followsRedirects: false))
    {
        Timeout = TimeSpan.FromSeconds(30),
        MaxResponseContentBufferSize = ResponseBytesMax,
    };

    private volatile string? _token = options.Token;
    private volatile string? _prefix;

    /// <returns>Null for 404.</returns>
    public async Task<JsonNode?> FindAsync(string path, CancellationToken ct)
    {
        var response = await SendAsync(await PrefixAsync(ct).ConfigureAwait(false) + path, null, ct).ConfigureAwait(false);
        return response.Status == HttpStatusCode.NotFound ? null : BodyOf(path, response);
    }

    public async Task<JsonNode> PostAsync(string path, object body, CancellationToken ct) =>
        BodyOf(path, await SendAsync(await PrefixAsync(ct).ConfigureAwait(false) + path, body, ct).ConfigureAwait(false));

    public void Dispose() => _http.Dispose();

    private async Task<string> PrefixAsync(CancellationToken ct)
    {
        if (_prefix is { } known) return known;
        var path = options.Warehouse is { } warehouse ? $"config?warehouse={Uri.EscapeDataString(warehouse)}" : "config";
        var config = BodyOf(path, await SendAsync(path, null, ct).ConfigureAwait(false));
        return _prefix = $"{config["overrides"]?["prefix"] ?? config["defaults"]?["prefix"]}".Trim('/') is [_, ..] text ? $"{text}/" : "";
    }

    private async Task<Response> SendAsync(string path, object? body, CancellationToken ct)
    {
        for (var renews = options.Client is not null && _token is null; ; renews = true)
        {
            if (renews) _token = await RequestTokenAsync(options.Client!, ct).ConfigureAwait(false);
            using var request = new HttpRequestMessage(body is null ? HttpMethod.Get : HttpMethod.Post, _root + path);
            if (body is not null) request.Content = new StringContent(JsonSerializer.Serialize(body), Encoding.UTF8, "application/json");
            if (_token is { } token) request.Headers.Authorization = new("Bearer", token);
            var response = await ExchangeAsync(request, ct).ConfigureAwait(false);
            if (renews || options.Client is null || response.Status is not (HttpStatusCode.Unauthorized or TokenExpired)) return response;
        }
    }

    private async Task<string> RequestTokenAsync(NetworkCredential client, CancellationToken ct)
    {
        using var request = new HttpRequestMessage(HttpMethod.Post, options.TokenUrl ?? new Uri($"{_root}oauth/tokens"));
        request.Content = new FormUrlEncodedContent(new Dictionary<string, string>
        {
            ["grant_type"] = "client_credentials",
            ["client_id"] = client.UserName,
            ["client_secret"] = client.Password,
            ["scope"] = options.Scope,
        });
        var response = await ExchangeAsync(request, ct).ConfigureAwait(false);

        // The body stays out of the message: it may repeat the secret.
        return response.Body?["access_token"]?.ToString() ?? throw new IOException(
            $"{request.RequestUri} issued no token (status {(int)response.Status}). Check client-id, client-secret and scope.");
    }

    private async Task<Response> ExchangeAsync(HttpRequestMessage request, CancellationToken ct)
    {
        try
        {
            using var response = await _http.SendAsync(request, ct).ConfigureAwait(false);
            return new(response.StatusCode, Parse(await response.Content.ReadAsByteArrayAsync(ct).ConfigureAwait(false)));
        }
        catch (Exception cause) when (cause is HttpRequestException or OperationCanceledException && !ct.IsCancellationRequested)
        {
            throw new IOException($"The catalog {options.Url} cannot be reached: {cause.Message}", cause);
        }
    }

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

    private JsonObject BodyOf(string path, Response response)
    {
        if (response is { Status: >= HttpStatusCode.OK and < HttpStatusCode.MultipleChoices, Body: { } body }) return body;
        var why = (response.Body?["error"] as JsonObject)?["message"]?.ToString() ?? "not a response of an Iceberg REST catalog";
        throw new IOException(
            $"The catalog {options.Url} returned {(int)response.Status} for {path}: {MessageFormat.Shorten(why, MessageLengthMax)}");
    }

    private readonly record struct Response(HttpStatusCode Status, JsonObject? Body);
}
