using ActorBroker.Clients.Acceptance.Programs;
using ActorBroker.Connect.Postgres;
using ActorBroker.MultiNode.Support;

namespace ActorBroker.Connect.Tests.Support;

/// <summary>A PostgreSQL server for one test class, started on first use. ACTORBROKER_POSTGRES names the folder of its programs, if they
/// are not Debian's.</summary>
public class PostgresServer : IDatabaseServer, IAsyncLifetime
{
    private const string Debian = "/usr/lib/postgresql";
    private static readonly string? Programs = Environment.GetEnvironmentVariable("ACTORBROKER_POSTGRES")
        ?? (Directory.Exists(Debian) ? Directory.GetDirectories(Debian) : []).Select(version => $"{version}/bin")
            .LastOrDefault(folder => File.Exists($"{folder}/initdb"));

    private static readonly ClientProgram Program = new(
        "PostgreSQL", "apt-get install -y postgresql", () => Task.FromResult(Programs is not null));
    private readonly string _data = Path.Combine(Path.GetTempPath(), $"actorbroker-postgres-{Guid.NewGuid():N}");
    private int _databases;

    public string DataFolder => _data;

    internal static string Psql => $"{Programs}/psql";

    internal int Port { get; } = FreePorts.Take();

    /// <summary>Further lines of <c>postgresql.conf</c>.</summary>
    protected virtual string Settings => "";

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        if (File.Exists($"{_data}/postmaster.pid")) await StopAsync("immediate");
        if (Directory.Exists(_data)) Directory.Delete(_data, recursive: true);
    }

    internal async Task<TestDatabase> CreateAsync(string sql = "SELECT")
    {
        await Program.RequireAsync();
        if (_databases++ == 0)
        {
            await RunAsync("initdb", "--no-sync", "--auth=trust", "--username=postgres", "--encoding=UTF8", "--locale=C");
            await File.AppendAllTextAsync(
                $"{_data}/postgresql.conf",
                "wal_level = logical\nfsync = off\nunix_socket_directories = ''\nmax_replication_slots = 30\n"
                    + $"max_wal_senders = 30\n{Settings}");
            await StartAsync();
        }

        await Of("postgres").RunAsync($"CREATE DATABASE db{_databases}");
        var database = Of($"db{_databases}");
        await database.RunAsync(sql);
        return database;
    }

    /// <summary>Copies the server, with its slots, as a standby that receives no later changes.</summary>
    /// <returns>A function that fails over to the standby.</returns>
    internal async Task<Func<Task>> CopyAsync()
    {
        await StopAsync("fast");
        await ChildProcess.RunAsync("cp", ["-a", _data, $"{_data}-copy"], ConnectHarness.TimeLimit);
        Directory.Move($"{_data}-copy", $"{_data}/copy");
        await StartAsync();
        return async () =>
        {
            await StopAsync("immediate");
            Directory.Move($"{_data}/copy", $"{_data}-copy");
            Directory.Delete(_data, recursive: true);
            Directory.Move($"{_data}-copy", _data);
            await File.WriteAllTextAsync($"{_data}/standby.signal", "");
            await StartAsync();
            await RunAsync("pg_ctl", "promote");
        };
    }

    public Task<string> ReadLogAsync() => File.ReadAllTextAsync($"{_data}/log");

    public Task StartAsync() => RunAsync("pg_ctl", "start", "--log", $"{_data}/log", "--options", $"-p {Port}");

    public Task ShutDownAsync() => StopAsync("fast");

    public Task KillAsync() => StopAsync("immediate");

    /// <param name="mode"><c>fast</c> for a clean shutdown, <c>immediate</c> for a crash.</param>
    internal Task StopAsync(string mode) => RunAsync("pg_ctl", "stop", "--mode", mode, "--timeout", "40");

    internal TestDatabase Of(string name) => new($"Host=127.0.0.1;Port={Port};Database={name};Username=postgres");

    /// <summary>Drops root privileges, because the server refuses to run as root.</summary>
    private async Task RunAsync(string program, params string[] arguments)
    {
        string[] all = [.. Environment.IsPrivilegedProcess
            ? ["setpriv", "--reuid=nobody", "--regid=nogroup", "--clear-groups"]
            : (string[])[], $"{Programs}/{program}", "--pgdata", _data, .. arguments];
        var (exitCode, output) = await ChildProcess.RunAsync(all[0], all[1..], ConnectHarness.TimeLimit);
        Assert.True(exitCode == 0, output);
    }
}

internal sealed record TestDatabase(string Address)
{
    public Database Open() => new($"{Address};Pooling=false;GSS Encryption Mode=Disable;Command Timeout=300");

    /// <returns>Rows on lines, with bars between their columns.</returns>
    public async Task<string> RunAsync(string sql)
    {
        await using var database = Open();
        return string.Join('\n', (await database.QueryAsync(sql, default)).Select(row => string.Join('|', row)));
    }

    public Task AwaitResultAsync(string expected, string sql) =>
        Eventually.GetAsync(() => RunAsync(sql), found => found == expected, ConnectHarness.TimeLimit, sql, expected);
}
