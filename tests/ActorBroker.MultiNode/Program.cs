using System.Diagnostics;
using System.Globalization;
using ActorBroker.MultiNode.Conducting;
using ActorBroker.MultiNode.Roles;
using ActorBroker.Sessions.Transport;

namespace ActorBroker.MultiNode;

/// <summary>The entry point of the processes that specs start. Each plays one role.</summary>
internal static class Program
{
    private const string Usage =
        "usage: dotnet exec ActorBroker.MultiNode.dll --role NAME --conductor PORT --play broker|echo|machine --config FILE "
        + "[--clock stepped] [--boot ID --clock-step TIME]";

    public static async Task<int> Main(string[] args)
    {
        var words = args.Chunk(2).Where(pair => pair.Length == 2).ToDictionary(pair => pair[0], pair => pair[1]);
        if (!words.TryGetValue("--role", out var role) || !words.TryGetValue("--conductor", out var port)
            || !words.TryGetValue("--play", out var play))
        {
            await Console.Error.WriteLineAsync(Usage);
            return 2;
        }

        InlineCompletions.EnableForBrokerSocketsOnly();    // as the node's program does
        using var agent = await RoleAgent.ConnectAsync(role, int.Parse(port, CultureInfo.InvariantCulture));
        switch (play)
        {
            case "broker" when words.TryGetValue("--config", out var config):
                return await BrokerRole.RunAsync(
                    agent, await File.ReadAllTextAsync(config), words.ContainsKey("--clock") ? new SteppedClock() : null,
                    () => RunCommandsAsync(agent));
            case "machine" when words.TryGetValue("--config", out var file):
                _ = RunCommandsAsync(agent);
                return await MachineRole.RunAsync(
                    file, new Machine(words["--boot"], TimeSpan.Parse(words["--clock-step"], CultureInfo.InvariantCulture)));
            case "echo" when words.TryGetValue("--config", out var config):
                return await EchoRole.RunAsync(agent, await File.ReadAllTextAsync(config), () => RunCommandsAsync(agent));
            default:
                await Console.Error.WriteLineAsync(Usage);
                return 2;
        }
    }

    /// <summary>Runs commands. Once the conductor is gone, a graceful shutdown is pointless: the data folder is already deleted.</summary>
    private static async Task RunCommandsAsync(RoleAgent agent)
    {
        if (await agent.RunAsync())
        {
            using var self = Process.GetCurrentProcess();
            self.Kill();
        }
    }
}
