using System.Text.Json.Serialization;

namespace ActorBroker.Cluster.Trash;

/// <summary>Event: a topic is deleted, but stays as a hidden topic until a <see cref="TopicDeleted"/> purges it. Times are in ms since
/// 1970.</summary>
internal sealed record TopicHidden(
    [property: JsonPropertyName("TopicId")] Guid TopicId,
    [property: JsonPropertyName("AtMs")] long AtMs,
    [property: JsonPropertyName("ExpiresAtMs")] long ExpiresAtMs) : IMetadataEvent;

/// <summary>Event: a hidden topic is visible again.</summary>
internal sealed record TopicUndeleted([property: JsonPropertyName("TopicId")] Guid TopicId) : IMetadataEvent;

/// <summary>Event: what the following events of this record take from these topics goes to the trash. Times are in ms since 1970.</summary>
/// <param name="KeepsDefaults">Those events change the defaults, so the entries need the present ones.</param>
internal sealed record TopicsTrashed(
    [property: JsonPropertyName("TopicIds")] Guid[] TopicIds,
    [property: JsonPropertyName("AtMs")] long AtMs,
    [property: JsonPropertyName("ExpiresAtMs")] long ExpiresAtMs,
    [property: JsonPropertyName("KeepsDefaults")] bool KeepsDefaults) : IMetadataEvent;

/// <summary>Event: the nodes may destroy what the trash holds of these topics.</summary>
internal sealed record TrashPurged([property: JsonPropertyName("TopicIds")] Guid[] TopicIds) : IMetadataEvent;

/// <summary>Event: adds to a topic's <see cref="TrashEntry.Offsets"/>.</summary>
internal sealed record TrashOffsetsSaved(
    [property: JsonPropertyName("TopicId")] Guid TopicId,
    [property: JsonPropertyName("Offsets")] TrashOffset[] Offsets) : IMetadataEvent;

/// <summary>Event: DeleteRecords has deleted a partition's records before this offset, so the trash drops them too.</summary>
internal sealed record TrashTrimmed(
    [property: JsonPropertyName("TopicId")] Guid TopicId,
    [property: JsonPropertyName("Partition")] int Partition,
    [property: JsonPropertyName("Offset")] long Offset) : IMetadataEvent;

/// <summary>A group's committed offset in a deleted topic, or a share group's start offset.</summary>
internal sealed record TrashOffset(
    [property: JsonPropertyName("Group")] string Group,
    [property: JsonPropertyName("IsShare")] bool IsShare,
    [property: JsonPropertyName("Partition")] int Partition,
    [property: JsonPropertyName("Offset")] long Offset);
