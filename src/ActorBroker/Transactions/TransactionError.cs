namespace ActorBroker.Transactions;

/// <summary>Why a transaction's command did nothing. Named as the protocol names them.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public enum TransactionError
{
    None,
    CoordinatorLoading,
    CoordinatorNotAvailable,

    /// <summary>The id's partition of <c>__transaction_state</c> is not led by this node.</summary>
    NotCoordinator,

    /// <summary>The one before is still being ended: to be asked again.</summary>
    ConcurrentTransactions,

    /// <summary>The transactional id is not known, or belongs to another producer id.</summary>
    InvalidProducerIdMapping,

    /// <summary>Another instance has taken over, or the transaction took too long.</summary>
    ProducerFenced,
    InvalidTransactionState,
    InvalidTimeout,

    /// <summary>To be asked again with a producer id that nobody has.</summary>
    NeedsProducerId,
    IdNotFound,

    /// <summary>The coordinator cannot carry it out, now or later: its log says why.</summary>
    Failed,
}
