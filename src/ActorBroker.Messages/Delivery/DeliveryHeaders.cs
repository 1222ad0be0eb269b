namespace ActorBroker.Messages.Delivery;

/// <summary>Headers by which a producer says when a record becomes visible. Values are UTF-8 text; of a header that is repeated the last one counts.
/// The broker takes them off the record, so that a copy of it does not wait again.</summary>
public static class DeliveryHeaders
{
    /// <summary>Not before this time: see <see cref="DeliveryTimes.TryParseTime"/>.</summary>
    public const string At = "deliver-at";

    /// <summary>Not before so long after its arrival, or after the commit of its transaction: see <see cref="DeliveryTimes.TryParseDuration"/>.</summary>
    public const string After = "deliver-after";

    /// <summary>With any value: earlier records of this key that wait in the partition never become visible. Neither does this one, unless it has a time
    /// of its own.</summary>
    public const string Cancel = "deliver-cancel";
}
