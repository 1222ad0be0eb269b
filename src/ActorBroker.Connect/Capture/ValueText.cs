using System.Globalization;
using ActorBroker.Registry.Rows;

namespace ActorBroker.Connect.Capture;

/// <summary>Parses the text in which every source gives its values. It is PostgreSQL's: <c>t</c>, <c>\x00ff</c>,
/// <c>2026-01-02 03:04:05.6</c>, and <c>+00</c> after an instant.</summary>
internal static class ValueText
{
    public static byte[] Bytes(string text) =>
        text is ['\\', 'x', ..] ? Convert.FromHexString(text.AsSpan(2)) : throw new FormatException("the value is not a bytea");

    /// <summary>JSON can have line breaks only between its tokens.</summary>
    public static string OneLine(string json) => json.Replace('\n', ' ').Replace('\r', ' ');

    /// <summary>Reads a date too.</summary>
    public static DateTime Timestamp(ReadOnlySpan<char> text, bool isUtc)
    {
        if (text is "infinity" or "-infinity") return IsoTime.OfTicks(text[0] == '-' ? 0 : DateTime.MaxValue.Ticks, isUtc);
        if (text is not [_, _, _, _, '-', _, _, '-', _, _, .. var time] || time.EndsWith("BC"))
        {
            throw new FormatException("the date is outside the years 1 to 9999");
        }

        var (year, month, day) = (Number(text[..4]), Number(text[5..7]), Number(text[8..10]));
        if (year == 0 || month is 0 or > 12 || day == 0 || day > DateTime.DaysInMonth(year, month))
        {
            throw new FormatException("the date is not a day of the calendar");
        }

        var date = new DateTime(year, month, day, 0, 0, 0, DateTimeKind.Unspecified);
        return IsoTime.OfTicks(date.Ticks + (time.IsEmpty ? 0 : Time(time.EndsWith("+00") ? time[1..^3] : time[1..]).Ticks), isUtc);
    }

    public static TimeSpan Time(ReadOnlySpan<char> text)
    {
        if (text is not [_, _, ':', _, _, ':', _, _, .. var fraction]) throw new FormatException("the value is not a time");
        var microseconds = fraction.IsEmpty ? 0 : Number(fraction[1..]);
        for (var length = fraction.Length; length < ".000000".Length; length++) microseconds *= 10;
        return new TimeSpan(0, Number(text[..2]), Number(text[3..5]), Number(text[6..8]), 0, microseconds);
    }

    private static int Number(ReadOnlySpan<char> digits) => int.Parse(digits, NumberStyles.None, CultureInfo.InvariantCulture);
}
