using ActorBroker.Controller;
using ActorBroker.Coordination;
using ActorBroker.Messages;
using ActorBroker.Partitions;
using Akka.Actor;
using Akka.Event;

namespace ActorBroker.Restore;

/// <summary>An actor that sends the requests of asynchronous methods, and completes their tasks with the replies.</summary>
internal abstract class RequestingActor : ReceiveActor, IWithTimers
{
    private readonly Dictionary<RequestId, TaskCompletionSource<IReply?>> _requests = [];
    private readonly TimeSpan _replyTimeout;
    private long _nextRequest;

    protected RequestingActor(TimeSpan replyTimeout)
    {
        _replyTimeout = replyTimeout;
        Receive<Send>(OnSend);
        Receive<RequestTimedOut>(late => Complete(late.Id, null));
        Receive<IReply>(reply => Complete(reply.Id, reply));
    }

    public ITimerScheduler Timers { get; set; } = null!;

    /// <summary>Unlike Akka's Ask, this uses no thread pool or real timer, so it runs in the simulation.</summary>
    /// <param name="requester">A <see cref="RequestingActor"/>.</param>
    /// <exception cref="StepFailedException">The request was refused, or timed out.</exception>
    public static async Task<T> AskAsync<T>(IActorRef requester, IActorRef target, Func<RequestId, object> request)
        where T : class, IReply
    {
        var reply = new TaskCompletionSource<IReply?>();
        requester.Tell(new Send(target, request, reply), ActorRefs.NoSender);
        return await reply.Task switch
        {
            T expected => expected,
            null => throw new StepFailedException($"{target.Path.Name} did not respond in time"),
            ControllerRefused refused => throw new StepFailedException(refused.Message),
            CoordinatorMissing missing => throw new StepFailedException(missing.Reason),
            var other => throw new StepFailedException($"{target.Path.Name} responded with {other}"),
        };
    }

    private void OnSend(Send send)
    {
        var id = new RequestId(++_nextRequest, 0);
        _requests.Add(id, send.Reply);
        Timers.StartSingleTimer(id, new RequestTimedOut(id), _replyTimeout);
        send.Target.Tell(send.Request(id));
    }

    private void Complete(RequestId id, IReply? reply)
    {
        if (_requests.Remove(id, out var waiting))
        {
            Timers.Cancel(id);
            waiting.SetResult(reply);
        }
        else
        {
            (reply as Fetched)?.Batches?.Dispose();
        }
    }

    /// <summary>Command: send a request. <paramref name="Reply"/> gets null after a timeout.</summary>
    internal sealed record Send(IActorRef Target, Func<RequestId, object> Request, TaskCompletionSource<IReply?> Reply)
        : IDeadLetterSuppression;

    private sealed record RequestTimedOut(RequestId Id);
}
