using ActorBroker.Alarms;
using ActorBroker.Kafka;
using ActorBroker.Kafka.Messages;
using ActorBroker.Partitions;
using ActorBroker.Partitions.Repair;

namespace ActorBroker.Sessions.Handlers.Extensions;

/// <summary>Ends one of this node's alarms, and keeps its data. Succeeds too if the alarm has ended already.</summary>
internal sealed class AcceptAlarmHandler() : RequestHandler<AcceptAlarmRequest>(ApiKey.AcceptAlarm)
{
    protected override void Handle(PendingRequest request, AcceptAlarmRequest body)
    {
        var (node, id, response) = (request.Node, request.SubRequestId(0), new AcceptAlarmResponse());
        var accept = new DelegatedOperation(request, response, $"node {node.Node} is still at work", Apply);
        if (NodeAlarms.LostTailsOf(node.Metadata, node.Storage).FirstOrDefault(each => NodeAlarms.IdOf(each) == body.EntryId) is { } tail
            && node.Partitions.FindAny(tail.Partition) is { } route)
        {
            accept.Send(route.Actor, new RepairDamage(id, []) { AcceptsLostTail = true });
        }
        else
        {
            accept.Send(node.Alarms, new AcceptAlarm(id, body.EntryId));
        }

        void Apply(IReply reply)
        {
            if (reply is AcceptRefused refused) response.Fail(ErrorCode.InvalidRequest, refused.Reason);
            if (reply is FetchRefused) response.Fail(ErrorCode.NotLeaderOrFollower, $"the replica on node {node.Node} is not ready");
        }
    }
}
