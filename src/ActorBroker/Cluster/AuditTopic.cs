namespace ActorBroker.Cluster;

/// <summary>Resolves <c>audit-topic = auto</c>: <c>__audit</c>, unless the cluster began its log under the former default name.</summary>
internal static class AuditTopic
{
    private const string FormerDefault = "audit";

    /// <summary>A node creates its audit topic with every setting spelled out. An application has no reason to set all of these.</summary>
    private static readonly string[] SetByNodes =
        ["flush.policy", "compression.gzip.level", "compression.lz4.level", "compression.zstd.level"];

    /// <summary>Once <c>__audit</c> exists, no topic that a user creates can divert the log.</summary>
    public static string In(ClusterImage image) =>
        image.Topic(InternalNames.Audit) is null && image.Topic(FormerDefault) is { } former && SetByNodes.All(former.Configs.ContainsKey)
            ? FormerDefault
            : InternalNames.Audit;

    /// <summary>The warning for the creation of <c>__audit</c> beside what may be an audit topic that the operator created.</summary>
    public static string? WarningAtCreation(string topic, ClusterImage image) =>
        topic == InternalNames.Audit && image.Topic(FormerDefault) is not null
        ? $"The audit log is written to topic {topic}, and {FormerDefault} is an ordinary topic. "
            + $"If that is this cluster's audit log, set broker.security.audit-topic = {FormerDefault}"
        : null;
}
