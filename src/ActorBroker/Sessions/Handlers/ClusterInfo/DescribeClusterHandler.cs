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
        // The dispatcher has unwrapped every valid one. A response without an error would tell the client that the rest were executed.
        if (PreviousReleaseRequests.CountIn(body) > 0)
        {
            request.Refuse(body, ErrorCode.InvalidRequest, "the tagged fields name an unknown action, or more than one: send a known one");
            return;
        }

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

        request.Reply(response);
    }
}
