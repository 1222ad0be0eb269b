using System.Diagnostics;

namespace ActorBroker.Platform;

/// <summary>Starts the published programs.</summary>
internal sealed class Programs(string folder, string[] launcher, string workingFolder)
{
    /// <summary>The limit for any wait. It only ends a hang: an emulator on a busy machine is slow.</summary>
    public static readonly TimeSpan Patience = TimeSpan.FromMinutes(3);

    public Process Start(string name, IEnumerable<string> arguments, bool readsErrors = false)
    {
        string[] command = [.. launcher, Path.Combine(folder, OperatingSystem.IsWindows() ? $"{name}.exe" : name), .. arguments];
        return TestProcess.Start(new ProcessStartInfo(command[0], command[1..])
        {
            WorkingDirectory = workingFolder,
            RedirectStandardOutput = true,
            RedirectStandardError = readsErrors,
        });
    }

    /// <summary>Runs the tool, which must succeed, and returns its lines.</summary>
    public async Task<string[]> ToolAsync(string bootstrap, params string[] arguments)
    {
        using var tool = Start("actorbroker", [.. arguments, "--bootstrap", bootstrap, "--timeout", "120"], readsErrors: true);
        var texts = await Task.WhenAll(tool.StandardOutput.ReadToEndAsync(), tool.StandardError.ReadToEndAsync());
        await tool.WaitForExitAsync();
        Assert.True(tool.ExitCode == 0, $"actorbroker {string.Join(' ', arguments)} exited with {tool.ExitCode}: {texts[0]}{texts[1]}");
        return texts[0].ReplaceLineEndings("\n").Split('\n', StringSplitOptions.RemoveEmptyEntries);
    }
}
