namespace ActorBroker.Messages.Delivery;

/// <summary>The topic settings of delays and retries.</summary>
public static class DeliverySettingNames
{
    /// <summary>Milliseconds that every record of the topic waits at least.</summary>
    public const string Delay = "delivery.delay.ms";

    /// <summary>Milliseconds that a record may wait at most.</summary>
    public const string DelayMax = "delivery.delay.max.ms";

    /// <summary>The delay before each attempt, as in <c>1s,30s,5m</c>. It makes <c>GROUP.retry</c> a retry topic.</summary>
    public const string RetryDelays = "retry.delays";

    /// <summary>How often a record comes again; by default once for each delay.</summary>
    public const string RetryAttempts = "retry.attempts";

    /// <summary>The factor by which each delay grows behind the last one that is given.</summary>
    public const string RetryBackoff = "retry.backoff";

    /// <summary>Whether records that are written to a topic with this setting wait: a copy of records that have waited must go without it.</summary>
    public static bool MakesWait(string name) => name is Delay or RetryDelays or RetryAttempts or RetryBackoff;
}
