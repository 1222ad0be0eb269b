namespace ActorBroker.Log;

/// <summary>The type in a control record's key. Readers ignore unknown types.</summary>
internal enum ControlType : short
{
    /// <summary>Aborts the producer's open transaction in this partition.</summary>
    Abort = 0,

    /// <summary>Commits the producer's open transaction in this partition.</summary>
    Commit = 1,

    /// <summary>A new leader began its epoch.</summary>
    LeaderChange = 2,

    SnapshotHeader = 3,
    SnapshotFooter = 4,
    RaftVersion = 5,
    RaftVoters = 6,

    /// <summary>Stores delayed records until they are due (see <see cref="HeldBatchWriter"/>). The value is high so that it does not
    /// collide with types that Kafka may add.</summary>
    Held = 1000,

    /// <summary>Marks delayed records as released, so that they are not delivered again.</summary>
    Released = 1001,

    /// <summary>Preserves the versions of keys (see <see cref="VersionBatch"/>).</summary>
    KeyVersions = 1002,

    /// <summary>Names earlier offsets whose loss an operator has accepted, so that every replica drops them.</summary>
    AcceptedLoss = 1003,
}
