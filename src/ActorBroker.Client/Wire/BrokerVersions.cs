using ActorBroker.Kafka;
using ActorBroker.Kafka.Messages;

namespace ActorBroker.Client.Wire;

/// <summary>Which version of each API to use with one broker.</summary>
internal sealed class BrokerVersions
{
    /// <summary>The first version with tagged fields that this client uses, needed for <see cref="ListOffsetsRequest.ConfirmsLeader"/>.
    /// Brokers that lack this version, such as librdkafka's mock cluster, get the version in <c>ClientMaxVersions</c>.</summary>
    private const short ListOffsetsTagged = 9;

    /// <summary>The first versions that name topics by ID.</summary>
    private const short FetchById = 13, OffsetCommitById = 10;

    // Later versions add topic IDs, which not every caller has, or batched groups or leader epochs, which this client does not need.
    // librdkafka's mock cluster also encodes those epochs with the wrong size.
    private static readonly Dictionary<ApiKey, short> ClientMaxVersions = new()
    {
        [ApiKey.Metadata] = 12,    // version 13 adds a top-level error, for a rebootstrap that this client does not implement
        [ApiKey.Fetch] = 12,
        [ApiKey.ListOffsets] = 3,
        [ApiKey.DeleteTopics] = 5,
        [ApiKey.FindCoordinator] = 3,
        [ApiKey.OffsetFetch] = 7,
        [ApiKey.OffsetCommit] = 9,    // Kafka refuses an earlier one from a KIP-848 member
        [ApiKey.AddPartitionsToTxn] = 3,    // later ones are for brokers
    };

    /// <summary>The first versions that use transaction version 2 (KIP-890). They require a cluster with that feature.</summary>
    private static readonly Dictionary<ApiKey, short> FirstTransactionV2 = new()
    {
        [ApiKey.Produce] = 12,
        [ApiKey.EndTxn] = 5,
        [ApiKey.TxnOffsetCommit] = 5,
    };

    private readonly Dictionary<ApiKey, (short Min, short Max)> _brokerRanges = [];
    private bool _hasTransactionV2;

    /// <summary>The versions before negotiation, which allow only ApiVersions (KIP-511).</summary>
    /// <param name="max">The ApiVersions version to try.</param>
    public static BrokerVersions BeforeNegotiation(short max) =>
        From(new ApiVersionsResponse { ApiKeys = [new() { ApiKey = (short)ApiKey.ApiVersions, MinVersion = 0, MaxVersion = max }] });

    public static BrokerVersions From(ApiVersionsResponse response)
    {
        var versions = new BrokerVersions();
        foreach (var api in response.ApiKeys)
        {
            versions._brokerRanges[(ApiKey)api.ApiKey] = (api.MinVersion, api.MaxVersion);
        }

        versions._hasTransactionV2 = response.FinalizedFeatures.Exists(
            feature => feature is { Name: "transaction.version", MaxVersionLevel: >= 2 });
        return versions;
    }

    /// <summary>Whether this API uses KIP-890: a write adds its partition to the transaction, and each transaction's end bumps the
    /// epoch.</summary>
    public bool UsesTransactionV2(ApiKey key) => FirstTransactionV2.TryGetValue(key, out var first) && Choose(key) >= first;

    /// <summary>Prefers the version with topic IDs if the request has them all, because a name may belong to a recreated topic.</summary>
    public short? Choose(IRequest request)
    {
        short? byId = request switch
        {
            FetchRequest { Topics.Count: > 0 } fetch when fetch.Topics.TrueForAll(topic => topic.TopicId != Guid.Empty) => FetchById,
            OffsetCommitRequest { Topics.Count: > 0 } commit when commit.Topics.TrueForAll(topic => topic.TopicId != Guid.Empty) =>
                OffsetCommitById,
            _ => null,
        };
        var (min, max) = _brokerRanges.GetValueOrDefault(request.Api);
        return byId >= min && byId <= max ? byId : Choose(request.Api);
    }

    /// <summary>The highest version that both sides speak; null when there is none.</summary>
    public short? Choose(ApiKey key)
    {
        if (!_brokerRanges.TryGetValue(key, out var theirs) || ApiVersions.Known(key) is not { } ours)
        {
            return null;
        }

        var known = !_hasTransactionV2 && FirstTransactionV2.TryGetValue(key, out var first) ? (short)(first - 1)
            : key == ApiKey.ListOffsets && theirs.Max >= ListOffsetsTagged ? ListOffsetsTagged
            : ClientMaxVersions.GetValueOrDefault(key, ours.Max);
        var highest = Math.Min(Math.Min(theirs.Max, ours.Max), known);
        return highest >= Math.Max(theirs.Min, ours.Min) ? highest : null;
    }
}
