using System.Text.Json.Serialization;
using ActorBroker.Replication;

namespace ActorBroker.Partitions;

/// <summary>Command from another node: write its record to a partition that this node leads. It may be lost.</summary>
/// <param name="From">The sending node.</param>
/// <param name="Correlation">Is copied into the <see cref="ForwardedWriteCompleted"/>.</param>
internal sealed record ForwardedWrite(
    [property: JsonPropertyName("Topic")] string Topic,
    [property: JsonPropertyName("Partition")] int Partition,
    [property: JsonPropertyName("Value")] byte[] Value,
    [property: JsonPropertyName("From")] int From,
    [property: JsonPropertyName("Correlation")] long Correlation) : ICoordinatorRpc;

/// <summary>Reply: the record of a <see cref="ForwardedWrite"/> is committed. It may be lost too.</summary>
internal sealed record ForwardedWriteCompleted(
    [property: JsonPropertyName("Topic")] string Topic,
    [property: JsonPropertyName("Partition")] int Partition,
    [property: JsonPropertyName("Offset")] long Offset,
    [property: JsonPropertyName("Correlation")] long Correlation) : ICoordinatorRpc;
