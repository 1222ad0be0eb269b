using System.Text.Json.Serialization;
using ActorBroker.Replication;

namespace ActorBroker.Membership;

/// <summary>A peer RPC that compares clocks.</summary>
internal interface IClockRpc : ICoordinatorRpc;

/// <summary>Request for a node's time. Answered by <see cref="ClockResponse"/>.</summary>
/// <param name="SentMs">The sender's monotonic time, which identifies the round.</param>
internal sealed record ClockRequest([property: JsonPropertyName("SentMs")] long SentMs) : IClockRpc;

/// <summary>Reply to <see cref="ClockRequest"/>, with the times of a <see cref="Storage.ClockSample"/> in milliseconds since
/// 1970.</summary>
internal sealed record ClockResponse(
    [property: JsonPropertyName("Node")] int Node,
    [property: JsonPropertyName("SentMs")] long SentMs,
    [property: JsonPropertyName("MachineMs")] long MachineMs,
    [property: JsonPropertyName("EstimateMs")] long? EstimateMs,
    [property: JsonPropertyName("SupportedMs")] long? SupportedMs) : IClockRpc;
