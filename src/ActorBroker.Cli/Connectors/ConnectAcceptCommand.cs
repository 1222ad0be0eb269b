extern alias Connect;

using System.CommandLine;
using ActorBroker.Cli.Commands;
using Connect::ActorBroker.Connect.Running;

namespace ActorBroker.Cli.Connectors;

/// <summary><c>connect accept</c></summary>
internal static class ConnectAcceptCommand
{
    public static Command Create(CliIo io)
    {
        var name = new Argument<string>("NAME") { Description = "Name of the connector." };
        var table = new Argument<string?>("TABLE") { Description = "Only this table, or a sink's topic.", Arity = ArgumentArity.ZeroOrOne };
        var command = new Command("accept", "End the alarms about known losses, without repairing the copy.")
        {
            name, table, ConnectorAdmin.Set,
        };
        return command.WithAction(io, async context =>
        {
            var admin = await ConnectorAdmin.OpenAsync(context);
            var (connector, only) = (await admin.FindAsync(context.Get(name)), context.Get(table));
            var losses = await admin.LossesAsync(connector);
            string[] subjects = [only ?? "", RouteTemplate.Escape($"{connector.Name}.{only}")];
            var chosen = losses.FindAll(loss => only is null || subjects.Contains(KnownLosses.SubjectOf(loss)));
            if (chosen.Count == 0)
            {
                var others = string.Join(", ", losses.Select(KnownLosses.SubjectOf).Distinct());
                throw new CliException($"{connector} has no known loss{(losses.Count == 0 ? "" : $" of {only}, only of {others}")}");
            }

            var accepted = string.Join(", ", chosen.Select(KnownLosses.SubjectOf).Distinct());
            await context.Io.Error.WriteLineAsync($"accepting that these copies may differ: {accepted}");
            await admin.ChangeAsync(connector, chosen);
        });
    }
}
