using ActorBroker.Kafka;
using ActorBroker.Kafka.Messages;
using ActorBroker.Transactions;

namespace ActorBroker.Sessions.Handlers.Transactional;

/// <summary>Commits or aborts a transaction. From version 5, this bumps the producer epoch (KIP-890).</summary>
internal sealed class EndTxnHandler() : RequestHandler<EndTxnRequest>(ApiKey.EndTxn)
{
    private const short FirstVersionWithFenced = 2;
    private const short FirstVersionWithEpochBump = 5;

    protected override void Handle(PendingRequest request, EndTxnRequest body) => new TransactionOperation<ProducerBegun>(
        request,
        fresh => new FinishTransaction(
            request.SubRequestId(0), body.TransactionalId, body.ProducerId, body.ProducerEpoch, body.Committed,
            request.Header.Version >= FirstVersionWithEpochBump, fresh),
        ended => new EndTxnResponse { ProducerId = ended.ProducerId, ProducerEpoch = ended.ProducerEpoch },
        error => new EndTxnResponse { ErrorCode = (short)error.ToErrorCode(request.Header.Version >= FirstVersionWithFenced) }).Start();
}
