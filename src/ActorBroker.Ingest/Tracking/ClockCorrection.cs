namespace ActorBroker.Ingest.Tracking;

/// <summary>Corrects an event's time if its request shows that the client's clock is wrong. Such a clock still measures well how long the
/// event has waited on its device.</summary>
internal static class ClockCorrection
{
    /// <summary>A smaller difference may be the request's travel time, which varies, and so would reorder a sender's events.</summary>
    private static readonly TimeSpan Tolerance = TimeSpan.FromMinutes(1);

    /// <param name="context">The event's own, or nothing.</param>
    public static DateTime Apply(DateTime time, DateTime sentAt, EventOrigin origin, ReadOnlySpan<byte> context)
    {
        var behind = origin.ReceivedAt - sentAt;
        var isWrong = behind < -Tolerance || (behind > Tolerance && !origin.IsRetry && !StoresSentAt(context));
        return isWrong ? new DateTime(Math.Clamp(time.Ticks + behind.Ticks, 0, origin.ReceivedAt.Ticks)) : time;
    }

    /// <summary>These SDKs write <c>sentAt</c> once, into a batch's file, so an old one may only mean that the device was offline.
    /// </summary>
    /// <remarks>Searching for the library's name is cheaper than parsing, and a match elsewhere only leaves a time as it was sent.
    /// </remarks>
    private static bool StoresSentAt(ReadOnlySpan<byte> context) =>
        context.IndexOf("analytics-kotlin\""u8) >= 0 || context.IndexOf("analytics-swift\""u8) >= 0
        || context.IndexOf("Analytics-CSharp\""u8) >= 0;
}
