using System.IO.Hashing;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using ActorBroker.Controller.Commands;
using ActorBroker.Messages.Connectors;
using ActorBroker.Objects;

namespace ActorBroker.Restore;

/// <summary>Decides how each connector of a lost cluster continues. All of them come back paused.</summary>
/// <remarks>The restored topics may lack their last records, and new ones reuse those offsets. So a source's offsets may be ahead of what
/// it wrote, and it starts over. A sink keeps its offsets, but gets a new lineage (the ID under which its progress is stored), so that its
/// target does not take new records for duplicates. A cluster link continues at the end of each partition that it copies.</remarks>
/// <param name="ends">The restored end of each partition, by its name.</param>
internal sealed class ConnectorRestorePlanner(
    IObjectStore store, ClusterObjects source, IReadOnlyDictionary<string, long?> ends, CancellationToken ct)
{
    /// <summary>The third part of the names of the connectors' topics: <c>__connect.GROUP.positions.NAME.LINEAGE</c>.</summary>
    public const string Descriptions = "descriptions", Resources = "resources", Positions = "positions";

    private Dictionary<string, SnapshotTopic> _lost = [];

    public List<ConnectorTopic> Topics { get; } = [];

    public List<RestoredConnector> Connectors { get; } = [];

    public List<string> Warnings { get; } = [];

    public async Task PlanAsync(IEnumerable<SnapshotTopic> topics)
    {
        _lost = topics.Where(topic => topic.Name.StartsWith(InternalNames.ConnectPrefix, StringComparison.Ordinal))
            .ToDictionary(topic => topic.Name);
        foreach (var topic in _lost.Values.OrderBy(topic => topic.Name, StringComparer.Ordinal))
        {
            if (topic.Name.Split('.') is [_, var group, Descriptions])
            {
                await PlanGroupAsync(group, topic);
            }
        }
    }

    private static JsonObject? Parse(string json)
    {
        try
        {
            return JsonNode.Parse(json) as JsonObject;
        }
        catch (JsonException)
        {
            return null;
        }
    }

    private static string TextOf(JsonNode? node) => node?.GetValueKind() == JsonValueKind.String ? node.GetValue<string>() : "";

    private async Task PlanGroupAsync(string group, SnapshotTopic topic)
    {
        var (prefix, isComplete) = (InternalNames.ConnectPrefix + group, true);
        var partitions = new Dictionary<string, string>[topic.Partitions];
        for (var number = 0; number < partitions.Length; number++)
        {
            var stored = await ReadAsync(topic.Name, number);
            (partitions[number], isComplete) = ([], isComplete && stored is not null);
            foreach (var (name, json) in stored ?? [])
            {
                // Nodes create the connectors of tables again, and a "verify" connector is a one-time job that has ended with its cluster.
                if (Parse(json) is { } description && TextOf(description["kind"]) is not ("" or TableNames.Kind or "verify") and var kind)
                {
                    Connectors.Add(new(name, kind, group, await PlanConnectorAsync(prefix, name, kind, description)));
                    description["goal"] = "Pause";
                    partitions[number][name] = description.ToJsonString();
                }
            }
        }

        if (!isComplete)
        {
            Warnings.Add($"connectors and links of worker group {group} may be missing, because the old cluster left no complete "
                + "snapshot of them (releases before 1.3 wrote none): create them again");
        }

        if (Array.Exists(partitions, partition => partition.Count > 0))
        {
            Add($"{prefix}.{Resources}", await ReadAsync($"{prefix}.{Resources}", 0));
            Topics.Add(new(topic.Name, partitions));
        }
    }

    /// <returns>What happens when it is resumed.</returns>
    private async Task<string> PlanConnectorAsync(string prefix, string name, string kind, JsonObject description)
    {
        var (topic, offsetsId) = ($"{prefix}.{Positions}.{name}.", TextOf(description["lineage"]));
        var state = new StoredState([.. await ReadAsync(topic + offsetsId, 0) ?? []]);
        if (kind == "link")
        {
            Add(topic + offsetsId, LinkEntries.AfterRestore(state).Texts.ToDictionary());
            return "it continues at the end of each copy";
        }

        offsetsId = Convert.ToHexStringLower(XxHash32.Hash(Encoding.UTF8.GetBytes($"{source.ClusterId} {offsetsId}")));
        description["lineage"] = offsetsId;
        if (state.Has(SinkState.Tasks))
        {
            Add(topic + offsetsId, SinkState.AfterRestore(state, ends).Texts.ToDictionary());
            return "it repeats the records since its last snapshot, and its target keeps any that the restored topics lack"
                + (kind is "elasticsearch" or "opensearch" ? ". If they lack some, fill a new index: versions are offsets" : "");
        }

        if (InternalNames.IsDatabaseSource(kind))
        {
            return $"it {(kind == "postgres" ? "replaces its slot and " : "")}starts as after a reset, with a truncate event. "
                + "Only a snapshot brings back lost changes";
        }

        return "it starts as after a reset, so it delivers again what its source still has";
    }

    private void Add(string topic, Dictionary<string, string>? values)
    {
        if (values is { Count: > 0 })
        {
            Topics.Add(new(topic, [values]));
        }
    }

    /// <returns>Null if there is no readable snapshot.</returns>
    private async Task<Dictionary<string, string>?> ReadAsync(string topic, int partition)
    {
        try
        {
            return _lost.GetValueOrDefault(topic) is { } lost
                ? await store.NewestAsync($"{source.ConnectorTopic(lost.Id)}/{partition}", SnapshotJson.Default.DictionaryStringString, ct)
                : null;
        }
        catch (ObjectStoreException damage) when (damage.Error == ObjectStoreError.Damaged)
        {
            Warnings.Add($"{topic}-{partition} is not restored: {damage.Message}");
            return null;
        }
    }
}
