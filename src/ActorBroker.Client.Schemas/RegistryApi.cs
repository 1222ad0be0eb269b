using System.Globalization;
using System.Net;
using System.Net.Http.Headers;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using ActorBroker.Client.Tokens;

namespace ActorBroker.Client.Schemas;

internal sealed record SchemaReference(string Name, string Subject, int Version);

/// <summary>A schema as the registry sends and receives it.</summary>
/// <param name="SchemaType">Null for Avro.</param>
internal sealed record RegisteredSchema(
    string Schema = "", string? SchemaType = null, SchemaReference[]? References = null, int Id = 0, int Version = 0);

/// <summary>The requests of Confluent's REST API that serializers need. Thread-safe.</summary>
/// <remarks>Methods throw <see cref="BrokerException"/>, which is retriable if no registry could serve the request.</remarks>
internal sealed class RegistryApi : IDisposable
{
    private const string MediaType = "application/vnd.schemaregistry.v1+json";
    private const int SubjectNotFound = 40401;
    private const int SchemaNotFound = 40403;
    private const int ResponseBytesMax = 16 << 20;

    private static readonly TimeSpan RetryBackoff = TimeSpan.FromMilliseconds(200);
    private static readonly JsonSerializerOptions Json = new(JsonSerializerDefaults.Web)
    {
        DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingDefault,
    };

    private readonly HttpClient _http;
    private readonly Uri[] _urls;
    private readonly TimeSpan _timeout;
    private readonly bool _autoRegisters;
    private volatile int _preferred;

    public RegistryApi(SchemaRegistryOptions options, HttpMessageHandler? handler)
    {
        _urls = [.. (options.Url ?? "").Split(',', StringSplitOptions.TrimEntries).Select(ParseUrl)];
        ArgumentOutOfRangeException.ThrowIfLessThan(options.RequestTimeout, TimeSpan.FromMilliseconds(1));
        ArgumentOutOfRangeException.ThrowIfGreaterThan(options.RequestTimeout, TimeSpan.FromDays(1));
        (_timeout, _autoRegisters, Strategy) = (options.RequestTimeout, options.AutoRegister, options.SubjectNameStrategy);
        var (token, findClient) = (options.Token, options.FindClient);
        var bearer = new BearerHandler(
            url => token ?? findClient?.Invoke()?.Settings.Security.TokenFor(url),
            handler ?? HttpHandlers.Create(followsRedirects: true));
        _http = new HttpClient(bearer, disposeHandler: handler is null);

        // A registry that accepts connections and never responds must leave time for the others.
        _http.Timeout = _timeout / _urls.Length;
        _http.MaxResponseContentBufferSize = ResponseBytesMax;
        _http.DefaultRequestHeaders.Accept.ParseAdd($"{MediaType}, application/json");
        if (options.User is { Length: > 0 } user)
        {
            _http.DefaultRequestHeaders.Authorization =
                new AuthenticationHeaderValue("Basic", Convert.ToBase64String(Encoding.UTF8.GetBytes($"{user}:{options.Password}")));
        }
    }

    public SubjectNameStrategy Strategy { get; }

    /// <summary>Returns a schema's ID, and registers it first if the options allow that.</summary>
    /// <param name="needsVersion">Whether the result must also have the version, which a registration does not return.</param>
    public async Task<RegisteredSchema> ResolveAsync(string subject, RegisteredSchema schema, bool needsVersion)
    {
        var path = $"subjects/{Uri.EscapeDataString(subject)}";
        if (_autoRegisters)
        {
            var registered = await SendAsync($"{path}/versions", schema, $"register a schema for subject {subject}").ConfigureAwait(false);
            if (registered is not null && !needsVersion)
            {
                return registered;
            }
        }

        return await SendAsync(path, schema, $"look up a schema of subject {subject}").ConfigureAwait(false) ?? throw Refusal(
            $"Subject {subject} does not have the serializer's schema. Register it, or set {nameof(SchemaRegistryOptions.AutoRegister)}.");
    }

    /// <param name="isDescriptor">Asks for a Protobuf schema as its binary descriptor.</param>
    /// <exception cref="RecordFormatException">The registry has no such schema.</exception>
    public async Task<RegisteredSchema> GetAsync(int id, bool isDescriptor)
    {
        var path = string.Create(CultureInfo.InvariantCulture, $"schemas/ids/{id}{(isDescriptor ? "?format=serialized" : "")}");
        return await SendAsync(path, null, $"load schema {id}").ConfigureAwait(false)
            ?? throw new RecordFormatException($"it names schema {id}, which the registry at {_urls[_preferred]} does not have.");
    }

    /// <exception cref="RecordFormatException">The registry has no such schema.</exception>
    public async Task<int> IdOfAsync(Guid guid)
    {
        var what = $"look up schema {guid}";
        var (status, body) = await ExchangeAsync($"schemas/guids/{guid}/ids", null, what, CancellationToken.None).ConfigureAwait(false);
        return status == HttpStatusCode.OK && Parse<RegisteredSchema[]>(body) is [{ Id: > 0 } first, ..] ? first.Id
            : status == HttpStatusCode.NotFound && Parse<Failure>(body)?.Code is SchemaNotFound
            ? throw new RecordFormatException($"it names schema {guid}, which the registry at {_urls[_preferred]} does not have.")
            : throw Refusal($"The schema registry at {_urls[_preferred]} refused to {what}: {Describe(status, body)}");
    }

