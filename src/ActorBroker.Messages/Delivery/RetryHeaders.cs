namespace ActorBroker.Messages.Delivery;

/// <summary>Headers of a record in a group's retry topic. Values are UTF-8 text; if a header is repeated, the last one wins.</summary>
internal static class RetryHeaders
{
    /// <summary>The common prefix of the header names.</summary>
    public const string Prefix = "retry.";

    /// <summary>
    /// The retry number, set by the broker and starting at 1. A consumer that requests another retry leaves it unchanged.
    /// </summary>
    public const string Attempt = "retry.attempt";

    /// <summary>Where the record was read first, as in <c>orders-3@17</c>. Set by the consumer that requests the first retry.</summary>
    public const string Origin = "retry.origin";

    /// <summary>The reason for the retry, on one line.</summary>
    public const string Reason = "retry.reason";

    /// <summary>The text of the exception.</summary>
    public const string Exception = "retry.exception";

    /// <summary>With any value, sends the record straight to the dead-letter topic.</summary>
    public const string GiveUp = "retry.give-up";
}
