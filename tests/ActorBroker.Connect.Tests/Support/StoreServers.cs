using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using ActorBroker.Clients.Acceptance.Programs;
using ActorBroker.MultiNode.Support;
using MongoDB.Bson;
using MongoDB.Driver;

namespace ActorBroker.Connect.Tests.Support;

/// <summary>One Redis and one MongoDB server for the test classes of this collection, which run one at a time.</summary>
[CollectionDefinition(nameof(StoreServers))]
public sealed class StoreServers : IAsyncLifetime, ICollectionFixture<StoreServers>
{
    internal RedisServer Redis { get; } = new();

    internal MongoServer Mongo { get; } = new();

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        await Redis.DisposeAsync();
        await Mongo.DisposeAsync();
    }

    /// <summary>Writes a self-signed certificate for 127.0.0.1, and a file that also has its key.</summary>
    internal static void WriteCertificate(string folder)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var (request, names) = (new CertificateRequest("CN=127.0.0.1", key, HashAlgorithmName.SHA256), new SubjectAlternativeNameBuilder());
        names.AddIpAddress(IPAddress.Loopback);
        request.CertificateExtensions.Add(names.Build());
        var now = TimeProvider.System.GetUtcNow();
        using var certificate = request.CreateSelfSigned(now.AddDays(-1), now.AddDays(1));
        File.WriteAllText($"{folder}/certificate.pem", certificate.ExportCertificatePem());
        File.WriteAllText($"{folder}/both.pem", $"{certificate.ExportCertificatePem()}\n{key.ExportPkcs8PrivateKeyPem()}\n");
    }
}

/// <summary>Redis on loopback, started on first use. It saves only when it is told to, and requires a client certificate with
/// TLS.</summary>
internal sealed class RedisServer(params string[] options) : IAsyncDisposable
{
    private static readonly ClientProgram Program = new(
        "Redis", "apt-get install -y redis-server", () => Task.FromResult(File.Exists("/usr/bin/redis-server")));
    private readonly TemporaryFolder _folder = new();
    private ChildProcess? _process;

    public int Port { get; } = FreePorts.Take();

    public int TlsPort { get; } = FreePorts.Take();

    public string Folder => _folder.Path;

    public string Url => $"redis://127.0.0.1:{Port}";

    public async Task StartAsync()
    {
        await Program.RequireAsync();
        if (_process is not null) return;
        StoreServers.WriteCertificate(Folder);
        _process = ChildProcess.Start("redis-server",
        [
            "--bind", "127.0.0.1", "--port", $"{Port}", "--dir", Folder, "--save", "", "--tls-port", $"{TlsPort}",
            "--tls-cert-file", $"{Folder}/both.pem", "--tls-key-file", $"{Folder}/both.pem", "--tls-ca-cert-file", $"{Folder}/both.pem",
            .. options,
        ]);
        await AwaitAsync("PONG", "PING");
    }

    /// <summary>Runs a command, and returns the lines of its reply joined by bars.</summary>
    public async Task<string> RunAsync(params string[] command) =>
        (await ChildProcess.RunAsync("redis-cli", ["-h", "127.0.0.1", "-p", $"{Port}", "--raw", .. command], ConnectHarness.TimeLimit))
            .Output.Trim().Replace('\n', '|');

    public Task AwaitAsync(string expected, params string[] command) =>
        Eventually.GetAsync(
            () => RunAsync(command), found => found == expected, ConnectHarness.TimeLimit, string.Join(' ', command), expected);

    /// <summary>Ends the server with SIGKILL.</summary>
    public async Task KillAsync()
    {
        if (_process is not null) await _process.DisposeAsync();
        _process = null;
    }

    public async ValueTask DisposeAsync()
    {
        await KillAsync();
        _folder.Dispose();
    }
}

/// <summary>MongoDB on loopback, started on first use, and by default a replica set of one.</summary>
internal sealed class MongoServer(params string[] options) : IDatabaseServer, IAsyncDisposable
{
    private static readonly string Path = $"{ClientPrograms.Folder}/mongodb/bin/mongod";
    private static readonly ClientProgram Program = new(
        "MongoDB", "micromamba create -y -p artifacts/clients/mongodb -c conda-forge mongodb=8", () => Task.FromResult(File.Exists(Path)));
    private readonly TemporaryFolder _folder = new();
    private ChildProcess? _process;
    private MongoClient? _client;
    private int _databases;

