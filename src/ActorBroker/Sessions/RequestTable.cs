using ActorBroker.Kafka;
using ActorBroker.Kafka.Messages;
using ActorBroker.Sessions.Handlers.AccessControl;
using ActorBroker.Sessions.Handlers.Admin;
using ActorBroker.Sessions.Handlers.ClusterInfo;
using ActorBroker.Sessions.Handlers.Configs;
using ActorBroker.Sessions.Handlers.ConsumerGroups;
using ActorBroker.Sessions.Handlers.Extensions;
using ActorBroker.Sessions.Handlers.Peers;
using ActorBroker.Sessions.Handlers.Records;
using ActorBroker.Sessions.Handlers.Transactional;
using ActorBroker.Sessions.Sharing;

namespace ActorBroker.Sessions;

/// <summary>The APIs that are served, each by one handler. An API without a handler is not advertised.</summary>
/// <remarks>Immutable and thread-safe. The supported versions of each API come from <see cref="ApiVersions.ServedOf"/>.</remarks>
internal sealed class RequestTable
{
    private readonly RequestHandler?[] _byKey;

    /// <summary>The extension and peer APIs, whose keys are too high for an array.</summary>
    private readonly Dictionary<ApiKey, RequestHandler> _own;

    public RequestTable(IEnumerable<RequestHandler> handlers)
    {
        var byOrigin = handlers.ToLookup(handler => ApiVersions.IsExtension(handler.Key) || IsForPeers(handler.Key));
        _own = byOrigin[true].ToDictionary(handler => handler.Key);
        var all = byOrigin[false].OrderBy(handler => handler.Key).ToArray();
        _byKey = new RequestHandler?[(int)all[^1].Key + 1];
        foreach (var handler in all)
        {
            Check.That(_byKey[(int)handler.Key] is null);
            _byKey[(int)handler.Key] = handler;
        }
    }

    private IEnumerable<RequestHandler> All => _byKey.OfType<RequestHandler>().Concat(_own.Values);

    /// <summary>The table of a node.</summary>
    public static RequestTable Default()
    {
        RequestTable? table = null;
        table = new RequestTable(
        [
            new ProduceHandler(),
            new FetchHandler(),
            new ListOffsetsHandler(),
            new MetadataHandler(),
            new OffsetForLeaderEpochHandler(),
            new FindCoordinatorHandler(),
            new ApiVersionsHandler(() => table!),
            new CreateTopicsHandler(),
            new DeleteTopicsHandler(),
            new DeleteRecordsHandler(),
            new CreatePartitionsHandler(),
            new DescribeConfigsHandler(),
            new ListConfigResourcesHandler(),
            new AlterConfigsHandler(),
            new IncrementalAlterConfigsHandler(),
            new InitProducerIdHandler(),
            new AddPartitionsToTxnHandler(),
            new AddOffsetsToTxnHandler(),
            new EndTxnHandler(),
            new TxnOffsetCommitHandler(),
            new WriteTxnMarkersHandler(),
            new DescribeTransactionsHandler(),
            new ListTransactionsHandler(),
            new DescribeProducersHandler(),
            new DescribeClusterHandler(),
            new DescribeTopicPartitionsHandler(),
            new UpdateFeaturesHandler(),
            new DescribeQuorumHandler(),
            new AlterPartitionReassignmentsHandler(),
            new ListPartitionReassignmentsHandler(),
            new JoinGroupHandler(),
            new SyncGroupHandler(),
            new HeartbeatHandler(),
            new LeaveGroupHandler(),
            new OffsetCommitHandler(),
            new OffsetFetchHandler(),
            new OffsetDeleteHandler(),
            new DescribeGroupsHandler(),
            new ListGroupsHandler(),
            new DeleteGroupsHandler(),
            new ConsumerGroupHeartbeatHandler(),
            new ConsumerGroupDescribeHandler(),
            new ElectLeadersHandler(),
            new UnregisterBrokerHandler(),
            new DescribeLogDirsHandler(),
            new DescribeClientQuotasHandler(),
            new AlterClientQuotasHandler(),
            new SaslHandshakeHandler(),
            new SaslAuthenticateHandler(),
            new DescribeUserScramCredentialsHandler(),
            new AlterUserScramCredentialsHandler(),
            new DescribeAclsHandler(),
            new CreateAclsHandler(),
            new DeleteAclsHandler(),
            .. ShareHandlers(),
            .. ExtensionHandlers(),
            new PeerHelloHandler(),
            new PeerProofHandler(),
            new PeerMessagesHandler(),
        ]);
        return table;
    }

    private static RequestHandler[] ShareHandlers() =>
    [
        new ShareGroupHeartbeatHandler(),
        new ShareGroupDescribeHandler(),
        new ShareFetchHandler(),
        new ShareAcknowledgeHandler(),
        new DescribeShareGroupOffsetsHandler(),
        new AlterShareGroupOffsetsHandler(),
        new DeleteShareGroupOffsetsHandler(),
    ];

    private static RequestHandler[] ExtensionHandlers() =>
    [
        new DescribeNodeMetricsHandler(),
        new DescribeNodeClientsHandler(),
        new StartScrubHandler(),
        new DescribeScrubHandler(),
        new CancelScrubsHandler(),
        new RebalanceClusterHandler(),
        new ListTrashHandler(),
        new OpenTrashEntryHandler(),
        new ReadTrashEntryHandler(),
        new PurgeTrashEntryHandler(),
        new UndeleteTopicHandler(),
        new AcceptAlarmHandler(),
        new DescribeTableHandler(),
        new ReadTableFileHandler(),
        new WriteTableFileHandler(),
    ];

    /// <summary>A copy of the table in which every client handler is wrapped.</summary>
    public RequestTable With(Func<RequestHandler, RequestHandler> wrap) =>
        new(All.Select(handler => IsForPeers(handler.Key) ? handler : wrap(handler)));

    public RequestHandler? Find(ApiKey key) =>
        (int)key >= 0 && (int)key < _byKey.Length ? _byKey[(int)key] : _own.GetValueOrDefault(key);

    /// <summary>Whether the API is only for peers.</summary>
    public static bool IsForPeers(ApiKey key) => key >= ApiKey.PeerHello;

    /// <summary>The ApiVersions response. It omits the peer APIs.</summary>
    /// <param name="includesZeroMinFeatures">Whether to list features whose minimum level is 0 (KIP-1022).</param>
    /// <param name="includesExtensions">Whether to list the client APIs that Kafka lacks.</param>
    public ApiVersionsResponse Describe(ErrorCode error, bool includesZeroMinFeatures = false, bool includesExtensions = false)
    {
        var response = new ApiVersionsResponse
        {
            ErrorCode = (short)error,
            FinalizedFeaturesEpoch = 0,
        };
        foreach (var (name, min, level) in Features.All)
        {
            response.FinalizedFeatures.Add(new() { Name = name, MinVersionLevel = level, MaxVersionLevel = level });
            if (min > 0 || includesZeroMinFeatures)
            {
                response.SupportedFeatures.Add(new() { Name = name, MinVersion = min, MaxVersion = level });
            }
        }

        foreach (var handler in All)
        {
            if (ApiVersions.IsExtension(handler.Key) ? includesExtensions : !IsForPeers(handler.Key))
            {
                response.ApiKeys.Add(new ApiVersionsResponse.ApiVersion
                {
                    ApiKey = (short)handler.Key,
                    MinVersion = handler.Min,
                    MaxVersion = handler.Max,
                });
            }
        }

        return response;
    }
}
