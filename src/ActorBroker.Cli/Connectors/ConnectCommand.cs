using System.CommandLine;
using ActorBroker.Cli.Commands;
using ActorBroker.Cli.Output;
using ActorBroker.Client.Connectors;

namespace ActorBroker.Cli.Connectors;

/// <summary><c>connect</c>, and what it does to a connector that is there.</summary>
internal static class ConnectCommand
{
    public static Command Create(CliIo io)
    {
        var command = new Command("connect", "Bring databases, files and other clusters into topics, and topics into databases, search indexes and lakes.") { ConnectorDesk.Group };
        Command[] all =
        [
            .. ConnectCreateCommand.All(io),
            ConnectStatusCommand.Create(io),
            Change(io, "pause", "Stop a connector; it keeps its positions.", ConnectorGoal.Pause),
            Change(io, "resume", "Let a paused connector go on.", ConnectorGoal.Run),
            Change(io, "restart", "Start a connector again at once, from its positions; with other settings if you say so.", ConnectorGoal.Run),
            Delete(io),
            Positions(io),
        ];
        Array.ForEach(all, command.Add);
        return command;
    }

    private static Argument<string> Name() => new("NAME") { Description = "Name of the connector." };

    private static Command Change(CliIo io, string verb, string help, ConnectorGoal goal)
    {
        var name = Name();
        return new Command(verb, help) { name, ConnectorDesk.Set }.Does(io, async context =>
        {
            var desk = await ConnectorDesk.OpenAsync(context);
            await desk.ChangeAsync(await desk.FindAsync(context.Get(name)) with { Goal = goal });
        });
    }

    private static Command Delete(CliIo io)
    {
        var (name, force) = (Name(), Opt.Flag("--force", "Without a worker, and without its source: a replication slot stays there, and fills the disk."));
        return new Command("delete", "Delete a connector, its positions, and what it has set up at its source. Its topics stay.") { name, force }.Does(io, async context =>
        {
            var desk = await ConnectorDesk.OpenAsync(context);
            var connector = await desk.FindAsync(context.Get(name));
            await (context.Get(force) ? desk.Catalog.ForgetAsync(connector, context.Cancellation) : desk.DeleteAsync(connector));
            context.Report($"connector {connector.Name} is deleted", new() { ["connector"] = connector.Name, ["deleted"] = true });
        });
    }

    private static Command Positions(CliIo io)
    {
        var (name, reset) = (Name(), Opt.Flag("--reset", "Forget them: the connector begins anew, and all comes again."));
        return new Command("positions", "Show how far a connector is.") { name, reset, ConnectorDesk.Set }.Does(io, async context =>
        {
            if (!context.Get(reset) && context.Get(ConnectorDesk.Set) is [_, ..]) throw new UsageException("--set changes settings, together with --reset; single positions cannot be set");
            var desk = await ConnectorDesk.OpenAsync(context);
            var connector = await desk.FindAsync(context.Get(name));
            if (context.Get(reset))
            {
                await desk.ChangeAsync(connector with { Lineage = "" });
                return;
            }

            var positions = (await desk.Catalog.ReadPositionsAsync(connector, ct: context.Cancellation)).OrderBy(each => each.Key, StringComparer.Ordinal).ToList();
            var table = new TextTable("OF", "POSITION");
            positions.ForEach(each => table.Add(each.Key, each.Value));
            context.List(table, positions, each => new() { ["of"] = each.Key, ["position"] = each.Value });
        });
    }
}
