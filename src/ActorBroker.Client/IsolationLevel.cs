namespace ActorBroker.Client;

/// <summary>Which records of transactions are read (KIP-98).</summary>
public enum IsolationLevel
{
    /// <summary>All, as they come.</summary>
    ReadUncommitted,

    /// <summary>Those of committed transactions; reading waits where a transaction is undecided.</summary>
    ReadCommitted,
}
