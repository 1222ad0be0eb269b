using System.Text.Json.Serialization;
using ActorBroker.Messages;
using ActorBroker.Replication;

namespace ActorBroker.Cluster;

/// <summary>A peer RPC with which a node learns how far the sinks have read. It needs <c>ClusterFeature.SinkHolds</c>.</summary>
internal interface IConnectorRpc : ICoordinatorRpc;

/// <summary>Request to the leader of a partition of the connectors' topics. Answered by <see cref="ConnectorTopicRead"/>.</summary>
internal sealed record ReadConnectorTopic(
    [property: JsonPropertyName("Id")] RequestId Id,
    [property: JsonPropertyName("TopicId")] Guid TopicId,
    [property: JsonPropertyName("Partition")] int Partition) : IConnectorRpc;

/// <summary>Reply to <see cref="ReadConnectorTopic"/>.</summary>
/// <param name="Request">A process counts its requests from 1, so the ID alone could be one of the process before.</param>
/// <param name="Values">The last committed value of each key.</param>
/// <param name="Problem">Why the partition cannot be read, or null.</param>
internal sealed record ConnectorTopicRead(
    [property: JsonPropertyName("Request")] ReadConnectorTopic Request,
    [property: JsonPropertyName("Values")] IReadOnlyDictionary<string, string> Values,
    [property: JsonPropertyName("Problem")] string? Problem) : IConnectorRpc, IReply
{
    RequestId IReply.Id => Request.Id;
}
