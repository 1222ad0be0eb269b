namespace ActorBroker.Clients.Acceptance.Programs;

/// <summary>The command line tool, as a process of its own.</summary>
internal static class Tool
{
    public static Task<(int ExitCode, string Output)> RunAsync(string[] arguments, TimeSpan within)
    {
        var tool = Path.Combine(AppContext.BaseDirectory, "ActorBroker.Cli.dll");

        // In this folder, the tool needs the node's runtime configuration, to load one of Akka's dependencies from ASP.NET Core.
        var runtime = Path.Combine(AppContext.BaseDirectory, "actorbroker-node.runtimeconfig.json");
        return ChildProcess.RunAsync("dotnet", ["exec", "--runtimeconfig", runtime, tool, .. arguments], within);
    }
}
