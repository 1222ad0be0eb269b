using System.CommandLine;
using ActorBroker.Administration;
using ActorBroker.Client;
using ActorBroker.Messages;

namespace ActorBroker.Cli.Commands.Cluster;

/// <summary><c>cluster decommission NODE</c></summary>
internal static class ClusterDecommissionCommand
{
    public static Command Create(CliIo io)
    {
        var node = new Argument<int>("NODE") { Description = "ID of the offline node." };
        var accept = OptionFactory.Flag(
            "--accept-loss", "Accept data loss: partitions that lose their majority continue from a surviving replica, or empty.");
        var wait = OptionFactory.Flag("--wait", "Wait until the node is removed.");
        return new Command("decommission", "Rebuild a lost node's replicas elsewhere, then remove it.") { node, accept, wait }.WithAction(
            io, async context =>
        {
            var number = context.Get(node);
            var lost = await context.Admin.RemoveNodeAsync(new NodeId(number), context.Get(accept), ct: context.Cancellation);
            if (context.Get(wait))
            {
                await WaitAsync(context, new NodeId(number))
                    .WithAdvice($"reassignment from node {number} continues: see `actorbroker cluster describe`");
            }

            context.Report(
                $"{(context.Get(wait) ? "removed" : "removing")} node {number}{(lost is null ? "" : $"; without it, {lost}")}",
                new() { ["node"] = number, ["removed"] = context.Get(wait), ["lost"] = lost });
        });
    }

    /// <returns>True, once the node is gone from the metadata.</returns>
    private static async Task<bool> WaitAsync(CommandContext context, NodeId node)
    {
        var progress = new ReassignmentProgress(context);
        while (await ClusterState.ReadWithHiddenAsync(context.Admin, context.Cancellation) is var state
            && state.Cluster.Nodes.Any(other => other.Id == node))
        {
            await progress.WaitAsync(
                $"node {node} has "
                    + $"{MessageFormat.Count(state.Partitions.Count(each => each.Partition.Replicas.Contains(node)), "partition")} left");
        }

        return true;
    }
}
