using System.Globalization;

namespace ActorBroker.Messages.Delivery;

/// <summary>Parses and formats the times and durations in delayed-delivery headers and settings.</summary>
internal static class DeliveryTimes
{
    /// <summary>The maximum length of a time or duration, in characters.</summary>
    public const int LengthMax = 40;

    private static readonly (string Name, long Ms)[] Units = [("d", 86_400_000), ("h", 3_600_000), ("m", 60_000), ("s", 1000), ("ms", 1)];
    private static readonly string[] Formats =
        ["yyyy-MM-dd'T'HH:mm:ss.FFFFFFFzzz", "yyyy-MM-dd'T'HH:mm:ss.FFFFFFF'Z'", "yyyy-MM-dd'T'HH:mmzzz", "yyyy-MM-dd'T'HH:mm'Z'"];

    /// <summary>Reads whole milliseconds, or a whole number with one of the units ms, s, m, h and d, as in <c>30s</c>.</summary>
    /// <param name="ms">0 or more.</param>
    public static bool TryParseDuration(ReadOnlySpan<char> text, out long ms)
    {
        var unitAt = text.IndexOfAnyExceptInRange('0', '9');
        var factor = unitAt < 0 ? 1 : FactorOf(text[unitAt..]);
        var isNumber = long.TryParse(unitAt < 0 ? text : text[..unitAt], NumberStyles.None, CultureInfo.InvariantCulture, out var number);
        var isGood = isNumber && factor > 0 && number <= long.MaxValue / factor;
        ms = isGood ? number * factor : 0;
        return isGood;
    }

    /// <summary>Reads milliseconds since 1970, or ISO 8601 with a zone, as in <c>2026-12-24T18:00:00Z</c>.</summary>
    /// <param name="ms">Since 1970, UTC; 0 or more.</param>
    public static bool TryParseTime(ReadOnlySpan<char> text, out long ms)
    {
        if (long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out ms))
        {
            return true;
        }

        var isTime = DateTimeOffset.TryParseExact(
            text, Formats, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out var time);
        ms = isTime ? Math.Max(0, time.ToUnixTimeMilliseconds()) : 0;
        return isTime;
    }

    /// <summary>Formats a duration in the largest unit that divides it exactly.</summary>
    /// <param name="ms">0 or more.</param>
    public static string Format(long ms)
    {
        var (name, factor) = ms == 0 ? Units[^1] : Array.Find(Units, unit => ms % unit.Ms == 0);
        return string.Create(CultureInfo.InvariantCulture, $"{ms / factor}{name}");
    }

    private static long FactorOf(ReadOnlySpan<char> name)
    {
        foreach (var unit in Units)
        {
            if (name.SequenceEqual(unit.Name))
            {
                return unit.Ms;
            }
        }

        return 0;
    }
}
