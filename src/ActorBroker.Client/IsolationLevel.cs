namespace ActorBroker.Client;

/// <summary>Which records of transactions are read (KIP-98).</summary>
public enum IsolationLevel
{
    /// <summary>All records, including those of open and aborted transactions.</summary>
    ReadUncommitted,

    /// <summary>Skips aborted transactions, and waits at open ones. The default of a consumer.</summary>
    ReadCommitted,
}
