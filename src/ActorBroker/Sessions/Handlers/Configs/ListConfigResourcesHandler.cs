using ActorBroker.Cluster;
using ActorBroker.Kafka;
using ActorBroker.Kafka.Messages;

namespace ActorBroker.Sessions.Handlers.Configs;

/// <summary>Lists the resources that DescribeConfigs can describe (KIP-1142). Version 0 lists only client metrics subscriptions.</summary>
internal sealed class ListConfigResourcesHandler() : RequestHandler<ListClientMetricsResourcesRequest>(ApiKey.ListClientMetricsResources)
{
    /// <summary>Loggers and client metrics have no settings here, so none of them is listed.</summary>
    private static readonly sbyte[] Types =
    [
        ConfigRequests.TopicResource, NodeConfigs.Resource, ConfigRequests.NodeLogResource, ConfigRequests.ClientMetricsResource,
        GroupConfigs.Resource,
    ];

    protected override void Handle(PendingRequest request, ListClientMetricsResourcesRequest body)
    {
        var (response, image) = (new ListClientMetricsResourcesResponse(), request.Node.Metadata.Current);
        if (body.ResourceTypes.FindAll(type => !Types.Contains(type)) is [var unknown, ..])
        {
            request.LogRejection(ConfigRequests.Unknown(unknown));
            response.ErrorCode = (short)ErrorCode.UnsupportedVersion;
        }
        else if (request.Header.Version > 0)
        {
            response.ConfigResources =
            [
                .. from type in Types
                   where body.ResourceTypes.Count == 0 || body.ResourceTypes.Contains(type)
                   from name in NamesOf(type, image)
                   select new ListClientMetricsResourcesResponse.ConfigResource { ResourceName = name, ResourceType = type },
            ];
        }

        request.Reply(response);
    }

    private static IEnumerable<string> NamesOf(sbyte type, ClusterImage image) => type switch
    {
        ConfigRequests.TopicResource => image.Topics.Keys.Order(StringComparer.Ordinal),
        NodeConfigs.Resource => image.OnlineNodes.OrderBy(node => node.Id.Value).Select(node => node.Id.ToString()),
        GroupConfigs.Resource => image.GroupConfigs.Keys.Order(StringComparer.Ordinal),
        _ => [],
    };
}
