namespace ActorBroker.Messages.Delivery;

/// <summary>Headers of a record in a group's retry topic. Values are UTF-8 text; of a header that is repeated the last one counts.</summary>
public static class RetryHeaders
{
    /// <summary>What all their names begin with.</summary>
    public const string Prefix = "retry.";

    /// <summary>Set by the broker: 1 when the record comes again for the first time. Who hands it back leaves it as it is.</summary>
    public const string Attempt = "retry.attempt";

    /// <summary>Where the record was read first, as in <c>orders-3@17</c>. Set by who hands it back for the first time.</summary>
    public const string Origin = "retry.origin";

    /// <summary>Why it is handed back, in one line.</summary>
    public const string Reason = "retry.reason";

    /// <summary>The text of the exception.</summary>
    public const string Exception = "retry.exception";

    /// <summary>With any value: it goes to the dead letters at once.</summary>
    public const string GiveUp = "retry.give-up";
}
