using System.Globalization;
using ActorBroker.Connect.Capture;
using ActorBroker.Registry.Rows;

namespace ActorBroker.Connect.Scan;

/// <summary>Reads and compares a TIMESTAMP as seconds since 1970. The server would write it in the session's time zone without the
/// offset, which is ambiguous in the hour after the clocks are set back.</summary>
internal static class MySqlInstants
{
    private const string Zero = "0000-00-00 00:00:00+00";

    /// <summary>No zone sets its clocks back by more.</summary>
    private const int ShiftSecondsMax = 3 * 3600;

    /// <summary>Always a DECIMAL. For the zero timestamp, the function may give NULL.</summary>
    public static string SecondsOf(string value) => $"CASE WHEN {value} IS NOT NULL THEN COALESCE(UNIX_TIMESTAMP({value}), 0) + 0.0 END";

    public static string TextOf(decimal seconds) => seconds == 0 ? Zero
        : ScanValues.TextOf(DateTime.UnixEpoch.AddTicks((long)(seconds * TimeSpan.TicksPerSecond)), DataKind.TimestampTz);

    /// <summary>The seconds decide. The bounds in local time only let the server use an index, and are wider around a change of the
    /// clocks. At the limits of the type they are NULL.</summary>
    public static string ConditionOf(Comparison comparison)
    {
        var (_, name, sign, text) = comparison;
        var ticks = text == Zero ? 0 : (ValueText.Timestamp(text, isUtc: true) - DateTime.UnixEpoch).Ticks;
        var seconds = ((decimal)ticks / TimeSpan.TicksPerSecond).ToString(CultureInfo.InvariantCulture);
        var readings = $"FROM_UNIXTIME({seconds} - {ShiftSecondsMax}) + INTERVAL {ShiftSecondsMax} SECOND, "
            + $"FROM_UNIXTIME({seconds} + {ShiftSecondsMax}) - INTERVAL {ShiftSecondsMax} SECOND";
        var notBefore = sign == "<" ? "" : $" AND (LEAST({readings}) IS NULL OR {name} >= LEAST({readings}))";
        var notAfter = sign is ">" or ">=" ? "" : $" AND (GREATEST({readings}) IS NULL OR {name} <= GREATEST({readings}))";
        return $"({SecondsOf(name)} {sign} {seconds}{notBefore}{notAfter})";
    }
}
