using System.Text.Json.Serialization;
using ActorBroker.Replication;

namespace ActorBroker.Cluster;

/// <summary>A partition as one share group consumes it.</summary>
internal sealed record ShareKey(
    [property: JsonPropertyName("Group")] string Group,
    [property: JsonPropertyName("TopicId")] Guid TopicId,
    [property: JsonPropertyName("Partition")] int Partition);

/// <summary>A peer RPC of share groups.</summary>
internal interface IShareRpc : ICoordinatorRpc;

/// <summary>
/// Command from a partition's leader to the group's coordinator. Answered by <see cref="ShareStateStored"/>; may be repeated.
/// </summary>
/// <param name="Owner">A new ID each time a leader claims the share partition, which fences earlier leaders: only the latest claim's owner
/// can write.</param>
/// <param name="Sequence">Increases with every write of the owner.</param>
/// <param name="State">Replaces the stored state. Null claims the partition and reads its state.</param>
internal sealed record StoreShareState(
    [property: JsonPropertyName("Key")] ShareKey Key,
    [property: JsonPropertyName("LeaderEpoch")] int LeaderEpoch,
    [property: JsonPropertyName("Owner")] Guid Owner,
    [property: JsonPropertyName("Sequence")] long Sequence,
    [property: JsonPropertyName("State")] byte[]? State) : IShareRpc
{
    public ShareStateStored Reply(ShareStoreOutcome outcome, byte[]? state = null) => new(Key, Owner, Sequence, outcome, state);
}

internal enum ShareStoreOutcome
{
    Stored,

    /// <summary>The coordinator is loading or moving. The state may have been stored.</summary>
    Unavailable,

    /// <summary>Another leader has claimed the partition, or the operator has changed its offset.</summary>
    Fenced,
    UnknownGroup,
}

/// <summary>Reply to <see cref="StoreShareState"/>, with the state after a claim.</summary>
internal sealed record ShareStateStored(
    [property: JsonPropertyName("Key")] ShareKey Key,
    [property: JsonPropertyName("Owner")] Guid Owner,
    [property: JsonPropertyName("Sequence")] long Sequence,
    [property: JsonPropertyName("Outcome")] ShareStoreOutcome Outcome,
    [property: JsonPropertyName("State")] byte[]? State) : IShareRpc
{
    /// <summary>For a state without a start offset: where the partition ended when the group began to read its topic.</summary>
    [JsonPropertyName("StartMax")]
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public long? StartMax { get; init; }

    /// <summary>When the group began, if <see cref="StartMax"/> is unknown because the partition had no leader then.</summary>
    [JsonPropertyName("BeganAtMs")]
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public long? StartedAtMs { get; init; }
}

/// <summary>Request for the high watermarks of partitions, to compute lag. Answered by <see cref="ShareEndsFound"/>.</summary>
internal sealed record FindShareEnds(
    [property: JsonPropertyName("Call")] Guid CorrelationId,
    [property: JsonPropertyName("TopicId")] Guid TopicId,
    [property: JsonPropertyName("Partitions")] int[] Partitions) : IShareRpc;

/// <summary>Reply: an offset for each partition, or −1 where the node is not the leader.</summary>
internal sealed record ShareEndsFound(
    [property: JsonPropertyName("Call")] Guid CorrelationId,
    [property: JsonPropertyName("Ends")] long[] Ends) : IShareRpc;
