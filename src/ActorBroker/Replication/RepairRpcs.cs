using System.Text.Json.Serialization;

namespace ActorBroker.Replication;

/// <summary>A message between two replicas of a partition about a damaged range. It may be lost.</summary>
internal interface IRepairRpc : IReplicaRpc;

/// <summary>Request to any other replica for its batches from <paramref name="Offset"/> on. Answered by
/// <see cref="CopyResponse"/>.</summary>
/// <remarks>The receiver's log is known to hold the same entries as far as it has <paramref name="AnchorEpoch"/>, up to
/// <paramref name="Anchor"/> (Raft's log matching), or if both replicas have committed them.</remarks>
/// <param name="From">The sending node.</param>
/// <param name="Anchor">The last offset at which the logs are compared.</param>
/// <param name="CommittedIn">The sender's Raft epoch if it has committed the whole range; otherwise −1.</param>
internal sealed record CopyRequest(
    [property: JsonPropertyName("TopicId")] Guid TopicId,
    [property: JsonPropertyName("Partition")] int Partition,
    [property: JsonPropertyName("From")] int From,
    [property: JsonPropertyName("CorrelationId")] long CorrelationId,
    [property: JsonPropertyName("Offset")] long Offset,
    [property: JsonPropertyName("End")] long End,
    [property: JsonPropertyName("Anchor")] long Anchor,
    [property: JsonPropertyName("AnchorEpoch")] int AnchorEpoch,
    [property: JsonPropertyName("CommittedIn")] int CommittedIn) : IRepairRpc;

/// <summary>Reply: about a megabyte of verified batches in <see cref="Bytes"/>, or none.</summary>
/// <param name="CleanedTo">How far the sender's log is compacted.</param>
/// <param name="Resumes">Without batches, the next offset that the sender may have.</param>
internal sealed record CopyResponse(
    [property: JsonPropertyName("TopicId")] Guid TopicId,
    [property: JsonPropertyName("Partition")] int Partition,
    [property: JsonPropertyName("CorrelationId")] long CorrelationId,
    [property: JsonPropertyName("Status")] CopyStatus Status,
    [property: JsonPropertyName("CleanedTo")] long CleanedTo,
    [property: JsonPropertyName("Resumes")] long Resumes) : IRepairRpc, IHasBytes
{
    [JsonPropertyName("Bytes")]
    public byte[] Bytes { get; init; } = [];
}

/// <summary>Command to the leader: append the losses that an operator has accepted on the sender. It is repeated until the sender finds
/// them in its log.</summary>
internal sealed record AnnounceLosses(
    [property: JsonPropertyName("TopicId")] Guid TopicId,
    [property: JsonPropertyName("Partition")] int Partition,
    [property: JsonPropertyName("Losses")] LostRange[] Losses) : IRepairRpc;

/// <summary>The numbers are on the wire.</summary>
internal enum CopyStatus
{
    Copied = 0,
    Damaged = 1,

    /// <summary>The offset is before the log start.</summary>
    Deleted = 2,

    /// <summary>The log is shorter, or has other entries.</summary>
    NotReplicated = 3,
}
