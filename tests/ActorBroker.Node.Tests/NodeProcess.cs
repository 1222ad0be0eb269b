using System.Collections.Concurrent;
using System.Diagnostics;
using System.Threading.Channels;

namespace ActorBroker.Node.Tests;

/// <summary>The node program as a child process, with a folder that is deleted with it.</summary>
internal sealed class NodeProcess : IDisposable
{
    private static readonly TimeSpan TimeLimit = TimeSpan.FromSeconds(60);
    private readonly Process _process;
    private readonly TaskCompletionSource<string> _ready = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Task<string> _errors;
    private readonly Task _output;
    private readonly ConcurrentQueue<string> _lines = new();
    private readonly Channel<string> _unread = Channel.CreateUnbounded<string>();

    private NodeProcess(Process process, string folder)
    {
        _process = process;
        Folder = folder;

        // Read from the start, because a node blocks when its output pipe is full.
        _errors = process.StandardError.ReadToEndAsync();
        _output = ReadOutputAsync();
    }

    public string Folder { get; }

    /// <summary>What it has printed so far.</summary>
    public IReadOnlyCollection<string> Lines => _lines;

    /// <summary>The peak resident memory of the process.</summary>
    public long ResidentBytesMax
    {
        get
        {
            _process.Refresh();
            return _process.PeakWorkingSet64;
        }
    }

    /// <summary>Whether it has loaded an assembly whose name contains this text; null if the system cannot report that.</summary>
    public bool? HasLoaded(string name) =>
        OperatingSystem.IsLinux() ? File.ReadAllText($"/proc/{_process.Id}/maps").Contains(name, StringComparison.Ordinal) : null;

    /// <summary>Starts the program; the arguments may say {folder} for a new empty folder.</summary>
    public static NodeProcess Start(params string[] arguments) =>
        StartIn(Directory.CreateTempSubdirectory("actorbroker-node-").FullName, arguments);

    public static NodeProcess StartIn(string folder, params string[] arguments) => StartIn(folder, [], arguments);

    /// <param name="launcher">A command that runs the rest of its command line.</param>
    public static NodeProcess StartIn(
        string folder, (string Name, string Value)[] environment, string[] arguments, string[]? launcher = null)
    {
        string[] command = [.. launcher ?? (IsInterruptIgnored() ? ["env", "--default-signal=INT"] : []), "dotnet"];
        var start = new ProcessStartInfo(command[0], command[1..])
        {
            WorkingDirectory = folder,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        start.ArgumentList.Add(Path.Combine(AppContext.BaseDirectory, "actorbroker-node.dll"));
        foreach (var argument in arguments)
        {
            start.ArgumentList.Add(argument.Replace("{folder}", folder, StringComparison.Ordinal));
        }

        foreach (var (name, value) in environment)
        {
            start.Environment[name] = value;
        }

        // A process that is killed would leave its files for debuggers behind.
        start.Environment["DOTNET_EnableDiagnostics"] = "0";
        return new NodeProcess(TestProcess.Start(start), folder);
    }

    /// <summary>Waits for the ready line, and returns its fields by name.</summary>
    public async Task<Dictionary<string, string>> ReadyAsync()
    {
        var line = await _ready.Task.WaitAsync(TimeLimit);
        return line.Split(' ').Skip(1).Select(word => word.Split('=', 2)).ToDictionary(pair => pair[0], pair => pair[1]);
    }

    /// <summary>Waits for a line that follows those already awaited.</summary>
    public async Task AwaitLineAsync(string text)
    {
        using var timeout = new CancellationTokenSource(TimeLimit);
        while (!(await _unread.Reader.ReadAsync(timeout.Token)).Contains(text, StringComparison.Ordinal))
        {
        }
    }

    /// <summary>Waits for the end.</summary>
    public async Task<(int ExitCode, string Errors)> EndAsync()
    {
        using var timeout = new CancellationTokenSource(TimeLimit);
        var errors = await _errors.WaitAsync(timeout.Token);
        await _output.WaitAsync(timeout.Token);
        await _process.WaitForExitAsync(timeout.Token);
        return (_process.ExitCode, errors.Trim());
    }

    /// <summary>Asks the process to end, as an operator does.</summary>
    public void Signal(string name) => TestProcess.Run("kill", [$"-{name}", $"{_process.Id}"]);

    private async Task ReadOutputAsync()
    {
        while (await _process.StandardOutput.ReadLineAsync() is { } line)
        {
            _lines.Enqueue(line);
            _unread.Writer.TryWrite(line);
            if (line.StartsWith("ready ", StringComparison.Ordinal))
            {
                _ready.TrySetResult(line);
            }
        }

        _ready.TrySetException(new InvalidOperationException($"the node ended: {await _errors}"));
    }

    /// <summary>Tests that a script runs in the background ignore SIGINT, and so do their child processes.</summary>
    private static bool IsInterruptIgnored()
    {
        const string Status = "/proc/self/status";
        const ulong InterruptBit = 1 << 1;
        var mask = File.Exists(Status)
            ? File.ReadLines(Status).FirstOrDefault(line => line.StartsWith("SigIgn:", StringComparison.Ordinal))
            : null;
        return mask is not null
            && (ulong.Parse(
                mask["SigIgn:".Length..].Trim(), System.Globalization.NumberStyles.HexNumber,
                System.Globalization.CultureInfo.InvariantCulture) & InterruptBit) != 0;
    }

    public void Dispose()
    {
        if (!_process.HasExited)
        {
            _process.Kill(entireProcessTree: true);
            _process.WaitForExit();
        }

        _process.Dispose();
        if (Directory.Exists(Folder))
        {
            Directory.Delete(Folder, recursive: true);
        }
    }
}
