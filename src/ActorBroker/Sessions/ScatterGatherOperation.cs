using ActorBroker.Controller;
using ActorBroker.Kafka.Messages;
using ActorBroker.Sessions.Handlers;
using Akka.Actor;

namespace ActorBroker.Sessions;

/// <summary>A scatter-gather request: it messages several actors, and responds when all have replied or on timeout.</summary>
/// <remarks>Used only by the session's actor. The handler numbers the sub-requests, and sends each at most once. A reply has that number in
/// <c>RequestId.Part</c>.</remarks>
internal abstract class ScatterGatherOperation(PendingRequest request) : IReplyTarget
{
    private SubRequestSet _waiting;
    private TimeSpan? _timeout;

    protected PendingRequest Request { get; } = request;

    protected abstract IResponse Response { get; }

    public void OnReply(IReply reply)
    {
        if (!_waiting.Remove(reply.Id.Part))
        {
            OrphanedReplies.Release(reply);
            return;
        }

        if (reply is ControllerRefused refused && refused.Error.IsClientError())
        {
            Request.LogRejection(refused.Message);
        }

        ApplyReply(reply.Id.Part, reply);
        if (_waiting.Count == 0)
        {
            Finish();
        }
    }

    public void OnTimeout()
    {
        foreach (var subRequest in _waiting.TakeAll())
        {
            ApplyTimeout(subRequest);
        }

        Finish();
    }

    public virtual void OnAbandoned()
    {
    }

    /// <summary>Adds one sub-request's reply to the response.</summary>
    protected abstract void ApplyReply(int subRequest, IReply reply);

    /// <summary>Marks one sub-request as timed out in the response.</summary>
    protected abstract void ApplyTimeout(int subRequest);

    /// <summary>Applies an admin request's timeout. Call it before sending any sub-request.</summary>
    protected void UseTimeout(int timeoutMs) => _timeout = AdminTimeouts.Of(Request, timeoutMs);

    /// <summary>For a sub-request that is sent in another way than by <see cref="SendSubRequest"/>.</summary>
    protected void ExpectReply(int subRequest) => Check.That(_waiting.Add(subRequest));

    protected void SendSubRequest(int subRequest, IActorRef actor, object message)
    {
        ExpectReply(subRequest);
        if (message is IControllerCommand command && AdminTimeouts.IsRetried(Request))
        {
            message = new RetriedCommand(command, _timeout ?? AdminTimeouts.Default(Request));
        }

        actor.Tell(message, Request.Session);
    }

    /// <summary>Call it after sending all sub-requests. Responds at once if there are none.</summary>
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
