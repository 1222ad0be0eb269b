using ActorBroker.Controller;
using ActorBroker.Kafka;
using ActorBroker.Kafka.Messages;
using ActorBroker.Transactions;

namespace ActorBroker.Sessions.Handlers.Transactional;

/// <summary>Gives an idempotent producer a new ID (KIP-98). A transactional producer gets its ID and a new epoch, which fences earlier
/// instances.</summary>
internal sealed class InitProducerIdHandler() : RequestHandler<InitProducerIdRequest>(ApiKey.InitProducerId)
{
    private const short FirstVersionWithFenced = 4;

    protected override void Handle(PendingRequest request, InitProducerIdRequest body)
    {
        if (body is { ProducerId: -1, ProducerEpoch: not -1 } or { ProducerId: not -1, ProducerEpoch: -1 })
        {
            request.LogRejection($"producer id {body.ProducerId} with epoch {body.ProducerEpoch}: set both, or both to -1");
            request.Reply(Refusal(ErrorCode.InvalidRequest));
        }
        else if (body.TransactionalId is not { } id)
        {
            new Operation(request).Start();
        }
        else if (id.Length == 0)
        {
            request.LogRejection("the transactional id is empty");
            request.Reply(Refusal(ErrorCode.InvalidRequest));
        }
        else
        {
            new TransactionOperation<ProducerBegun>(
                request,
                fresh => new BeginProducer(
                    request.SubRequestId(0), id, TimeSpan.FromMilliseconds(body.TransactionTimeoutMs), body.ProducerId, body.ProducerEpoch,
                    fresh)
                {
                    ClientId = request.Header.ClientId ?? "",
                    ClientHost = request.Client,
                },
                initialized =>
                    new InitProducerIdResponse { ProducerId = initialized.ProducerId, ProducerEpoch = initialized.ProducerEpoch },
                error => Refusal(error.ToErrorCode(request.Header.Version >= FirstVersionWithFenced))).Start();
        }
    }

    private static InitProducerIdResponse Refusal(ErrorCode error) =>
        new() { ErrorCode = (short)error, ProducerId = -1, ProducerEpoch = -1 };

    private sealed class Operation(PendingRequest request) : ScatterGatherOperation(request)
    {
        private InitProducerIdResponse _response = Refusal(ErrorCode.RequestTimedOut);

        protected override IResponse Response => _response;

        public void Start()
        {
            SendSubRequest(0, Request.Node.Metadata.Controller, new ReserveProducerId(Request.SubRequestId(0)));
            RespondWhenAllReplied();
        }

        protected override void ApplyReply(int subRequest, IReply reply)
        {
            if (reply is ProducerIdReserved reserved)
            {
                _response = new InitProducerIdResponse { ProducerId = reserved.ProducerId, ProducerEpoch = 0 };
            }
        }

        protected override void ApplyTimeout(int subRequest)
        {
        }
    }
}
