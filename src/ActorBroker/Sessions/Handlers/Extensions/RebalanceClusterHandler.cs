using ActorBroker.Controller.Balancing.Load;
using ActorBroker.Kafka;
using ActorBroker.Kafka.Messages;
using ActorBroker.Messages;

namespace ActorBroker.Sessions.Handlers.Extensions;

/// <summary>Plans or starts a rebalance by load.</summary>
internal sealed class RebalanceClusterHandler() : RequestHandler<RebalanceClusterRequest>(ApiKey.RebalanceCluster)
{
    protected override void Handle(PendingRequest request, RebalanceClusterRequest body)
    {
        var response = new RebalanceClusterResponse();
        new DelegatedOperation(
            request, response, ControllerOperation.NoResponse, reply => response.Plan = DataOf(request, (RebalancePlanned)reply))
            .Send(request.Node.Metadata.Controller, new RebalanceCluster(request.SubRequestId(0), body.IsDryRun));
    }

    private static RebalanceData DataOf(PendingRequest request, RebalancePlanned plan) => new()
    {
        Obstacle = plan.Obstacle,
        Note = plan.Note,
        Nodes = [.. plan.Nodes.Select(node => new RebalanceData.RebalanceNode
        {
            BrokerId = node.Node,
            BytesPerSecond = node.Traffic.Bytes,
            RequestsPerSecond = node.Traffic.Requests,
            Load = node.Load,
            PlannedLoad = node.PlannedLoad,
            DiskBytes = node.DiskBytes,
            PlannedDiskBytes = node.PlannedDiskBytes,
        })],
        Steps = [.. plan.Steps.Select(step => new RebalanceData.RebalanceStep
        {
            Topic = MayDescribe(request, step.Partition.Topic) ? step.Partition.Topic : null,
            PartitionIndex = step.Partition.Partition,
            LeaderFrom = step.LeaderFrom,
            ReplicaFrom = step.ReplicaFrom,
            To = step.To,
            Reason = step.Reason,
        })],
    };

    private static bool MayDescribe(PendingRequest request, string topic) =>
        request.Authentication.Permissions.Allows(AccessOperation.Describe, ResourceKind.Topic, topic);
}
