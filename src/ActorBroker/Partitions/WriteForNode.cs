using System.Text.Json.Serialization;
using ActorBroker.Replication;

namespace ActorBroker.Partitions;

/// <summary>Command from another node: write a record of its own to a partition that this one leads. It may be lost on its way.</summary>
/// <param name="From">That node.</param>
/// <param name="Correlation">Other than 0: it wants to hear <see cref="WrittenForNode"/>. Nodes of before there was such an answer never ask for it.</param>
internal sealed record WriteForNode(
    [property: JsonPropertyName("Topic")] string Topic,
    [property: JsonPropertyName("Partition")] int Partition,
    [property: JsonPropertyName("Value")] byte[] Value,
    [property: JsonPropertyName("From")] int From = -1,
    [property: JsonPropertyName("Correlation")] long Correlation = 0) : INodeLetter;

/// <summary>Reply: the record of a <see cref="WriteForNode"/> is committed. It may be lost on its way, too.</summary>
internal sealed record WrittenForNode(
    [property: JsonPropertyName("Topic")] string Topic,
    [property: JsonPropertyName("Partition")] int Partition,
    [property: JsonPropertyName("Offset")] long Offset,
    [property: JsonPropertyName("Correlation")] long Correlation) : INodeLetter;
