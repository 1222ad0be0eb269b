using System.Security.Cryptography.X509Certificates;
using ActorBroker.Connect.Stores;
using MongoDB.Bson;
using MongoDB.Driver;
using MongoDB.Driver.Core.Configuration;
using MongoDB.Driver.Core.Servers;

namespace ActorBroker.Connect.MongoDb;

/// <summary>The client of the MongoDB database that a setting names. It connects on first use, and always uses the primary.</summary>
internal sealed class MongoConnection : IDisposable
{
    public const int Unauthorized = 13;

    private const string Example = "mongodb://me:{env:CONNECT_PASSWORD}@db:27017/shop?authSource=admin";
    private static readonly TimeSpan SelectionTimeout = TimeSpan.FromSeconds(10), SocketTimeout = TimeSpan.FromMinutes(10);
    private readonly ServerAddress _address;
    private readonly MongoUrl _url;
    private readonly string _connector;
    private MongoClient? _client;
    private X509Certificate2? _certificate;

    public MongoConnection(ConnectorContext context, string setting)
    {
        (_address, _connector) = (new(context.Settings, setting, Example), context.Name);
        try
        {
            _url = new(_address.Url);
            ArgumentException.ThrowIfNullOrEmpty(_url.DatabaseName);
        }
        catch (Exception cause) when (cause is MongoConfigurationException or ArgumentException or FormatException)
        {
            throw new ConnectorException($"the setting {setting} is not a MongoDB connection string with a database, like '{Example}'");
        }

        context.Settings.MarkSecret(_url.Password ?? "");

        // The other mechanisms would use the identity of the worker's machine.
        if (_url.AuthenticationMechanism is not (null or "SCRAM-SHA-1" or "SCRAM-SHA-256" or "MONGODB-X509" or "PLAIN"))
        {
            throw new ConnectorException($"the setting {setting} has an authMechanism other than SCRAM, MONGODB-X509 or PLAIN");
        }

        if (Mentions("tlsCAFile") || Mentions("tlsCertificateKeyFile"))
        {
            throw new ConnectorException($"the setting {setting} cannot name files: use the settings authorities and certificate");
        }

        if (_address.HasTlsFiles && !_url.UseTls) throw new ConnectorException($"certificates need TLS: add tls=true to {setting}");
    }

    public string DatabaseName => _url.DatabaseName;

    public MongoClient Client => _client ??= CreateClient();

    public IMongoDatabase Database => Client.GetDatabase(DatabaseName);

    private string UserDatabase =>
        _url.AuthenticationSource ?? (_url.Scheme == ConnectionStringScheme.MongoDBPlusSrv ? "admin" : DatabaseName);

    public Task<BsonDocument> RunAsync(BsonDocument command, CancellationToken ct) =>
        Database.RunCommandAsync<BsonDocument>(command, cancellationToken: ct);

    /// <summary>The server's description of itself. This first request also tells whether it is reachable.</summary>
    public async Task<BsonDocument> HelloAsync(CancellationToken ct)
    {
        try
        {
            return await RunAsync(new("hello", 1), ct);
        }
        catch (TimeoutException)
        {
            // The driver's message is a dump of its state.
            var servers = Client.Cluster.Description.Servers;
            if (servers.Any(server => server.Type == ServerType.ReplicaSetGhost))
            {
                throw new ConnectorException("MongoDB's replica set has no configuration yet: run rs.initiate()");
            }

            var states =
                servers.Select(each => $"{each.EndPoint}: {each.HeartbeatException?.GetBaseException().Message ?? $"{each.Type}"}");
            throw new ConnectorException(
                $"MongoDB has no reachable primary: {string.Join("; ", states).Replace("Unspecified/", "", StringComparison.Ordinal)}");
        }
        catch (MongoAuthenticationException refused)
        {
            throw new ConnectorException($"MongoDB refused user {_url.Username} of database {UserDatabase}: check the password, "
                + $"and name the user's database with authSource. {refused.GetBaseException().Message}");
        }
    }

    public async Task CloseCursorAsync(IClientSessionHandle session, string collection, long cursor, CancellationToken ct)
    {
        if (cursor == 0) return;
        BsonDocument command = new() { { "killCursors", collection }, { "cursors", new BsonArray { cursor } } };
        await Database.RunCommandAsync<BsonDocument>(session, command, null, ct);
    }

    /// <summary>The entries of <c>listCollections</c>.</summary>
    public async Task<List<BsonDocument>> ListAsync(string? name, CancellationToken ct)
    {
        using var cursor = await Database.ListCollectionsAsync(new() { Filter = name is null ? [] : new BsonDocument("name", name) }, ct);
        return await cursor.ToListAsync(ct);
    }

    /// <summary>The UUID in an entry of <see cref="ListAsync"/>; null for a view.</summary>
    public static string? IdOf(BsonDocument collection) =>
        (collection.GetValue("info", null) as BsonDocument)?.GetValue("uuid", null) is BsonBinaryData id
            ? Convert.ToHexStringLower(id.Bytes)
            : null;

    /// <summary>The error for a missing privilege, with the statement that grants it.</summary>
    public ConnectorException Denied(string role) => new(_url.Username is null
        ? $"MongoDB requires a user: put one with the role {role} on {DatabaseName} into the connection string"
        : $"MongoDB denies user {_url.Username} access to {DatabaseName}: run db.getSiblingDB({Quote(UserDatabase)})"
            + $".grantRolesToUser({Quote(_url.Username)}, [{{ role: \"{role}\", db: {Quote(DatabaseName)} }}])");

    /// <summary>A string literal for the MongoDB shell.</summary>
    public static string Quote(string text) => System.Text.Json.JsonSerializer.Serialize(text, JsonText.Options);

    public void Dispose()
    {
        // Clients with equal settings would share a cluster object, which outlives them. This one has its own.
        if (_client is not null) ClusterRegistry.Instance.UnregisterAndDisposeCluster(_client.Cluster);
        _client?.Dispose();
        _certificate?.Dispose();
    }

    private bool Mentions(string option) => _address.Url.Contains($"{option}=", StringComparison.OrdinalIgnoreCase);

    private MongoClient CreateClient()
    {
        var settings = MongoClientSettings.FromUrl(_url);
        settings.ApplicationName ??= $"actorbroker {_connector}"[..Math.Min(_connector.Length + 12, 128)];
        (settings.ReadPreference, settings.ReadConcern) = (ReadPreference.Primary, ReadConcern.Majority);
        settings.WriteConcern = WriteConcern.WMajority.With(journal: true);
        if (!Mentions("serverSelectionTimeoutMS")) settings.ServerSelectionTimeout = SelectionTimeout;
        if (!Mentions("socketTimeoutMS")) settings.SocketTimeout = SocketTimeout;

        // A delegate of its own keeps the driver from sharing this client's connections with another run.
        settings.ClusterConfigurator = _ => GC.KeepAlive(this);
        if (_address.HasTlsFiles)
        {
            _certificate = _address.LoadCertificate();
            settings.SslSettings = new() { ServerCertificateValidationCallback = _address.LoadValidator() };
            if (settings.SslSettings.ServerCertificateValidationCallback is not null) settings.AllowInsecureTls = false;
            if (_certificate is not null) settings.SslSettings.ClientCertificates = [_certificate];
        }

        return new(settings);
    }
}
