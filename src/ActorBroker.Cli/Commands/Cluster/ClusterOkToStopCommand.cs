using System.CommandLine;
using System.Text.Json.Nodes;
using ActorBroker.Administration;
using ActorBroker.Cli.Output;
using ActorBroker.Client;
using ActorBroker.Messages;

namespace ActorBroker.Cli.Commands.Cluster;

/// <summary><c>cluster ok-to-stop NODE</c></summary>
internal static class ClusterOkToStopCommand
{
    private const int RowsMax = 20;

    public static Command Create(CliIo io)
    {
        var node = new Argument<int>("NODE") { Description = "Node ID." };
        var wait = OptionFactory.Flag("--wait", "Wait until the node may be stopped.");
        var downtime = OptionFactory.Flag(
            "--allow-downtime", "Ignore partitions that need all their replicas, such as those with fewer than three.");
        const string Description = "Check that all partitions and the metadata quorum stay available without a node; exit code 1 if not.";
        return new Command("ok-to-stop", Description) { node, wait, downtime }.WithAction(io, async context =>
        {
            var id = new NodeId(context.Get(node));
            var blockers = await CheckAsync(context, id, context.Get(wait), context.Get(downtime));
            Report(context, id, blockers);
            context.ExitCode = blockers.Length == 0 ? CommandLine.Ok : CommandLine.Failed;
        });
    }

    private static async Task<StopBlocker[]> CheckAsync(CommandContext context, NodeId node, bool waits, bool allowsDowntime)
    {
        var (clock, progress) = (context.Io.Clock, new Progress(context.Io));
        var backoff = new Backoff(clock, Timeout.InfiniteTimeSpan);
        while (true)
        {
            var survey = await ClusterStopCheck.TakeAsync(context.Admin, node, context.Cancellation);
            // A blocker is "by design" if its subject has too few replicas to tolerate the loss of any, so that waiting does not help.
            StopBlocker[] blockers = [.. survey.Blockers.Where(blocker => !(allowsDowntime && blocker.IsByDesign))];
            if (blockers.Length == 0 || !waits || blockers.Any(blocker => blocker.IsByDesign))
            {
                return blockers;
            }

            var more = blockers.Length > 1 ? $" and {blockers.Length - 1} more" : "";
            progress.Report($"waiting for {blockers[0].Subject}{more}: {blockers[0].Reason}");
            await backoff.WaitAsync(context.Cancellation);
        }
    }

    private static void Report(CommandContext context, NodeId node, StopBlocker[] blockers)
    {
        context.Report($"node {node} may {(blockers.Length == 0 ? "be stopped" : "not be stopped:")}", new()
        {
            ["node"] = node.Value,
            ["okToStop"] = blockers.Length == 0,
            ["obstacles"] = blockers.ToJson(blocker => new JsonObject { ["subject"] = blocker.Subject, ["reason"] = blocker.Reason }),
        });
        if (context.IsJson)
        {
            return;
        }

        foreach (var blocker in blockers.Take(RowsMax))
        {
            context.Output.WriteLine($"  {TextTable.Printable(blocker.Subject)}: {blocker.Reason}");
        }

        if (blockers.Length > RowsMax)
        {
            context.Output.WriteLine($"  … and {blockers.Length - RowsMax} more (--json has all)");
        }

        if (blockers.Count(blocker => blocker.IsByDesign) is > 0 and var count)
        {
            context.Output.WriteLine($"{count} of these would be unavailable without any one replica, so waiting does not help. "
                + "Give them three replicas and a min.insync.replicas below that, or pass --allow-downtime.");
        }
    }
}
