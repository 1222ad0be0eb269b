using System.Text;
using System.Text.Json.Nodes;
using ActorBroker.Clients.Acceptance.Programs;
using ActorBroker.MultiNode.Support;
using ActorBroker.Objects;
using Amazon.S3;
using Amazon.S3.Model;
using Azure.Storage.Blobs;

namespace ActorBroker.Connect.Tests.Support;

[CollectionDefinition(nameof(SinkServers))]
public sealed class SinkServersCollection : ICollectionFixture<SinkServers>, ICollectionFixture<PostgresServer>;

/// <summary>OpenSearch, SeaweedFS and Azurite on loopback. Each is started once, by the first test that needs it.</summary>
public sealed class SinkServers : IAsyncLifetime, IDisposable
{
    private const string AccessKey = "test-access", SecretKey = "test-secret", Region = "us-east-1";
    private static readonly TimeSpan StartTimeout = TimeSpan.FromMinutes(5);
    private static readonly ClientProgram Azurite = new(
        "Azurite", "npm install --prefix artifacts/clients/azure --no-save azurite@3.38",
        () => Task.FromResult(File.Exists(AzuriteScript)));

    private readonly string _folder = Directory.CreateDirectory($"{Path.GetTempPath()}actorbroker-sinks-{Guid.NewGuid():N}").FullName;
    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false });
    private readonly List<ChildProcess> _processes = [];
    private Task<string>? _search;
    private Task<string>? _s3;
    private Task<string>? _azure;
    private Task<ObjectStoreOptions>? _s3Store;

    private static string AzuriteScript =>
        Path.GetFullPath(ClientPrograms.SinkTarget("../azure/node_modules/azurite/dist/src/blob/main.js"));

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        foreach (var process in _processes) await process.DisposeAsync();
        Directory.Delete(_folder, recursive: true);
    }

    public void Dispose() => _http.Dispose();

    /// <returns>A line for each row, with bars between the columns.</returns>
    internal static async Task<string> DuckDbAsync(string sql)
    {
        await ClientPrograms.SinkTargets.RequireAsync();
        var script = $"SET autoinstall_known_extensions = false; {sql}";
        return await RunAsync("env", "TZ=UTC", ClientPrograms.SinkTarget("bin/duckdb"), "-list", "-noheader", "-c", script);
    }

    /// <returns>The address of OpenSearch.</returns>
    internal async Task<string> SearchAsync()
    {
        await ClientPrograms.SinkTargets.RequireAsync();
        return await (_search ??= StartSearchAsync());
    }

    internal async Task<JsonNode> SearchAsync(HttpMethod method, string path, string? body = null)
    {
        using var request = new HttpRequestMessage(method, $"{await SearchAsync()}/{path}");
        if (body is not null) request.Content = new StringContent(body, Encoding.UTF8, "application/json");
        using var response = await _http.SendAsync(request);
        var text = await response.Content.ReadAsStringAsync();
        Assert.True(response.IsSuccessStatusCode, text);
        return JsonNode.Parse(text)!;
    }

    /// <summary>The documents that match a query string, by ID.</summary>
    internal async Task<SortedDictionary<string, JsonObject>> FindAsync(string index, string query = "*:*")
    {
        await SearchAsync(HttpMethod.Post, $"{index}/_refresh?ignore_unavailable");
        var found = await SearchAsync(HttpMethod.Get, $"{index}/_search?ignore_unavailable&size=1000&q={Uri.EscapeDataString(query)}");
        return new(found["hits"]!["hits"]!.AsArray().ToDictionary(hit => (string)hit!["_id"]!, hit => hit!["_source"]!.AsObject()));
    }

    /// <returns>The settings with which a lake sink reaches the server.</returns>
    internal async Task<string[]> CreateBucketAsync(string bucket)
    {
        await ClientPrograms.SinkTargets.RequireAsync();
        using var client = await S3ClientAsync();
        await client.PutBucketAsync(bucket);

        // SeaweedFS's S3 gateway may be up before its volume server, so wait until an upload succeeds.
        var probe = new PutObjectRequest { BucketName = bucket, Key = "probe", ContentBody = new('x', 4096), UseChunkEncoding = false };
        await Eventually.GetAsync(() => Record.ExceptionAsync(() => client.PutObjectAsync(probe)), error => error is null, StartTimeout);
        return
            [$"endpoint={await _s3!}", $"region={Region}", $"access-key={AccessKey}", $"secret-key={TestSecrets.ReferenceTo(SecretKey)}"];
    }

    /// <summary>A prefix of one bucket or container, which all callers share.</summary>
    internal async Task<ObjectStoreOptions> StoreAsync(string scheme, string prefix)
    {
        await (scheme == "s3" ? ClientPrograms.SinkTargets : Azurite).RequireAsync();
        var url = $"{scheme}://objects/{prefix}";
        return scheme == "s3" ? await (_s3Store ??= CreateAsync()) with { Url = url }
            : new(url) { ConnectionString = await (_azure ??= StartAzureAsync()) };

        async Task<ObjectStoreOptions> CreateAsync()
        {
            await CreateBucketAsync("objects");
            return new(url) { Endpoint = await _s3!, Region = Region, AccessKey = AccessKey, SecretKey = SecretKey };
        }
    }

    internal async Task DownloadAsync(string bucket, string folder)
    {
        using var client = await S3ClientAsync();
        await foreach (var listed in client.Paginators.ListObjectsV2(new() { BucketName = bucket }).S3Objects)
        {
            using var response = await client.GetObjectAsync(bucket, listed.Key);
            await response.WriteResponseStreamToFileAsync(Path.Combine(folder, listed.Key), append: false, default);
        }
    }

    private static async Task<string> RunAsync(string program, params string[] arguments)
    {
        var (exitCode, output) = await ChildProcess.RunAsync(program, arguments, StartTimeout);
        Assert.True(exitCode == 0, output);
        return output;
    }

    private async Task<AmazonS3Client> S3ClientAsync() => new(AccessKey, SecretKey, new AmazonS3Config
    {
        ServiceURL = await (_s3 ??= StartS3Async()),
        AuthenticationRegion = Region,
        ForcePathStyle = true,
    });

    private async Task<string> StartSearchAsync()
    {
        var (installed, home, port) = (ClientPrograms.SinkTarget("libexec/opensearch"), $"{_folder}/search", FreePorts.Take());
        foreach (var folder in (string[])["config", "plugins", "modules", "tmp"]) Directory.CreateDirectory($"{home}/{folder}");

        // OpenSearch refuses to run as root, and another user may be unable to read the repository, so the installation is copied. Only two
        // modules are copied, which speeds up the start.
        await RunAsync(
            "cp", "-r", $"{installed}/bin", $"{installed}/lib", $"{installed}/agent", ClientPrograms.SinkTarget("lib/jvm"), home);
        await RunAsync("cp", "-r", $"{installed}/modules/transport-netty4", $"{installed}/modules/reindex", $"{home}/modules");
        await File.WriteAllTextAsync($"{home}/config/log4j2.properties", """
            appender.console.type = Console
            appender.console.name = console
            rootLogger.level = warn
            rootLogger.appenderRef.console.ref = console
            """);
        await File.WriteAllTextAsync($"{home}/config/opensearch.yml", $"""
            network.host: 127.0.0.1
            http.port: {port}
            transport.port: {FreePorts.Take()}
            discovery.type: single-node
            cluster.routing.allocation.disk.threshold_enabled: false
            indices.breaker.total.use_real_memory: false
            """);

        string[] user = Environment.IsPrivilegedProcess ? ["setpriv", "--reuid=nobody", "--regid=nogroup", "--clear-groups"] : [];
        if (Environment.IsPrivilegedProcess) await RunAsync("chown", "-hR", "nobody", home);
        return await StartAsync(port, "_cluster/health?wait_for_status=yellow", [
            .. user, $"{home}/jvm/bin/java", "-Xms512m", "-Xmx512m", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC",
            $"-Djava.io.tmpdir={home}/tmp", $"-Djna.tmpdir={home}/tmp", $"-Dopensearch.path.home={home}",
            $"-Dopensearch.path.conf={home}/config", "-Dopensearch.distribution.type=tar", "-Dlog4j2.disable.jmx=true",
            $"-javaagent:{home}/agent/opensearch-agent.jar", "-cp", $"{home}/lib/*", "org.opensearch.bootstrap.OpenSearch"]);
    }

    /// <returns>Its connection string.</returns>
    private async Task<string> StartAzureAsync()
    {
        var (port, key) = (FreePorts.Take(), Convert.ToBase64String(Encoding.ASCII.GetBytes(SecretKey)));
        var process = ChildProcess.Start("env", [
            $"AZURITE_ACCOUNTS=test:{key}", "node", AzuriteScript, "--blobHost", "127.0.0.1", "--blobPort", $"{port}",
            "--inMemoryPersistence", "--silent", "--disableTelemetry"], workingFolder: _folder);
        _processes.Add(process);
        await Eventually.TrueAsync(() => process.HasExited || process.Output.Contains("listens", StringComparison.Ordinal), StartTimeout);
        Assert.False(process.HasExited, process.Output);
        var account = $"DefaultEndpointsProtocol=http;AccountName=test;AccountKey={key};BlobEndpoint=http://127.0.0.1:{port}/test";
        await new BlobContainerClient(account, "objects", new(BlobClientOptions.ServiceVersion.V2024_08_04)).CreateAsync();
        return account;
    }

    private async Task<string> StartS3Async()
    {
        var (home, port) = (Directory.CreateDirectory($"{_folder}/s3").FullName, FreePorts.Take());
        await File.WriteAllTextAsync($"{home}/s3.json", $$"""
            { "identities": [{ "name": "test", "actions": ["Admin", "Read", "Write", "List"],
                               "credentials": [{ "accessKey": "{{AccessKey}}", "secretKey": "{{SecretKey}}" }] }] }
            """);
        string[] ports = ["master.port", "volume.port", "filer.port"];
        return await StartAsync(port, "status", [
            ClientPrograms.SinkTarget("bin/weed"), "-logtostderr", "server", $"-dir={home}", "-ip=127.0.0.1", "-ip.bind=127.0.0.1",
            "-master.telemetry=false", "-master.peers=none", "-master.volumeSizeLimitMB=64", "-volume.max=100", "-volume.minFreeSpace=0",
            .. ports.SelectMany(name => (string[])[$"-{name}={FreePorts.Take()}", $"-{name}.grpc={FreePorts.Take()}"]),
            "-s3", $"-s3.config={home}/s3.json", $"-s3.port={port}", $"-s3.port.grpc={FreePorts.Take()}", "-s3.port.iceberg=0",
            $"-filer.localSocket={home}/filer.sock", $"-s3.localSocket={home}/s3.sock"]);
    }

    private async Task<string> StartAsync(int port, string healthPath, string[] command)
    {
        var (process, address) = (ChildProcess.Start(command[0], command[1..], workingFolder: _folder), $"http://127.0.0.1:{port}");
        _processes.Add(process);
        await Eventually.TrueAsync(
            async () => process.HasExited || await Record.ExceptionAsync(() => _http.GetStringAsync($"{address}/{healthPath}")) is null,
            StartTimeout);
        Assert.False(process.HasExited, process.Output);
        return address;
    }
}
