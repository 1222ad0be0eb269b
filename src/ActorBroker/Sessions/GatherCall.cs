using ActorBroker.Controller;
using ActorBroker.Kafka.Messages;
using ActorBroker.Sessions.Handlers;
using Akka.Actor;

namespace ActorBroker.Sessions;

/// <summary>A scatter-gather request: it messages several actors, and responds when all have replied or on timeout.</summary>
/// <remarks>Used only by the session's actor. The handler numbers the parts, and sends each at most once.</remarks>
internal abstract class GatherCall(PendingRequest request) : IReplyTarget
{
    private PartSet _waiting;
    private TimeSpan? _timeout;

    protected PendingRequest Request { get; } = request;

    protected abstract IResponse Response { get; }

    public void OnReply(IReply reply)
    {
        if (!_waiting.Remove(reply.Id.Part))
        {
            ReplyReturns.Release(reply);
            return;
        }

        if (reply is ControllerRefused refused && refused.Error.IsMistake())
        {
            Request.LogRejection(refused.Message);
        }

        Take(reply.Id.Part, reply);
        if (_waiting.Count == 0)
        {
            Finish();
        }
    }

    public void OnTimeout()
    {
        foreach (var part in _waiting.TakeAll())
        {
            TimedOut(part);
        }

        Finish();
    }

    public void OnAbandoned()
    {
    }

    /// <summary>Adds one part's reply to the response.</summary>
    protected abstract void Take(int part, IReply reply);

    /// <summary>Marks one part as timed out in the response.</summary>
    protected abstract void TimedOut(int part);

    /// <summary>Applies an admin request's timeout. Call it before sending any part.</summary>
    protected void UseTimeout(int timeoutMs) => _timeout = AdminTimeouts.Of(Request, timeoutMs);

    protected void Ask(int part, IActorRef actor, object message)
    {
        Check.That(_waiting.Add(part));
        if (message is IControllerCommand command && AdminTimeouts.IsRetried(Request))
        {
            message = new RetriedCommand(command, _timeout ?? AdminTimeouts.Default(Request));
        }

        actor.Tell(message, Request.Session);
    }

    /// <summary>Call it after sending all parts. Responds at once if there are none.</summary>
    protected void RespondWhenAllReplied(TimeSpan timeout)
    {
        if (_waiting.Count == 0)
        {
            Finish();
        }
        else
        {
            Request.Await(this, timeout);
        }
    }

    protected void RespondWhenAllReplied() =>
        RespondWhenAllReplied((_timeout + AdminTimeouts.Grace) ?? Request.Node.Settings.RequestTimeout);

    protected virtual void Finish() => Request.Reply(Response);
}
