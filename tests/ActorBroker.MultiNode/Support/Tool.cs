using ActorBroker.MultiNode.Conducting;

namespace ActorBroker.MultiNode.Support;

/// <summary>Runs the command-line tool as a process, against one node.</summary>
internal static class Tool
{
    private static readonly string Program = Path.Combine(AppContext.BaseDirectory, "ActorBroker.Cli.dll");

    /// <summary>This project's, because its output lacks those of the tool's assemblies that ASP.NET Core has.</summary>
    private static readonly string RuntimeConfig = Path.ChangeExtension(RoleProcess.Program, "runtimeconfig.json");

    /// <summary>The arguments of <c>dotnet exec</c> that start it.</summary>
    public static string[] Command => ["--runtimeconfig", RuntimeConfig, Program];

    /// <summary>The same for the program behind <c>actorbroker query</c>.</summary>
    public static string[] QueryCommand =>
        ["--runtimeconfig", RuntimeConfig, Path.Combine(AppContext.BaseDirectory, "actorbroker-query.dll")];

    /// <summary>Asserts the exit code, and returns the last lines of the output.</summary>
    /// <param name="command">Its words, separated by spaces.</param>
    public static async Task<string> RunAsync(ClusterNode node, string command, int exitCode = 0)
    {
        var result = await TryAsync(node, command.Split(' '));
        Assert.True(result.ExitCode == exitCode, $"`{command}` exited with {result.ExitCode}:\n{result.Output}");
        return result.Output;
    }

    public static async Task<(int ExitCode, string Output)> TryAsync(ClusterNode node, params string[] words)
    {
        await using var tool = new MultiNodeProcess("tool", Program, [], Path.Combine(node.Folder, "tool.log"))
        {
            ProgramOverride = [.. Command, .. words, "--bootstrap", $"127.0.0.1:{node.KafkaPort}"],
        };
        tool.Start();
        return (await tool.EndAsync(Cluster.TimeLimit), tool.Tail());
    }
}
