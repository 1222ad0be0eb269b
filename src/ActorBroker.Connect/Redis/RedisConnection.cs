using System.Globalization;
using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using ActorBroker.Connect.Running;
using ActorBroker.Connect.Stores;
using StackExchange.Redis;

namespace ActorBroker.Connect.Redis;

/// <summary>One connection to the Redis server that the setting <c>to</c> names.</summary>
internal sealed class RedisConnection : IAsyncDisposable
{
    private const string Example = "redis://USER:{env:CONNECT_PASSWORD}@cache:6379/0";
    private const int DefaultPort = 6379, TimeoutMs = 30_000;
    private static readonly Version VersionMin = new(6, 2), ExpiryTimeVersionMin = new(7, 0);
    private readonly ServerAddress _address;
    private readonly ConfigurationOptions _options;
    private readonly string _server;
    private ConnectionMultiplexer? _connection;
    private X509Certificate2? _certificate;

    public RedisConnection(ConnectorContext context)
    {
        _address = new(context.Settings, "to", Example);
        var database = 0;
        if (!Uri.TryCreate(_address.Url, UriKind.Absolute, out var url)
            || url is not { Scheme: "redis" or "rediss", Query: "", Host: not "" }
            || (url.AbsolutePath is ['/', _, ..] path
            && !int.TryParse(path[1..], NumberStyles.None, CultureInfo.InvariantCulture, out database)))
        {
            throw new ConnectorException($"the setting to is not a Redis URL, like '{Example}'; with TLS it begins with rediss://");
        }

        if (_address.HasTlsFiles && url.Scheme != "rediss") throw new ConnectorException("certificates need TLS: begin to with rediss://");
        var (credentials, port) =
            (url.UserInfo.Split(':', 2).Select(Uri.UnescapeDataString).ToArray(), url.Port < 0 ? DefaultPort : url.Port);
        _server = $"{url.Host}:{port}";
        _options = new()
        {
            EndPoints = { { url.IdnHost, port } },
            User = credentials is [{ Length: > 0 } user, _] ? user : null,
            Password = context.Settings.MarkSecret(credentials[^1]),
            DefaultDatabase = database,
            Ssl = url.Scheme == "rediss",
            ClientName = $"actorbroker-{context.Name}",
            ConnectRetry = 1,
            AsyncTimeout = TimeoutMs,
            BacklogPolicy = BacklogPolicy.FailFast,
            AllowAdmin = true,
            IncludeDetailInExceptions = false,

            // The sink needs no subscription, tie-breaker key or CONFIG, which a restricted user would be denied.
            TieBreaker = "",
            ConfigurationChannel = "",
            CommandMap = CommandMap.Create(["SUBSCRIBE", "CONFIG", "CLUSTER", "SENTINEL"], available: false),
        };
    }

    public IDatabase Database => _connection!.GetDatabase();

    /// <summary>Whether the server has PEXPIRETIME.</summary>
    public bool ReportsExpiryTimes { get; private set; }

    private string AclAdvice => "To allow what the sink needs, run "
        + $"ACL SETUSER {_options.User ?? "default"} ~* +@read +@write +@scripting +@connection +info";

    /// <summary>Connects unless it is connected, and refuses a server that could lose keys unnoticed.</summary>
    public async Task OpenAsync(CancellationToken ct)
    {
        if (_options.Ssl && _connection is null) UseTls();
        _connection ??= await RunAsync(ConnectAsync, CancellationToken.None);

        // The driver goes on as the default user if the password is refused and that user needs none.
        object[] credentials = _options.User is { } user ? [user, _options.Password!] : [_options.Password!];
        if (_options.Password is not "") await RunAsync(() => Database.ExecuteAsync("AUTH", credentials), ct);
        var info = await InfoAsync(ct);
        var evictsAnyKey = Info("maxmemory") != "0" && Info("maxmemory_policy").StartsWith("allkeys", StringComparison.Ordinal);
        var problem = Version.TryParse(Info("redis_version"), out var version) && version < VersionMin
            ? $"has version {version}, and the sink needs {VersionMin} or later"
            : Info("cluster_enabled") == "1" ? "is in cluster mode, where a batch cannot be written atomically: use a server without it"
            : Info("role") == "slave" ? "is a replica: name its primary"
            : evictsAnyKey
                ? $"may evict the sink's positions ({Info("maxmemory_policy")}): run CONFIG SET maxmemory-policy volatile-lru, "
                    + "which evicts only keys that expire"
            : null;
        if (evictsAnyKey && Info("evicted_keys") is not ("0" or ""))
        {
            throw new ConnectorException($"Redis at {_server} has evicted keys, and {problem}", new SinkLossException(SinkLoss.Damaged));
        }

        if (problem is not null) throw new ConnectorException($"Redis at {_server} {problem}");
        ReportsExpiryTimes = version >= ExpiryTimeVersionMin;

        string Info(string name) => info[name].FirstOrDefault("");
    }

