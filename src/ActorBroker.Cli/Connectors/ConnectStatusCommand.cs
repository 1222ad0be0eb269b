using System.CommandLine;
using System.Text.Json.Nodes;
using ActorBroker.Administration;
using ActorBroker.Cli.Commands;
using ActorBroker.Cli.Output;
using ActorBroker.Client.Connectors;
using ActorBroker.Connect.Running;
using ActorBroker.Connect.Scan;
using ActorBroker.Messages.Connectors;

namespace ActorBroker.Cli.Connectors;

/// <summary><c>connect status</c></summary>
internal static class ConnectStatusCommand
{
    public static Command Create(CliIo io)
    {
        var name = new Argument<string?>("NAME") { Description = "Only this connector.", Arity = ArgumentArity.ZeroOrOne };
        return new Command("status", "Show each connector's worker, lag and errors.") { name }.WithAction(io, async context =>
        {
            var admin = await ConnectorAdmin.OpenAsync(context);
            var connectors = context.Get(name) is { } one
                ? [await admin.FindAsync(one)]
                : (await admin.Catalog.ListAsync(ct: context.Cancellation)).Values;
            var statuses = await admin.Catalog.ReadStatusesAsync(context.Cancellation);
            var table = new TextTable("CONNECTOR", "KIND", "STATE", "WORKER", "LAG", "RECORDS", "DEAD LETTERS", "FAILURES");
            List<JsonObject> all = [];
            List<string> errors = [];
            foreach (var connector in connectors.OrderBy(connector => connector.Name, StringComparer.Ordinal))
            {
                var status = ConnectorReports.CurrentStatus(connector, statuses, io.Clock);
                var lag = status?.Lag is not { Unit: not KnownLosses.UnknownLag } behind ? "-"
                    : behind.Unit == "bytes" ? MessageFormat.Size(behind.Amount)
                    : $"{behind.Amount} {behind.Unit}";
                var state = ColouredCell.State(ConnectorReports.WithAlarm(StateOf(connector, status), status?.Lag?.Alarm));
                table.Add(
                    connector.Name, connector.Kind, state, status?.Worker, lag, status?.Records, status?.DeadLetters, status?.Failures);
                all.Add(ToJson(connector, status));
                errors.AddRange(
                    new[] { status?.Error, status?.Lag?.Alarm }.OfType<string>().Distinct().Select(error => $"{connector.Name}: {error}"));
                if (status?.Lag?.Waiting is { } waiting) errors.Add($"{connector.Name}: {waiting}");
                if (connector.Kind != ScanSource.Kind || context.Get(name) is null) continue;
                errors.InsertRange(0, DescribeTables(await admin.Catalog.ReadStateAsync(connector, ct: context.Cancellation), all[^1]));
            }

            context.List(table, all, json => json);
            if (!context.IsJson) errors.ForEach(error => context.Output.WriteLine(error));
        });
    }

    public static string StateOf(ConnectorDescription connector, ConnectorStatus? status) => (connector.Goal, status?.State) switch
    {
        (ConnectorGoal.Delete, _) => "deleting",
        (ConnectorGoal.Run, ConnectorState.Paused) => "disabled",    // table.enable is off; `connect resume` does not change that
        (_, { } state) => state.ToString().ToLowerInvariant(),
        _ => "without a worker",
    };

    public static JsonObject ToJson(ConnectorDescription connector, ConnectorStatus? status) => new()
    {
        ["connector"] = connector.Name,
        ["kind"] = connector.Kind,
        ["state"] = StateOf(connector, status),
        ["worker"] = status?.Worker,
        ["lag"] = status?.Lag?.Unit == KnownLosses.UnknownLag ? null : status?.Lag?.Amount,
        ["lagUnit"] = status?.Lag?.Unit,
        ["records"] = status?.Records,
        ["deadLetters"] = status?.DeadLetters,
        ["failures"] = status?.Failures,
        ["error"] = status?.Error,
        ["alarm"] = status?.Lag?.Alarm,
        ["waiting"] = status?.Lag?.Waiting,
    };

    /// <summary>Adds a scan's tables to its JSON, and returns a line for each.</summary>
    private static IEnumerable<string> DescribeTables(StateView state, JsonObject status)
    {
        List<(string Name, ScanPosition At)> tables =
            state.EntriesOf(ScanPosition.All).FindAll(each => !state[ScanPosition.Deselected[each.Key]]);
        status["tables"] = new JsonArray(
            [.. tables.Select(each => new JsonObject { ["table"] = each.Name, ["rows"] = each.At.Rows, ["repaired"] = each.At.Repaired })]);
        return tables.Select(each => $"{each.Name}: {MessageFormat.Count(each.At.Rows, "row")}"
            + (each.At.Repaired == 0 ? "" : $"; scans found {MessageFormat.Count(each.At.Repaired, "change")} that the cursor missed"));
    }
}
