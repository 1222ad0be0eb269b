namespace ActorBroker;

/// <summary>What a client does with a topic. The numbers are part of the DescribeCluster response.</summary>
internal enum ClientRole : sbyte
{
    Producer = 0,
    Consumer = 1,

    /// <summary>A group as a whole. It counts the records that the group has committed, or acquired if it is a share group.</summary>
    Group = 2,

    /// <summary>A client that commits offsets or acquires records for a group. It counts nothing.</summary>
    Member = 3,
}

/// <summary>How a client reaches a topic. The numbers are part of the DescribeCluster response.</summary>
internal enum ClientPath : sbyte
{
    Kafka = 0,
    Http = 1,
    Gateway = 2,

    /// <summary>A cluster link or a restore, which writes batches at their original offsets.</summary>
    Copy = 3,

    /// <summary>A node's own Kafka client, which acts for connectors, the console and HTTP clients.</summary>
    Node = 4,

    /// <summary>A producer that commits a group's offsets in its transactions.</summary>
    Transaction = 5,
}
