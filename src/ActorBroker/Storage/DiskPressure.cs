namespace ActorBroker.Storage;

/// <summary>How short of disk space a node is. Nodes send it to each other with their heartbeats.</summary>
internal enum DiskPressure : sbyte
{
    None = 0,

    /// <summary>Below the threshold. Its replicas get only internal topics, and records that cannot be committed without them.</summary>
    Low = 1,

    /// <summary>Below half the size of a reserve. Its replicas take no records: the rest is for metadata, votes and deletions.</summary>
    Critical = 2,
}
