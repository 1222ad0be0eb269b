using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using ActorBroker.Cluster;
using ActorBroker.Controller.Commands;
using ActorBroker.Objects;
using ActorBroker.Topics;

namespace ActorBroker.Restore;

/// <summary>What a restore needs of the metadata. It changes only when an administrator changes something.</summary>
/// <param name="Settings">Without nodes and topics.</param>
/// <param name="NodeDefaults">The topic defaults in the node's configuration, which a restored cluster may lack.</param>
internal sealed record ClusterSnapshot(StoredCluster Settings, SnapshotTopic[] Topics, Dictionary<string, string> NodeDefaults)
{
    public static ClusterSnapshot Of(ClusterImage image, long producerIdsEnd, TopicSettings defaults) => new(
        new MetadataState(SettingsOf(image), producerIdsEnd, 1).ToSnapshot(),
        [
            .. image.Topics.Values.Where(topic => !topic.IsInternal).Select(topic => new SnapshotTopic(
                topic.Id,
                topic.Name,
                topic.Partitions.Length,
                topic.Partitions[0].Replicas.Length,
                TieredStorageRules.IsTiered(defaults, image, topic),
                topic.Configs.Remove(TableNames.Offsets).ToDictionary())),
        ],
        ValuesOf(defaults.With(image.Agreed.TopicOverrides)));

    public static Dictionary<string, string> ValuesOf(TopicSettings defaults) =>
        TopicSetting.All.ToDictionary(setting => setting.Key, setting => setting.Value.Show(defaults));

    private static ClusterImage SettingsOf(ClusterImage image) => image with
    {
        Nodes = image.Nodes.Clear(),
        Topics = image.Topics.Clear(),
        Trash = image.Trash.Clear(),
        Agreed = AgreedSettings.Empty,
        Deleted = DeletedTopics.Empty,
    };
}

/// <summary>A committed offset, or a share group's start offset.</summary>
internal sealed record SnapshotOffset(string Group, Guid TopicId, int Partition, long Offset, string Metadata = "", bool IsShare = false);

/// <summary>A record of the schema registry's topic.</summary>
internal sealed record SnapshotRecord(long Timestamp, byte[]? Key, byte[]? Value);

/// <param name="IsRunning">The cluster may still hold a lease on the prefix.</param>
internal sealed record RestoreSource(string ClusterId, bool IsRunning);

/// <summary>All that a restore will write. It is fixed before any topic exists, so every node and every retry does the same.</summary>
internal sealed record RestorePlan(
    StoredCluster Settings, SnapshotTopic[] Topics, SnapshotOffset[] Offsets, SnapshotRecord[] Schemas, RestoreReport Report)
{
    /// <summary>Null in the plan of a release before 1.3.</summary>
    public ConnectorTopic[]? Connectors { get; init; }
}

/// <summary>A compacted topic of the connectors, with the keys and values of each partition.</summary>
internal sealed record ConnectorTopic(string Name, Dictionary<string, string>[] Partitions);

[JsonSourceGenerationOptions(
    RespectNullableAnnotations = true, RespectRequiredConstructorParameters = true, Converters = [typeof(FiniteDoubleConverter)])]
[JsonSerializable(typeof(ClusterSnapshot))]
[JsonSerializable(typeof(RestoreSource))]
[JsonSerializable(typeof(RestorePlan))]
internal sealed partial class SnapshotJson : JsonSerializerContext;

internal static class Snapshots
{
    public static ValueTask<List<string>> NamesAsync(this IObjectStore store, string folder, CancellationToken ct) =>
        store.ListAsync(folder, ct).Select(each => each.Name).ToListAsync(ct);

    /// <returns>Null if the folder has no snapshot.</returns>
    public static async Task<T?> NewestAsync<T>(this IObjectStore store, string folder, JsonTypeInfo<T> type, CancellationToken ct)
        where T : class => await store.NamesAsync(folder, ct) is [.., var name]
        ? await store.ReadJsonAsync(name, type, ct) ?? throw ObjectStoreException.NotFound(store, name)
        : null;
}
