using System.Diagnostics;

namespace ActorBroker.Benchmarks;

/// <summary>Starts child processes, including further instances of this program.</summary>
internal static class Peer
{
    /// <param name="role">The other process's only argument.</param>
    /// <param name="isNode">Whether the process runs with the runtime settings of the node's program, such as those of the garbage
    /// collector.</param>
    /// <returns>The process, and the first line that it printed.</returns>
    public static async Task<(Process Process, string[] Words)> StartAsync(string role, bool isNode = false)
    {
        var start = new ProcessStartInfo(Environment.ProcessPath!) { RedirectStandardInput = true, RedirectStandardOutput = true };
        if (isNode)
        {
            start.FileName = "dotnet";
            var settings = Path.Combine(AppContext.BaseDirectory, "actorbroker-node.runtimeconfig.json");
            Array.ForEach(["exec", "--runtimeconfig", settings, typeof(Peer).Assembly.Location], start.ArgumentList.Add);
        }
        else if (Path.GetFileNameWithoutExtension(Environment.ProcessPath!) == "dotnet")
        {
            start.ArgumentList.Add(Environment.GetCommandLineArgs()[0]);
        }

        start.ArgumentList.Add(role);
        var process = TestProcess.Start(start);
        var line = await process.StandardOutput.ReadLineAsync();
        return (process, line?.Split(' ') ?? throw new InvalidOperationException($"{role} has ended"));
    }

    public static async Task StopAsync(Process process)
    {
        process.StandardInput.Close();
        await process.WaitForExitAsync();
    }

    /// <summary>Runs a program to its end and returns what it printed.</summary>
    public static Task<string> RunAsync(string file, params string[] arguments) => TestProcess.OutputOfAsync(file, arguments);
}
