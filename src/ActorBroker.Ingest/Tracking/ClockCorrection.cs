using System.Text.Json;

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
    private static bool StoresSentAt(ReadOnlySpan<byte> context)
    {
        if (context.IsEmpty) return false;

        var reader = EventFields.ReaderOf(context);
        return TryEnter(ref reader, "library"u8) && TryEnter(ref reader, "name"u8) && reader.TokenType == JsonTokenType.String
            && (reader.ValueTextEquals("analytics-kotlin"u8) || reader.ValueTextEquals("analytics-swift"u8)
                || reader.ValueTextEquals("Analytics-CSharp"u8));
    }

    /// <summary>Moves from the start of an object to the value of one of its members.</summary>
    private static bool TryEnter(ref Utf8JsonReader reader, ReadOnlySpan<byte> name)
    {
        if (reader.TokenType != JsonTokenType.StartObject) return false;
        for (; reader.Read() && reader.TokenType == JsonTokenType.PropertyName; reader.Skip())
        {
            if (reader.ValueTextEquals(name)) return reader.Read();
        }

        return false;
    }
}
