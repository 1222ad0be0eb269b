namespace ActorBroker.Versions;

/// <summary>Something that nodes store or send each other, and that older nodes cannot read. This table says which metadata version
/// introduces what. The cluster's version decides what is written; a program's version decides only what it can read.</summary>
/// <param name="Name">A noun phrase for messages.</param>
internal sealed record ClusterFeature(int Version, string Name)
{
    private static readonly List<ClusterFeature> Table = [];

    public static readonly ClusterFeature GroupConfigs = Add(8, "group settings");
    public static readonly ClusterFeature WiderValues = Add(8, "Kafka's full range of ACLs, quotas and topic setting values");
    public static readonly ClusterFeature MetadataFetches = Add(8, "metadata reads by a node whose controller has stopped");

    public static readonly ClusterFeature ControlEntries = Add(9, "elections and reassignments that take no offsets");
    public static readonly ClusterFeature ShareGroups = Add(9, "share groups");
    public static readonly ClusterFeature TieredStorage = Add(9, "tiered storage");
    public static readonly ClusterFeature ClusterSnapshots = Add(9, "cluster snapshots in the object store");
    public static readonly ClusterFeature Links = Add(9, "cluster links");
    public static readonly ClusterFeature Tables = Add(9, "tables");

    public static readonly ClusterFeature IsrResets = Add(10, "an ISR that survives elections, and is reset by restarts and lost logs");
    public static readonly ClusterFeature AssignmentInterval = Add(10, "a group's assignment interval");
    public static readonly ClusterFeature ClockComparison = Add(10, "the comparison of clocks");
    public static readonly ClusterFeature RegistrationChecks = Add(10, "checks of a running node's registration");

    public static readonly ClusterFeature KeyIndex = Add(11, "the key index");
    public static readonly ClusterFeature SchemaValidation = Add(11, "schema validation");
    public static readonly ClusterFeature LoadBalancing = Add(11, "balancing by load");
    public static readonly ClusterFeature Repair = Add(11, "repair between nodes");
    public static readonly ClusterFeature Relays = Add(11, "routing around broken links");
    public static readonly ClusterFeature SlowDiskDetection = Add(11, "the detection of slow disks");
    public static readonly ClusterFeature FollowerActivation = Add(11, "the activation of followers together with their leader");
    public static readonly ClusterFeature ResumableCompaction = Add(11, "remote compaction in steps");
    public static readonly ClusterFeature ShareTopicStarts = Add(11, "a share group's stored start in a new topic");
    public static readonly ClusterFeature PartitionedTables = Add(11, "tables that are partitioned by a column");
    public static readonly ClusterFeature EngineLocations = Add(11, "table locations that query engines open, such as abfss://");

    public static readonly ClusterFeature AgreedSettings = Add(12, "agreement on the node settings that delete");
    public static readonly ClusterFeature Trash = Add(12, "the trash");
    public static readonly ClusterFeature ReplicaFacts = Add(12, "the protection of a partition's small files by the journal");
    public static readonly ClusterFeature ReplicatedLosses = Add(12, "accepted losses that all replicas apply");
    public static readonly ClusterFeature ReplicaComparison = Add(12, "the comparison of replicas by a scrub");
    public static readonly ClusterFeature Erasure = Add(12, "the erasure of keys");
    public static readonly ClusterFeature GroupAcls = Add(12, "ACLs for the groups in a token");

    public static readonly ClusterFeature HiddenTopics = Add(13, "undeleting a topic without a copy");
    public static readonly ClusterFeature ReturningDirectories = Add(13, "the return of a data directory that another one has replaced");

    public static IReadOnlyList<ClusterFeature> All => Table;

    /// <summary>Whether it waits for an operator. Earlier features begin as soon as all nodes have them.</summary>
    public bool NeedsFinalization => Version > BrokerRelease.OldestRollbackTarget.Version;

    /// <summary>The error for a request that needs this feature too early. The tool finalizes to the newest release that a node runs,
    /// so the release that introduced the feature may not be enough.</summary>
    public string Refusal => $"the cluster does not support {Name} yet: upgrade all nodes to " + (NeedsFinalization
        ? $"{BrokerRelease.Current.Name} or later, and run `{UpgradeNames.FinalizeCommand}`"
        : $"{BrokerRelease.Introducing(Version).Name} or later, and start or decommission those that are offline");

    /// <param name="version">Of the cluster, or of a peer's program for a message that is not stored. 0 or null if it is unknown.</param>
    public bool IsIn(int? version) => Version <= Math.Max(version ?? 0, BrokerRelease.OldestPeer.Version);

    private static ClusterFeature Add(int version, string name)
    {
        Table.Add(new(version, name));
        return Table[^1];
    }
}
