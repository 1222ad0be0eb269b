using ActorBroker.Kafka;
using ActorBroker.Kafka.Messages;
using ActorBroker.Messages;
using ActorBroker.Partitions;
using Akka.Actor;

namespace ActorBroker.Sessions.Handlers.Records;

/// <summary>A request with at most one sub-request for each partition. A missing route, a refusal and a timeout become that partition's
/// error.</summary>
/// <typeparam name="TResult">One partition's part of the response.</typeparam>
internal abstract class PerPartitionOperation<TResult>(PendingRequest request, Action<TResult, short> setError)
    : ScatterGatherOperation(request)
{
    private readonly List<TResult> _sent = [];
    private IResponse? _response;

    protected sealed override IResponse Response => _response!;

    /// <summary>Sends the response when the results in it are complete.</summary>
    protected void Respond(IResponse response)
    {
        _response = response;
        RespondWhenAllReplied();
    }

    /// <returns>The result, which the reply will fill in.</returns>
    protected TResult Send(TResult result, IActorRef actor, Func<RequestId, object> message)
    {
        var subRequest = _sent.Count;
        _sent.Add(result);
        SendSubRequest(subRequest, actor, message(Request.SubRequestId(subRequest)));
        return result;
    }

    protected TResult NotServed(TResult result, TopicPartition partition) => Fail(result, MissingRoute.ErrorFor(Request.Node, partition));

    protected TResult Invalid(TResult result, string reason)
    {
        Request.LogRejection(reason);
        return Fail(result, ErrorCode.InvalidRequest);
    }

    /// <summary>Copies a reply that is no refusal.</summary>
    protected virtual void Fill(TResult result, IReply reply)
    {
    }

    protected sealed override void ApplyReply(int subRequest, IReply reply)
    {
        if (reply is FetchRefused read) Fail(_sent[subRequest], read.Error.ToErrorCode());
        else if (reply is AppendRefused write) Fail(_sent[subRequest], write.Error.ToErrorCode());
        else Fill(_sent[subRequest], reply);
    }

    protected sealed override void ApplyTimeout(int subRequest) => Fail(_sent[subRequest], ErrorCode.RequestTimedOut);

    private TResult Fail(TResult result, ErrorCode error)
    {
        setError(result, (short)error);
        return result;
    }
}
