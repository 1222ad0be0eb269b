using System.Security.Cryptography;
using System.Text.Json;
using ActorBroker.MultiNode.Support;

namespace ActorBroker.Clients.Acceptance.Programs;

/// <summary>A real OpenID Connect provider on loopback: npm's <c>oidc-provider</c>, run by <c>scripts/oidc.mjs</c>.</summary>
/// <remarks>Its login form has the field "Account" and the button "Continue". An unknown account gets <c>access_denied</c>.</remarks>
internal sealed class OidcProvider : IAsyncDisposable
{
    /// <summary>The secret of every client.</summary>
    public const string Secret = "provider-secret-7f3a";

    /// <summary>The confidential client of the authorization code flow, which requires PKCE.</summary>
    public const string ConsoleClient = "console";

    private static readonly TimeSpan TimeLimit = TimeSpan.FromSeconds(60);
    private static readonly string Module = Path.Combine(ClientPrograms.Folder, "oidc/node_modules/oidc-provider/lib/index.js");
    private static readonly ClientProgram Package = new("oidc-provider",
        "npm install --prefix artifacts/clients/oidc --no-save --no-package-lock oidc-provider@9",
        () => Task.FromResult(File.Exists(Module)));

    private readonly Options _options;
    private string _key = NewKey();
    private ChildProcess? _process;
    private int _tokensIssued;

    private OidcProvider(Options options) =>
        (_options, Issuer) = (options, $"{(options.Certificate is null ? "http" : "https")}://{options.Host}:{FreePorts.Take()}");

    public string Issuer { get; }

    public string Audience => _options.Audience;

    public string KeysUrl => $"{Issuer}/jwks";

    public string TokenUrl => $"{Issuer}/token";

    /// <summary>The number of client credentials grants, over all restarts.</summary>
    public int TokensIssued => Volatile.Read(ref _tokensIssued);

    /// <summary>The provider's log, with the reason for each refusal.</summary>
    public string Output => _process?.Output ?? "";

    /// <summary>Skips the calling test if the package is not installed.</summary>
    public static async Task<OidcProvider> StartAsync(Options options)
    {
        await Package.RequireAsync();
        var provider = new OidcProvider(options);
        await provider.RestartAsync();
        return provider;
    }

    /// <summary>Starts the provider again on the same port. Its login sessions are lost.</summary>
    /// <param name="rotateKey">Replaces the signing key; the previous one is no longer published.</param>
    public async Task RestartAsync(bool rotateKey = false)
    {
        await StopAsync();
        if (rotateKey) _key = NewKey();
        var ready = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var options = JsonSerializer.Serialize(
            new { Module, Issuer, Key = _key, Secret, ConsoleClient, Options = _options }, JsonSerializerOptions.Web);
        _process = ChildProcess.Start("node", [ClientPrograms.Script("oidc.mjs")], OnLine,
            environment: new Dictionary<string, string> { ["OIDC_OPTIONS"] = options });
        if (await Task.WhenAny(ready.Task, _process.ExitAsync(TimeLimit)) != ready.Task)
        {
            var output = Output;
            await StopAsync();
            throw new InvalidOperationException($"oidc-provider did not start:\n{output}");
        }

        void OnLine(string line)
        {
            if (line == "ready") ready.SetResult();
            if (line.StartsWith("token ", StringComparison.Ordinal)) Interlocked.Increment(ref _tokensIssued);
        }
    }

    public async Task StopAsync()
    {
        if (_process is not null) await _process.DisposeAsync();
        _process = null;
    }

    /// <summary>Gets an access token, a JWT whose <c>sub</c> is the client, from a provider without TLS.</summary>
    public async Task<string> TokenAsync(string client)
    {
        using var http = new HttpClient { Timeout = TimeLimit };
        using var form = new FormUrlEncodedContent(
            [new("grant_type", "client_credentials"), new("client_id", client), new("client_secret", Secret)]);
        using var response = await http.PostAsync(TokenUrl, form);
        var body = await response.Content.ReadFromJsonAsync<JsonElement>();
        Assert.True(response.IsSuccessStatusCode, body.ToString());
        return body.GetProperty("access_token").GetString()!;
    }

    public ValueTask DisposeAsync() => new(StopAsync());

    private static string NewKey()
    {
        using var key = RSA.Create(2048);
        return key.ExportPkcs8PrivateKeyPem();
    }

    internal sealed record Options
    {
        /// <summary>The clients of the client credentials flow, each with the <c>groups</c> of its access tokens.</summary>
        public Dictionary<string, string[]> Clients { get; } = [];

        /// <summary>The accounts of the login form, each with the <c>groups</c> of its ID tokens.</summary>
        public Dictionary<string, string[]> Users { get; } = [];

        /// <summary>The callbacks of <see cref="ConsoleClient"/>.</summary>
        public string[] RedirectUris { get; init; } = [];

        /// <summary>The audience of access tokens.</summary>
        public string Audience { get; init; } = "broker";

        /// <summary>The lifetime of access tokens and ID tokens.</summary>
        public int LifetimeSeconds { get; init; } = 600;

        /// <summary>The issuer's host. To a browser, <c>localhost</c> and <c>127.0.0.1</c> are different sites.</summary>
        public string Host { get; init; } = "127.0.0.1";

        /// <summary>A PEM certificate, with which the provider serves HTTPS.</summary>
        public string? Certificate { get; init; }

        public string? CertificateKey { get; init; }
    }
}
