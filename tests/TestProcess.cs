using System.Diagnostics;

namespace ActorBroker;

/// <summary>Starts the processes of every test program, so that they end with it, even if it is killed.</summary>
/// <remarks>The thread that starts a process may end before it. macOS has no such mechanism. On Linux it does not cover what the process
/// starts in turn, nor a process that changes its user.</remarks>
internal static class TestProcess
{
    public static Process Start(ProcessStartInfo start) => Process.Start(BoundToThisProcess(start))!;

    public static Process Start(string file, IEnumerable<string> arguments) => Start(new ProcessStartInfo(file, arguments));

    /// <summary>Runs a program to its end, and captures both of its outputs. A cancellation kills it.</summary>
    public static Task<ProcessTextOutput> RunAsync(ProcessStartInfo start, CancellationToken cancellationToken = default) =>
        Process.RunAndCaptureTextAsync(Capturing(start), cancellationToken);

    /// <summary>Runs a program to its end, and captures both of its outputs.</summary>
    public static ProcessTextOutput Run(string file, IEnumerable<string> arguments) =>
        Process.RunAndCaptureText(Capturing(new ProcessStartInfo(file, arguments)));

    /// <summary>Runs a program that must succeed, and returns its standard output.</summary>
    public static async Task<string> OutputOfAsync(
        string file, IEnumerable<string> arguments, CancellationToken cancellationToken = default)
    {
        var run = await RunAsync(new ProcessStartInfo(file, arguments), cancellationToken);
        return run.ExitStatus.ExitCode == 0
            ? run.StandardOutput
            : throw new InvalidOperationException($"{file} exited with {run.ExitStatus.ExitCode}: {run.StandardOutput}{run.StandardError}");
    }

    private static ProcessStartInfo Capturing(ProcessStartInfo start)
    {
        (start.RedirectStandardOutput, start.RedirectStandardError) = (true, true);
        return BoundToThisProcess(start);
    }

    private static ProcessStartInfo BoundToThisProcess(ProcessStartInfo start)
    {
        if (OperatingSystem.IsLinux() || OperatingSystem.IsWindows()) start.KillOnParentExit = true;
        return start;
    }
}
