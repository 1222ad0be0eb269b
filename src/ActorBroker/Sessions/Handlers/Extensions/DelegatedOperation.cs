using ActorBroker.Controller;
using ActorBroker.Kafka;
using ActorBroker.Kafka.Messages;
using Akka.Actor;

namespace ActorBroker.Sessions.Handlers.Extensions;

/// <summary>A request that one message to one actor serves.</summary>
/// <param name="timeoutMessage">The error message if the actor does not reply in time.</param>
/// <param name="apply">Adds the reply to the response, unless it is the controller's refusal.</param>
internal sealed class DelegatedOperation(PendingRequest request, IResponseWithError response, string timeoutMessage, Action<IReply> apply)
    : ScatterGatherOperation(request)
{
    protected override IResponse Response => response;

    /// <param name="message">Its ID is that of sub-request 0.</param>
    public void Send(IActorRef actor, object message)
    {
        SendSubRequest(0, actor, message);
        RespondWhenAllReplied();
    }

    protected override void ApplyReply(int subRequest, IReply reply)
    {
        if (reply is ControllerRefused refused)
        {
            response.Fail(refused.Error.ToErrorCode(), refused.Message);
        }
        else
        {
            apply(reply);
        }
    }

    protected override void ApplyTimeout(int subRequest) => response.Fail(ErrorCode.RequestTimedOut, timeoutMessage);
}
