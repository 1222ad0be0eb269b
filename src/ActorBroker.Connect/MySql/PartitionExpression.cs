using System.Globalization;
using System.Text.RegularExpressions;

namespace ActorBroker.Connect.MySql;

/// <summary>Computes the value by which the server chooses a row's partition, for the usual expressions.</summary>
internal sealed partial class PartitionExpression(string function, string column)
{
    /// <summary>The server's day number of 0001-01-01.</summary>
    private const int FirstDay = 366;

    public string Column => column;

    /// <param name="sql">The catalog's <c>PARTITION_EXPRESSION</c>.</param>
    /// <returns>Null for any other expression.</returns>
    public static PartitionExpression? Parse(string sql) => Usual().Match(sql) is { Success: true } match
        ? new(match.Groups["function"].Value.ToLowerInvariant(), match.Groups["column"].Value)
        : null;

    /// <summary>Reads a number, or a date as its seconds.</summary>
    /// <returns>Null for anything else.</returns>
    public static decimal? NumberOf(string? text) =>
        decimal.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var number) ? number
        : TimeOf(text) is { } time ? (decimal)time.Ticks / TimeSpan.TicksPerSecond
        : null;

    /// <returns>Null if the partition cannot be told.</returns>
    public decimal? ValueOf(string? text, ColumnFormat format) => !format.HasDate
        ? function.Length == 0 && format.Kind is >= ValueKind.Int16 and <= ValueKind.Decimal ? NumberOf(text) : null
        : TimeOf(text) is not { } time ? null
        : function switch
        {
            "year" => time.Year,
            "to_days" => (time.Ticks / TimeSpan.TicksPerDay) + FirstDay,
            "to_seconds" => (time.Ticks + (FirstDay * TimeSpan.TicksPerDay)) / TimeSpan.TicksPerSecond,
            "unix_timestamp" => (time - DateTime.UnixEpoch).Ticks / TimeSpan.TicksPerSecond,
            _ => NumberOf(text),
        };

    private static DateTime? TimeOf(string? text) => DateTime.TryParseExact(
        text?.Trim('\'').Split('+')[0], ["yyyy-MM-dd", "yyyy-MM-dd HH:mm:ss.FFFFFF"], CultureInfo.InvariantCulture, DateTimeStyles.None,
        out var time) ? time : null;

    [GeneratedRegex(
        @"^(`(?<column>[^`]+)`|(?<function>year|to_days|to_seconds|unix_timestamp)\(`(?<column>[^`]+)`\))$",
        RegexOptions.IgnoreCase)]
    private static partial Regex Usual();
}
