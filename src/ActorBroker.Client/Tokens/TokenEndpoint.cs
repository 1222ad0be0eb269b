using System.Net;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json;
using Duende.IdentityModel.Client;

namespace ActorBroker.Client.Tokens;

/// <summary>An identity provider's token endpoint, and the client credentials for it (RFC 6749, section 4.4).</summary>
/// <param name="Authorities">PEM file with the CAs trusted for the URL; null for the system's.</param>
internal sealed record TokenEndpoint(Uri Url, string ClientId, string Secret, string? Scope, string? Authorities)
{
    public const string UrlName = "sasl.oauthbearer.token.endpoint.url";
    public const string ClientIdName = "sasl.oauthbearer.client.id";
    public const string SecretName = "sasl.oauthbearer.client.secret";
    public const string ScopeName = "sasl.oauthbearer.scope";
    public const string AuthoritiesName = "https.ca.location";

    /// <summary>Not one of librdkafka's names: it has no such setting.</summary>
    public const string ParametersName = "sasl.oauthbearer.token.parameters";

    public static readonly string[] Names = [UrlName, ClientIdName, SecretName, ScopeName, ParametersName, AuthoritiesName];

    private const int ReasonLengthMax = 300;
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);

    /// <summary>For a response without <c>expires_in</c>, which is optional.</summary>
    private static readonly TimeSpan AssumedLifetime = TimeSpan.FromMinutes(1);

    /// <summary>Further parameters of the request, as <c>name=value,name=value</c>. Text, so that equal endpoints share tokens.</summary>
    public string? Parameters { get; init; }

    /// <param name="find">Returns a setting by its librdkafka name, or null.</param>
    /// <returns>Null if no endpoint is set.</returns>
    /// <exception cref="ArgumentException">A setting is missing or invalid.</exception>
    public static TokenEndpoint? Of(Func<string, string?> find)
    {
        if (find(UrlName) is not { } text)
        {
            return null;
        }

        if (!Uri.TryCreate(text, UriKind.Absolute, out var url) || !TransportSecurity.IsConfidential(url) || url.UserInfo.Length > 0)
        {
            throw new ArgumentException(
                $"{UrlName} must be an https URL without credentials. Only a loopback address may use http{QuoteAdvice(text)}");
        }

        // librdkafka's "probe" stands for the system's CAs.
        var authorities = find(AuthoritiesName) is { } file and not "probe" ? file : null;
        var parameters = find(ParametersName);
        _ = ParseParameters(parameters);    // a mistake fails now, and not with the first request
        return new(url, Required(ClientIdName), Required(SecretName), find(ScopeName), authorities) { Parameters = parameters };

        string Required(string name) => find(name) ?? throw new ArgumentException($"{name} is missing: {UrlName} needs it");
    }

    /// <exception cref="TokenException">The provider is unreachable, or has refused.</exception>
    public async Task<(string Token, TimeSpan Lifetime)> RequestAsync()
    {
        using var handler = HttpHandlers.Create(followsRedirects: false, ReadPolicy());
        using var http = new HttpClient(handler) { Timeout = Timeout, MaxResponseContentBufferSize = ByteSizes.MiB };
        var response = await SendAsync(http).ConfigureAwait(false);
        using var message = response.HttpResponse;
        if (message is null)
        {
            throw response.Exception switch
            {
                { InnerException: AuthenticationException tls } =>
                    Failure($"{tls.GetBaseException().Message.TrimEnd('.')}; a private CA belongs in {AuthoritiesName}", isPermanent: true),
                var cause => Failure($"{cause?.GetBaseException().Message}", isPermanent: false),
            };
        }

        var isJson = response.Json?.ValueKind == JsonValueKind.Object;
        if (message.IsSuccessStatusCode && isJson && response.AccessToken is [_, ..] token
            && !token.AsSpan().ContainsAnyExceptInRange('!', '~'))
        {
            return (token, response.ExpiresIn > 0 ? TimeSpan.FromSeconds(response.ExpiresIn) : AssumedLifetime);
        }

        // Only OAuth's error fields are shown: the rest of a body may hold a token.
        var error = isJson && response.TryGet("error") is { } code ? Excerpt($"{code}: {response.ErrorDescription}") : null;
        var isTransient = message.StatusCode
            is >= HttpStatusCode.InternalServerError or HttpStatusCode.RequestTimeout or HttpStatusCode.TooManyRequests;
        var remedy = isTransient ? ""
            : error is null || message.StatusCode is HttpStatusCode.NotFound or HttpStatusCode.MethodNotAllowed ? $"; check {UrlName}"
            : $"; check {ClientIdName}, .client.secret, .scope and .token.parameters{QuoteAdvice(ClientId, Secret, Scope)}";
        throw Failure($"HTTP {(int)message.StatusCode}, {error ?? "not an OAuth response"}{remedy}", !isTransient);
    }

    /// <summary>Omits the secret, and the URL's query.</summary>
    public override string ToString() => $"client {ClientId} at {Url.GetLeftPart(UriPartial.Path)}";

    private async Task<TokenResponse> SendAsync(HttpClient http)
    {
        using var request =
            new ClientCredentialsTokenRequest { RequestUri = Url, ClientId = ClientId, ClientSecret = Secret, Scope = Scope };
        request.Parameters.AddRange(ParseParameters(Parameters));
        try
        {
            return await http.RequestClientCredentialsTokenAsync(request).ConfigureAwait(false);
        }
        catch (OperationCanceledException)    // the library returns all other failures
        {
            throw Failure($"no response within {Timeout.TotalSeconds} s", isPermanent: false);
        }
    }

    /// <summary>An error never shows a value, which may be secret.</summary>
    private static KeyValuePair<string, string>[] ParseParameters(string? text) =>
    [
        .. (text ?? "").Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries)
            .Select(pair => pair.Split('=', 2, StringSplitOptions.TrimEntries) switch
            {
                [("grant_type" or "client_id" or "client_secret" or "scope") and var name, _] =>
                    throw new ArgumentException($"{ParametersName} must not have {name}, which the client sends itself. Remove it"),
                [[_, ..] name, [_, ..] value] => KeyValuePair.Create(name, value),
                _ => throw new ArgumentException($"{ParametersName} must be name=value,name=value, such as audience=https://example.com"),
            }),
    ];

    /// <summary>A properties file has no quoting, but people quote values as in a shell.</summary>
    private static string QuoteAdvice(params string?[] values) =>
        Array.Exists(values, value => value is ['"', .., '"'] or ['\'', .., '\'']) ? ". Quotes are part of a value: remove them" : "";

    /// <summary>Reads the file for each request, so that a renewed CA needs no restart.</summary>
    private X509ChainPolicy? ReadPolicy()
    {
        try
        {
            return TransportSecurity.TrustOnly(Authorities);
        }
        catch (Exception cause) when (cause is IOException or UnauthorizedAccessException or CryptographicException)
        {
            throw Failure($"{AuthoritiesName} = {Authorities} is not a readable PEM file: {cause.Message}", isPermanent: true);
        }
    }

    /// <summary>A provider may quote the request in its error.</summary>
    private string Excerpt(string text) => string.Concat(text
        .Replace(Secret, "***", StringComparison.Ordinal).Replace(Uri.EscapeDataString(Secret), "***", StringComparison.Ordinal)
        .Take(ReasonLengthMax).Select(letter => char.IsControl(letter) ? ' ' : letter)).TrimEnd(' ', ':', '.');

    private TokenException Failure(string why, bool isPermanent) => new($"no token for {this}: {why.TrimEnd('.')}", isPermanent);
}
