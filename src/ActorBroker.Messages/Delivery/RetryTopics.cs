namespace ActorBroker.Messages.Delivery;

/// <summary>Names of a consumer group's retry and dead-letter topics.</summary>
internal static class RetryTopics
{
    public const string RetrySuffix = ".retry";

    public const string DeadLettersSuffix = ".dead-letters";

    /// <summary>The retry topic, to which the group writes failed records and from which it consumes them again.</summary>
    public static string RetryOf(string group) => group + RetrySuffix;

    /// <summary>The dead-letter topic, which receives records after their last attempt.</summary>
    public static string DeadLettersOf(string group) => group + DeadLettersSuffix;

    /// <summary>The group that owns this retry topic, or null if the name is not a retry topic's.</summary>
    public static string? GroupOf(string retryTopic)
    {
        ArgumentNullException.ThrowIfNull(retryTopic);
        return retryTopic.Length > RetrySuffix.Length && retryTopic.EndsWith(RetrySuffix, StringComparison.Ordinal)
            ? retryTopic[..^RetrySuffix.Length]
            : null;
    }
}
