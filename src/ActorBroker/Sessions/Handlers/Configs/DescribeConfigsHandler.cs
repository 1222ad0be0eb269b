using ActorBroker.Kafka;
using ActorBroker.Kafka.Messages;
using ActorBroker.Topics;

namespace ActorBroker.Sessions.Handlers.Configs;

/// <summary>Describes the settings of topics, nodes and groups. Any node answers for any node.</summary>
internal sealed class DescribeConfigsHandler() : RequestHandler<DescribeConfigsRequest>(ApiKey.DescribeConfigs)
{
    protected override void Handle(PendingRequest request, DescribeConfigsRequest body)
    {
        var response = new DescribeConfigsResponse();
        foreach (var resource in body.Resources)
        {
            var result = resource.ResourceType switch
            {
                ConfigRequests.TopicResource => DescribeTopic(request.Node, resource, body),
                NodeConfigs.Resource => DescribeNode(request.Node, resource, body),
                GroupConfigs.Resource when resource.ResourceName.Length == 0 =>
                    Refusal(resource, ErrorCode.InvalidRequest, GroupConfigs.MissingGroupIdMessage),
                GroupConfigs.Resource when request.Node.Settings.Groups is { } groups =>
                    Describe(GroupConfigs.Describe(request.Node.Metadata.Current, groups, resource.ResourceName), resource, body),
                _ => Refusal(resource, ErrorCode.InvalidRequest, ConfigRequests.Unknown(resource.ResourceType)),
            };
            response.Results.Add(result);
            if (result.ErrorCode == (short)ErrorCode.InvalidRequest)
            {
                request.LogRejection(result.ErrorMessage!);
            }
        }

        request.Reply(response);
    }

    private static DescribeConfigsResponse.DescribeConfigsResult DescribeTopic(
        NodeServices node, DescribeConfigsRequest.DescribeConfigsResource resource, DescribeConfigsRequest body)
    {
        if (node.Metadata.Current.WithHidden.Topic(resource.ResourceName) is not { } topic)
        {
            return TopicNames.Validate(resource.ResourceName) is { } wrong
                ? Refusal(resource, ErrorCode.InvalidTopicException, wrong)
                : Refusal(resource, ErrorCode.UnknownTopicOrPartition, "the topic does not exist");
        }

        var result = Respond(resource);
        var sources = SettingSources.Of(node, topic);
        foreach (var setting in TopicSetting.All.Values.Where(setting => IsChosen(resource, setting.Name))
            .OrderBy(setting => setting.Name, StringComparer.Ordinal))
        {
            result.Configs.Add(Entry(setting.Name, setting.Type, setting.Documentation, isReadOnly: false, sources.Of(setting), body));
        }

        return result;
    }

    private static DescribeConfigsResponse.DescribeConfigsResult DescribeNode(
        NodeServices node, DescribeConfigsRequest.DescribeConfigsResource resource, DescribeConfigsRequest body)
    {
        IEnumerable<NodeSetting> configs;
        if (resource.ResourceName.Length == 0)
        {
            configs = NodeConfigs.OfAllNodes(node);
        }
        else
        {
            var image = node.Metadata.Current;
            if (NodeConfigs.Find(image, resource.ResourceName) is not { } described)
            {
                return Refusal(resource, ErrorCode.InvalidRequest, NodeConfigs.Unknown(image, resource.ResourceName));
            }

            configs = NodeConfigs.Of(node, described);
        }

        return Describe(configs, resource, body);
    }

    private static DescribeConfigsResponse.DescribeConfigsResult Describe(
        IEnumerable<NodeSetting> configs, DescribeConfigsRequest.DescribeConfigsResource resource, DescribeConfigsRequest body)
    {
        var result = Respond(resource);
        foreach (var config in configs.OrderBy(config => config.Name, StringComparer.Ordinal))
        {
            if (IsChosen(resource, config.Name))
            {
                var synonyms = config.Synonyms ?? [new SettingSynonym(config.Source, config.Name, config.Value)];
                result.Configs.Add(Entry(config.Name, config.Type, config.Documentation, config.IsReadOnly, synonyms, body));
            }
        }

        return result;
    }

    /// <summary>Null and an empty list both mean all.</summary>
    private static bool IsChosen(DescribeConfigsRequest.DescribeConfigsResource resource, string name) =>
        resource.ConfigurationKeys is not { Count: > 0 } names || names.Contains(name);

    /// <param name="synonyms">The first one is the effective value.</param>
    private static DescribeConfigsResponse.DescribeConfigsResourceResult Entry(
        string name, TopicSettingType type, string documentation, bool isReadOnly, IReadOnlyList<SettingSynonym> synonyms,
        DescribeConfigsRequest body) => new()
        {
            Name = name,
            Value = synonyms[0].Value,
            ReadOnly = isReadOnly,
            IsDefault = synonyms[0].Source == ConfigSource.Default,
            ConfigSource = (sbyte)synonyms[0].Source,
            ConfigType = (sbyte)type,
            Documentation = body.IncludeDocumentation ? documentation : null,
            Synonyms = body.IncludeSynonyms
                ? [.. synonyms.Select(
                    synonym => new DescribeConfigsResponse.DescribeConfigsSynonym
                    {
                        Name = synonym.Name,
                        Value = synonym.Value,
                        Source = (sbyte)synonym.Source,
                    })]
                : [],
        };

    private static DescribeConfigsResponse.DescribeConfigsResult Respond(DescribeConfigsRequest.DescribeConfigsResource resource) =>
        new() { ResourceType = resource.ResourceType, ResourceName = resource.ResourceName };

    private static DescribeConfigsResponse.DescribeConfigsResult Refusal(
        DescribeConfigsRequest.DescribeConfigsResource resource, ErrorCode error, string message)
    {
        var result = Respond(resource);
        result.ErrorCode = (short)error;
        result.ErrorMessage = message;
        return result;
    }
}
