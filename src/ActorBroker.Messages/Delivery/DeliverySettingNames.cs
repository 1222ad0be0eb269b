namespace ActorBroker.Messages.Delivery;

/// <summary>The topic settings of delays and retries.</summary>
internal static class DeliverySettingNames
{
    /// <summary>The minimum delay of every record in the topic, in milliseconds.</summary>
    public const string Delay = "delivery.delay.ms";

    /// <summary>The maximum delay of a record, in milliseconds.</summary>
    public const string DelayMax = "delivery.delay.max.ms";

    /// <summary>The delay before each attempt, as in <c>1s,30s,5m</c>. It makes <c>GROUP.retry</c> a retry topic.</summary>
    public const string RetryDelays = "retry.delays";

    /// <summary>The number of retries; by default one for each delay.</summary>
    public const string RetryAttempts = "retry.attempts";

    /// <summary>The backoff multiplier applied after the last listed delay.</summary>
    public const string RetryBackoff = "retry.backoff";

    /// <summary>Whether this setting delays a topic's records. Omit it when copying records that have already been delayed.</summary>
    public static bool MakesWait(string name) => name is Delay or RetryDelays or RetryAttempts or RetryBackoff;
}
