namespace ActorBroker.Transactions;

/// <summary>The state of a transactional ID's transaction. The values are stored, and match Kafka's.</summary>
internal enum TransactionStatus : sbyte
{
    /// <summary>No transaction has begun since InitProducerId.</summary>
    Empty = 0,
    Ongoing = 1,

    /// <summary>The commit is decided, and its markers are being written.</summary>
    PrepareCommit = 2,
    PrepareAbort = 3,
    CompleteCommit = 4,
    CompleteAbort = 5,
}
