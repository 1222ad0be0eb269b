using ActorBroker.Alarms;
using ActorBroker.Cluster;
using ActorBroker.Cluster.Trash;
using ActorBroker.Messages;
using ActorBroker.Storage;
using ActorBroker.Storage.Disposal;
using static ActorBroker.Kafka.Messages.DescribeClusterResponse;

namespace ActorBroker.Undo;

/// <summary>Lists the trash as one node sees it: the metadata's entries, and what the node has set aside. Uses no disk.</summary>
internal static class TrashContents
{
    private const string OutdatedSettings = "its retention was shortened before its deletion, so the entry has the settings from before "
        + "that. It is restored with unlimited retention: check its settings then";

    /// <summary>A deletion that is not hidden only extends the entry of a shortened retention. That entry's retention may be shorter than
    /// the one under which the latest records were written.</summary>
    public static bool HasOutdatedSettings(ClusterImage image, TrashEntry entry) =>
        entry.IsExtended && image.FateOf(entry.TopicId) == TopicFate.Trashed;

    public static IEnumerable<TrashEntryData> Of(IClusterMetadata metadata, NodeId self, NodeStorage storage)
    {
        var image = metadata.Current.WithHidden;
        var entries = image.Trash.Values.Select(entry => Of(image, entry));
        return [.. image.HiddenTopics.Select(Of), .. entries, .. OwnOf(metadata, self, storage)];
    }

    public static TrashEntryData? Find(IClusterMetadata metadata, NodeId self, NodeStorage storage, string id)
    {
        var image = metadata.Current.WithHidden;
        if (TrashNames.IsHiddenName(id))
        {
            return image.Topic(id) is { } topic ? Of(topic) : null;
        }

        return Guid.TryParseExact(id.Split('-')[0], "N", out var topicId)
            ? image.Trash.GetValueOrDefault(topicId) is { } entry && entry.Id == id ? Of(image, entry) : null
            : OwnOf(metadata, self, storage).FirstOrDefault(each => each.EntryId == id);
    }

    /// <summary>What a copy of a listed entry needs of the metadata; null for data that a node has set aside.</summary>
    public static TrashEntry? EntryOf(ClusterImage image, TrashEntryData listed) =>
        !TrashNames.IsHiddenName(listed.EntryId) ? image.Trash.GetValueOrDefault(listed.TopicId)
        : image.WithHidden.Topic(listed.EntryId) is { } topic
            ? new(topic.Id, topic.OwnName, Replicas: [], topic.Configs.ToDictionary(), listed.AtMs, listed.ExpiresAtMs)
        : null;

    /// <summary>The entries that no operator has asked for.</summary>
    public static IEnumerable<TrashEntryData> OwnOf(IClusterMetadata metadata, NodeId self, NodeStorage storage) =>
    [
        .. storage.Disposal.SetAside.Entries.Select(entry => Of(entry, self, storage.Disposal)),
        .. UnknownObjects.Of(metadata, self, storage).Select(Of),
    ];

    private static TrashEntryData Of(SetAside entry, NodeId self, RecordDisposal disposal) => new()
    {
        EntryId = entry.IdOn(self),
        Kind = NodeAlarms.KindOf(entry) ?? TrashNames.Tail,
        Topic = entry.Topic,
        AtMs = entry.AtMs,
        ExpiresAtMs = entry.Kind == SetAsideKind.Tail ? entry.AtMs + (long)disposal.TailRetention.TotalMilliseconds : 0,
        Reason = entry.TextOn(self),
    };

    private static TrashEntryData Of(UnknownObjects objects) => new()
    {
        EntryId = objects.Id,
        Kind = TrashNames.UnknownObjects,
        TopicId = objects.TopicId,
        Reason = objects.Text,
    };

    private static TrashEntryData Of(TopicImage hidden) => new()
    {
        EntryId = hidden.Name,
        Kind = TrashNames.Deleted,
        Topic = hidden.OwnName,
        TopicId = hidden.Id,
        AtMs = hidden.Deletion!.AtMs,
        ExpiresAtMs = hidden.Deletion.ExpiresAtMs,
        WasNameReused = hidden.Deletion.WasNameReused,
    };

    private static TrashEntryData Of(ClusterImage image, TrashEntry entry) => new()
    {
        EntryId = entry.Id,
        Kind = image.Topic(entry.TopicId) is null ? TrashNames.Deleted : TrashNames.Retention,
        Topic = entry.Name,
        TopicId = entry.TopicId,
        AtMs = entry.AtMs,
        ExpiresAtMs = entry.ExpiresAtMs,
        Reason = HasOutdatedSettings(image, entry) ? OutdatedSettings : "",
    };
}
