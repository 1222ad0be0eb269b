namespace ActorBroker.Topics;

/// <summary>Topic name rules. Names become part of folder names, so these rules also prevent path traversal.</summary>
internal static class TopicNames
{
    public const int LengthMax = TopicNameRule.LengthMax;

    public const string ConsumerOffsets = "__consumer_offsets";

    /// <summary>Kafka clients recognize this name as internal.</summary>
    public const string TransactionState = "__transaction_state";

    /// <summary>Kafka's name for the metadata log, which is not a topic.</summary>
    public const string ClusterMetadata = InternalNames.ClusterMetadata;

    /// <summary>The cluster's event history. Unlike the other internal topics, it uses retention instead of compaction.</summary>
    public const string ClusterEvents = Messages.CausalEvent.Topic;

    /// <summary>Returns why the name is invalid, or null.</summary>
    public static string? Validate(string? name) => TopicNameRule.ProblemWith(name);

    /// <summary>Truncates client input for an error message.</summary>
    internal static string Shorten(string? text) => MessageFormat.Shorten(text ?? "", LengthMax);

    /// <summary>The name among others that differs only in <c>.</c> and <c>_</c>; null for none. Metrics write both as <c>_</c>.</summary>
    public static string? Alike(string name, IEnumerable<string> others)
    {
        ArgumentNullException.ThrowIfNull(name);
        if (!name.AsSpan().ContainsAny('.', '_'))
        {
            return null;
        }

        var form = name.Replace('.', '_');
        return others.FirstOrDefault(other => other.Length == name.Length && other != name && other.Replace('.', '_') == form);
    }

    /// <summary>Whether the topic is internal. Clients can neither create nor write to such topics.</summary>
    public static bool IsInternal(string name) => name is ConsumerOffsets or ClusterMetadata or TransactionState or ClusterEvents;

    /// <summary>The fixed <c>cleanup.policy</c> of an internal topic.</summary>
    internal static string CleanupPolicyOf(string internalTopic) => internalTopic == ClusterEvents ? "delete" : "compact";
}
