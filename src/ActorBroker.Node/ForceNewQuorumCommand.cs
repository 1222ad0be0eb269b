using System.CommandLine;

namespace ActorBroker.Node;

/// <summary><c>force-new-quorum NODE …</c>: unsafe recovery from this node after most nodes are permanently lost.</summary>
internal static class ForceNewQuorumCommand
{
    /// <param name="options">The options that the node normally starts with.</param>
    public static Command Create(Func<ParseResult, BrokerNodeOptions> options, TextWriter output, TextWriter errors)
    {
        var lost = new Argument<int[]>("NODE") { Description = "ID of a permanently lost node.", Arity = ArgumentArity.OneOrMore };
        var yes = new Option<bool>("--yes") { Description = "Skip the confirmation." };
        var command = new Command(
            "force-new-quorum",
            "Unsafe recovery after losing most nodes: continue from this stopped node's data. Lists the losses first.") { lost, yes };
        command.SetAction(async (parsed, _) =>
        {
            try
            {
                return await RunAsync(options(parsed), parsed.GetValue(lost) ?? [], parsed.GetValue(yes), output, errors).ConfigureAwait(
                    false);
            }
            catch (NodeStartException cause)
            {
                await errors.WriteLineAsync($"actorbroker-node: {cause.Message}", CancellationToken.None).ConfigureAwait(false);
                return 1;
            }
        });
        return command;
    }

    private static async Task<int> RunAsync(BrokerNodeOptions options, int[] lost, bool isConfirmed, TextWriter output, TextWriter errors)
    {
        using var rescue = ClusterRescue.Open(options, lost);
        foreach (var line in rescue.Plan)
        {
            await output.WriteLineAsync($"* {line}").ConfigureAwait(false);
        }

        if (await rescue.FindAliveAsync().ConfigureAwait(false) is { } alive)
        {
            throw new NodeStartException(
                $"nothing was changed: node {alive} is reachable, so it is not lost. Stop it, or do not force a new quorum");
        }

        if (!isConfirmed)
        {
            await output.WriteAsync("Type yes to continue: ").ConfigureAwait(false);
            await output.FlushAsync().ConfigureAwait(false);
            if (Console.In.ReadLine()?.Trim() != "yes")
            {
                await errors.WriteLineAsync("nothing was changed (--yes skips the confirmation)").ConfigureAwait(false);
                return 1;
            }
        }

        rescue.CarryOut();
        await output.WriteLineAsync("Done. Start this node normally, and then the other remaining nodes.").ConfigureAwait(false);
        return 0;
    }
}
