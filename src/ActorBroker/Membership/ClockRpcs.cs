using System.Text.Json.Serialization;
using ActorBroker.Replication;
using ActorBroker.Storage;

namespace ActorBroker.Membership;

/// <summary>A peer RPC that compares clocks.</summary>
internal interface IClockRpc : ICoordinatorRpc;

/// <summary>Request for a node's time. Answered by <see cref="ClockResponse"/>.</summary>
/// <param name="SentMs">The sender's monotonic time, which identifies the round.</param>
internal sealed record ClockRequest([property: JsonPropertyName("SentMs")] long SentMs) : IClockRpc
{
    /// <summary>The last <see cref="ClockResponse.Stamp"/> that the sender has received from this node.</summary>
    [JsonPropertyName("KnownStamp")]
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public DiskStamp? KnownStamp { get; init; }
}

/// <summary>Reply to <see cref="ClockRequest"/>, with the times of a <see cref="ClockSample"/> in milliseconds since
/// 1970.</summary>
internal sealed record ClockResponse(
    [property: JsonPropertyName("Node")] int Node,
    [property: JsonPropertyName("SentMs")] long SentMs,
    [property: JsonPropertyName("MachineMs")] long MachineMs,
    [property: JsonPropertyName("EstimateMs")] long? EstimateMs,
    [property: JsonPropertyName("SupportedMs")] long? SupportedMs) : IClockRpc
{
    /// <summary>See <see cref="DiskStamps.Last"/>.</summary>
    [JsonPropertyName("Stamp")]
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public DiskStamp? Stamp { get; init; }
}
