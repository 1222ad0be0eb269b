using ActorBroker.Kafka;
using ActorBroker.Kafka.Messages;
using ActorBroker.Messages;
using ActorBroker.Undo;
using static ActorBroker.Kafka.Messages.DescribeClusterResponse;

namespace ActorBroker.Sessions.Handlers.Extensions;

/// <summary>What the requests for the trash have in common.</summary>
internal static class TrashRequests
{
    /// <summary>An entry without a topic concerns the cluster.</summary>
    public static bool IsVisible(PendingRequest request, string topic) => request.Authentication.Permissions.Allows(
        AccessOperation.Describe, topic.Length > 0 ? ResourceKind.Topic : ResourceKind.Cluster,
        topic.Length > 0 ? topic : AccessRule.ClusterName);

    /// <summary>A request is authorized for the topic that it names, so that has to be the entry's.</summary>
    public static TrashEntryData? Find(NodeServices node, string entryId, string topic) =>
        TrashContents.Find(node.Metadata, node.Node, node.Storage, entryId) is { } entry && entry.Topic == topic ? entry : null;

    public static void RefuseUnknownEntry(PendingRequest request, IRequest body) => request.Refuse(
        body, ErrorCode.NotLeaderOrFollower, $"node {request.Node.Node} has no such entry in the trash: it may have been purged");

    /// <summary>An operation that the trash or the controller serves.</summary>
    /// <param name="apply">Adds the trash's data to the response.</param>
    public static DelegatedOperation Operation(PendingRequest request, IResponseWithError response, Action<TrashData>? apply = null) =>
        new(request, response, $"node {request.Node.Node} is still at work", reply =>
        {
            if (reply is not TrashServed served) return;
            if (served.Lease is { } lease) request.TakeOwnership(lease, bytesTaken: 0);
            if (served.Data is { } data)
            {
                apply?.Invoke(data);
            }
            else
            {
                response.Fail(served.IsTransient ? ErrorCode.NotLeaderOrFollower : ErrorCode.InvalidRequest, served.Failure!);
            }
        });
}
