namespace ActorBroker.Ingest.Tracking;

/// <summary>Corrects an event's time if its request proves that the client's clock is ahead. Such a clock still measures well how long the
/// event has waited on its device.</summary>
/// <remarks>An old <c>sentAt</c> proves nothing: an import of history has one too, and so has a batch that waited offline.</remarks>
internal static class ClockCorrection
{
    /// <summary>The request's travel time varies, so correcting a smaller difference would reorder a sender's events.</summary>
    private static readonly TimeSpan Tolerance = TimeSpan.FromMinutes(1);

    public static DateTime Apply(DateTime time, DateTime sentAt, DateTime receivedAt)
    {
        var ahead = sentAt - receivedAt;
        return ahead > Tolerance ? new DateTime(Math.Clamp(time.Ticks - ahead.Ticks, 0, receivedAt.Ticks)) : time;
    }
}
