using ActorBroker.Administration.Lineage;
using ActorBroker.Client.Connectors;
using ActorBroker.Messages;
using ActorBroker.Sessions.Handlers.Extensions;
using ActorBroker.WebConsole.Http;

namespace ActorBroker.WebConsole.Api;

/// <summary>The lineage map. It shows a caller what <c>actorbroker lineage</c> would show with the caller's credentials.</summary>
internal static class LineageApi
{
    public static async Task<LineageMap> DescribeAsync(ApiCall call) =>
        LineageBuilder.Build(VisibleTo(call, await call.Services.Lineage.LatestAsync(null, call.Ct)))!;

    public static async Task<LineageMap> DescribeTopicAsync(ApiCall call)
    {
        var topic = call.Topic().Name;
        var facts = await call.Services.Lineage.LatestAsync(topic, call.Ct);

        // A reading that was already under way may have missed a new topic.
        return LineageBuilder.Build(VisibleTo(call, facts with { Topics = facts.Topics.Append(topic).ToHashSet() }), topic)!;
    }

    /// <summary>The builder draws no edge to a topic that is not among the facts.</summary>
    private static LineageFacts VisibleTo(ApiCall call, LineageFacts all)
    {
        var caller = call.Caller;
        return caller.RateLimitedUser is null ? all : all with
        {
            Topics = all.Topics.Where(caller.CanDescribeTopic).ToHashSet(),
            Reports = all.Reports.ToDictionary(
                each => each.Key, each => each.Value.VisibleTo(caller.User, isSubjectToAcls: true, caller.HasPermission)),
            Groups =
            [
                .. all.Groups.Where(group => caller.CanDescribeGroup(group.Id)).Select(group => group with
                {
                    Topology = caller.MayRead(group.Id + InternalNames.MembersSuffix) ? group.Topology : null,
                    DeadLetterTopic = caller.HasPermission(new(AccessOperation.DescribeConfigs, ResourceKind.Group, group.Id))
                        ? group.DeadLetterTopic
                        : null,
                }),
            ],
            Connectors = [.. all.Connectors.Where(connector => MaySee(call, connector))],
            Versions = [.. all.Versions.Where(version => caller.CanDescribeTopic(SchemasApi.TopicOf(version.Subject)))],
        };
    }

    /// <summary>The permissions are those of the pages Connectors and Links, and of a topic's tab Table.</summary>
    private static bool MaySee(ApiCall call, ConnectorFacts connector) =>
        (connector.Kind == TableNames.Kind && call.Caller.MayRead(connector.Reads[0]))
        || (ConnectorsApi.MayRead(call, new ConnectorCatalog(call.Client, connector.Workers))
            && (connector.ProgressTopic is null || call.Caller.MayRead(connector.ProgressTopic)));
}
