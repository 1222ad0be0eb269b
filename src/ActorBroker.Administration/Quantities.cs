using System.Globalization;
using System.Numerics;
using System.Text.RegularExpressions;

namespace ActorBroker.Administration;

/// <summary>Durations and sizes as users write them: <c>1d</c>, <c>1.5 hours</c>, <c>1h 30m</c>, <c>10 GiB</c>, <c>500MB</c>.</summary>
internal static partial class Quantities
{
    public const string DurationExamples = "90s, 30m, 12h or 7d", SizeExamples = "500 MiB or 10 GiB";

    /// <returns>Null if the text is no duration with a unit, or is not a whole number of milliseconds.</returns>
    public static long? MillisecondsOf(string text) => SumOf(text, MillisecondsIn) is { } ms && decimal.IsInteger(ms) ? (long)ms : null;

    /// <returns>Null if the text is no size with a unit.</returns>
    public static long? BytesOf(string text) => SumOf(text, BytesIn) is { } bytes ? (long)bytes : null;

    /// <summary>Rounded to one decimal: <c>1.4 minutes</c>, <c>24 hours</c>, <c>7 days</c>.</summary>
    public static string Duration(double ms)
    {
        var (unit, length) = ms switch
        {
            >= 2 * TimeSpan.MillisecondsPerDay => ("day", TimeSpan.MillisecondsPerDay),
            >= TimeSpan.MillisecondsPerHour => ("hour", TimeSpan.MillisecondsPerHour),
            >= TimeSpan.MillisecondsPerMinute => ("minute", TimeSpan.MillisecondsPerMinute),
            >= TimeSpan.MillisecondsPerSecond => ("second", TimeSpan.MillisecondsPerSecond),
            _ => ("millisecond", 1),
        };
        var count = Math.Round(ms / length, 1);
        return string.Create(CultureInfo.InvariantCulture, $"{count:0.#} {unit}{(count == 1 ? "" : "s")}");
    }

    /// <summary>Converts a setting's value to the plain number that Kafka's protocol needs, if the name ends in its unit.</summary>
    /// <exception cref="AdministrationException">The value has a unit that does not fit.</exception>
    public static string SettingValueOf(string name, string value)
    {
        var isDuration = name.EndsWith(".ms", StringComparison.Ordinal);
        if (!(isDuration || name.EndsWith(".bytes", StringComparison.Ordinal)) || !value.Any(char.IsLetter)) return value;
        return (isDuration ? MillisecondsOf(value) : BytesOf(value))?.ToString(CultureInfo.InvariantCulture)
            ?? throw new AdministrationException($"{name}={MessageFormat.Shorten(value, 100)} cannot be used: write " + (isDuration
                ? $"a duration, such as {DurationExamples}, or a number of milliseconds"
                : $"a size, such as {SizeExamples}, or a number of bytes"));
    }

    /// <inheritdoc cref="SettingValueOf"/>
    public static Dictionary<string, string> SettingValuesOf(IEnumerable<KeyValuePair<string, string>> settings) =>
        settings.ToDictionary(each => each.Key, each => each.Value is null ? each.Value! : SettingValueOf(each.Key, each.Value));

    /// <summary>The limits on digits and terms keep the sum within <see cref="decimal"/>.</summary>
    [GeneratedRegex(@"^\s*(?:(?<number>[0-9]{1,14}(?:\.[0-9]{1,6})?) *(?<unit>[A-Za-z]+)\s*){1,5}$")]
    private static partial Regex Terms { get; }

    private static decimal? SumOf(string text, Func<string, long?> factorOf)
    {
        if (Terms.Match(text) is not { Success: true, Groups: var groups }) return null;
        var sum = groups["number"].Captures.Zip(groups["unit"].Captures).Aggregate((decimal?)0, (all, term) =>
            all + (decimal.Parse(term.First.Value, CultureInfo.InvariantCulture) * factorOf(term.Second.Value)));
        return sum <= long.MaxValue ? sum : null;
    }

    /// <summary>A capital M could mean months, and reading it as minutes would delete records.</summary>
    private static long? MillisecondsIn(string unit) => unit == "M" ? null : unit.ToUpperInvariant() switch
    {
        "MS" or "MILLISECOND" or "MILLISECONDS" => 1,
        "S" or "SEC" or "SECS" or "SECOND" or "SECONDS" => TimeSpan.MillisecondsPerSecond,
        "M" or "MIN" or "MINS" or "MINUTE" or "MINUTES" => TimeSpan.MillisecondsPerMinute,
        "H" or "HR" or "HRS" or "HOUR" or "HOURS" => TimeSpan.MillisecondsPerHour,
        "D" or "DAY" or "DAYS" => TimeSpan.MillisecondsPerDay,
        "W" or "WEEK" or "WEEKS" => 7 * TimeSpan.MillisecondsPerDay,
        "Y" or "YEAR" or "YEARS" => 365 * TimeSpan.MillisecondsPerDay,
        _ => null,
    };

    /// <summary>As in HOCON, <c>G</c>, <c>Gi</c> and <c>GiB</c> are powers of 1024, and <c>GB</c> is a power of 1000.</summary>
    private static long? BytesIn(string unit)
    {
        var name = unit.ToUpperInvariant();
        var power = "KMGT".IndexOf(name[0], StringComparison.Ordinal) + 1;
        return (power, name[1..]) switch
        {
            (0, _) => name is "B" or "BYTE" or "BYTES" ? 1 : null,
            (_, "" or "I" or "IB") => 1L << (10 * power),
            (_, "B") => (long)BigInteger.Pow(1000, power),
            _ => null,
        };
    }
}
