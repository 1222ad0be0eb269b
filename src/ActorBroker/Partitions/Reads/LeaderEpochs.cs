using ActorBroker.Log;

namespace ActorBroker.Partitions.Reads;

/// <summary>Validates a client's current leader epoch (KIP-320).</summary>
internal static class LeaderEpochs
{
    /// <returns>Null if it matches, or the client sent none.</returns>
    public static FetchError? Compare(LeaderEpoch clientEpoch, LeaderEpoch current) =>
        clientEpoch == LeaderEpoch.None || clientEpoch == current ? null
        : clientEpoch < current ? FetchError.FencedLeaderEpoch
        : FetchError.UnknownLeaderEpoch;
}
