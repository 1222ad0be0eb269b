using ActorBroker.Groups;
using ActorBroker.Kafka;
using ActorBroker.Kafka.Messages;

namespace ActorBroker.Sessions.Handlers.ConsumerGroups;

/// <summary>A classic-protocol heartbeat. The response tells the member whether to rejoin.</summary>
internal sealed class HeartbeatHandler() : RequestHandler<HeartbeatRequest>(ApiKey.Heartbeat)
{
    protected override void Handle(PendingRequest request, HeartbeatRequest body) =>
        new GroupOperation<GroupResponded>(request, responded => Respond(responded.Error), Respond)
            .Send(
                new GroupHeartbeat(
                    request.SubRequestId(0), body.GroupId, body.GenerationId, body.MemberId, body.GroupInstanceId)
                { ClientHost = request.Client });

    private static HeartbeatResponse Respond(GroupError error) => new() { ErrorCode = (short)error.ToErrorCode() };
}
