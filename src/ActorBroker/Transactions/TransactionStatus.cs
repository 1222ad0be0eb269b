namespace ActorBroker.Transactions;

/// <summary>How far a transactional id's transaction is. The numbers are stored, and are Kafka's.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public enum TransactionStatus : sbyte
{
    /// <summary>There was none yet, or the producer has begun anew.</summary>
    Empty = 0,
    Ongoing = 1,

    /// <summary>It is decided, and its partitions are being told.</summary>
    PrepareCommit = 2,
    PrepareAbort = 3,
    CompleteCommit = 4,
    CompleteAbort = 5,
}
