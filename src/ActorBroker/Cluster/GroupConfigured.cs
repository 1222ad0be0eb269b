using System.Text.Json.Serialization;

namespace ActorBroker.Cluster;

/// <summary>Event: replaces a group's overrides of the node settings. The overrides outlive the group, as in Kafka.</summary>
/// <param name="SessionTimeoutMs">If null, the coordinator's setting applies. The same holds for <c>HeartbeatIntervalMs</c>.</param>
internal sealed record GroupConfigured(
    [property: JsonPropertyName("Group")] string Group,
    [property: JsonPropertyName("SessionTimeoutMs")] int? SessionTimeoutMs = null,
    [property: JsonPropertyName("HeartbeatIntervalMs")] int? HeartbeatIntervalMs = null) : IMetadataEvent
{
    public const string SessionTimeout = "consumer.session.timeout.ms";
    public const string HeartbeatInterval = "consumer.heartbeat.interval.ms";
    public const string AssignmentInterval = "consumer.assignment.interval.ms";

    /// <summary>The shortest time between two target assignments (KIP-1263); null: none.</summary>
    [JsonPropertyName("AssignmentIntervalMs")]
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public int? AssignmentIntervalMs { get; init; }

    /// <summary>A share group's settings by name; null for none.</summary>
    [JsonPropertyName("Share")]
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public Dictionary<string, string>? Share { get; init; }

    internal bool IsEmpty => SessionTimeoutMs is null && HeartbeatIntervalMs is null && AssignmentIntervalMs is null && Share is null;
}
