using ActorBroker.Log;

namespace ActorBroker.Partitions.Reads;

/// <summary>Whether a client believes in the right leader (KIP-320).</summary>
internal static class LeaderEpochs
{
    /// <returns>Null: it does, or does not say.</returns>
    public static FetchError? Compare(LeaderEpoch believed, LeaderEpoch current) =>
        believed == LeaderEpoch.None || believed == current ? null
        : believed < current ? FetchError.FencedLeaderEpoch
        : FetchError.UnknownLeaderEpoch;
}
