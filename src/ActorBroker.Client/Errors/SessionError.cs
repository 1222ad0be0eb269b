namespace ActorBroker.Client;

/// <summary>The reason that a request failed. The numeric values never change.</summary>
public enum SessionError
{
    None = 0,

    /// <summary>A bug of the node; its log says more.</summary>
    Unknown = 1,
    UnsupportedVersion = 2,
    Overloaded = 3,
    TimedOut = 4,
    ShuttingDown = 5,
    InvalidRequest = 6,

    /// <summary>The sender broke the protocol's credit rules; its session is over.</summary>
    CreditExceeded = 7,

    /// <summary>Authorization failed, or the client is not authenticated.</summary>
    NotAllowed = 8,

    UnknownTopicOrPartition = 20,
    NotLeader = 21,
    LeaderNotAvailable = 22,
    StorageFailed = 23,
    OffsetOutOfRange = 24,
    FencedLeaderEpoch = 25,
    UnknownLeaderEpoch = 26,

    TooFewInSync = 40,
    BatchTooLarge = 41,
    InvalidBatch = 42,
    OutOfOrderSequence = 43,
    InvalidProducerEpoch = 44,

    TopicExists = 60,
    InvalidTopicName = 61,
    InvalidPartitions = 62,
    InvalidReplicationFactor = 63,
    InvalidConfig = 64,

    CoordinatorLoading = 80,
    CoordinatorNotAvailable = 81,
    InvalidGroupId = 82,
    InvalidSessionTimeout = 83,
    UnknownMember = 84,
    IllegalGeneration = 85,
    InconsistentProtocol = 86,
    MemberIdRequired = 87,
    GroupFull = 88,
    FencedInstance = 89,
    RebalanceInProgress = 90,
    MetadataTooLarge = 91,
    NonEmptyGroup = 92,
    GroupNotFound = 93,
    SubscribedToTopic = 94,

    /// <summary>Another node coordinates the group.</summary>
    NotCoordinator = 95,

    /// <summary>An open transaction has pending offsets for the group.</summary>
    UnstableOffsets = 96,

    /// <summary>The member's epoch is out of date.</summary>
    StaleMemberEpoch = 97,

    /// <summary>Another member of the group has this instance id, and has not left.</summary>
    UnreleasedInstance = 98,

    /// <summary>The previous transaction is still completing.</summary>
    ConcurrentTransactions = 100,

    /// <summary>Another instance has taken over the transactional id, or the transaction took longer than it may.</summary>
    ProducerFenced = 101,

    /// <summary>No transaction is open, or it ended with the opposite outcome.</summary>
    InvalidTransactionState = 102,

    /// <summary>The transaction must be aborted.</summary>
    TransactionAbortable = 103,
    InvalidTransactionTimeout = 104,

    /// <summary>The transactional ID has expired.</summary>
    UnknownTransactionalId = 105,
}
