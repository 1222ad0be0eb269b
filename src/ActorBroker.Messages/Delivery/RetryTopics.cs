namespace ActorBroker.Messages.Delivery;

/// <summary>The two topics of a consumer group that retries.</summary>
public static class RetryTopics
{
    public const string RetrySuffix = ".retry";

    public const string DeadLettersSuffix = ".dead-letters";

    /// <summary>Where the group hands records back, and gets them again.</summary>
    public static string RetryOf(string group) => group + RetrySuffix;

    /// <summary>Where its records lie after the last attempt.</summary>
    public static string DeadLettersOf(string group) => group + DeadLettersSuffix;

    /// <summary>The group whose retry topic has this name; null: it is not the name of one.</summary>
    public static string? GroupOf(string retryTopic)
    {
        ArgumentNullException.ThrowIfNull(retryTopic);
        return retryTopic.Length > RetrySuffix.Length && retryTopic.EndsWith(RetrySuffix, StringComparison.Ordinal) ? retryTopic[..^RetrySuffix.Length] : null;
    }
}
