using System.Globalization;
using System.Text.RegularExpressions;

namespace ActorBroker.Connect.Scan;

/// <summary>Rewrites the instants that PostgreSQL has written in the session's time zone as it would write them in UTC.</summary>
internal static partial class PostgresInstants
{
    /// <summary>The calendar repeats after so many years, which lets <see cref="DateTime"/> compute with any year.</summary>
    private const int CycleYears = 400, CycleStart = 2000;
    private const string AfterYear = "-MM-dd HH:mm:ss", Bc = " BC";

    /// <summary>Whether a type is an array or a range of instants, or is made of those.</summary>
    public static bool AreIn(string typeId) => typeId is "1185" or "3910" or "3911" or "4534" or "6153";

    /// <summary>Converts all instants in the text of an array or a range.</summary>
    public static string AllInUtc(string text) => Instant().Replace(text, instant => InUtc(instant.Value));

    /// <param name="text">Like <c>2026-03-01 00:30:00.5+01</c>, <c>0044-03-15 12:00:00+00:53:28 BC</c> or <c>infinity</c>.</param>
    public static string InUtc(string text)
    {
        if (text is [.., '+', '0', '0'] or "infinity" or "-infinity") return text;
        var isBc = text.EndsWith(Bc, StringComparison.Ordinal);
        var span = text.AsSpan(..^(isBc ? Bc.Length : 0));
        var (yearEnd, zoneStart) = (span.IndexOf('-'), span.LastIndexOfAny('+', '-'));

        // The year before 1 is 1 BC.
        var year = isBc ? 1 - Number(span[..yearEnd]) : Number(span[..yearEnd]);
        var rest = span[yearEnd..zoneStart];
        var local = new DateTime(
            CycleStart + (year % CycleYears), Number(rest[1..3]), Number(rest[4..6]), Number(rest[7..9]), Number(rest[10..12]),
            Number(rest[13..15]), DateTimeKind.Unspecified);
        var utc = local - OffsetOf(span[zoneStart..]);
        year += utc.Year - local.Year;
        return string.Create(CultureInfo.InvariantCulture,
            $"{(year > 0 ? year : 1 - year):0000}{utc:-MM-dd HH:mm:ss}{rest[AfterYear.Length..]}+00{(year > 0 ? "" : Bc)}");
    }

    /// <param name="zone">A sign and hours, then perhaps minutes and seconds.</param>
    private static TimeSpan OffsetOf(ReadOnlySpan<char> zone)
    {
        var offset = new TimeSpan(Number(zone[1..3]), zone.Length > 3 ? Number(zone[4..6]) : 0, zone.Length > 6 ? Number(zone[7..]) : 0);
        return zone[0] == '-' ? -offset : offset;
    }

    private static int Number(ReadOnlySpan<char> digits) => int.Parse(digits, NumberStyles.None, CultureInfo.InvariantCulture);

    [GeneratedRegex(@"\d{4,}-\d\d-\d\d [\d:.]+[+-][\d:]+( BC)?")]
    private static partial Regex Instant();
}
