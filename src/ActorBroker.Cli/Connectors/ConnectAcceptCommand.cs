using System.CommandLine;
using ActorBroker.Cli.Commands;
using ActorBroker.Connect.Running;

namespace ActorBroker.Cli.Connectors;

/// <summary><c>connect accept</c></summary>
internal static class ConnectAcceptCommand
{
    public static Command Create(CliIo io)
    {
        var name = new Argument<string>("NAME") { Description = "Name of the connector." };
        var table = new Argument<string?>("TABLE") { Description = "Only this table, or a sink's topic.", Arity = ArgumentArity.ZeroOrOne };
        var command = new Command(
            "accept", "End the alarms about known losses without repairing the copy, or let a scan's mass delete through.")
        {
            name, table, ConnectorAdmin.Set,
        };
        return command.WithAction(io, async context =>
        {
            var admin = await ConnectorAdmin.OpenAsync(context);
            var (connector, only) = (await admin.FindAsync(context.Get(name)), context.Get(table));
            var losses = await admin.LossesAsync(connector);

            // The status of a stopped source shows only the stop, so the operator has not seen its other losses.
            string[]? subjects = only is not null ? [only, RouteTemplate.TopicOf(connector.Name, only)]
                : losses.ContainsKey(Loss.Stop) ? [Loss.Stop.Subject]
                : null;
            var chosen = losses.Where(loss => subjects?.Contains(loss.Key.Subject) != false).ToDictionary();
            var isDeletion = chosen.Keys.All(loss => loss.HoldsDeletes);
            chosen = chosen.Where(loss => loss.Key.HoldsDeletes == isDeletion).ToDictionary();
            var others = SubjectsOf(losses.Keys.Except(chosen.Keys));
            if (chosen.Count == 0)
            {
                throw new CliException($"{connector} has no known loss{(losses.Count == 0 ? "" : $" of {only}, only of {others}")}");
            }

            var what = isDeletion ? "publishing the deletes of" : "accepting that these copies may differ:";
            await context.Io.Error.WriteLineAsync($"{what} {SubjectsOf(chosen.Keys)}");
            if (others.Length > 0) await context.Io.Error.WriteLineAsync($"these keep their known losses: {others}");
            await admin.ChangeAsync(connector, chosen);
        });
    }

    private static string SubjectsOf(IEnumerable<Loss> losses) =>
        string.Join(", ", losses.Select(loss => loss.Subject).Distinct().Order(StringComparer.Ordinal));
}
