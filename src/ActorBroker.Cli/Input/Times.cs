using System.Globalization;
using ActorBroker.Administration;

namespace ActorBroker.Cli.Input;

/// <summary>Reads the options that name a time. A time without a zone is UTC.</summary>
internal static class Times
{
    public const string TimestampHelp = "An age (90s, 10m, 2h, 7d), ISO 8601, or Unix milliseconds; the default zone is UTC.";

    /// <summary>The smallest number that is accepted as Unix milliseconds (March 1973). A smaller number is probably a mistake: a duration
    /// without its unit, or a Unix time in seconds.</summary>
    private const long MillisecondsMin = 100_000_000_000;

    /// <summary>Parses <c>--since</c> and <c>--until</c>.</summary>
    /// <exception cref="UsageException">The text is not a time.</exception>
    public static DateTimeOffset? Bound(string option, string? text, DateTimeOffset now) =>
        text is null ? null : Parse(option, text, now, MillisecondsMin);

    /// <summary>Parses <c>--timestamp</c> into Unix milliseconds. Small numbers are allowed, because a record may have any
    /// timestamp.</summary>
    /// <exception cref="UsageException">The text is not a time.</exception>
    public static long Timestamp(string text, DateTimeOffset now) =>
        Parse("--timestamp", text, now, 0).ToUnixTimeMilliseconds();

    private static DateTimeOffset Parse(string option, string text, DateTimeOffset now, long millisecondsMin)
    {
        if (long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var ms))
        {
            if (ms >= millisecondsMin && ms <= DateTimeOffset.MaxValue.ToUnixTimeMilliseconds())
            {
                return DateTimeOffset.FromUnixTimeMilliseconds(ms);
            }
        }
        else if (Quantities.MillisecondsOf(text) is { } agoMs)
        {
            return DateTimeOffset.FromUnixTimeMilliseconds(Math.Max(0, now.ToUnixTimeMilliseconds() - agoMs));
        }
        else if (DateTimeOffset.TryParse(text, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out var time))
        {
            return time;
        }

        throw new UsageException(
            $"{option} '{text}' is neither a duration, such as 10m, nor a time, such as 14:03, 2026-01-31T12:00:00Z or milliseconds since "
                + "1970");
    }
}
