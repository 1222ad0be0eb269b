using ActorBroker.Controller;
using ActorBroker.Kafka;

namespace ActorBroker.Sessions.Handlers;

/// <summary>A request whose parts are controller commands, and whose response reports only their errors.</summary>
internal abstract class ControllerCall(PendingRequest request) : GatherCall(request)
{
    public const string NoResponse = "the metadata leader did not respond in time";

    protected abstract void Refuse(int part, ErrorCode error, string message);

    protected sealed override void Take(int part, IReply reply)
    {
        if (reply is ControllerRefused refused)
        {
            Refuse(part, refused.Error.ToErrorCode(), refused.Message);
        }
    }

    protected sealed override void TimedOut(int part) => Refuse(part, ErrorCode.RequestTimedOut, NoResponse);
}
