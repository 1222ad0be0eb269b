using System.Globalization;

namespace ActorBroker.Registry.Rows;

/// <summary>Dates and times in ISO 8601, to the microsecond. The parsers return null for invalid text.</summary>
internal static class IsoTime
{
    private const int FractionAt = 20;

    public static string Format(DateTime time, bool isUtc)
    {
        Span<char> text = stackalloc char[FractionAt + 7];
        DateTime.SpecifyKind(time, DateTimeKind.Unspecified).TryFormat(text, out _, "O", CultureInfo.InvariantCulture);
        return string.Concat(text[..^1].TrimEnd('0').TrimEnd('.'), isUtc ? "Z" : "");
    }

    public static string Format(TimeSpan time) => time.Days == 1 ? "24:00:00" : Format(new DateTime(time.Ticks), isUtc: false)[11..];

    public static DateOnly? ParseDate(ReadOnlySpan<char> text) =>
        DateOnly.TryParseExact(text, "O", CultureInfo.InvariantCulture, DateTimeStyles.None, out var date) ? date : null;

    public static TimeSpan? ParseTime(string text) => text == "24:00:00" ? TimeSpan.FromDays(1)
        : ParseTimestamp($"2000-01-01T{text}", isUtc: false)?.TimeOfDay;

    /// <param name="isUtc">Whether an offset is allowed. A text without one is then taken as UTC.</param>
    public static DateTime? ParseTimestamp(string text, bool isUtc)
    {
        if (text is "infinity" or "-infinity") return OfTicks(text[0] == '-' ? 0 : DateTime.MaxValue.Ticks, isUtc);
        return text is [_, _, _, _, '-', _, _, '-', _, _, ..]
            && DateTime.TryParse(text, CultureInfo.InvariantCulture, DateTimeStyles.AdjustToUniversal, out var time)
            && (isUtc || time.Kind == DateTimeKind.Unspecified) ? OfTicks(time.Ticks, isUtc) : null;
    }

    /// <summary>Rounds a time in the last microsecond of the year 9999 up to <see cref="DateTime.MaxValue"/>, which stands for infinity, so
    /// that infinity survives a round trip through a format with microsecond precision.</summary>
    public static DateTime OfTicks(long ticks, bool isUtc) => new(
        DateTime.MaxValue.Ticks - ticks < TimeSpan.TicksPerMicrosecond ? DateTime.MaxValue.Ticks : ticks,
        isUtc ? DateTimeKind.Utc : DateTimeKind.Unspecified);
}
