using System.Diagnostics;
using System.Text;

namespace ActorBroker.MultiNode.Conducting;

/// <summary>A named child process of a test, called a role. It can be started, paused, stopped, killed, and restarted on the same
/// data.</summary>
/// <remarks>For one test at a time. Unix only, because it uses signals. Output goes to a file, and the last lines are kept. Dispose kills
/// the process. If the test process is killed, its roles exit (<see cref="RoleAgent.RunAsync"/>), including paused ones.</remarks>
/// <param name="role">Its name in messages.</param>
/// <param name="assembly">Path of the program's .dll.</param>
/// <param name="logFile">Takes standard output and standard error; appended to.</param>
public sealed class MultiNodeProcess(
    string role, string assembly, IReadOnlyList<string> arguments, string logFile, IReadOnlyDictionary<string, string>? environment = null)
        : IAsyncDisposable
{
    private const int TailLinesMax = 200;
    private static readonly TimeSpan EndTimeout = TimeSpan.FromSeconds(60);

    private readonly Lock _lock = new();
    private readonly Queue<string> _tail = new();
    private Process? _process;
    private bool _isPaused;
    private Task _reading = Task.CompletedTask;

    public string Role => role;

    public string LogFile => logFile;

    public bool IsRunning => _process is { HasExited: false };

    /// <summary>Between <see cref="Pause"/> and <see cref="Resume"/>.</summary>
    public bool IsPaused => IsRunning && _isPaused;

    /// <summary>Another program's .dll and its arguments, used from the next start on. Null uses the original program.</summary>
    public IReadOnlyList<string>? ProgramOverride { get; set; }

    /// <summary>Empty for that of the test.</summary>
    public string WorkingDirectory { get; init; } = "";

    public int ProcessId => Started.Id;

    private Process Started => _process ?? throw new MultiNodeException($"{role} has not been started");

    /// <summary>Environment variables of the next start.</summary>
    public Dictionary<string, string> Variables { get; } = environment?.ToDictionary() ?? [];

    /// <summary>Starts the program, or starts it again after its end.</summary>
    public void Start()
    {
        if (IsRunning)
        {
            throw new MultiNodeException($"{role} runs already, as process {_process!.Id}");
        }

        var start = new ProcessStartInfo("dotnet")
        {
            WorkingDirectory = WorkingDirectory,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            StandardOutputEncoding = Encoding.UTF8,
            StandardErrorEncoding = Encoding.UTF8,
        };
        foreach (var argument in (string[])["exec", .. ProgramOverride ?? [assembly, .. arguments]])
        {
            start.ArgumentList.Add(argument);
        }

        // A process that is killed would leave its files for debuggers behind.
        start.Environment["DOTNET_EnableDiagnostics"] = "0";
        foreach (var (name, value) in Variables)
        {
            start.Environment[name] = value;
        }

        // The previous Process is not disposed, because other threads may still use it.
        _process = TestProcess.Start(start);
        Log($"--- process {_process.Id} started");
        _reading = Task.WhenAll(ReadAsync(_process.StandardOutput), ReadAsync(_process.StandardError));
    }

    /// <summary>SIGSTOP: when this returns, the process does nothing until <see cref="Resume"/>; its connections stay.</summary>
    public void Pause()
    {
        _isPaused = true;
        Send(Signals.Stop);
        if (!SpinWait.SpinUntil(() => Signals.IsStopped(ProcessId), EndTimeout))
        {
            throw new MultiNodeException($"{role} does not stop at SIGSTOP");
        }

        Log("--- paused");
    }

    /// <summary>SIGCONT.</summary>
    public void Resume()
    {
        Log("--- resumed");
        Send(Signals.Continue);
        _isPaused = false;
    }

    /// <summary>kill -9, and waits for the end.</summary>
    public async Task KillAsync()
    {
        Send(Signals.Kill);
        await EndAsync(EndTimeout).ConfigureAwait(false);
        Log("--- killed");
    }

    /// <summary>SIGTERM, and waits for the end.</summary>
    /// <returns>The exit code.</returns>
    public Task<int> StopAsync(TimeSpan? timeout = null)
    {
        Send(Signals.Terminate);
        return EndAsync(timeout ?? EndTimeout);
    }

    /// <summary>Waits for the end.</summary>
    /// <returns>The exit code; 128 + the signal's number when a signal ended the process.</returns>
    public async Task<int> EndAsync(TimeSpan timeout, CancellationToken cancellationToken = default)
    {
        try
        {
            await Started.WaitForExitAsync(cancellationToken).WaitAsync(timeout, cancellationToken).ConfigureAwait(false);
            await _reading.WaitAsync(timeout, cancellationToken).ConfigureAwait(false);
        }
        catch (TimeoutException late)
        {
            throw new MultiNodeException($"{role} still runs after {timeout.TotalSeconds} s. Its last lines:\n{Tail()}", late);
        }

        _isPaused = false;
        Log($"--- process {Started.Id} ended with {Started.ExitCode}");
        return Started.ExitCode;
    }

    /// <summary>The last lines of its output.</summary>
    public string Tail(int lines = 60)
    {
        lock (_lock)
        {
            return string.Join('\n', _tail.TakeLast(lines));
        }
    }

    public async ValueTask DisposeAsync()
    {
        if (IsRunning)
        {
            await KillAsync().ConfigureAwait(false);
        }

        _process?.Dispose();
    }

    private void Send(int signal)
    {
        if (!IsRunning)
        {
            throw new MultiNodeException($"{role} does not run. Its last lines:\n{Tail()}");
        }

        Signals.Send(ProcessId, signal);
    }

    private async Task ReadAsync(StreamReader from)
    {
        while (await from.ReadLineAsync().ConfigureAwait(false) is { } line)
        {
            Log(line);
        }
    }

    private void Log(string line)
    {
        lock (_lock)
        {
            File.AppendAllText(logFile, line + "\n");
            _tail.Enqueue(line);
            if (_tail.Count > TailLinesMax)
            {
                _tail.Dequeue();
            }
        }
    }
}
