using System.Data;
using System.Diagnostics;
using ActorBroker.MultiNode.Support;
using Npgsql;

namespace ActorBroker.Benchmarks.Persistence;

/// <summary>A temporary PostgreSQL server from Debian's package, which flushes every commit, as it does by default.</summary>
internal sealed class PostgresServer : IAsyncDisposable
{
    private readonly string _folder = Path.Combine(Path.GetTempPath(), $"actorbroker-bench-postgres-{Path.GetRandomFileName()}");
    private readonly int _port = FreePorts.Take();

    public string Address => $"Host=127.0.0.1;Port={_port};Database=postgres;Username=postgres;GSS Encryption Mode=Disable";

    public async Task StartAsync()
    {
        await RunAsync("initdb", "--no-sync", "--auth=trust", "--username=postgres", "--encoding=UTF8", "--locale=C");
        await RunAsync(
            "pg_ctl", "start", "--log", Path.Combine(_folder, "log"), "-o",
            $"-p {_port} -h 127.0.0.1 -c unix_socket_directories= -c shared_buffers=1GB -c max_wal_size=8GB");
    }

    /// <returns>The first column of the result.</returns>
    public List<string> Run(string sql)
    {
        using var database = NpgsqlDataSource.Create($"{Address};Command Timeout=600");
        using var command = database.CreateCommand(sql);
        using var rows = command.ExecuteReader();
        return [.. rows.Cast<IDataRecord>().Select(row => row.GetString(0))];
    }

    public async ValueTask DisposeAsync()
    {
        if (File.Exists(Path.Combine(_folder, "postmaster.pid"))) await RunAsync("pg_ctl", "stop", "--mode", "immediate");
        if (Directory.Exists(_folder)) Directory.Delete(_folder, recursive: true);
    }

    private async Task RunAsync(string program, params string[] arguments)
    {
        var path = Directory.GetFiles("/usr/lib/postgresql", program, SearchOption.AllDirectories).Order(StringComparer.Ordinal).Last();
        string[] command = [.. Environment.IsPrivilegedProcess ? ["runuser", "-u", "postgres", "--"] : (string[])[], path, .. arguments];
        using var process = TestProcess.Start(new ProcessStartInfo(command[0], [.. command[1..], "-D", _folder])
        {
            WorkingDirectory = Path.GetTempPath(),
            RedirectStandardOutput = true,
        });
        await process.WaitForExitAsync();
        if (process.ExitCode != 0) throw new InvalidOperationException($"{program} has failed with exit code {process.ExitCode}.");
    }
}
