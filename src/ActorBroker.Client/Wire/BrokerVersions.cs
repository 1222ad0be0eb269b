using ActorBroker.Kafka;
using ActorBroker.Kafka.Messages;

namespace ActorBroker.Client.Wire;

/// <summary>Which version of each API to use with one broker.</summary>
internal sealed class BrokerVersions
{
    /// <summary>Has tagged fields, without which <see cref="ListOffsetsRequest.ConfirmsLeader"/> is not sent. Used with brokers that have it, which that mock cluster has not.</summary>
    private const short ListOffsetsTagged = 9;

    // Later versions name topics by id, take several groups at once or tell epochs (which librdkafka's mock cluster writes in a size
    // of its own), which is of no use here.
    private static readonly Dictionary<ApiKey, short> OurMax = new()
    {
        [ApiKey.Metadata] = 12,    // version 13 adds a top-level error, for a rebootstrap that this client does not implement
        [ApiKey.Fetch] = 12,
        [ApiKey.ListOffsets] = 3,
        [ApiKey.DeleteTopics] = 5,
        [ApiKey.FindCoordinator] = 3,
        [ApiKey.OffsetFetch] = 7,
        [ApiKey.OffsetCommit] = 8,
        [ApiKey.AddPartitionsToTxn] = 3,    // later ones are for brokers
    };

    /// <summary>Versions that belong to transactions of version 2 (KIP-890), and may be used only where the cluster has that.</summary>
    private static readonly Dictionary<ApiKey, short> FirstThatJoins = new()
    {
        [ApiKey.Produce] = 12,
        [ApiKey.EndTxn] = 5,
        [ApiKey.TxnOffsetCommit] = 5,
    };

    private readonly Dictionary<ApiKey, (short Min, short Max)> _theirs = [];
    private bool _hasSecondTransactions;

    /// <summary>Before the broker has said what it speaks: how to ask it (KIP-511).</summary>
    /// <param name="max">Of ApiVersions.</param>
    public static BrokerVersions ToBegin(short max) => From(new ApiVersionsResponse { ApiKeys = [new() { ApiKey = (short)ApiKey.ApiVersions, MinVersion = 0, MaxVersion = max }] });

    public static BrokerVersions From(ApiVersionsResponse response)
    {
        var versions = new BrokerVersions();
        foreach (var api in response.ApiKeys)
        {
            versions._theirs[(ApiKey)api.ApiKey] = (api.MinVersion, api.MaxVersion);
        }

        versions._hasSecondTransactions = response.FinalizedFeatures.Exists(feature => feature is { Name: "transaction.version", MaxVersionLevel: >= 2 });
        return versions;
    }

    /// <summary>With this API, partitions become part of a transaction by being written to, and its end raises the producer's epoch (KIP-890).</summary>
    public bool Joins(ApiKey key) => FirstThatJoins.TryGetValue(key, out var first) && Choose(key) >= first;

    /// <summary>The highest version that both sides speak; null when there is none.</summary>
    public short? Choose(ApiKey key)
    {
        if (!_theirs.TryGetValue(key, out var theirs) || ApiVersions.Known(key) is not { } ours)
        {
            return null;
        }

        var known = !_hasSecondTransactions && FirstThatJoins.TryGetValue(key, out var first) ? (short)(first - 1)
            : key == ApiKey.ListOffsets && theirs.Max >= ListOffsetsTagged ? ListOffsetsTagged
            : OurMax.GetValueOrDefault(key, ours.Max);
        var highest = Math.Min(Math.Min(theirs.Max, ours.Max), known);
        return highest >= Math.Max(theirs.Min, ours.Min) ? highest : null;
    }
}
