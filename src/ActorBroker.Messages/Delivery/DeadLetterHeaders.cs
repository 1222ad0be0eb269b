namespace ActorBroker.Messages.Delivery;

/// <summary>Headers that a record gets, behind its own, when it is given up. Values are UTF-8 text.</summary>
public static class DeadLetterHeaders
{
    /// <summary>What all their names begin with.</summary>
    public const string Prefix = "dead-letter.";

    public const string Reason = "dead-letter.reason";

    /// <summary>Where the record is from: <c>orders-3@17</c> for one of a topic.</summary>
    public const string Origin = "dead-letter.origin";

    /// <summary>How often it was tried, from 1.</summary>
    public const string Attempt = "dead-letter.attempt";

    /// <summary>When it was given up, in ISO 8601.</summary>
    public const string Time = "dead-letter.time";

    /// <summary>The text of the last exception, if there was one.</summary>
    public const string Exception = "dead-letter.exception";

    /// <summary>The consumer group that gave it up, if it was one.</summary>
    public const string Group = "dead-letter.group";
}