    public async Task<RegisteredSchema> GetAsync(SchemaReference reference)
    {
        var path = string.Create(
            CultureInfo.InvariantCulture, $"subjects/{Uri.EscapeDataString(reference.Subject)}/versions/{reference.Version}?deleted=true");
        var what = $"version {reference.Version} of subject {reference.Subject}";
        return await SendAsync(path, null, $"load {what}").ConfigureAwait(false) ?? throw Refusal($"The schema registry has no {what}.");
    }

    /// <summary>Checks that a registry responds, and accepts the credentials.</summary>
    public async Task CheckAsync(CancellationToken ct)
    {
        var (status, body) = await ExchangeAsync("subjects?limit=1", null, "list subjects", ct).ConfigureAwait(false);
        if (status != HttpStatusCode.OK)
        {
            throw Refusal($"The schema registry refused to list subjects: {Describe(status, body)}");
        }
    }

    public void Dispose() => _http.Dispose();

    private static BrokerException Refusal(string message) => new(SessionError.None, false, message);

    /// <summary>The error does not repeat a URL with a password.</summary>
    private static Uri ParseUrl(string text) =>
        text.Contains('@', StringComparison.Ordinal)
            ? throw new ArgumentException("The schema registry's URL contains credentials: set User and Password instead.")
        : Uri.TryCreate($"{text.TrimEnd('/')}/", UriKind.Absolute, out var url) && url.Scheme is "http" or "https" ? url
        : throw new ArgumentException($"\"{text}\" is not the URL of a schema registry, such as \"http://localhost:9644\".");

    private static T? Parse<T>(string body)
        where T : class
    {
        try
        {
            return JsonSerializer.Deserialize<T>(body, Json);
        }
        catch (JsonException)
        {
            return null;
        }
    }

    private static string Describe(HttpStatusCode status, string body) =>
        $"HTTP {(int)status}, {Parse<Failure>(body)?.Message ?? "which is not a schema registry's response. Check the URL and the user."}";

    /// <returns>Null if the subject or the schema does not exist.</returns>
    private async Task<RegisteredSchema?> SendAsync(string path, RegisteredSchema? schema, string what)
    {
        var (status, body) = await ExchangeAsync(path, schema, what, CancellationToken.None).ConfigureAwait(false);
        if (status == HttpStatusCode.OK && Parse<RegisteredSchema>(body) is { } found && (found.Id > 0 || found.Schema is { Length: > 0 }))
        {
            return found;
        }

        // Only the registry's own codes mean "not found". A bare 404 comes from a wrong URL, and must not turn records into dead letters.
        return status == HttpStatusCode.NotFound && Parse<Failure>(body)?.Code is SubjectNotFound or SchemaNotFound
            ? null
            : throw Refusal($"The schema registry at {_urls[_preferred]} refused to {what}: {Describe(status, body)}");
    }

    /// <summary>Tries the URLs in turn until one gives a response that a retry would not change.</summary>
    private async Task<(HttpStatusCode Status, string Body)> ExchangeAsync(
        string path, RegisteredSchema? schema, string what, CancellationToken ct)
    {
        var startedAt = TimeProvider.System.GetTimestamp();
        for (var attempt = 1; ; attempt++)
        {
            var index = _preferred;
            string problem;
            try
            {
                using var request = new HttpRequestMessage(schema is null ? HttpMethod.Get : HttpMethod.Post, new Uri(_urls[index], path));
                request.Content = schema is null
                    ? null
                    : new StringContent(JsonSerializer.Serialize(schema, Json), new MediaTypeHeaderValue(MediaType));
                using var response = await _http.SendAsync(request, ct).ConfigureAwait(false);
                var (status, body) = (response.StatusCode, await response.Content.ReadAsStringAsync(ct).ConfigureAwait(false));
                if (status is < HttpStatusCode.InternalServerError
                    and not (HttpStatusCode.RequestTimeout or HttpStatusCode.TooManyRequests))
                {
                    return (status, body);
                }

                problem = Describe(status, body);
            }
            catch (TokenException refused) when (refused.IsPermanent)
            {
                throw Refusal($"Cannot {what}: {refused.Message}.");
            }
            catch (Exception error) when (error is HttpRequestException or OperationCanceledException && !ct.IsCancellationRequested)
            {
                problem = error.Message;
            }

            _preferred = (index + 1) % _urls.Length;
            if (attempt % _urls.Length != 0)
            {
                continue;
            }

            if (TimeProvider.System.GetElapsedTime(startedAt) + RetryBackoff >= _timeout)
            {
                throw new BrokerTimeoutException($"The schema registry at {_urls[index]} did not {what} within {_timeout}: {problem}");
            }

            await Task.Delay(RetryBackoff, TimeProvider.System, ct).ConfigureAwait(false);
        }
    }

    private sealed record Failure([property: JsonPropertyName("error_code")] int Code, string? Message);
}
