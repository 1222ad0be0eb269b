using ActorBroker.Controller;
using ActorBroker.Kafka.Messages;
using ActorBroker.Transactions;

namespace ActorBroker.Sessions.Handlers.Transactional;

/// <summary>A request that is one command to a transactional id's coordinator.</summary>
/// <param name="command">Builds the command from a new producer ID. The first attempt passes −1. If the coordinator replies that it needs a
/// new ID, the operation reserves one and sends the command again.</param>
/// <param name="response">Converts the coordinator's reply to the response.</param>
/// <param name="refusal">Builds the error response.</param>
internal sealed class TransactionOperation<TReply>(
    PendingRequest request, Func<long, ITransactionCommand> command, Func<TReply, IResponse> response,
    Func<TransactionError, IResponse> refusal) : IReplyTarget
    where TReply : class, IReply
{
    public void Start()
    {
        request.Await(this, request.Node.Settings.RequestTimeout);
        Send(-1);
    }

    public void OnReply(IReply reply)
    {
        switch (reply)
        {
            case ProducerBegun { Error: TransactionError.NeedsProducerId }:
                request.Node.Metadata.Controller.Tell(new ReserveProducerId(request.SubRequestId(0)), request.Session);
                break;
            case ProducerIdReserved reserved:
                Send(reserved.ProducerId);
                break;
            case ProducerBegun { Error: not TransactionError.None and var error }:
                Refuse(error);
                break;
            case TransactionResponded { Error: not TransactionError.None and var error }:
                Refuse(error);
                break;
            case TReply expected:
                request.Reply(response(expected));
                break;
            default:
                Refuse(TransactionError.CoordinatorNotAvailable);
                break;
        }
    }

    public void OnTimeout() => request.Reply(refusal(TransactionError.CoordinatorNotAvailable));

    public void OnAbandoned()
    {
    }

    private void Send(long freshProducerId) => request.Node.Transactions.Tell(command(freshProducerId), request.Session);

    private void Refuse(TransactionError error)
    {
        if (error is TransactionError.ProducerFenced or TransactionError.InvalidTimeout or TransactionError.InvalidTransactionState
            or TransactionError.InvalidProducerIdMapping)
        {
            request.LogRejection($"transactional id {command(-1).TransactionalId}: {error.ToErrorCode()}");
        }

        request.Reply(refusal(error));
    }
}
