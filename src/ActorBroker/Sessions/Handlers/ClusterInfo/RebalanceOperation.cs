using ActorBroker.Controller;
using ActorBroker.Controller.Balancing.Load;
using ActorBroker.Kafka;
using ActorBroker.Kafka.Messages;
using ActorBroker.Messages;

namespace ActorBroker.Sessions.Handlers.ClusterInfo;

/// <summary>Plans or starts a rebalance by load, for a DescribeCluster request with the tagged field <c>Rebalance</c>.</summary>
internal sealed class RebalanceOperation(PendingRequest request, DescribeClusterResponse response) : ScatterGatherOperation(request)
{
    public const sbyte None = 0, DryRun = 1, Start = 2;

    protected override IResponse Response => response;

    public void Run(sbyte action)
    {
        if (action is not (DryRun or Start))
        {
            Refuse(ErrorCode.InvalidRequest, $"{action} is not a rebalance action");
        }
        else
        {
            SendSubRequest(0, Request.Node.Metadata.Controller, new RebalanceCluster(Request.SubRequestId(0), action == DryRun));
        }

        RespondWhenAllReplied();
    }

    protected override void ApplyReply(int subRequest, IReply reply)
    {
        if (reply is ControllerRefused refused)
        {
            Refuse(refused.Error.ToErrorCode(), refused.Message);
            return;
        }

        var plan = (RebalancePlanned)reply;
        response.Rebalance = new()
        {
            Obstacle = plan.Obstacle,
            Note = plan.Note,
            Nodes = [.. plan.Nodes.Select(node => new DescribeClusterResponse.RebalanceNode
            {
                BrokerId = node.Node,
                BytesPerSecond = node.Traffic.Bytes,
                RequestsPerSecond = node.Traffic.Requests,
                Load = node.Load,
                PlannedLoad = node.PlannedLoad,
                DiskBytes = node.DiskBytes,
                PlannedDiskBytes = node.PlannedDiskBytes,
            })],
            Steps = [.. plan.Steps.Select(step => new DescribeClusterResponse.RebalanceStep
            {
                Topic = MayDescribe(step.Partition.Topic) ? step.Partition.Topic : null,
                PartitionIndex = step.Partition.Partition,
                LeaderFrom = step.LeaderFrom,
                ReplicaFrom = step.ReplicaFrom,
                To = step.To,
                Reason = step.Reason,
            })],
        };
    }

    protected override void ApplyTimeout(int subRequest) => Refuse(ErrorCode.RequestTimedOut, ControllerOperation.NoResponse);

    private bool MayDescribe(string topic) =>
        Request.Authentication.Permissions.Allows(AccessOperation.Describe, ResourceKind.Topic, topic);

    private void Refuse(ErrorCode error, string message) => (response.ErrorCode, response.ErrorMessage) = ((short)error, message);
}
