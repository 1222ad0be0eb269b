using System.CommandLine;
using ActorBroker.Administration;
using ActorBroker.Client;
using ActorBroker.Messages;

namespace ActorBroker.Cli.Commands.Cluster;

/// <summary><c>cluster scale-down FIRST</c></summary>
internal static class ClusterScaleDownCommand
{
    public static Command Create(CliIo io)
    {
        var first = new Argument<int>("FIRST") { Description = "Lowest node ID to drain. With IDs from 0, the number of nodes that stay." };
        var command = new Command("scale-down", "Drain all nodes from an ID upwards, and wait until they hold no replica.") { first };
        return command.WithAction(io, async context =>
        {
            var state = await ClusterState.ReadWithHiddenAsync(context.Admin, context.Cancellation);
            NodeId[] leaving = [.. state.Cluster.Nodes.Select(node => node.Id).Where(node => node.Value >= context.Get(first))];
            RequireEnoughNodes(state, leaving);
            foreach (var node in leaving)
            {
                await context.Admin.DrainNodeAsync(node, ct: context.Cancellation);
            }

            await WaitAsync(context, leaving).WithAdvice("the nodes are still draining: see `actorbroker cluster describe`");
            context.Report(
                leaving.Length == 0 ? $"no node has an ID of {context.Get(first)} or above"
                    : $"drained {MessageFormat.Count(leaving.Length, "node")}, now safe to stop: {string.Join(", ", leaving)}",
                new() { ["drained"] = leaving.Length });
        });
    }

    /// <summary>Throws unless the remaining nodes can hold all replicas. A drained node keeps the replicas that no other node can take, and
    /// stopping the node would take those replicas offline.</summary>
    private static void RequireEnoughNodes(ClusterState state, NodeId[] leaving)
    {
        var staying = state.UsableNodes.Except(leaving).Count();
        if (staying == 0)
        {
            throw new CliException("no node in service would stay: name a higher ID. Nothing was drained");
        }

        foreach (var (topic, partition) in state.Partitions.Where(each => each.Partition.Replicas.Any(leaving.Contains)))
        {
            // During a reassignment, the replicas that are being removed are listed too.
            var replicas = partition.Replicas.Except(state.ReassignmentOf(topic.Name, partition.Number)?.From ?? []).Count();
            if (replicas > staying)
            {
                throw new CliException(
                    $"topic '{topic.Name}' has {replicas} replicas, but only {MessageFormat.Count(staying, "node")} in service "
                    + "would stay: keep more nodes, or lower its replication factor"
                    + $"{ClusterState.TrashAdviceFor(topic.Name)}. Nothing was drained");
            }
        }
    }

    private static async Task<bool> WaitAsync(CommandContext context, NodeId[] leaving)
    {
        var progress = new ReassignmentProgress(context);
        while (true)
        {
            var state = await ClusterState.ReadWithHiddenAsync(context.Admin, context.Cancellation);
            var left = state.CountOn(leaving);
            if (left == 0)
            {
                return true;
            }

            await progress.WaitAsync($"{MessageFormat.Count(left, "partition")} left to move");
        }
    }
}
