using System.Text.Json.Serialization;

namespace ActorBroker.Replication;

/// <summary>The hard state of a single replica: its current term and vote. Durable before the replica acts on it (Raft §5).</summary>
/// <param name="Term">The leader epoch of batches appended in it.</param>
internal sealed record TermStarted(
    [property: JsonPropertyName("Term")] int Term,
    [property: JsonPropertyName("VotedFor")] int VotedFor) : IWholeState
{
    /// <summary>The machine's boot ID when the log was opened for this term; null if it is unknown.</summary>
    [JsonPropertyName("Boot")]
    [JsonInclude]
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    internal string? Boot { get; init; }

    /// <summary>Null if the replica has no log, or the cluster does not store facts yet.</summary>
    [JsonPropertyName("Facts")]
    [JsonInclude]
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    internal ReplicaFacts? Facts { get; init; }
}
