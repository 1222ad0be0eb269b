using System.CommandLine;
using ActorBroker.Administration;
using ActorBroker.Client;
using ActorBroker.Messages;

namespace ActorBroker.Cli.Commands.Cluster;

/// <summary><c>cluster drain NODE</c></summary>
internal static class ClusterDrainCommand
{
    public static Command Create(CliIo io)
    {
        var node = new Argument<int>("NODE") { Description = "Node ID." };
        var undo = OptionFactory.Flag("--undo", "Return the node to service.");
        var wait = OptionFactory.Flag("--wait", "Wait until all replicas and leaderships that can move have moved.");
        return new Command("drain", "Move replicas and leaderships off a node, and assign it no new ones.") { node, undo, wait }.WithAction(
            io, async context =>
        {
            var number = context.Get(node);
            if (context.Get(undo) && context.Get(wait)) throw new UsageException("there is nothing to wait for: give --undo or --wait");
            await context.Admin.DrainNodeAsync(new NodeId(number), !context.Get(undo), ct: context.Cancellation);
            var kept = context.Get(wait) ? await WaitAsync(context, new NodeId(number))
                .WithAdvice($"node {number} is still draining: see `actorbroker cluster describe`, or cancel with --undo") : 0;
            var done = context.Get(undo) ? $"node {number} is back in service"
                : !context.Get(wait) ? $"draining node {number}"
                : kept == 0 ? $"drained node {number}: it holds no partition"
                : $"drained node {number}: it leads nothing, and keeps {MessageFormat.Count(kept, "partition")} that every other node has "
                    + "as well";
            context.Report(done, new() { ["node"] = number, ["draining"] = !context.Get(undo) });
        });
    }

    /// <returns>The number of partitions that stay on the node because no other node can take their replicas.</returns>
    private static async Task<int> WaitAsync(CommandContext context, NodeId node)
    {
        var progress = new ReassignmentProgress(context);
        while (true)
        {
            var state = await ClusterState.ReadWithHiddenAsync(context.Admin, context.Cancellation);
            NodeId[] others = [.. state.UsableNodes.Where(other => other != node)];
            PartitionDescription[] onNode =
                [.. state.Partitions.Select(each => each.Partition).Where(partition => partition.Replicas.Contains(node))];
            var led = onNode.Count(partition => partition.Leader == node);
            var left = state.CountOn([node]);
            if (led == 0 && left == onNode.Length
                && onNode.All(partition => partition.Replicas.Length > 1 && others.All(partition.InSync.Contains)))
            {
                return onNode.Length;
            }

            await progress.WaitAsync($"node {node} has {MessageFormat.Count(left, "partition")} left, and leads {led}");
        }
    }
}
