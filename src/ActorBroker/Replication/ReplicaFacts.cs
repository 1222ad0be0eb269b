using System.Text.Json.Serialization;

namespace ActorBroker.Replication;

/// <summary>What the journal holds of a replica besides its Raft state, so that no small file of its directory is the only copy of a
/// fact.</summary>
/// <remarks>The arrays are compared by reference. Their owners replace them only when their content changes.</remarks>
/// <param name="Log">See <see cref="ActorBroker.Log.PartitionLog.Facts"/>.</param>
/// <param name="Root">The encoded root of the remote tier; null if the log was never tiered.</param>
/// <param name="Flushing">Unlike the others, this fact is durable before it applies.</param>
/// <param name="Losses">The accepted losses that the replica has yet to announce or apply.</param>
/// <param name="CleanedByAll">How far all replicas have compacted. It exposes one that is restored from before that.</param>
internal readonly record struct ReplicaFacts(
    [property: JsonPropertyName("Log"), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] byte[]? Log = null,
    [property: JsonPropertyName("Root"), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] byte[]? Root = null,
    [property: JsonPropertyName("Flushing")] Flushing Flushing = Flushing.AfterAck,
    [property: JsonPropertyName("Losses"), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] LostRange[]? Losses = null,
    [property: JsonPropertyName("CleanedByAll"), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] long CleanedByAll = 0);

/// <summary>Whether a power failure can take records that a replica has acknowledged. Stored by number.</summary>
internal enum Flushing
{
    AfterAck = 0,

    BeforeAck = 1,

    /// <summary>One may have done so, and the replica has not caught up since.</summary>
    Interrupted = 2,
}