    /// <summary>Whether the server cannot have deleted a key with this expiry yet, by its own clock, nor have evicted it.</summary>
    public async Task<bool> KeepsAsync(long expiresMs, CancellationToken ct) =>
        await InfoAsync(ct) is var info && info["evicted_keys"].Contains("0")
        && (info["maxmemory"].Contains("0") || info["maxmemory_policy"].Contains("noeviction"))
        && TimeMsIn(info) < expiresMs;

    /// <returns>Null if the server does not tell its time.</returns>
    public async Task<long?> TimeMsAsync(CancellationToken ct) => TimeMsIn(await InfoAsync(ct));

    /// <summary>Runs a command, and explains its failure.</summary>
    public async Task<T> RunAsync<T>(Func<Task<T>> command, CancellationToken ct)
    {
        try
        {
            return await command().WaitAsync(ct);
        }
        catch (Exception failure) when (failure is RedisException or RedisTimeoutException)
        {
            throw new ConnectorException($"Redis at {_server}: {Explain(failure)}", failure);
        }
    }

    public async ValueTask DisposeAsync()
    {
        if (_connection is not null)
        {
            await _connection.CloseAsync(allowCommandsToComplete: false);
            await _connection.DisposeAsync();
        }

        _certificate?.Dispose();
    }

    /// <summary>The command TIME would need another permission.</summary>
    private static long? TimeMsIn(ILookup<string, string> info) =>
        long.TryParse(info["server_time_usec"].FirstOrDefault(), CultureInfo.InvariantCulture, out var now) ? now / 1000 : null;

    private async Task<ILookup<string, string>> InfoAsync(CancellationToken ct) =>
        $"{await RunAsync(() => Database.ExecuteAsync("INFO"), ct)}".Split("\r\n").Select(line => line.Split(':', 2))
        .Where(pair => pair.Length == 2).ToLookup(pair => pair[0], pair => pair[1]);

    private async Task<ConnectionMultiplexer> ConnectAsync()
    {
        // The driver reports a denied handshake as a failure to connect. Only its log has the server's replies.
        await using var log = new StringWriter(CultureInfo.InvariantCulture);
        try
        {
            return await ConnectionMultiplexer.ConnectAsync(_options, log);
        }
        catch (RedisConnectionException failure) when (failure.FailureType != ConnectionFailureType.AuthenticationFailure
            && log.ToString().Contains("NOPERM", StringComparison.Ordinal))
        {
            throw new ConnectorException($"Redis at {_server}: the user may not run the commands that open a connection. {AclAdvice}");
        }
    }

    private string Explain(Exception failure)
    {
        var message = failure.GetBaseException().Message;
        return failure switch
        {
            _ when Mentions("NOPERM") || Mentions("ACL failure") || Mentions("executing the script can't") =>
                $"{message}. {AclAdvice}",
            _ when Mentions("OOM ") => $"{message}. Raise maxmemory, or give the keys an expiry with the setting expire",
            RedisConnectionException { FailureType: ConnectionFailureType.AuthenticationFailure } =>
                $"the user, the password or a certificate was refused: {message}",

            // The driver's own text recommends options of its configuration string.
            RedisConnectionException => "there is no connection: check the address, the password, and whether the server expects TLS",
            _ => message,
        };

        bool Mentions(string text) => message.Contains(text, StringComparison.Ordinal);
    }

    private void UseTls()
    {
        var validator = _address.LoadValidator();
        _certificate = _address.LoadCertificate();
        _options.SslClientAuthenticationOptions = host => new SslClientAuthenticationOptions
        {
            TargetHost = host,
            RemoteCertificateValidationCallback = validator,
            ClientCertificates = _certificate is null ? null : [_certificate],
        };
    }
}
