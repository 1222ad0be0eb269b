namespace ActorBroker.Topics;

/// <summary>What a topic may be called. A name becomes part of a folder's name, so this is also what keeps files in their place.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class TopicNames
{
    public const int LengthMax = TopicNameRule.LengthMax;

    public const string ConsumerOffsets = "__consumer_offsets";

    /// <summary>Kafka's clients know it as the broker's own.</summary>
    public const string TransactionState = "__transaction_state";

    /// <summary>The metadata log, as Kafka's clients know it: no topic.</summary>
    public const string ClusterMetadata = OwnNames.ClusterMetadata;

    /// <summary>What has happened in the cluster, and why. Unlike the broker's other topics it is not compacted: its oldest records go.</summary>
    public const string ClusterEvents = Messages.CausalEvent.Topic;

    /// <summary>What is wrong with the name; null when nothing is.</summary>
    public static string? Validate(string? name) => TopicNameRule.ProblemWith(name);

    /// <summary>For a message about what somebody has sent, which may be anything.</summary>
    internal static string Shorten(string? text) => Words.Cut(text ?? "", LengthMax);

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

    /// <summary>True for what the broker keeps for itself: clients may not make such a topic, nor write to it.</summary>
    public static bool IsInternal(string name) => name is ConsumerOffsets or ClusterMetadata or TransactionState or ClusterEvents;

    /// <summary>The <c>cleanup.policy</c> of one of the broker's own topics, whatever anybody has set.</summary>
    internal static string CleanupPolicyOf(string ownTopic) => ownTopic == ClusterEvents ? "delete" : "compact";
}
