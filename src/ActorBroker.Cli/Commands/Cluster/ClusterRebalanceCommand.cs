using System.CommandLine;
using System.Globalization;
using System.Text.Json.Nodes;
using ActorBroker.Cli.Output;
using ActorBroker.Client;
using ActorBroker.Kafka.Messages;
using static ActorBroker.Kafka.Messages.RebalanceData;

namespace ActorBroker.Cli.Commands.Cluster;

/// <summary><c>cluster rebalance</c></summary>
internal static class ClusterRebalanceCommand
{
    public static Command Create(CliIo io)
    {
        var dryRun = OptionFactory.Flag("--dry-run", "Show the measured load and the plan, and move nothing.");
        const string Description = "Even out the nodes' measured traffic and disk use now; exit code 1 if no plan can be made.";
        return new Command("rebalance", Description) { dryRun }.WithAction(io, async context =>
        {
            var plan = await context.Admin.RebalanceAsync(context.Get(dryRun), context.Cancellation)
                ?? throw new CliException("cannot rebalance: only ActorBroker balances by load");
            if (plan.Obstacle is { } obstacle)
            {
                throw new CliException($"cannot rebalance: {obstacle}");
            }

            if (context.IsJson)
            {
                context.Json.Write(ToJson(plan, context.Get(dryRun)));
            }
            else
            {
                Print(context, plan, context.Get(dryRun));
            }
        });
    }

    private static void Print(CommandContext context, RebalanceData plan, bool isDryRun)
    {
        var table = new TextTable("NODE", "BYTES/S", "REQUESTS/S", "LOAD/MEAN", "PLANNED", "DISK", "PLANNED");
        foreach (var node in plan.Nodes)
        {
            table.Add(
                node.BrokerId, MessageFormat.Size(Math.Round(node.BytesPerSecond)), Text(node.RequestsPerSecond, "0"),
                Text(node.Load, "0.00"), Text(node.PlannedLoad, "0.00"), MessageFormat.Size(node.DiskBytes),
                MessageFormat.Size(node.PlannedDiskBytes));
        }

        table.WriteTo(context.Output);
        context.Output.WriteLine("");
        foreach (var step in plan.Steps)
        {
            var name = step.Topic is { } topic ? $"{TextTable.Printable(topic)}-{step.PartitionIndex}" : "(no Describe on the topic)";
            context.Output.WriteLine($"{name}: move {Subject(step)} to node {step.To}");
            context.Output.WriteLine($"  {step.Reason}");
        }

        var steps = MessageFormat.Count(plan.Steps.Count, "step");
        context.Output.WriteLine(plan.Steps.Count == 0 ? $"nothing to do: {plan.Note}"
            : isDryRun ? $"planned {steps}; run the command without --dry-run to start now"
            : $"started {steps}; `{CommandLine.Name} why --kind move` shows the progress");
        if (plan is { Steps.Count: > 0, Note: { } note })
        {
            context.Output.WriteLine(note);
        }
    }

    private static string Subject(RebalanceStep step) =>
        step.ReplicaFrom < 0 ? $"the leadership from node {step.LeaderFrom}"
        : step.LeaderFrom < 0 ? $"the replica from node {step.ReplicaFrom}"
        : step.LeaderFrom == step.ReplicaFrom ? $"the leadership and the replica from node {step.ReplicaFrom}"
        : $"the leadership from node {step.LeaderFrom} and the replica from node {step.ReplicaFrom}";

    private static string Text(double value, string format) => value.ToString(format, CultureInfo.InvariantCulture);

    private static JsonObject ToJson(RebalanceData plan, bool isDryRun) => new()
    {
        ["dryRun"] = isDryRun,
        ["nodes"] = plan.Nodes.ToJson(node => new JsonObject
        {
            ["node"] = node.BrokerId,
            ["bytesPerSecond"] = Math.Round(node.BytesPerSecond),
            ["requestsPerSecond"] = Math.Round(node.RequestsPerSecond, 1),
            ["load"] = Math.Round(node.Load, 3),
            ["plannedLoad"] = Math.Round(node.PlannedLoad, 3),
            ["diskBytes"] = node.DiskBytes,
            ["plannedDiskBytes"] = node.PlannedDiskBytes,
        }),
        ["steps"] = plan.Steps.ToJson(step => new JsonObject
        {
            ["topic"] = step.Topic,
            ["partition"] = step.PartitionIndex,
            ["leaderFrom"] = step.LeaderFrom < 0 ? null : step.LeaderFrom,
            ["replicaFrom"] = step.ReplicaFrom < 0 ? null : step.ReplicaFrom,
            ["to"] = step.To,
            ["reason"] = step.Reason,
        }),
        ["note"] = plan.Note,
    };
}
