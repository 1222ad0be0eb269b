namespace ActorBroker;

/// <summary>Names of topics, and parts of them, that one project makes and another one goes by. They are stored, and stay as they are.</summary>
internal static class OwnNames
{
    /// <summary>What the names of a cluster's own topics begin with, here and in Kafka.</summary>
    public const string Prefix = "__";

    /// <summary>The metadata log, as Kafka's clients know it: no topic.</summary>
    public const string ClusterMetadata = Prefix + "cluster_metadata";

    public const string Schemas = Prefix + "schemas";

    /// <summary>The default topic of the audit log.</summary>
    public const string Audit = Prefix + "audit";

    /// <summary>Of the groups, topics and transactional ids of connectors.</summary>
    public const string ConnectPrefix = Prefix + "connect.";

    /// <summary>Behind the name of a topology or a connector. Groups have another one, in <c>RetryTopics</c>.</summary>
    public const string DeadLettersSuffix = "-dead-letters";

    /// <summary>Behind the name of a dead-letter topic: which of its letters were replayed.</summary>
    public const string ReplayedSuffix = ".replayed";

    /// <summary>Behind the name of a topology: who runs it.</summary>
    public const string MembersSuffix = "-members";

    /// <summary>The topic that is there once a group of workers has had a connector.</summary>
    public static string ConnectorDescriptionsOf(string group) => $"{ConnectPrefix}{group}.descriptions";

    public static bool HasPrefix(string topic) => topic.StartsWith(Prefix, StringComparison.Ordinal);
}
