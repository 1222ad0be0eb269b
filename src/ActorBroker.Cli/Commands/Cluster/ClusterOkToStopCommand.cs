using System.CommandLine;
using System.Text.Json.Nodes;
using ActorBroker.Cli.Administration;
using ActorBroker.Cli.Output;
using ActorBroker.Client;
using ActorBroker.Messages;

namespace ActorBroker.Cli.Commands.Cluster;

/// <summary><c>cluster ok-to-stop NODE</c></summary>
internal static class ClusterOkToStopCommand
{
    private const int RowsMax = 20;

    /// <summary>Leaders before 1.2.0 take this long to remove a restarted replica that lags from the ISR.</summary>
    private static readonly TimeSpan OlderIsrDelay = TimeSpan.FromSeconds(8);

    public static Command Create(CliIo io)
    {
        var node = new Argument<int>("NODE") { Description = "Node ID." };
        var wait = Opt.Flag("--wait", "Wait until the node may be stopped.");
        var downtime = Opt.Flag(
            "--allow-downtime", "Ignore what cannot do without any of its replicas, such as topics with fewer than three.");
        const string Description = "Check that all partitions and the metadata quorum stay available without a node; exit code 1 if not.";
        return new Command("ok-to-stop", Description) { node, wait, downtime }.Does(io, async context =>
        {
            var id = new NodeId(context.Get(node));
            var obstacles = await CheckAsync(context, id, context.Get(wait), context.Get(downtime));
            Report(context, id, obstacles);
            context.ExitCode = obstacles.Length == 0 ? CommandLine.Ok : CommandLine.Failed;
        });
    }

    private static async Task<StopObstacle[]> CheckAsync(CommandContext context, NodeId node, bool waits, bool allowsDowntime)
    {
        var (clock, progress) = (context.Io.Clock, new Progress(context.Io));
        var backoff = new Backoff(clock, Timeout.InfiniteTimeSpan);
        long? clearSince = null;
        while (true)
        {
            var survey = await StopSurvey.TakeAsync(context.Admin, node, context.Cancellation);
            StopObstacle[] obstacles = [.. survey.Obstacles.Where(obstacle => !(allowsDowntime && obstacle.IsByDesign))];
            clearSince = obstacles.Length > 0 ? null : clearSince ?? clock.GetTimestamp();
            var isFinal = clearSince is { } since
                ? survey.HasConfirmedIsrs || clock.GetElapsedTime(since) >= OlderIsrDelay
                : !waits || obstacles.Any(obstacle => obstacle.IsByDesign);
            if (isFinal)
            {
                return obstacles;
            }

            progress.Report(obstacles is [var first, ..]
                ? $"waiting for {first.Subject}{(obstacles.Length > 1 ? $" and {obstacles.Length - 1} more" : "")}: {first.Reason}"
                : $"a node is older than 1.2.0: checking that the ISRs hold for {OlderIsrDelay.TotalSeconds} s");
            await backoff.WaitAsync(context.Cancellation);
        }
    }

    private static void Report(CommandContext context, NodeId node, StopObstacle[] obstacles)
    {
        context.Report($"node {node} may {(obstacles.Length == 0 ? "be stopped" : "not be stopped:")}", new()
        {
            ["node"] = node.Value,
            ["okToStop"] = obstacles.Length == 0,
            ["obstacles"] = obstacles.ToJson(obstacle => new JsonObject { ["subject"] = obstacle.Subject, ["reason"] = obstacle.Reason }),
        });
        if (context.IsJson)
        {
            return;
        }

        foreach (var obstacle in obstacles.Take(RowsMax))
        {
            context.Output.WriteLine($"  {TextTable.Printable(obstacle.Subject)}: {obstacle.Reason}");
        }

        if (obstacles.Length > RowsMax)
        {
            context.Output.WriteLine($"  … and {obstacles.Length - RowsMax} more (--json has all)");
        }

        if (obstacles.Count(obstacle => obstacle.IsByDesign) is > 0 and var count)
        {
            context.Output.WriteLine($"{count} of these would be unavailable without any one replica, so waiting does not help. "
                + "Give them three replicas and a min.insync.replicas below that, or pass --allow-downtime.");
        }
    }
}
