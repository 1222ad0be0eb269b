using System.Buffers.Text;
using System.CommandLine;
using System.Text.Json.Nodes;
using ActorBroker.Cli.Administration;
using ActorBroker.Cli.Output;
using ActorBroker.Client;
using Offsets = System.Collections.Generic.IReadOnlyDictionary<int, long>;

namespace ActorBroker.Cli.Commands.Topics;

/// <summary><c>topics describe NAME</c></summary>
internal static class TopicsDescribeCommand
{
    public static Command Create(CliIo io)
    {
        var name = SharedOptions.Topic();
        return new Command("describe", "Show a topic: partitions, leaders, epochs, offsets, settings.") { name }.WithAction(
            io, async context =>
        {
            var topic = await context.Admin.TopicAsync(context.Get(name), context.Cancellation);
            int[] readable = TrashNames.IsHiddenName(topic.Name) ? [] : [.. topic.PartitionsWithLeader()];
            var starts = await context.Admin.AvailableOffsetsAsync(topic.Name, readable, OffsetSpec.Earliest, context.Cancellation);
            var ends = await context.Admin.AvailableOffsetsAsync(topic.Name, [.. starts.Keys], OffsetSpec.Latest, context.Cancellation);
            var configs = await context.Admin.DescribeConfigsAsync(topic.Name, ct: context.Cancellation).IfSupportedAsync() ?? [];
            if (ends.Count < readable.Length)
            {
                await context.Io.WarnAsync(
                    "some leaders do not respond: this is the last known state, and they may be down. `actorbroker doctor` says more");
            }

            if (context.IsJson) context.Json.Write(ToJson(topic, starts, ends, configs));
            else WriteText(context.Output, topic, starts, ends, configs);
        });
    }

    private static void WriteText(
        ByteOutput output, TopicDescription topic, Offsets starts, Offsets ends, IReadOnlyList<ConfigEntry> configs)
    {
        var records = ends.Sum(end => end.Value - starts[end.Key]);
        var unresponsive = topic.Partitions.Length - ends.Count;
        var unknown = unresponsive == 0 ? "" : $" (and {MessageFormat.Count(unresponsive, "partition")} that did not respond)";
        var content = TrashNames.IsHiddenName(topic.Name)
            ? "deleted (`actorbroker trash list` counts its records)"
            : $"{MessageFormat.Count(records, "offset")} in use{unknown}";
        output.WriteLine($"topic {topic.Name}: {MessageFormat.Count(topic.Partitions.Length, "partition")}, "
            + $"replication factor {topic.ReplicationFactor()}, {content}, id {Id(topic.Id)}");
        output.WriteLine();
        var table = new TextTable("PARTITION", "LEADER", "EPOCH", "START", "END", "REPLICAS", "IN SYNC", "OFFLINE");
        foreach (var partition in topic.Partitions)
        {
            table.Add(
                partition.Number, partition.Leader, partition.Epoch, OffsetOf(starts, partition), OffsetOf(ends, partition),
                partition.Replicas,
                partition.InSync, partition.Offline);
        }

        table.WriteTo(output);
        if (configs.Count == 0) return;
        output.WriteLine();
        var settings = new TextTable("SETTING", "VALUE", "FROM");
        foreach (var config in configs) settings.Add(config.Name, config.Value, Origin(config.Source));
        settings.WriteTo(output);
    }

    private static JsonObject ToJson(TopicDescription topic, Offsets starts, Offsets ends, IReadOnlyList<ConfigEntry> configs) => new()
    {
        ["topic"] = topic.Name,
        ["id"] = Id(topic.Id),
        ["internal"] = topic.IsInternal,
        ["replicationFactor"] = topic.ReplicationFactor(),
        ["partitions"] = topic.Partitions.ToJson(partition =>
        {
            var json = partition.ToJson();
            json["start"] = OffsetOf(starts, partition);
            json["end"] = OffsetOf(ends, partition);
            return json;
        }),
        ["configs"] = configs.ToDictionary(config => config.Name, config => config.Value).ToJson(),
    };

    /// <summary>Where a setting's value is set.</summary>
    private static string Origin(ConfigSource source) => source switch
    {
        ConfigSource.Topic => "topic",
        ConfigSource.Node => "node",
        ConfigSource.Cluster => "cluster",
        ConfigSource.NodeFile => "node's file",
        ConfigSource.BuiltIn => "default",
        _ => "broker",
    };

    private static long? OffsetOf(Offsets offsets, PartitionDescription partition) =>
        offsets.TryGetValue(partition.Number, out var offset) ? offset : null;

    /// <summary>As Kafka's tools print it: base64 of the bytes, safe in URLs, without padding.</summary>
    private static string Id(Guid id) => Base64Url.EncodeToString(id.ToByteArray(bigEndian: true));
}
