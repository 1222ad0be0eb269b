using System.Text.Json.Serialization;
using ActorBroker.Replication;

namespace ActorBroker.Controller.Replication;

/// <summary>Request of a node with damaged metadata for a part of a <see cref="MetadataCopy"/>. Position 0 makes a new copy. Answered by
/// <see cref="MetadataCopyPart"/>, unless the receiver has no metadata of that cluster.</summary>
/// <param name="Transfer">Keeps a delayed response, which may predate the damage, from being used.</param>
internal sealed record FetchMetadataCopy(
    [property: JsonPropertyName("ClusterId")] Guid ClusterId,
    [property: JsonPropertyName("Transfer")] Guid Transfer,
    [property: JsonPropertyName("Position")] int Position) : IPeerMessage;

/// <param name="Total">The size of the whole copy.</param>
internal sealed record MetadataCopyPart(
    [property: JsonPropertyName("Transfer")] Guid Transfer,
    [property: JsonPropertyName("Position")] int Position,
    [property: JsonPropertyName("Total")] int Total,
    [property: JsonPropertyName("Part")] byte[] Part) : IPeerMessage;
