using System.CommandLine;
using System.Security.Cryptography;
using System.Text;
using ActorBroker.Cli.Input;
using ActorBroker.Client;
using ActorBroker.Client.Tokens;
using ActorBroker.Connect.Schemas;
using ActorBroker.Registry.Codecs;
using ActorBroker.Registry.Schemas;

namespace ActorBroker.Cli.Commands;

/// <summary>Reaches a schema registry: the one at a given URL, or else the built-in one through its topic.</summary>
internal static class RegistryAccess
{
    public const string Hint = "To use a registry over HTTP, give --schema-registry";
    private const string Inherit = "SASL_OAUTHBEARER_INHERIT";
    private const int ResponseBytesMax = 8 * ByteSizes.MiB;

    /// <summary>The query parameters that the tool uses. Their values need no escaping.</summary>
    private static readonly string[] QueryNames = ["deleted", "offset", "limit"];

    public static Option<string?> UrlOption() => OptionFactory.Text(
        "--schema-registry", "URL of the schema registry. Default: schema.registry.url of the client config, or the built-in one.", "URL");

    public static RegistryClient Open(CommandContext context, string? url) => new(SenderOf(context, url));

    /// <summary>Returns a function that sends <c>GET /schemas</c> with the given query parameters.</summary>
    public static Func<Func<string, string?>, CancellationToken, Task<(int Status, string Body)>> SchemaPages(
        CommandContext context, string? url)
    {
        var send = SenderOf(context, url);
        return async (query, ct) =>
        {
            try
            {
                var (status, body) = await send(new("GET", ["schemas"], query, default), ct);
                return status < 500 || url is not null
                    ? (status, body)
                    : throw new CliException($"the schema registry cannot be read. {Hint}");
            }
            catch (RegistryException cause)
            {
                throw new CliException($"the built-in registry is empty. {Hint}", cause);
            }
        };
    }

    private static Func<RegistryRequest, CancellationToken, Task<RegistryAnswer>> SenderOf(CommandContext context, string? url)
    {
        var settings = ClientConfigFile.Properties(context.Get(SharedOptions.ClientConfig));
        if ((url ?? settings.GetValueOrDefault("schema.registry.url")?.Split(',')[0]) is not { } text) return BuiltIn(context);
        return Uri.TryCreate($"{text.TrimEnd('/')}/", UriKind.Absolute, out var root) && root is { Scheme: "http" or "https", UserInfo: "" }
            ? (request, ct) => SendAsync(root, settings, context.Admin.Options.Security, request, ct)
            : throw new UsageException(
                "the schema registry's URL must begin with http:// or https://; " +
                "credentials go into the client config as basic.auth.user.info");
    }

    /// <summary>A client with the HTTP credentials and certificate authorities of the client config.</summary>
    public static HttpClient HttpClientOf(Dictionary<string, string> settings, ClientSecurity security)
    {
        var http = new HttpClient(new BearerHandler(
            url => Setting(ClientConfigFile.BearerSource) == Inherit ? security.Token : security.TokenFor(url),
            Handler(Setting("schema.registry.ssl.ca.location") ?? Setting("ssl.ca.location"))));
        if ((Setting("schema.registry.basic.auth.user.info") ?? Setting("basic.auth.user.info")) is { } credentials)
        {
            http.DefaultRequestHeaders.Authorization = new("Basic", Convert.ToBase64String(Encoding.UTF8.GetBytes(credentials)));
        }

        return http;

        string? Setting(string name) => settings.GetValueOrDefault(name) is [_, ..] value ? value : null;
    }

    /// <summary>The remedy for status 401.</summary>
    public static string WhyUnauthorized(HttpResponseMessage response) => response.RequestMessage?.Headers.Authorization?.Scheme switch
    {
        null => "set basic.auth.user.info=USER:PASSWORD in the client config, "
            + $"or {ClientConfigFile.BearerSource}={Inherit} to send its OAUTHBEARER token",
        BearerHandler.Scheme => "it refuses the token: see its log, or set basic.auth.user.info=USER:PASSWORD in the client config",
        _ => "wrong user or password in basic.auth.user.info of the client config",
    };

    /// <summary>Explains why a request got no response. Adds a hint about HTTPS, because a TLS port closes a plaintext connection without
    /// responding.</summary>
    public static string WhyUnreachable(Uri root, Exception cause) =>
        cause.GetBaseException().Message + (root.Scheme, (cause as HttpRequestException)?.HttpRequestError) switch
        {
            ("http", HttpRequestError.ResponseEnded) => " If the port uses TLS, begin the URL with https://",
            ("https", HttpRequestError.SecureConnectionError) =>
                ". If it has another CA than the brokers, name its file in the client config: schema.registry.ssl.ca.location=FILE",
            _ => "",
        };

    private static Func<RegistryRequest, CancellationToken, Task<RegistryAnswer>> BuiltIn(CommandContext context)
    {
        SchemaRegistry? registry = null;
        return async (request, ct) =>
        {
            // Opening the built-in registry creates its topic. A mere read must not do that, because the cluster may use an
            // external registry.
            return registry is null && !await HasTopicAsync(context, ct) && request.Method == "GET"
                ? throw new RegistryException(RegistryError.SchemaNotFound, "The built-in registry is empty.")
                : await (registry ??= new(await context.ClientAsync())).AnswerAsync(request, ct);
        };
    }

    private static async Task<bool> HasTopicAsync(CommandContext context, CancellationToken ct)
    {
        try
        {
            return await context.Admin.FindTopicAsync(SchemaRegistry.Topic, ct) is not null;
        }
        catch (BrokerException cause)
        {
            throw new CliException($"the topic {SchemaRegistry.Topic} cannot be read ({cause.Message}). {Hint}", cause);
        }
    }

    private static async Task<RegistryAnswer> SendAsync(
        Uri root, Dictionary<string, string> settings, ClientSecurity security, RegistryRequest request, CancellationToken ct)
    {
        var path = string.Join('/', request.Path.Select(Uri.EscapeDataString));
        var query = string.Join('&', from name in QueryNames where request.Query(name) is not null select $"{name}={request.Query(name)}");
        path += query.Length > 0 ? $"?{query}" : "";
        using var message = new HttpRequestMessage(new(request.Method), new Uri(root, path));
        if (!request.Body.IsEmpty)
        {
            message.Content = new ReadOnlyMemoryContent(request.Body) { Headers = { ContentType = new(RegistryAnswer.ContentType) } };
        }

        try
        {
            using var http = HttpClientOf(settings, security);
            http.MaxResponseContentBufferSize = ResponseBytesMax;
            using var response = await http.SendAsync(message, ct);
            return (int)response.StatusCode == 401
                ? throw new CliException($"the schema registry {root} responds with 401: {WhyUnauthorized(response)}")
                : new((int)response.StatusCode, Encoding.UTF8.GetString(await response.Content.ReadAsByteArrayAsync(ct)));
        }
        catch (Exception cause) when (cause is HttpRequestException or OperationCanceledException)
        {
            var why = cause is OperationCanceledException ? "no response in time" : WhyUnreachable(root, cause);
            throw new CliException($"the schema registry {root} cannot be reached: {why}", cause);
        }
    }

    private static SocketsHttpHandler Handler(string? authorities)
    {
        try
        {
            return HttpHandlers.Create(followsRedirects: false, TransportSecurity.TrustOnly(authorities), renewsConnections: false);
        }
        catch (CryptographicException cause)
        {
            throw new CliException($"the certificates in {authorities} (ssl.ca.location) cannot be read: {cause.Message}", cause);
        }
    }
}
