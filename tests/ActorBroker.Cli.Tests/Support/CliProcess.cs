using System.Diagnostics;

namespace ActorBroker.Cli.Tests.Support;

/// <summary>The command line as a separate process, which a test can kill.</summary>
internal sealed class CliProcess : IDisposable
{
    private readonly Process _process;
    private readonly Task<string> _errors;
    private readonly Task<string> _output;

    public CliProcess(params string[] args)
    {
        var start = new ProcessStartInfo("dotnet", [Path.Combine(AppContext.BaseDirectory, "ActorBroker.Cli.dll"), .. args])
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };

        // A killed process would leave its diagnostics files behind.
        start.Environment["DOTNET_EnableDiagnostics"] = "0";
        _process = Process.Start(start)!;
        (_errors, _output) = (_process.StandardError.ReadToEndAsync(), _process.StandardOutput.ReadToEndAsync());
    }

    /// <summary>Ends it at once, as <c>kill -9</c> does.</summary>
    /// <returns>Its output. It must not have exited before.</returns>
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
