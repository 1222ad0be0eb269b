namespace ActorBroker.Messages.Delivery;

/// <summary>Headers appended to a record when it is dead-lettered. Values are UTF-8 text.</summary>
internal static class DeadLetterHeaders
{
    /// <summary>The common prefix of the header names.</summary>
    public const string Prefix = "dead-letter.";

    public const string Reason = "dead-letter.reason";

    /// <summary>The record's source, such as <c>orders-3@17</c> for a topic.</summary>
    public const string Origin = "dead-letter.origin";

    /// <summary>The number of attempts, starting at 1.</summary>
    public const string Attempt = "dead-letter.attempt";

    /// <summary>When the record was dead-lettered, in ISO 8601.</summary>
    public const string Time = "dead-letter.time";

    /// <summary>The text of the last exception, if there was one.</summary>
    public const string Exception = "dead-letter.exception";

    /// <summary>The consumer group that dead-lettered the record, if any.</summary>
    public const string Group = "dead-letter.group";

    /// <summary>Present when the dead letter has no copy of the record, which a replay then reads from its origin.</summary>
    public const string Reference = "dead-letter.reference";
}
