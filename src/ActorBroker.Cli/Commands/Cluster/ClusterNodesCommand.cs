using System.CommandLine;
using System.Text.Json.Nodes;
using ActorBroker.Administration;
using ActorBroker.Cli.Administration;
using ActorBroker.Cli.Output;
using ActorBroker.Client;

namespace ActorBroker.Cli.Commands.Cluster;

/// <summary><c>cluster nodes</c></summary>
internal static class ClusterNodesCommand
{
    public static Command Create(CliIo io) =>
        new Command("nodes", "List the nodes. LEADS counts the partitions of topics that you may describe.").WithAction(io, async context =>
    {
        var state = await ClusterState.ReadAsync(context.Admin, allowPartial: true, context.Cancellation);
        await state.WarnIfStaleAsync(context.Io);
        context.List(Table(state), state.Cluster.Nodes, node => ToJson(state, node));
    });

    public static TextTable Table(ClusterState state)
    {
        var table = new TextTable("NODE", "ADDRESS", "RACK", "STATUS", "LEADS");
        foreach (var node in state.Cluster.Nodes)
        {
            table.Add(node.Id, $"{node.Host}:{node.Port}", RackOf(node), ColouredCell.State(state.StatusOf(node)), state.LedBy(node.Id));
        }

        return table;
    }

    public static JsonObject ToJson(ClusterState state, NodeDescription node) => new()
    {
        ["node"] = node.Id.Value,
        ["host"] = node.Host,
        ["port"] = node.Port,
        ["rack"] = RackOf(node),
        ["status"] = state.StatusOf(node),
        ["leads"] = state.LedBy(node.Id),
    };

    private static string? RackOf(NodeDescription node) => node.Rack.Length == 0 ? null : node.Rack;
}