    public int Port { get; } = FreePorts.Take();

    public string Folder => _folder.Path;

    public string DataFolder => $"{Folder}/data";

    public bool IsReplicaSet { get; init; } = true;

    public MongoClient Client => _client ??= new($"mongodb://127.0.0.1:{Port}/?directConnection=true&heartbeatFrequencyMS=500");

    public string UrlOf(string database) => $"mongodb://127.0.0.1:{Port}/{database}";

    public async Task<IMongoDatabase> CreateAsync()
    {
        await StartAsync();
        return Client.GetDatabase($"db{++_databases}");
    }

    public Task<BsonDocument> AdminAsync(string command) => Client.GetDatabase("admin").RunAsync(command);

    public async Task StartAsync()
    {
        if (_process is not null) return;
        var isNew = !Directory.Exists(DataFolder);
        await LaunchAsync();
        if (isNew && IsReplicaSet)
        {
            await AdminAsync($$"""{ replSetInitiate: { _id: "test", members: [{ _id: 0, host: "127.0.0.1:{{Port}}" }] } }""");
        }

        await Eventually.TrueAsync(IsPrimaryAsync, ConnectHarness.TimeLimit);
    }

    /// <summary>Starts the process, and leaves the configuration of the replica set to the caller.</summary>
    public async Task LaunchAsync(params string[] extraOptions)
    {
        await Program.RequireAsync();
        _process = ChildProcess.Start(Path,
        [
            "--bind_ip=127.0.0.1", $"--port={Port}", "--nounixsocket", $"--dbpath={Directory.CreateDirectory(DataFolder)}",
            $"--logpath={Folder}/log", "--logappend", "--wiredTigerCacheSizeGB=0.5", "--setParameter=diagnosticDataCollectionEnabled=false",
            .. IsReplicaSet ? ["--replSet=test"] : (string[])[], .. options, .. extraOptions,
        ]);
    }

    public async Task ShutDownAsync()
    {
        await AdminAsync("{ setParameter: 1, shutdownTimeoutMillisForSignaledShutdown: 0 }");
        await _process!.TerminateAsync();
        await _process.ExitAsync(ConnectHarness.TimeLimit);
        await KillAsync();
    }

    /// <summary>Ends the server with SIGKILL.</summary>
    public async Task KillAsync()
    {
        if (_process is not null) await _process.DisposeAsync();
        _process = null;
    }

    public async ValueTask DisposeAsync()
    {
        _client?.Dispose();
        await KillAsync();
        _folder.Dispose();
    }

    public async Task<bool> IsPrimaryAsync()
    {
        try
        {
            return (await AdminAsync("{ hello: 1 }"))["isWritablePrimary"].AsBoolean;
        }
        catch (MongoException)
        {
            return false;
        }
    }
}

/// <summary>Commands and documents in the syntax of the MongoDB shell.</summary>
internal static class MongoCommands
{
    public static async Task<BsonDocument> RunAsync(this IMongoDatabase database, string command)
    {
        var reply = await database.RunCommandAsync<BsonDocument>(BsonDocument.Parse(command));
        Assert.False(reply.Contains("writeErrors"), $"{reply}");
        return reply;
    }

    public static IMongoCollection<BsonDocument> Of(this IMongoDatabase database, string collection) =>
        database.GetCollection<BsonDocument>(collection);

    public static Task InsertAsync(this IMongoDatabase database, string collection, params string[] documents) =>
        database.Of(collection).InsertManyAsync(documents.Select(BsonDocument.Parse));

    /// <summary>The documents in the order of their keys, without the sink's own field.</summary>
    public static Task<List<BsonDocument>> AllAsync(this IMongoDatabase database, string collection) =>
        database.Of(collection).Find("{}").Sort("{ _id: 1 }").Project("{ _origin: 0 }").ToListAsync();
}
