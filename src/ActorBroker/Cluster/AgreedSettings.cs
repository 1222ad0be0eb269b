using System.Collections.Immutable;
using System.Globalization;
using System.Text.Json.Serialization;
using ActorBroker.Messages;
using ActorBroker.Topics;

namespace ActorBroker.Cluster;

/// <summary>Event: these are a node's own values of the <see cref="AgreedSettings"/>.</summary>
internal sealed record NodeSettingsDeclared(
    [property: JsonPropertyName("Node")] int Node,
    [property: JsonPropertyName("Values")] Dictionary<string, string> Values) : IMetadataEvent;

/// <summary>The settings in the nodes' files that delete data. Where nodes differ, the value that keeps more applies on all of them, so one
/// node's file cannot delete what the others would keep. Offline nodes count until they are removed. Immutable.</summary>
internal sealed class AgreedSettings
{
    public const string OffsetsRetention = "offsets.retention.ms";
    public const string TrashRetention = "trash.retention.ms";

    private const string Policy = "cleanup.policy";

    /// <summary>A larger value keeps more, and a negative one keeps everything.</summary>
    private static readonly string[] TopicLimits = ["retention.ms", "retention.bytes", "delete.retention.ms", "min.compaction.lag.ms"];

    public static readonly AgreedSettings Empty = new([]);

    /// <summary>Topic settings under which neither retention nor compaction removes a record.</summary>
    public static readonly ImmutableDictionary<string, string> KeepingAll = ImmutableDictionary<string, string>.Empty
        .Add("retention.ms", "-1").Add("retention.bytes", "-1").Add("local.retention.ms", "-1").Add("local.retention.bytes", "-1")
        .Add("min.compaction.lag.ms", $"{long.MaxValue}").Add(TieringSettings.DeleteOnDisable, "false");

    public AgreedSettings(IEnumerable<NodeSettingsDeclared> nodes)
    {
        Nodes = [.. nodes.OrderBy(node => node.Node)];
        var differing = Nodes.SelectMany(node => node.Values).GroupBy(each => each.Key, each => each.Value)
            .Where(values => values.Distinct().Skip(1).Any());
        foreach (var values in differing)
        {
            // A node on which tiering is off would delete the uploaded records.
            Differences = values.Key is TieringSettings.Enable or TieringSettings.DeleteOnDisable
                ? Differences.SetItem(TieringSettings.DeleteOnDisable, "false")
                : Differences.SetItem(values.Key, values.Key == Policy ? CommonPolicyOf(values) : values.MaxBy(ExtentOf)!);
            var each = Nodes.Select(node => $"'{node.Values.GetValueOrDefault(values.Key)}' on node {node.Node}");
            var outcome = Differences.TryGetValue(values.Key, out var agreed) ? $"'{agreed}' applies" : "no uploaded record is deleted";
            Descriptions = Descriptions.Add(values.Key, $"the default of {values.Key} is {string.Join(", ", each)}, so {outcome}");
        }

        TopicOverrides = Differences.RemoveRange([OffsetsRetention, TrashRetention]);
    }

    public ImmutableArray<NodeSettingsDeclared> Nodes { get; }

    /// <summary>The topic settings that replace a node's own defaults. Empty while all nodes agree.</summary>
    public ImmutableDictionary<string, string> TopicOverrides { get; }

    /// <summary>A sentence for each setting in which nodes differ.</summary>
    public ImmutableSortedDictionary<string, string> Descriptions { get; } = ImmutableSortedDictionary<string, string>.Empty;

    private ImmutableDictionary<string, string> Differences { get; } = ImmutableDictionary<string, string>.Empty;

    public static Dictionary<string, string> ValuesOf(TopicSettings defaults, TimeSpan offsetsRetention, TimeSpan trashRetention) =>
        new(TopicLimits.Concat([Policy, TieringSettings.Enable, TieringSettings.DeleteOnDisable])
            .ToDictionary(name => name, name => TopicSetting.All[name].Show(defaults)))
        {
            [OffsetsRetention] = $"{(long)offsetsRetention.TotalMilliseconds}",
            [TrashRetention] = $"{(long)trashRetention.TotalMilliseconds}",
        };

    public bool Has(NodeId node, Dictionary<string, string> values) =>
        Nodes.Any(each => each.Node == node.Value && values.All(each.Values.Contains));

    public AgreedSettings With(NodeSettingsDeclared declared) => new(Nodes.Where(each => each.Node != declared.Node).Append(declared));

    public AgreedSettings Without(int node) => new(Nodes.Where(each => each.Node != node));

    /// <param name="own">This node's value.</param>
    public TimeSpan DurationOf(string name, TimeSpan own) =>
        Differences.TryGetValue(name, out var agreed) ? TimeSpan.FromMilliseconds(long.Parse(agreed, CultureInfo.InvariantCulture)) : own;

    /// <summary>Orders the values of a limit by how much they keep.</summary>
    public static long ExtentOf(string limit) =>
        long.TryParse(limit, CultureInfo.InvariantCulture, out var number) && number >= 0 ? number : long.MaxValue;

    private static string CommonPolicyOf(IEnumerable<string> policies) =>
        string.Join(',', policies.First().Split(',').Where(part => policies.All(policy => policy.Split(',').Contains(part))));
}
