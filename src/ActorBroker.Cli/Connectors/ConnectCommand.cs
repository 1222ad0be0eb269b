using System.CommandLine;
using ActorBroker.Cli.Commands;
using ActorBroker.Cli.Output;
using ActorBroker.Client.Connectors;

namespace ActorBroker.Cli.Connectors;

/// <summary><c>connect</c>, and its subcommands for existing connectors.</summary>
internal static class ConnectCommand
{
    public static Command Create(CliIo io)
    {
        var command = new Command("connect", "Manage source and sink connectors.") { ConnectorAdmin.Group };
        Command[] all =
        [
            .. ConnectCreateCommand.All(io),
            ConnectStatusCommand.Create(io),
            Change(io, "pause", "Pause a connector, keeping its offsets.", ConnectorGoal.Pause),
            Change(io, "resume", "Resume a paused connector.", ConnectorGoal.Run),
            Change(io, "restart", "Restart a connector from its offsets, optionally with new settings.", ConnectorGoal.Run),
            Delete(io),
            Offsets(io),
            Snapshot(io),
            ConnectAcceptCommand.Create(io),
            ConnectVerifyCommand.Create(io),
        ];
        Array.ForEach(all, command.Add);
        foreach (var changing in all.Where(each => each.Name is not ("status" or "verify"))) changing.Add(Confirmation.Yes);
        return command;
    }

    private static Argument<string> Name() => new("NAME") { Description = "Name of the connector." };

    private static Command Change(CliIo io, string verb, string help, ConnectorGoal goal)
    {
        var name = Name();
        return new Command(verb, help) { name, ConnectorAdmin.Set }.WithAction(io, async context =>
        {
            var admin = await ConnectorAdmin.OpenAsync(context);
            await admin.ChangeAsync(await admin.FindAsync(context.Get(name)) with { Goal = goal });
        });
    }

    private static Command Delete(CliIo io)
    {
        var (name, force) =
            (Name(),
                OptionFactory.Flag("--force", "Skip the cleanup at the source. A leftover replication slot fills the database's disk."));
        return new Command(
            "delete", "Delete a connector, its offsets and its resources at the source. Its topics remain.") { name, force }.WithAction(
                io, async context =>
        {
            var admin = await ConnectorAdmin.OpenAsync(context);
            var connector = await admin.FindAsync(context.Get(name));
            await admin.ConfirmDeletionAsync(connector, context.Get(force));
            await (context.Get(force) ? admin.Catalog.ForgetAsync(connector, context.Cancellation) : admin.DeleteAsync(connector));
            context.Report($"connector {connector.Name} is deleted", new() { ["connector"] = connector.Name, ["deleted"] = true });
        });
    }

    private static Command Snapshot(CliIo io)
    {
        var (name, table) = (Name(), new Argument<string>("TABLE") { Description = "A captured table or pattern, like public.orders." });
        var command = new Command("snapshot", "Read a captured table again, in order with its changes.") { name, table };
        return command.WithAction(io, async context =>
        {
            var admin = await ConnectorAdmin.OpenAsync(context);
            var connector = await admin.FindAsync(context.Get(name));
            if (!InternalNames.IsDatabaseSource(connector.Kind))
            {
                throw new CliException($"{connector} takes no snapshots: only postgres, mysql, mongodb and scan connectors do");
            }

            if (connector.Goal != ConnectorGoal.Run) throw new CliException($"{connector} is not running: resume it first");

            // The revision changes with every update, so it distinguishes this request from earlier ones.
            var settings = connector.Settings.ToDictionary();
            settings[$"snapshot-request.{context.Get(table)}"] = connector.Revision;
            await admin.ChangeAsync(connector with { Settings = settings });
        });
    }

    private static Command Offsets(CliIo io)
    {
        var (name, reset) = (Name(), OptionFactory.Flag("--reset", "Reset the offsets, so that everything is delivered again."));
        var command = new Command("offsets", "Show or reset a connector's offsets.") { name, reset, ConnectorAdmin.Set };
        return command.WithAction(io, async context =>
        {
            if (!context.Get(reset) && context.Get(ConnectorAdmin.Set) is [_, ..])
            {
                throw new UsageException("--set changes settings, together with --reset; single offsets cannot be set");
            }

            var admin = await ConnectorAdmin.OpenAsync(context);
            var connector = await admin.FindAsync(context.Get(name));
            if (context.Get(reset))
            {
                // A connector's offsets are stored under its lineage ID. An empty one makes the catalog assign a new ID, which
                // has no offsets.
                await admin.ChangeAsync(connector with { Lineage = "" });
                return;
            }

            var offsets = (await admin.Catalog.ReadPositionsAsync(connector, ct: context.Cancellation))
                .OrderBy(each => each.Key, StringComparer.Ordinal).ToList();
            var table = new TextTable("OF", "POSITION");
            offsets.ForEach(each => table.Add(each.Key, each.Value));
            context.List(table, offsets, each => new() { ["of"] = each.Key, ["position"] = each.Value });
        });
    }
}
