using ActorBroker.Limits;
using ActorBroker.Messages;

namespace ActorBroker.Observability;

/// <summary>The values that <see cref="BrokerMeter"/> reports. Read from any thread on each scrape, without waiting for an actor.</summary>
internal interface INodeMetricsSource : IShareReadings
{
    /// <summary>Topics with partitions that this node holds, or has held.</summary>
    IEnumerable<(string Topic, TopicTraffic Traffic)> Traffic { get; }

    /// <summary>Bytes of the log segments that this node holds of each topic.</summary>
    IEnumerable<(string Topic, long Bytes)> Sizes { get; }

    /// <summary>The partitions that this node leads.</summary>
    IEnumerable<(TopicPartition Partition, PartitionMetrics Metrics)> LeaderPartitions { get; }

    /// <summary>The replicas on this node whose key index is behind their committed records.</summary>
    IEnumerable<(TopicPartition Partition, long Records)> KeyIndexLags { get; }

    /// <summary>The partitions that this node holds.</summary>
    PartitionCounts Partitions { get; }

    /// <summary>How many of them are passivated.</summary>
    int PassivatedPartitions { get; }

    /// <summary>The cluster as this node sees it while it leads the metadata; null: another node does.</summary>
    ClusterCounts? Cluster { get; }

    /// <summary>The committed offsets of the groups that this node coordinates.</summary>
    IEnumerable<GroupOffsetReading> Positions { get; }

    /// <summary>The lag of those groups, including partitions on other nodes.</summary>
    IEnumerable<GroupOffsetReading> Lags { get; }

    /// <summary>The memory that connections share.</summary>
    IEnumerable<(string Pool, SharedLimit Limit, long Max)> Memory { get; }

    /// <summary>Open connections, of clients and of other nodes.</summary>
    int Connections { get; }

    /// <summary>The total time for which quotas have throttled connections.</summary>
    TimeSpan Paused { get; }

    /// <summary>The size and free space of the data disk, or null if unknown.</summary>
    (long Total, long Usable)? Disk { get; }

    /// <summary>Producers are refused because that disk is nearly full.</summary>
    bool IsDiskFull { get; }

    /// <summary>Data files that hold a descriptor; null if the real file system has been replaced, as in a simulation.</summary>
    int? OpenFiles { get; }

    ObjectStoreReadings ObjectStore { get; }

    ClockReadings Clock { get; }

    DamageReadings Damage { get; }

    /// <summary>The running nodes that this one cannot reach, by port.</summary>
    (int Akka, int Kafka) BrokenLinks { get; }

    /// <summary>The time until the TLS certificate expires; null without one.</summary>
    TimeSpan? CertificateLeft { get; }

    /// <summary>The disk is so much slower than those of the other nodes that this node does not lead.</summary>
    bool HasSlowDisk { get; }

    /// <summary>The cluster's metadata version is below that of this node's release.</summary>
    bool IsUpgradePending { get; }

    /// <summary>The entries in the trash that wait for an operator.</summary>
    int TrashAlarms { get; }

    /// <summary>The alarms about unchecked records. They are no <see cref="TrashAlarms"/>, because no data is missing.</summary>
    int UncheckedAlarms { get; }
}

/// <param name="Led">The partitions that this node leads.</param>
/// <param name="Followed">The partitions that another node leads, or that have no leader.</param>
/// <param name="Fenced">Failed after a storage error: they reject producers or all clients.</param>
/// <param name="UnderReplicated">Led here, with offline or lagging replicas.</param>
/// <param name="UnderMinInSync">Led here, with fewer replicas in sync than the topic wants for acks=all.</param>
/// <param name="Elections">Won by this node since it started.</param>
internal readonly record struct PartitionCounts(int Led, int Followed, int Fenced, int UnderReplicated, int UnderMinInSync, long Elections);

/// <param name="Offline">Partitions without a leader.</param>
internal readonly record struct ClusterCounts(int NodesOnline, int NodesOffline, int Offline);

/// <summary>A group's committed offset or lag in one partition.</summary>
internal readonly record struct GroupOffsetReading(string Group, TopicPartition Partition, long Records);
