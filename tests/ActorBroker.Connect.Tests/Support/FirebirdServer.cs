using ActorBroker.Clients.Acceptance.Programs;
using ActorBroker.MultiNode.Support;
using FirebirdSql.Data.FirebirdClient;

namespace ActorBroker.Connect.Tests.Support;

/// <summary>A Firebird server with one database, from Debian's packages as .ci/install has unpacked them.</summary>
internal sealed class FirebirdServer : IDatabaseServer, IAsyncDisposable
{
    private static readonly string Packages = Path.Combine(ClientPrograms.Folder, "firebird");
    private static readonly ClientProgram Program = new(
        "Firebird", ".ci/install", () => Task.FromResult(File.Exists($"{Packages}/usr/sbin/firebird")));
    private readonly TemporaryFolder _folder = new();
    private readonly int _port = FreePorts.Take();
    private ChildProcess? _process;

    public string DataFolder => $"{_folder.Path}/data";

    public string Address =>
        $"DataSource=127.0.0.1;Port={_port};Database={DataFolder}/shop.fdb;User=SYSDBA;Password=secret;Charset=UTF8;Pooling=false";

    private static string Libraries => Directory.GetDirectories($"{Packages}/usr/lib", "*-linux-gnu")[0];

    /// <summary>Debian's build has fixed paths, unless it takes itself for a part of its own build.</summary>
    private Dictionary<string, string> Variables => new()
    {
        ["FIREBIRD_BOOT_BUILD"] = "1",
        ["FIREBIRD"] = _folder.Path,
        ["FIREBIRD_LOCK"] = $"{_folder.Path}/locks",
        ["FIREBIRD_TMP"] = _folder.Path,
        ["FIREBIRD_MSG"] = $"{Libraries}/firebird/3.0",
        ["LD_LIBRARY_PATH"] = Libraries,
    };

    public async Task CreateAsync()
    {
        await Program.RequireAsync();
        var (root, files) = (_folder.Path, $"{Libraries}/firebird/3.0");
        foreach (var folder in (string[])["data", "locks", "intl", "plugins"]) Directory.CreateDirectory($"{root}/{folder}");

        // It refuses a module that it reaches through a link.
        foreach (var module in (string[])["intl/libfbintl.so", "plugins/libEngine12.so", "plugins/libSrp.so"])
        {
            File.Copy($"{files}/{module}", $"{root}/{module}");
        }

        File.Copy($"{Packages}/etc/firebird/3.0/fbintl.conf", $"{root}/intl/fbintl.conf");

        // With only the engine as a provider, the tool opens the files itself, and never tries a server on the default port.
        await File.WriteAllTextAsync($"{root}/firebird.conf", $"""
            RemoteBindAddress = 127.0.0.1
            RemoteServicePort = {_port}
            SecurityDatabase = {DataFolder}/security.fdb
            ServerMode = Super
            Providers = Engine12
            """);
        await File.WriteAllTextAsync($"{root}/create.sql", $"""
            CREATE DATABASE '{DataFolder}/security.fdb'; CREATE USER SYSDBA PASSWORD 'secret'; COMMIT;
            CREATE DATABASE '{DataFolder}/shop.fdb' DEFAULT CHARACTER SET UTF8; COMMIT;
            """);
        string[] arguments = ["-bail", "-user", "SYSDBA", "-input", $"{root}/create.sql"];
        var (exitCode, output) = await ChildProcess.RunAsync($"{Packages}/usr/bin/isql-fb", arguments, ConnectHarness.TimeLimit, Variables);
        Assert.True(exitCode == 0, output);
        await StartAsync();
    }

    public async Task StartAsync()
    {
        _process = ChildProcess.Start($"{Packages}/usr/sbin/firebird", [], environment: Variables);
        await Eventually.TrueAsync(IsUpAsync, ConnectHarness.TimeLimit);
    }

    /// <summary>Its files are consistent at any moment, so it has no need of a clean stop.</summary>
    public Task ShutDownAsync() => KillAsync();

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

    private async Task<bool> IsUpAsync()
    {
        Assert.False(_process!.HasExited, _process.Output);
        try
        {
            await using var connection = new FbConnection(Address);
            await connection.OpenAsync();
            return true;
        }
        catch (FbException)
        {
            return false;
        }
    }
}
