namespace ActorBroker.Transactions;

/// <summary>The errors of transaction commands, named after Kafka's error codes.</summary>
internal enum TransactionError
{
    None,
    CoordinatorLoading,
    CoordinatorNotAvailable,

    /// <summary>The id's partition of <c>__transaction_state</c> is not led by this node.</summary>
    NotCoordinator,

    /// <summary>The previous transaction or state change is still completing. Retriable.</summary>
    ConcurrentTransactions,

    /// <summary>The transactional id is not known, or belongs to another producer id.</summary>
    InvalidProducerIdMapping,

    /// <summary>A newer producer instance has fenced this one, or the transaction timed out.</summary>
    ProducerFenced,
    InvalidTransactionState,
    InvalidTimeout,

    /// <summary>Retry the command with a newly allocated producer ID.</summary>
    NeedsProducerId,
    IdNotFound,

    /// <summary>The command failed permanently; the node's log has the cause.</summary>
    Failed,
}
