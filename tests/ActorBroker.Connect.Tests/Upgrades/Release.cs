using ActorBroker.Cli.Tests.Support;
using ActorBroker.Clients.Acceptance.Programs;

namespace ActorBroker.Connect.Tests.Upgrades;

/// <summary>The node and the tool of one version.</summary>
/// <param name="Node">The path of <c>actorbroker-node.dll</c>.</param>
/// <param name="Tool">The path of <c>ActorBroker.Cli.dll</c>, or null for the tool in the test's process.</param>
internal sealed record Release(string Name, string Node, string? Tool)
{
    public static Release Last => new("the last release", Required("ACTORBROKER_EARLIER_NODE"), Required("ACTORBROKER_EARLIER_TOOL"));

    public static Release Current => new(
        "this version",
        Environment.GetEnvironmentVariable("ACTORBROKER_PUBLISHED_NODE") ?? Path.Combine(AppContext.BaseDirectory, "actorbroker-node.dll"),
        Tool: null);

    public async Task RunToolAsync(string[] words)
    {
        var (exitCode, output) = Tool is null
            ? await RunInProcessAsync(words)
            : await ChildProcess.RunAsync("dotnet", [Tool, .. words], UpgradedNode.TimeLimit);
        Assert.True(exitCode == 0, $"`{string.Join(' ', words)}` of {Name} ended with {exitCode}: {output}");
    }

    private static async Task<(int ExitCode, string Output)> RunInProcessAsync(string[] words)
    {
        var run = await CliRun.OfAsync(words);
        return (run.ExitCode, run.Output + run.Error);
    }

    private static string Required(string variable) => Environment.GetEnvironmentVariable(variable)
        ?? throw new InvalidOperationException($"{variable} is not set: run `.ci/full upgrades`, which builds the last release");
}
