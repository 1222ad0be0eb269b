using ActorBroker.Kafka;
using ActorBroker.Kafka.Messages;

namespace ActorBroker.Sessions.Handlers.AccessControl;

/// <summary>Lists the ACLs that match a filter.</summary>
internal sealed class DescribeAclsHandler() : RequestHandler<DescribeAclsRequest>(ApiKey.DescribeAcls)
{
    protected override void Handle(PendingRequest request, DescribeAclsRequest body)
    {
        var filter = AclFilter.Of(body);
        if (filter.FindProblem() is { } problem)
        {
            request.LogRejection(problem);
            request.Reply(new DescribeAclsResponse { ErrorCode = (short)ErrorCode.InvalidRequest, ErrorMessage = problem });
            return;
        }

        request.Reply(new DescribeAclsResponse
        {
            ErrorMessage = null,
            Resources =
            [
                .. request.Node.Metadata.Current.Access.Rules.Where(filter.Matches).GroupBy(
                    rule => (rule.Resource, rule.Name, rule.IsPrefix)).Select(resource => new DescribeAclsResponse.DescribeAclsResource
                {
                    ResourceType = (sbyte)resource.Key.Resource,
                    ResourceName = resource.Key.Name,
                    PatternType = AclFilter.PatternOf(resource.First()),
                    Acls =
                    [
                        .. resource.Select(rule => new DescribeAclsResponse.AclDescription
                        {
                            Principal = rule.Principal,
                            Host = rule.Host,
                            Operation = (sbyte)rule.Operation,
                            PermissionType = AclFilter.PermissionOf(rule),
                        }),
                    ],
                }),
            ],
        });
    }
}
