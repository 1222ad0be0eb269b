namespace ActorBroker.Messages.Delivery;

/// <summary>
/// Headers with which a producer schedules a record's delivery. Values are UTF-8 text; if a header is repeated, the last one wins. The
/// broker strips them, so a copy of the record is not delayed again.
/// </summary>
internal static class DeliveryHeaders
{
    /// <summary>The earliest delivery time: see <see cref="DeliveryTimes.TryParseTime"/>.</summary>
    public const string At = "deliver-at";

    /// <summary>
    /// The minimum delay after the record arrives or its transaction commits: see <see cref="DeliveryTimes.TryParseDuration"/>.
    /// </summary>
    public const string After = "deliver-after";

    /// <summary>
    /// With any value, cancels the partition's earlier delayed records with this key. This record is delivered only if it has its own
    /// delivery time.
    /// </summary>
    public const string Cancel = "deliver-cancel";
}
