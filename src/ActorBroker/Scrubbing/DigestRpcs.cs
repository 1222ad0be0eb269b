using System.Text.Json.Serialization;
using ActorBroker.Messages;
using ActorBroker.Replication;

namespace ActorBroker.Scrubbing;

/// <summary>A message between the scrubbers of two nodes. It may be lost.</summary>
internal interface IDigestRpc : IReplicaRpc;

/// <summary>Request for the <see cref="Log.SegmentCheck.Digest"/> of the offsets [From, End) of the receiver's replica.</summary>
/// <param name="Node">The sender.</param>
internal sealed record DigestRequest(
    [property: JsonPropertyName("TopicId")] Guid TopicId,
    [property: JsonPropertyName("Partition")] int Partition,
    [property: JsonPropertyName("Node")] int Node,
    [property: JsonPropertyName("CorrelationId")] long CorrelationId,
    [property: JsonPropertyName("From")] long From,
    [property: JsonPropertyName("End")] long End) : IDigestRpc;

/// <param name="Digest">Null if the replica does not have the whole range intact, committed and uncompacted.</param>
internal sealed record DigestResponse(
    [property: JsonPropertyName("TopicId")] Guid TopicId,
    [property: JsonPropertyName("Partition")] int Partition,
    [property: JsonPropertyName("CorrelationId")] long CorrelationId,
    [property: JsonPropertyName("Digest")] long? Digest) : IDigestRpc, IReply
{
    RequestId IReply.Id => new(CorrelationId, 0);
}
