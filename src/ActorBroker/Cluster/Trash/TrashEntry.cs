using System.Collections.Immutable;
using System.Text.Json.Serialization;
using ActorBroker.Versions;

namespace ActorBroker.Cluster.Trash;

/// <summary>A topic as it was before its retention was shortened. A topic that was deleted before metadata version 13 has
/// such an entry too.</summary>
/// <param name="Replicas">The nodes of each partition.</param>
/// <param name="Configs">Its own settings, and the defaults of its retention if they were about to change.</param>
/// <param name="AtMs">When the entry was made. A further deletion only extends it.</param>
internal sealed record TrashEntry(
    [property: JsonPropertyName("TopicId")] Guid TopicId,
    [property: JsonPropertyName("Name")] string Name,
    [property: JsonPropertyName("Replicas")] int[][] Replicas,
    [property: JsonPropertyName("Configs")] Dictionary<string, string> Configs,
    [property: JsonPropertyName("AtMs")] long AtMs,
    [property: JsonPropertyName("ExpiresAtMs")] long ExpiresAtMs)
{
    private const string Policy = "cleanup.policy";

    private static readonly string[] RetentionSettings = ["retention.ms", "retention.bytes", Policy];

    /// <summary>Whether a second deletion has followed a shortened retention.</summary>
    [JsonPropertyName("IsExtended")]
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsExtended { get; init; }

    /// <summary>The offsets that the group coordinators no longer hold.</summary>
    [JsonPropertyName("Offsets")]
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public TrashOffset[]? Offsets { get; init; }

    /// <summary>The highest <see cref="TrashTrimmed"/> of each partition.</summary>
    [JsonPropertyName("Starts")]
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public Dictionary<int, long>? Starts { get; init; }

    /// <summary>Names the entry's directory on each node. A later entry of the same topic has another one.</summary>
    [JsonIgnore]
    public string Id => $"{TopicId:N}-{AtMs}";

    public static ClusterImage Apply(ClusterImage image, IMetadataEvent change) => change switch
    {
        TopicsTrashed trashed => image with
        {
            Trash = image.Trash.SetItems(trashed.TopicIds.Select(image.Topic).OfType<TopicImage>()
                .Select(topic => KeyValuePair.Create(topic.Id, Of(image, topic, trashed)))),
        },
        TrashPurged purged => image with
        {
            Trash = image.Trash.RemoveRange(purged.TopicIds),
            Deleted = purged.TopicIds.Where(id => image.Topic(id) is null && !image.Deleted.Contains(id))
                .Aggregate(image.Deleted, (deleted, id) => deleted.With(id)),
        },
        TrashOffsetsSaved saved => Change(image, saved.TopicId, entry => entry with
        {
            Offsets = [.. saved.Offsets.UnionBy(entry.Offsets ?? [], each => each with { Offset = 0 })],
        }),
        TrashTrimmed trimmed => Change(image, trimmed.TopicId, entry => entry with
        {
            Starts = new(entry.Starts ?? []) { [trimmed.Partition] = Math.Max(entry.StartOf(trimmed.Partition), trimmed.Offset) },
        }),
        _ => image,
    };

    /// <summary>The ID of the entry that is being restored into a topic; null if there is none.</summary>
    public static string? RestoredInto(TopicImage topic) => TrashNames.EntryOf(topic.Configs.GetValueOrDefault(LinkNames.Source));

    public long StartOf(int partition) => Starts?.GetValueOrDefault(partition) ?? 0;

    private static ClusterImage Change(ClusterImage image, Guid topicId, Func<TrashEntry, TrashEntry> change) =>
        image.Trash.TryGetValue(topicId, out var entry) ? image with { Trash = image.Trash.SetItem(topicId, change(entry)) } : image;

    private static TrashEntry Of(ClusterImage image, TopicImage topic, TopicsTrashed trashed)
    {
        int[][] replicas = [.. topic.Partitions.Select(partition => partition.Replicas.Select(node => node.Value).ToArray())];
        var defaults = image.AllDefaults.Where(each => trashed.KeepsDefaults && RetentionSettings.Contains(each.Key));
        var configs = defaults.ToImmutableDictionary().SetItems(topic.Configs);
        if (!image.Trash.TryGetValue(topic.Id, out var earlier))
        {
            return new(topic.Id, topic.OwnName, replicas, configs.ToDictionary(), trashed.AtMs, trashed.ExpiresAtMs);
        }

        return earlier with
        {
            IsExtended = true,
            Replicas = replicas,
            ExpiresAtMs = Math.Max(earlier.ExpiresAtMs, trashed.ExpiresAtMs),
            Configs = image.ClusterVersion >= ReplayVersions.MergedTrashSettings
                ? earlier.WithLongerRetention(configs, image)
                : earlier.Configs,
        };
    }

    /// <summary>The topic's latest settings, with the retention that keeps more: theirs, or this entry's.</summary>
    private Dictionary<string, string> WithLongerRetention(ImmutableDictionary<string, string> latest, ClusterImage image)
    {
        var (before, now) = (image.AllDefaults.SetItems(Configs), image.AllDefaults.SetItems(latest));
        var merged = latest.ToDictionary();
        foreach (var name in RetentionSettings.Where(name => before.ContainsKey(name) && now.ContainsKey(name)))
        {
            var keptMore = name == Policy
                ? !before[name].Contains("delete", StringComparison.Ordinal)
                : AgreedSettings.ExtentOf(before[name]) > AgreedSettings.ExtentOf(now[name]);
            if (keptMore) merged[name] = before[name];
        }

        return merged;
    }
}
