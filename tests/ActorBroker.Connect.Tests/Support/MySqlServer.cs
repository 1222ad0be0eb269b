using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using ActorBroker.Clients.Acceptance.Programs;
using ActorBroker.Connect.MySql;
using ActorBroker.MultiNode.Support;
using MySqlConnector;

namespace ActorBroker.Connect.Tests.Support;

/// <summary>One MariaDB and one MySQL server for the test classes of this collection, which run one at a time.</summary>
[CollectionDefinition(nameof(MySqlServers))]
public sealed class MySqlServers : IAsyncLifetime, ICollectionFixture<MySqlServers>
{
    public const string MariaDb = "mariadb", MySql = "mysql";
    private readonly Dictionary<string, MySqlServer> _servers = new() { [MariaDb] = new(MariaDb), [MySql] = new(MySql) };

    public static TheoryData<string> Kinds => [MariaDb, MySql];

    internal MySqlServer this[string kind] => _servers[kind];

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        foreach (var server in _servers.Values) await server.DisposeAsync();
    }
}

/// <summary>A server on loopback with the settings that change data capture needs, started on first use. It reads no my.cnf.
/// ACTORBROKER_MYSQLD names the program of another version of MySQL.</summary>
internal sealed class MySqlServer(string kind) : IDatabaseServer, IAsyncDisposable
{
    private const string MariaDbPath = "/usr/sbin/mariadbd";
    private static readonly string MySqlPath = Environment.GetEnvironmentVariable("ACTORBROKER_MYSQLD")
        ?? Path.Combine(ClientPrograms.Folder, "mysql", "bin", "mysqld");
    private static readonly ClientProgram MariaDbProgram = new(
        "MariaDB", "apt-get install -y mariadb-server-core mariadb-client-core", () => Task.FromResult(File.Exists(MariaDbPath)));
    private static readonly ClientProgram MySqlProgram = new(
        "MySQL", "micromamba create -y -p artifacts/clients/mysql -c conda-forge mysql-server=9",
        () => Task.FromResult(File.Exists(MySqlPath)));
    private readonly TemporaryFolder _folder = new();
    private ChildProcess? _process;
    private string[] _added = [];
    private int _databases;

    public bool IsMariaDb => kind == MySqlServers.MariaDb;

    /// <summary>False for MySQL 8, which lacks some of what the tests use.</summary>
    public bool IsRecent { get; private set; }

    public int Port { get; } = FreePorts.Take();

    public int Id { get; init; } = 1;

    /// <summary>The server's self-signed certificate, for 127.0.0.1.</summary>
    public string CertificateFile => $"{_folder.Path}/certificate.pem";

    public string DataFolder => $"{_folder.Path}/data";

    private string[] Options =>
    [
        "--no-defaults", $"--datadir={DataFolder}", $"--tmpdir={_folder.Path}", "--innodb-flush-log-at-trx-commit=2",
        "--innodb-doublewrite=0", "--innodb-buffer-pool-size=64M", IsMariaDb ? "--innodb-log-file-size=16M" : "--auto-generate-certs=OFF",
        .. Environment.IsPrivilegedProcess ? ["--user=root"] : (string[])[],
    ];

    /// <summary>Creates a database with a new name, and runs statements in it.</summary>
    public async Task<MySqlTestDatabase> CreateAsync(string sql = "DO 0")
    {
        await (IsMariaDb ? MariaDbProgram : MySqlProgram).RequireAsync();
        if (!Directory.Exists(DataFolder)) await InstallAsync();
        if (_process is null) await StartAsync();
        var database = Of($"{kind}{++_databases}");
        await Of("").RunAsync($"CREATE DATABASE {database.Name} CHARACTER SET utf8mb4");
        await database.RunAsync(sql);
        return database;
    }

    /// <summary>Kills the server, and starts it with additional options.</summary>
    public async Task RestartAsync(params string[] options)
    {
        await KillAsync();
        _added = options;
        await StartAsync();
    }

    public async Task StartAsync()
    {
        if (!File.Exists(CertificateFile)) await WriteCertificateAsync();
        string[] own = IsMariaDb
            ? ["--feedback=OFF", "--binlog-format=ROW"]
            : ["--mysqlx=OFF", "--gtid-mode=ON", "--enforce-gtid-consistency=ON", "--skip-innodb-log-writer-threads"];
        _process = ChildProcess.Start(IsMariaDb ? MariaDbPath : MySqlPath,
        [
            .. Options, .. own, "--bind-address=127.0.0.1", $"--port={Port}", $"--socket={_folder.Path}/socket", $"--server-id={Id}",
            "--log-bin=binlog", "--binlog-row-metadata=FULL", "--sync-binlog=0", "--performance-schema=OFF", "--max-allowed-packet=64M",
            $"--ssl-cert={CertificateFile}", $"--ssl-key={_folder.Path}/key.pem", .. _added,
        ]);
        await Eventually.TrueAsync(IsUpAsync, ConnectHarness.TimeLimit);
    }

    public async Task ShutDownAsync()
    {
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
        await KillAsync();
        _folder.Dispose();
    }

    public MySqlTestDatabase Of(string name) => new(name, $"Host=127.0.0.1;Port={Port};Database={name};Username=root;SSL Mode=None");

    private async Task<bool> IsUpAsync()
    {
        Assert.False(_process!.HasExited, _process.Output);
        try
        {
            IsRecent = await Of("").RunAsync("SELECT VERSION() LIKE '8.%'") == "0";
            return true;
        }
        catch (MySqlException)
        {
            return false;
        }
    }

    private async Task WriteCertificateAsync()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var (request, names) = (new CertificateRequest("CN=127.0.0.1", key, HashAlgorithmName.SHA256), new SubjectAlternativeNameBuilder());
        names.AddIpAddress(IPAddress.Loopback);
        request.CertificateExtensions.Add(names.Build());
        var now = TimeProvider.System.GetUtcNow();
        using var certificate = request.CreateSelfSigned(now.AddDays(-1), now.AddDays(1));
        await File.WriteAllTextAsync(CertificateFile, certificate.ExportCertificatePem());
        await File.WriteAllTextAsync($"{_folder.Path}/key.pem", key.ExportPkcs8PrivateKeyPem());
    }

    private async Task InstallAsync()
    {
        string[] own = IsMariaDb ? ["--auth-root-authentication-method=normal", "--skip-test-db", "--force"] : ["--initialize-insecure"];
        var (exitCode, output) =
            await ChildProcess.RunAsync(IsMariaDb ? "mariadb-install-db" : MySqlPath, [.. Options, .. own], ConnectHarness.TimeLimit);
        Assert.True(exitCode == 0, output);
    }
}

internal sealed record MySqlTestDatabase(string Name, string Address)
{
    public MySqlDatabase Open() =>
        new($"{Address};Pooling=false;AllowUserVariables=true;TreatTinyAsBoolean=false;GuidFormat=None;Default Command Timeout=300");

    /// <returns>The rows of the last result on lines, with bars between their columns.</returns>
    public async Task<string> RunAsync(string sql)
    {
        await using var database = Open();
        return string.Join('\n', (await database.QueryAsync(sql, default)).Select(row => string.Join('|', row)));
    }

    public async Task<bool> IsUpAsync()
    {
        try
        {
            return await RunAsync("SELECT 1") == "1";
        }
        catch (MySqlException)
        {
            return false;
        }
    }

    public Task AwaitResultAsync(string expected, string sql) =>
        Eventually.GetAsync(() => RunAsync(sql), found => found == expected, ConnectHarness.TimeLimit, sql, expected);
}
