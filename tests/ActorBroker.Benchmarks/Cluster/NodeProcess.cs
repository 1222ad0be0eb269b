using System.Diagnostics;
using System.Globalization;

namespace ActorBroker.Benchmarks.Cluster;

/// <summary>The node program as a process: this build's, or the one in the folder that ACTORBROKER_BENCH_NODE names.</summary>
internal sealed class NodeProcess : IDisposable
{
    private readonly Process _process;
    private readonly TaskCompletionSource _ready = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly StreamWriter _log;

    /// <param name="log">The file to which the process's output is appended.</param>
    /// <param name="program">The folder of another build.</param>
    public NodeProcess(IEnumerable<string> arguments, string log, string? program = null)
    {
        _log = new StreamWriter(log, append: true) { AutoFlush = true };
        var folder = program ?? Environment.GetEnvironmentVariable("ACTORBROKER_BENCH_NODE") ?? AppContext.BaseDirectory;
        string[] command = [Path.Combine(Path.GetFullPath(folder), "actorbroker-node.dll"), .. arguments];
        _process = TestProcess.Start(new ProcessStartInfo("dotnet", command)
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            WorkingDirectory = Path.GetDirectoryName(log),

            // A killed process would leave its diagnostics files behind.
            Environment = { ["DOTNET_EnableDiagnostics"] = "0" },
        });
        _process.OutputDataReceived += (_, line) => Printed(line.Data);
        _process.ErrorDataReceived += (_, line) => Printed(line.Data);
        _process.BeginOutputReadLine();
        _process.BeginErrorReadLine();
        _ = FailWhenEndedAsync(log);
    }

    /// <summary>Completes when the node reports that it is ready.</summary>
    public Task Ready => _ready.Task;

    public int Id => _process.Id;

    /// <summary>User and system time since the process began.</summary>
    public TimeSpan Cpu
    {
        get
        {
            _process.Refresh();
            return _process.TotalProcessorTime;
        }
    }

    public long ResidentBytes
    {
        get
        {
            _process.Refresh();
            return _process.WorkingSet64;
        }
    }

    /// <summary>The peak since the process started.</summary>
    public long ResidentBytesMax
    {
        get
        {
            _process.Refresh();
            return _process.PeakWorkingSet64;
        }
    }

    /// <summary>Linux only.</summary>
    public int OpenFiles => Directory.GetFileSystemEntries($"/proc/{_process.Id.ToString(CultureInfo.InvariantCulture)}/fd").Length;

    public async Task KillAsync(CancellationToken end)
    {
        _process.Kill();
        await _process.WaitForExitAsync(end);
    }

    /// <summary>Sends SIGTERM and waits for the exit.</summary>
    public async Task TerminateAsync(CancellationToken end)
    {
        await Peer.RunAsync("kill", "-TERM", _process.Id.ToString(CultureInfo.InvariantCulture));
        await _process.WaitForExitAsync(end);
    }

    public void Dispose()
    {
        if (!_process.HasExited)
        {
            _process.Kill();
        }

        _process.WaitForExit();
        _process.Dispose();
        _log.Dispose();
    }

    private async Task FailWhenEndedAsync(string log)
    {
        // The Exited event is not used, because it may be raised before the last lines are read.
        await _process.WaitForExitAsync();
        if (!_ready.Task.IsCompleted)
        {
            _ready.TrySetException(
                new InvalidOperationException($"a node ended before it was ready; it printed: {await File.ReadAllTextAsync(log)}"));
        }
    }

    private void Printed(string? line)
    {
        if (line is null)
        {
            return;
        }

        lock (_log)
        {
            _log.WriteLine(line);
        }

        if (line.StartsWith("ready ", StringComparison.Ordinal))
        {
            _ready.TrySetResult();
        }
    }
}
