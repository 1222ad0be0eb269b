using System.Diagnostics;
using Xunit.Abstractions;

namespace ActorBroker.Simulation;

/// <summary>Runs simulations in a child process, because they need a single-threaded thread pool.</summary>
internal static class SimulationProcess
{
    public static bool IsWithoutProblems(string line) => line.EndsWith(", 0 problems", StringComparison.Ordinal);

    /// <summary>Executes all runs in one child process, because each new process spends its first seconds in the JIT compiler.</summary>
    public static async Task<(int ExitCode, string[] Lines)> RunAsync(ITestOutputHelper output, params string[] runs)
    {
        // Shrinking takes minutes for each failure, so it is left to the developer who runs the printed script.
        var options = string.Join(" --then ", runs.Select(run => $"--shrink off {run}")).Split(' ');
        var finished = await TestProcess.RunAsync(new ProcessStartInfo("dotnet", ["exec", typeof(Program).Assembly.Location, .. options])
        {
            WorkingDirectory = AppContext.BaseDirectory,
        });
        output.WriteLine(finished.StandardOutput + finished.StandardError);
        var lines = finished.StandardOutput.ReplaceLineEndings("\n").Split('\n', StringSplitOptions.RemoveEmptyEntries);
        return (finished.ExitStatus.ExitCode, lines);
    }
}
