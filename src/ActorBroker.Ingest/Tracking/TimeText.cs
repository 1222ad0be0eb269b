using System.Globalization;
using System.Text.Json;
using System.Text.Unicode;

namespace ActorBroker.Ingest.Tracking;

/// <summary>Reads the forms in which clients write a time. It guesses no order of day and month, and no zone from its name.</summary>
internal static class TimeText
{
    private const DateTimeStyles AsUtc = DateTimeStyles.AssumeUniversal | DateTimeStyles.AdjustToUniversal;

    /// <summary>Reads a date and time, which is UTC without an offset, or Unix time.</summary>
    /// <param name="json">A value, or nothing.</param>
    /// <param name="time">In UTC. Null if there is none, or it is the zero of its client's language.</param>
    public static bool TryRead(ReadOnlySpan<byte> json, out DateTime? time)
    {
        time = null;
        if (json.IsEmpty || json.StartsWith("\"0001-01-01"u8)) return true;

        var read = json[0] == '"' ? FromText(EventFields.ReaderOf(json)) : FromNumber(json);
        if (read != DateTime.UnixEpoch && read != DateTime.MinValue) time = read;
        return read is not null;
    }

    private static DateTime? FromText(Utf8JsonReader token)
    {
        var bytes = token.ValueSpan;
        if (bytes is [.., (byte)'Z'] && token.TryGetDateTime(out var usual)) return usual;
        if (!Utf8.IsValid(bytes)) return null;
        if (bytes is [_, _, _, _, (byte)'-', ..])
        {
            // Go writes an offset before the name.
            var text = token.GetString().AsSpan();
            text = text.EndsWith(" UTC") ? text[..^" UTC".Length] : text;
            return DateTime.TryParse(text, CultureInfo.InvariantCulture, AsUtc, out var time) ? time : null;
        }

        // Other lengths are more likely to be dates, as 20240301 is.
        var digits = bytes.IndexOf((byte)'.') is >= 0 and var point ? point : bytes.Length;
        if (digits is 10 or 13 or 16 or 19 || bytes is [(byte)'0']) return FromNumber(bytes);

        return DateTime.TryParseExact(token.GetString(), "R", CultureInfo.InvariantCulture, AsUtc, out var http) ? http : null;
    }

    private static DateTime? FromNumber(ReadOnlySpan<byte> text)
    {
        if (!decimal.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out var number)) return null;

        // In the next smaller unit, each of these would be before 1974.
        var ticks = DateTime.UnixEpoch.Ticks + (Math.Abs(number) switch
        {
            < 1e11m => number * TimeSpan.TicksPerSecond,
            < 1e14m => number * TimeSpan.TicksPerMillisecond,
            < 1e17m => number * TimeSpan.TicksPerMicrosecond,
            _ => number / TimeSpan.NanosecondsPerTick,
        });
        return ticks >= 0 && ticks <= DateTime.MaxValue.Ticks ? new DateTime((long)ticks, DateTimeKind.Utc) : null;
    }
}
