using System.Text.Json.Serialization;
using ActorBroker.Ranking;
using ActorBroker.Replication;

namespace ActorBroker.Membership.SlowDisks;

/// <summary>A peer RPC with a node's disk latencies.</summary>
/// <param name="WriteMs">See <see cref="LatencyHistory.RecentMs"/>.</param>
/// <param name="FlushMs">The same for flushes.</param>
/// <param name="IsSlow">The node should not lead.</param>
/// <param name="IsRequest">The receiver responds with its own report.</param>
internal sealed record DiskSpeedReport(
    [property: JsonPropertyName("Node")] int Node,
    [property: JsonPropertyName("WriteMs")] int? WriteMs,
    [property: JsonPropertyName("FlushMs")] int? FlushMs,
    [property: JsonPropertyName("IsSlow")] bool IsSlow,
    [property: JsonPropertyName("IsRequest")] bool IsRequest) : ICoordinatorRpc
{
    /// <summary>See <see cref="Storage.NodeRanks.Reported"/>.</summary>
    [JsonPropertyName("Rank")]
    public NodeRank Rank { get; init; } = IsSlow ? NodeRank.SlowDisk : NodeRank.Healthy;

    /// <summary>See <see cref="HungDiskDetector.IsResponsive"/>.</summary>
    [JsonPropertyName("IsResponsive")]
    public bool IsResponsive { get; init; }
}
