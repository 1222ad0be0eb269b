using ActorBroker.Kafka;
using ActorBroker.Transactions;

namespace ActorBroker.Sessions.Handlers.Transactional;

/// <summary>Maps transaction errors to protocol errors. The switch has no default arm, so an unmapped error fails the build.</summary>
internal static class TransactionErrors
{
    /// <param name="knowsFenced">False for request versions that predate PRODUCER_FENCED (KIP-588).</param>
    public static ErrorCode ToErrorCode(this TransactionError error, bool knowsFenced = true) => error switch
    {
        TransactionError.None => ErrorCode.None,
        TransactionError.CoordinatorLoading => ErrorCode.CoordinatorLoadInProgress,
        TransactionError.CoordinatorNotAvailable => ErrorCode.CoordinatorNotAvailable,
        TransactionError.NotCoordinator => ErrorCode.NotCoordinator,
        TransactionError.ConcurrentTransactions => ErrorCode.ConcurrentTransactions,
        TransactionError.InvalidProducerIdMapping => ErrorCode.InvalidProducerIdMapping,
        TransactionError.ProducerFenced => knowsFenced ? ErrorCode.ProducerFenced : ErrorCode.InvalidProducerEpoch,
        TransactionError.InvalidTransactionState => ErrorCode.InvalidTxnState,
        TransactionError.InvalidTimeout => ErrorCode.InvalidTransactionTimeout,
        TransactionError.NeedsProducerId => ErrorCode.CoordinatorNotAvailable,    // no producer ID was available; the client retries
        TransactionError.IdNotFound => ErrorCode.TransactionalIdNotFound,
        TransactionError.Failed => ErrorCode.UnknownServerError,
    };
}
