using System.Text.Json.Serialization;

namespace ActorBroker.Replication;

/// <summary>Tells a follower that records are about to follow, so that it opens its log while the leader opens its own. Like any message
/// that needs the log, it activates a passivated replica, and it has no other effect.</summary>
internal sealed record ActivateReplica(
    [property: JsonPropertyName("TopicId")] Guid TopicId,
    [property: JsonPropertyName("Partition")] int Partition) : IReplicaRpc;
