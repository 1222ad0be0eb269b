using System.Text.Json.Serialization;
using ActorBroker.Replication;

namespace ActorBroker.Cluster;

/// <summary>A peer RPC of schema validation.</summary>
internal interface ISchemaRpc : ICoordinatorRpc;

/// <summary>Request to the leader of the schema registry's topic for its batches from an offset on. Answered by
/// <see cref="SchemasRead"/>.</summary>
/// <param name="TopicId">The topic that <paramref name="From"/> belongs to. Another topic is read from its start.</param>
internal sealed record ReadSchemas(
    [property: JsonPropertyName("Call")] Guid CorrelationId,
    [property: JsonPropertyName("TopicId")] Guid TopicId,
    [property: JsonPropertyName("From")] long From) : ISchemaRpc;

/// <summary>Reply to <see cref="ReadSchemas"/>.</summary>
/// <param name="Next">The offset after the batches.</param>
/// <param name="End">The high watermark, after a majority has confirmed the leader.</param>
/// <param name="Problem">Why the topic cannot be read, or null.</param>
internal sealed record SchemasRead(
    [property: JsonPropertyName("Call")] Guid CorrelationId,
    [property: JsonPropertyName("TopicId")] Guid TopicId,
    [property: JsonPropertyName("Batches")] byte[] Batches,
    [property: JsonPropertyName("Next")] long Next,
    [property: JsonPropertyName("End")] long End,
    [property: JsonPropertyName("Problem")] string? Problem) : ISchemaRpc
{
    public static SchemasRead Failed(Guid correlationId, string problem) => new(correlationId, Guid.Empty, [], 0, 0, problem);
}
