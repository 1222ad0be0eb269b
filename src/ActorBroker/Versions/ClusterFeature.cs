namespace ActorBroker.Versions;

/// <summary>Something that nodes store or send each other, and that the previous release cannot read. It waits for the finalization of
/// the upgrade: the cluster's version decides what is written, and a program's version decides only what it can read.</summary>
/// <param name="Name">A noun phrase for messages.</param>
internal sealed record ClusterFeature(string Name)
{
    /// <summary>Nodes read the sinks' offsets from each other. A single node needs no finalization for it.</summary>
    public static readonly ClusterFeature SinkHolds = new("retention that waits for sinks");

    /// <summary>Until then, a node that knows neither may write a table.</summary>
    public static readonly ClusterFeature TableForgetting = new("erasure and retention in tables");

    /// <summary>A node of the previous release would keep a record that is erased by its offset, and take zeros for versions.</summary>
    public static readonly ClusterFeature UnindexedErasures = new("erasing without a key index or by a field");

    /// <summary>A worker of the previous release cannot open a table that was written at another location, and builds a new one.</summary>
    public static readonly ClusterFeature RestoredTables = new("restoring tables");

    /// <summary>The previous release would ignore the file, and lose acknowledged records in a power failure.</summary>
    public static readonly ClusterFeature SharedLog = new("one flush for all partitions of a node");

    /// <summary>The previous release compares a rule's host as text, so it would ignore the rule.</summary>
    public static readonly ClusterFeature AclRanges = new("address ranges in ACLs");

    /// <summary>The previous release would forget which topics have the default replication factor.</summary>
    public static readonly ClusterFeature GrowingTopics = new("topics whose replication factor grows with the cluster");

    /// <summary>Until then, a logout ends a shared console session only on the node that receives it.</summary>
    public static readonly ClusterFeature Logouts = new("logouts that reach every node");

    /// <summary>The features of <see cref="BrokerRelease.Current"/>. They leave this table, with their checks, when the next release
    /// begins.</summary>
    public static IReadOnlyList<ClusterFeature> All { get; } =
        [SinkHolds, TableForgetting, UnindexedErasures, RestoredTables, SharedLog, AclRanges, GrowingTopics, Logouts];

    /// <summary>The error for a request that needs this feature too early.</summary>
    public string Refusal => $"the cluster does not support {Name} yet: upgrade all nodes to {BrokerRelease.Current.Name} or later, "
        + $"and run `{UpgradeNames.FinalizeCommand}`";

    public int Version { get; } = BrokerRelease.Current.Version;
}
