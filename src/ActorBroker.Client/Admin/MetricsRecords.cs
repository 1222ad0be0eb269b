using ActorBroker.Messages;

namespace ActorBroker.Client;

/// <summary>A snapshot of one node's metrics.</summary>
/// <param name="Disk">The disk of the data directory; null if it cannot be measured.</param>
/// <param name="Connections">Open connections, from clients and other nodes.</param>
/// <param name="Topics">The topics that have replicas on this node.</param>
/// <param name="Positions">Committed offsets of the groups that it coordinates.</param>
internal sealed record NodeMetrics(
    DiskMetrics? Disk, int Connections, IReadOnlyList<TopicMetrics> Topics, IReadOnlyList<CommittedOffsetMetrics> Positions)
{
    /// <summary>Why the node's uploads or snapshots fail; null while they succeed.</summary>
    public string? ObjectStoreProblem { get; init; }

    /// <summary>Why the node doubts its clock, such as skew or a jump; null while it trusts it.</summary>
    public string? ClockProblem { get; init; }

    /// <summary>Describes the disk latencies that make the node give up its leaderships; null while its disk is about as fast as those of
    /// the other nodes.</summary>
    public string? SlowDisk { get; init; }

    /// <summary>What the node has refused to delete: data that it has set aside, rollbacks, and settings in which nodes differ.
    /// Also unfinished restores, whose text is the ID of their entry.
    /// <c>Kind</c> is the name of the check in <c>actorbroker doctor</c>.</summary>
    public IReadOnlyList<(string Kind, string Subject, string Text)> Notices { get; init; } = [];

    /// <summary>Damaged ranges that reads and scrubs have found since the node started.</summary>
    public long DamageFound { get; init; }

    /// <summary>How many of the damaged ranges that were found have been replaced with a good copy.</summary>
    public long DamageRepaired { get; init; }

    /// <summary>When the last scrub of all its replicas ended; null if none has.</summary>
    public DateTimeOffset? LastScrub { get; init; }

    /// <summary>The ports of running nodes that this node cannot reach.</summary>
    public IReadOnlyList<BrokenLinkMetrics> BrokenLinks { get; init; } = [];

    /// <summary>How many of <see cref="DamageRepaired"/> a full scrub has followed without finding more.</summary>
    internal long RepairedBeforeCleanScrub { get; init; }

    /// <summary>The alarms that last until an operator ends them.</summary>
    internal IReadOnlyList<Kafka.Messages.DescribeClusterResponse.AlarmData> Alarms { get; init; } = [];
}

/// <summary>The size and free space of a node's disk.</summary>
/// <param name="IsFull">Whether free space is so low that produce requests are rejected.</param>
internal sealed record DiskMetrics(long Bytes, long FreeBytes, bool IsFull);

/// <summary>A topic's traffic counters on one node, since that node started.</summary>
internal sealed record TopicMetrics(
    string Name, long RecordsIn, long BytesIn, long RecordsOut, long BytesOut, IReadOnlyList<ReplicaMetrics> Replicas);

/// <summary>The metrics of one partition replica.</summary>
/// <param name="IsFenced">Whether the replica failed after a storage error.</param>
/// <param name="HighWatermark">The high watermark as this replica knows it; −1 if unknown.</param>
/// <param name="Bytes">The size of its segments.</param>
/// <param name="Waiting">Delayed and retry records that are not due yet.</param>
internal readonly record struct ReplicaMetrics(
    int Partition, bool IsLeader, bool IsFenced, long HighWatermark, long Bytes, long Waiting = 0)
{
    /// <summary>The partition's size in the object store. Valid on its leader.</summary>
    public long RemoteBytes { get; init; }

    /// <summary>Bytes of a tiered partition that are not uploaded yet; 0 on a follower.</summary>
    public long UploadPendingBytes { get; init; }

    /// <summary>How long the oldest upload that is due has waited; zero on a follower.</summary>
    public TimeSpan UploadLag { get; init; }

    /// <summary>Describes a missing or damaged object in the object store that a read has run into. Null if there is none, and always null
    /// on a follower.</summary>
    public string? LostObject { get; init; }

    /// <summary>Damaged ranges that are not repaired yet.</summary>
    public int DamagedRanges { get; init; }

    /// <summary>Describes one of the <see cref="DamagedRanges"/>; null if there is none.</summary>
    public string? Damage { get; init; }

    /// <summary>Whether a transaction holds back <c>read_committed</c> consumers. False for a passivated or linked replica.</summary>
    public bool HasOpenTransaction { get; init; }

    /// <summary>The log start offset; null if it is unknown.</summary>
    internal long? LogStart { get; init; }

    /// <summary>The offsets from the first damaged range to the end of the last one. The end is −1 if it is unknown.</summary>
    internal (long From, long End) Damaged { get; init; }
}

/// <summary>A group's committed offset in one partition.</summary>
/// <param name="Offset">The committed offset: that of the next record to read.</param>
internal readonly record struct CommittedOffsetMetrics(string GroupId, TopicPartition Partition, long Offset);
