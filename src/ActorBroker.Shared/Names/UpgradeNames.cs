namespace ActorBroker;

/// <summary>The read-only broker configs through which any client can read the state of an upgrade, and the names that finalize it.
/// </summary>
internal static class UpgradeNames
{
    public const string ClusterVersion = "cluster.metadata.version";
    public const string RollbackRelease = "cluster.rollback.release";
    public const string OldestRelease = "cluster.oldest.release";
    public const string WaitingFeatures = "cluster.waiting.features";
    public const string NodeRelease = "node.release";
    public const string NodeVersion = "node.metadata.version";
    public const string NewSettings = "node.new.settings";
    public const string AutoFinalize = "node.auto.finalize";
    public const string ListSeparator = "; ";

    /// <summary>The feature of an UpdateFeatures request whose level is the cluster's metadata version.</summary>
    public const string Feature = "actorbroker.version";

    public const string FinalizeCommand = "actorbroker cluster upgrade finalize";
}
