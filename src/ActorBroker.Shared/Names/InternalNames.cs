namespace ActorBroker;

/// <summary>Topic names, prefixes and suffixes that several projects share. They are persisted, so they must not change.</summary>
internal static class InternalNames
{
    /// <summary>The prefix of internal topics, as in Kafka.</summary>
    public const string Prefix = "__";

    /// <summary>The name of the metadata log in Kafka's protocol. It is not a topic.</summary>
    public const string ClusterMetadata = Prefix + "cluster_metadata";

    public const string Schemas = Prefix + "schemas";

    /// <summary>The default topic of the audit log.</summary>
    public const string Audit = Prefix + "audit";

    /// <summary>The prefix of the connectors' groups, topics and transactional IDs.</summary>
    public const string ConnectPrefix = Prefix + "connect.";

    /// <summary>The suffix of a topology's or connector's dead-letter topic. For groups, see <c>RetryTopics</c>.</summary>
    public const string DeadLettersSuffix = "-dead-letters";

    /// <summary>The header in which each record of a database source lists its table's columns.</summary>
    public const string ChangeColumnsHeader = "actorbroker.columns";

    /// <summary>The suffix of the topic with samples of the tracking events that the ingest port has rejected.</summary>
    public const string RejectedSuffix = "-rejected";

    /// <summary>The suffix of the topic that records which dead letters were replayed.</summary>
    public const string ReplayedSuffix = ".replayed";

    /// <summary>The suffix of the topic that lists a topology's members.</summary>
    public const string MembersSuffix = "-members";

    /// <summary>The suffix of the topic that describes a topology's stores and internal topics.</summary>
    public const string TopologySuffix = "-topology";

    /// <summary>The key under which that topic lists the changelog and repartition topics, as a JSON array.</summary>
    public const string TopologyTopicsKey = "topics";

    /// <summary>The topic of a worker group's connector descriptions, created with its first connector.</summary>
    public static string ConnectorDescriptionsOf(string group) => $"{ConnectPrefix}{group}.descriptions";

    /// <summary>Whether a kind of connector copies a database's tables as change events, and so takes snapshots.</summary>
    public static bool IsDatabaseSource(string kind) => kind is "postgres" or "mysql" or "mongodb" or "scan";

    public static bool HasPrefix(string topic) => topic.StartsWith(Prefix, StringComparison.Ordinal);
}
