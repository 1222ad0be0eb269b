using System.CommandLine;

namespace ActorBroker.Cli.Commands;

internal static class CommandActions
{
    /// <summary>Adds another name that Kafka's operators try.</summary>
    public static Command AlsoNamed(this Command command, string alias)
    {
        command.Aliases.Add(alias);
        return command;
    }

    /// <summary>Sets a command's action. Its output is flushed when it completes.</summary>
    /// <param name="isOffline">The command contacts no broker, so it does not read the client config.</param>
    public static Command WithAction(this Command command, CliIo io, Func<CommandContext, Task> run, bool isOffline = false)
    {
        command.SetAction(async (parsed, cancellation) =>
        {
            using var context = new CommandContext(parsed, io, isOffline, cancellation);
            await run(context);
            await context.Output.FlushAsync(CancellationToken.None);
            return context.ExitCode;
        });
        return command;
    }
}
