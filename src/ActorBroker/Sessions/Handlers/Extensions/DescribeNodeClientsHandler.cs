using ActorBroker.Kafka;
using ActorBroker.Kafka.Messages;

namespace ActorBroker.Sessions.Handlers.Extensions;

/// <summary>Returns the clients that this node has seen, for the lineage map.</summary>
internal sealed class DescribeNodeClientsHandler() : RequestHandler<DescribeNodeClientsRequest>(ApiKey.DescribeNodeClients)
{
    protected override void Handle(PendingRequest request, DescribeNodeClientsRequest body)
    {
        var caller = request.Authentication.Permissions;
        var clients = ClientReport.Of(request.Node).VisibleTo(caller.User, caller.IsSubjectToAcls, need => need.IsSatisfied(caller));
        request.Reply(new DescribeNodeClientsResponse { Clients = clients });
    }
}
