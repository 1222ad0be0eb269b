using System.Text.Json.Nodes;
using ActorBroker.Cli.Bench;
using ActorBroker.Client;
using ActorBroker.Messages;

namespace ActorBroker.Cli.Commands;

/// <summary>JSON conversions that several commands share.</summary>
internal static class JsonNodes
{
    public static JsonArray ToJson<T>(this IEnumerable<T> items, Func<T, JsonNode?> toNode) => new([.. items.Select(toNode)]);

    public static JsonArray ToJson(this IEnumerable<int> numbers) => numbers.ToJson(number => number);

    public static JsonArray ToJson(this IEnumerable<NodeId> nodes) => nodes.ToJson(node => node.Value);

    public static JsonObject ToJson(this IEnumerable<KeyValuePair<string, string?>> settings) =>
        new(settings.Select(setting => KeyValuePair.Create(setting.Key, (JsonNode?)setting.Value)));

    public static IEnumerable<KeyValuePair<string, JsonNode?>> ToMembers(this IEnumerable<Measurement> metrics) =>
        metrics.Select(metric => KeyValuePair.Create(metric.Name, (JsonNode?)Math.Round(metric.Value, metric.Decimals)));

    public static JsonObject ToJson(this PartitionDescription partition) => new()
    {
        ["partition"] = partition.Number,
        ["leader"] = partition.Leader.Value,
        ["epoch"] = partition.Epoch.Value,
        ["replicas"] = partition.Replicas.ToJson(),
        ["inSync"] = partition.InSync.ToJson(),
        ["offline"] = partition.Offline.ToJson(),
    };
}
