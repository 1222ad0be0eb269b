namespace ActorBroker.Cluster;

/// <summary>Resolves <c>audit-topic = auto</c>: <c>__audit</c>, unless the cluster already writes its audit log to <c>audit</c>, the
/// default name in earlier releases.</summary>
internal static class AuditTopic
{
    private const string FormerDefault = "audit";

    /// <summary>Settings that identify a topic as created by a node, which sets every setting explicitly. An application has no reason to
    /// set all of these.</summary>
    private static readonly string[] NodeCreatedConfigs =
        ["flush.policy", "compression.gzip.level", "compression.lz4.level", "compression.zstd.level"];

    /// <summary>Returns the audit topic's name. An existing <c>__audit</c> always wins, so that a user cannot redirect the audit log by
    /// creating a topic named <c>audit</c>.</summary>
    public static string NameIn(ClusterImage image) =>
        image.Topic(InternalNames.Audit) is null && image.Topic(FormerDefault) is { } former
            && NodeCreatedConfigs.All(former.Configs.ContainsKey)
            ? FormerDefault
            : InternalNames.Audit;

    /// <summary>The change for an audit topic that a node created with the former default flush policy, or null. Had an operator chosen
    /// <c>os</c> for the topic of a node that flushed, flush.messages would still be that node's 1.</summary>
    /// <param name="configured">The name in the node's settings; null if the audit log is in files only.</param>
    public static TopicConfigured? WithoutFormerFlushPolicy(ClusterImage image, string? configured) =>
        image.Topic(configured is null or InternalNames.Audit ? NameIn(image) : configured) is { } topic
        && NodeCreatedConfigs.All(topic.Configs.ContainsKey)
        && topic.Configs["flush.policy"] == "os" && topic.Configs.GetValueOrDefault("flush.messages") == $"{long.MaxValue}"
            ? new(topic.Name, topic.Configs.SetItem("flush.policy", "before-ack").ToDictionary())
            : null;

    /// <summary>The warning to log when <c>__audit</c> is created although the operator may already have created an audit topic.</summary>
    public static string? WarningAtCreation(string topic, ClusterImage image) =>
        topic == InternalNames.Audit && image.Topic(FormerDefault) is not null
        ? $"The audit log is written to topic {topic}, and {FormerDefault} is an ordinary topic. "
            + $"If that is this cluster's audit log, set broker.security.audit-topic = {FormerDefault}"
        : null;
}
