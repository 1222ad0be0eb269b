using ActorBroker.Kafka;
using ActorBroker.Kafka.Messages;
using ActorBroker.Messages;

namespace ActorBroker.Sessions.Handlers.ClusterInfo;

/// <summary>Returns the cluster ID and nodes (KIP-700), including offline nodes on request (KIP-1073).</summary>
internal sealed class DescribeClusterHandler() : RequestHandler<DescribeClusterRequest>(ApiKey.DescribeCluster)
{
    private const sbyte BrokerEndpoints = 1;

    protected override void Handle(PendingRequest request, DescribeClusterRequest body)
    {
        var image = request.Node.Metadata.Current;
        var response = new DescribeClusterResponse
        {
            ClusterId = image.ClusterIdText,
            ControllerId = request.Node.Metadata.ControllerId(image),
            EndpointType = body.EndpointType,
        };
        if (body.IncludeClusterAuthorizedOperations)
        {
            response.ClusterAuthorizedOperations = request.Authentication.Permissions.OperationsOn(
                ResourceKind.Cluster, AccessRule.ClusterName);
        }

        if (body.EndpointType != BrokerEndpoints)
        {
            response.ErrorCode = (short)ErrorCode.UnsupportedEndpointType;
            response.ErrorMessage = "only broker endpoints are available";
            request.LogRejection(response.ErrorMessage);
        }
        else
        {
            var nodes = body.IncludeFencedBrokers ? image.Nodes.Values.OrderBy(node => node.Id.Value) : image.OnlineNodes;
            foreach (var node in nodes)
            {
                response.Brokers.Add(
                    new() { BrokerId = node.Id.Value, Host = node.Host, Port = node.Port, Rack = node.Rack, IsFenced = !node.IsOnline });
            }
        }

        // An extension field for the lineage map. It needs no permission, because the response is filtered.
        if (body.IncludeClients)
        {
            var caller = request.Authentication.Permissions;
            response.Clients = ClientReport.Of(request.Node)
                .VisibleTo(caller.User, caller.IsSubjectToAcls, need => need.IsSatisfied(caller));
        }

        if (body.Scrub is { } scrub)
        {
            new ScrubOperation(request, response).Run(scrub);
            return;
        }

        if (body.Trash is { } trash)
        {
            new TrashOperation(request, response).Run(trash);
            return;
        }

        if (body.Rebalance != RebalanceOperation.None)
        {
            new RebalanceOperation(request, response).Run(body.Rebalance);
            return;
        }

        // An extension field that requests the node's metrics.
        if (body.IncludeMetrics)
        {
            new NodeMetricsOperation(request, response).Start();
            return;
        }

        request.Reply(response);
    }
}
