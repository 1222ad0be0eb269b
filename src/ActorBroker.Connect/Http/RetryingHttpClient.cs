using System.Net;
using System.Text;

namespace ActorBroker.Connect.Http;

/// <summary>An HTTP client for the configured server, with its credentials, timeout and retries. Error messages name only the host, because
/// paths and queries may contain tokens.</summary>
internal sealed class RetryingHttpClient : IDisposable
{
    private const int ExcerptLength = 500;

    /// <summary>Header values shorter than this are not redacted, because they would also match ordinary text in error messages.</summary>
    private const int SecretLengthMin = 8;
    private static readonly TimeSpan PauseMax = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan RetryAfterMax = TimeSpan.FromHours(1);
    private readonly ConnectorSettings _settings;
    private readonly TimeProvider _clock;
    private readonly string _setting;
    private readonly Dictionary<string, string> _headers;
    private readonly string? _authorities;
    private readonly TimeSpan _timeout;
    private readonly ExponentialBackoff _pauses;
    private HttpClient? _client;

    /// <param name="setting">The name of the setting that holds the URL.</param>
    public RetryingHttpClient(ConnectorContext context, string setting)
    {
        (_settings, _clock, _setting) = (context.Settings, context.Clock, setting);
        Address = Uri.TryCreate(_settings.Text(setting, "an address, like https://example.org/orders"), UriKind.Absolute, out var address)
            && address is { Scheme: "http" or "https", UserInfo: "" }
            ? address
            : throw new ConnectorException(
                $"the setting {setting} must begin with http:// or https://, and have no credentials in it: use the settings user and "
                    + "password");
        _headers = new(_settings.Section("headers"), StringComparer.OrdinalIgnoreCase);

        var password = _settings.MarkSecret(_settings.OptionalText("password") ?? "");
        if (_settings.OptionalText("user") is { } user)
        {
            _headers["Authorization"] = $"Basic {Convert.ToBase64String(Encoding.UTF8.GetBytes($"{user}:{password}"))}";
        }

        foreach (var secret in _headers.Values.SelectMany(value => value.Split(' ')).Append(Address.Query)
            .Where(word => word.Length >= SecretLengthMin))
        {
            _settings.MarkSecret(secret);
        }

        _headers.TryAdd("User-Agent", "ActorBroker");
        _authorities = _settings.OptionalSecretPath("authorities");
        if (_authorities is not null && Address.Scheme != "https")
        {
            throw new ConnectorException($"the setting authorities needs TLS: begin the setting {setting} with https://");
        }

        _timeout = _settings.Duration("timeout", TimeSpan.FromSeconds(30), TimeSpan.FromMilliseconds(10), TimeSpan.FromHours(1));
        _pauses = new(_settings.Duration("retry-pause", TimeSpan.FromMilliseconds(250), TimeSpan.FromMilliseconds(1), PauseMax), PauseMax);
        Retries = _settings.Count("retries", 5, 0, 1000);
    }

    public Uri Address { get; }

    public int Retries { get; }

    public override string ToString() => Address.GetLeftPart(UriPartial.Authority);

    /// <summary>Sends a request, and retries it until the response is not retriable.</summary>
    /// <param name="request">Called for each attempt.</param>
    /// <exception cref="ConnectorException">The retries are used up.</exception>
    public async Task<HttpResponse> SendAsync(Func<HttpRequestMessage> request, int bytesMax, CancellationToken ct)
    {
        for (var attempt = 0; ; attempt++)
        {
            string failure;
            try
            {
                var response = await AttemptAsync(request, bytesMax, ct);
                if (!HttpResponse.IsRetriable(response.Status)) return response;
                failure = Describe(response);

                // Honor Retry-After on the last attempt too, because the restarted connector would not know of it.
                var retryAfter = response.Headers.RetryAfter?.Delta
                    ?? (response.Headers.RetryAfter?.Date - (response.Headers.Date ?? _clock.GetUtcNow()));
                if (retryAfter > TimeSpan.Zero) await Task.Delay(retryAfter < RetryAfterMax ? retryAfter.Value : RetryAfterMax, _clock, ct);
            }
            catch (Exception cause)
                when (cause is HttpRequestException or IOException or OperationCanceledException && !ct.IsCancellationRequested)
            {
                failure = cause is OperationCanceledException
                    ? $"{this} did not respond within {_timeout} (timeout)"
                    : $"{this} is unreachable: {cause.GetBaseException().Message}";
            }

            if (attempt == Retries) throw new ConnectorException($"{failure}; tried {attempt + 1} times (retries)");
            await PauseAsync(attempt, ct);
        }
    }

    public Task PauseAsync(int attempt, CancellationToken ct) => Task.Delay(_pauses.Doubled(attempt), _clock, ct);

    public string Describe(HttpResponse response)
    {
        // Redact before truncating: a partial secret would not be matched.
        var bodyText = _settings.WithoutSecrets(Encoding.UTF8.GetString(response.Body));
        var remedy = response.Status switch
        {
            401 or 403 => " (see the settings user, password and headers.NAME)",
            >= 300 and < 400 => $" (redirections are not followed: give the last address as the setting {_setting})",
            404 or 405 or 410 => $" (see the setting {_setting})",
            _ => "",
        };
        var excerpt = string.Concat(bodyText.Take(ExcerptLength).Select(character => char.IsControl(character) ? ' ' : character));
        return $"{this} answers {response.Status}{remedy} {excerpt}".TrimEnd();
    }

    public void Dispose() => _client?.Dispose();

    private async Task<HttpResponse> AttemptAsync(Func<HttpRequestMessage> create, int bytesMax, CancellationToken ct)
    {
        using var timeout = new CancellationTokenSource(_timeout, _clock);
        using var end = CancellationTokenSource.CreateLinkedTokenSource(ct, timeout.Token);
        using var request = create();
        foreach (var (name, value) in _headers)
        {
            if (value.Any(character => character is < ' ' or > '~') || !request.Headers.TryAddWithoutValidation(name, value))
            {
                throw new ConnectorException(
                    $"the setting headers.{name} cannot be sent: it must be one line of ASCII, and not a content header");
            }
        }

        using var response = await (_client ??= Connect()).SendAsync(request, HttpCompletionOption.ResponseHeadersRead, end.Token);
        await using var stream = await response.Content.ReadAsStreamAsync(end.Token);
        using var body = new MemoryStream();
        var piece = new byte[8192];
        while (body.Length <= bytesMax && await stream.ReadAsync(piece, end.Token) is > 0 and var read) body.Write(piece, 0, read);
        return new((int)response.StatusCode, response.Headers, body.ToArray(), body.Length > bytesMax);
    }

    private HttpClient Connect()
    {
        var handler = HttpHandlers.Create(followsRedirects: false, TransportSecurity.TrustOnly(_authorities));
        (handler.UseCookies, handler.AutomaticDecompression) = (false, DecompressionMethods.All);
        return new HttpClient(handler) { Timeout = Timeout.InfiniteTimeSpan };
    }
}
