using System.Diagnostics;

namespace ActorBroker.Cli.Tests.Support;

/// <summary>The command line as a separate process, which a test can kill.</summary>
internal sealed class CliProcess : IDisposable
{
    /// <summary>The tool's own build. The copy beside the tests lacks the libraries that they get from ASP.NET Core.</summary>
    public static readonly string Tool = Path.Combine(
        AppContext.BaseDirectory, "..", "..", "ActorBroker.Cli", new DirectoryInfo(AppContext.BaseDirectory).Name, "ActorBroker.Cli.dll");

    private readonly Process _process;
    private readonly Task<string> _errors;
    private readonly Task<string> _output;

    public CliProcess(params string[] args)
    {
        var start = new ProcessStartInfo("dotnet", [Tool, .. args])
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };

        // A killed process would leave its diagnostics files behind.
        start.Environment["DOTNET_EnableDiagnostics"] = "0";
        _process = TestProcess.Start(start);
        (_errors, _output) = (_process.StandardError.ReadToEndAsync(), _process.StandardOutput.ReadToEndAsync());
    }

    /// <summary>Kills the process, as <c>kill -9</c> does, and asserts that it was still running.</summary>
    /// <returns>The process's standard output, followed by its standard error.</returns>
    public async Task<string> KillAsync()
    {
        var hasEnded = _process.HasExited;
        _process.Kill();
        await _process.WaitForExitAsync();
        var output = $"{await _output}{await _errors}";
        Assert.False(hasEnded, output);
        return output;
    }

    public void Dispose()
    {
        if (!_process.HasExited) _process.Kill();
        _process.Dispose();
    }
}
