using System.CommandLine;
using System.Text.Json.Nodes;
using ActorBroker.Administration;
using ActorBroker.Cli.Output;
using ActorBroker.Client;
using ActorBroker.Messages;

using Settings = System.Collections.Generic.IReadOnlyDictionary<
    string, System.Collections.Generic.IReadOnlyList<ActorBroker.Client.ConfigEntry>>;

namespace ActorBroker.Cli.Commands.Cluster;

/// <summary><c>cluster image</c></summary>
internal static class ClusterImageCommand
{
    private const string Help = "Print all cluster metadata: nodes, topics, settings, partitions and reassignments.";

    public static Command Create(CliIo io) => new Command("image", Help).WithAction(io, async context =>
    {
        var state = await ClusterState.ReadAsync(context.Admin, context.Cancellation);
        var settings = await context.Admin.DescribeConfigsAsync([.. state.Topics.Select(topic => topic.Name)], ct: context.Cancellation);
        if (context.IsJson) context.Json.Write(ToJson(state, settings));
        else WriteText(context.Output, state, settings);
    });

    private static void WriteText(ByteOutput output, ClusterState state, Settings settings)
    {
        output.WriteLine(
            $"cluster {state.Id ?? "without an id"}, metadata leader "
                + $"{(state.Cluster.Controller == NodeId.None ? "none" : state.Cluster.Controller)}");
        output.WriteLine();
        ClusterNodesCommand.Table(state).WriteTo(output);
        output.WriteLine();
        var topics = new TextTable("TOPIC", "ID", "PARTITIONS", "SETTINGS");
        var partitions = new TextTable("PARTITION", "LEADER", "EPOCH", "REPLICAS", "IN SYNC", "MOVES TO");
        foreach (var topic in state.Topics)
        {
            var own = string.Join(' ', Overrides(settings, topic).Select(setting => $"{setting.Key}={setting.Value}"));
            topics.Add(topic.Name, topic.Id, topic.Partitions.Length, own.Length == 0 ? null : own);
            foreach (var partition in topic.Partitions)
            {
                partitions.Add(
                    $"{topic.Name}-{partition.Number}", partition.Leader, partition.Epoch, partition.Replicas, partition.InSync,
                    state.ReassignmentOf(topic.Name, partition.Number)?.To);
            }
        }

        topics.WriteTo(output);
        output.WriteLine();
        partitions.WriteTo(output);
    }

    private static JsonObject ToJson(ClusterState state, Settings settings) => new()
    {
        ["clusterId"] = state.Id,
        ["controller"] = state.Cluster.Controller.Value,
        ["nodes"] = state.Cluster.Nodes.ToJson(node => ClusterNodesCommand.ToJson(state, node)),
        ["topics"] = state.Topics.ToJson(topic => new JsonObject
        {
            ["topic"] = topic.Name,
            ["id"] = topic.Id,
            ["internal"] = topic.IsInternal,
            ["configs"] = Overrides(settings, topic).ToJson(),
            ["partitions"] = topic.Partitions.ToJson(partition =>
            {
                var json = partition.ToJson();
                if (state.ReassignmentOf(topic.Name, partition.Number) is { } move) json["movesTo"] = move.To.ToJson();
                return json;
            }),
        }),
    };

    /// <summary>The topic's overrides.</summary>
    private static IEnumerable<KeyValuePair<string, string?>> Overrides(Settings settings, TopicDescription topic) =>
        (settings.GetValueOrDefault(topic.Name) ?? []).Where(setting => !setting.IsDefault)
            .Select(setting => KeyValuePair.Create(setting.Name, setting.Value));
}
