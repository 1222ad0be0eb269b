using System.Globalization;

namespace ActorBroker.Storage;

/// <summary>How many files a node keeps open when nobody says.</summary>
internal static class OpenFileLimit
{
    /// <summary>Fewer would be opened and closed all the time.</summary>
    public const int Least = 100;

    /// <summary>Where the system does not tell its limit.</summary>
    private const int Usual = 4000;

    /// <summary>Of Linux, proc(5): name, soft limit, hard limit, unit.</summary>
    private const string LimitsFile = "/proc/self/limits";

    private const string LimitName = "Max open files";

    /// <summary>Half of what this process may open: the rest is for connections.</summary>
    public static int Sensible => Math.Max(Least, Allowed / 2);

    private static int Allowed
    {
        get
        {
#pragma warning disable RS0030 // reads the process's limits
            var line = File.Exists(LimitsFile) ? File.ReadLines(LimitsFile).FirstOrDefault(line => line.StartsWith(LimitName, StringComparison.Ordinal)) : null;
#pragma warning restore RS0030
            var words = line?[LimitName.Length..].Split(' ', StringSplitOptions.RemoveEmptyEntries);
            return words is [var soft, ..] && int.TryParse(soft, NumberStyles.None, CultureInfo.InvariantCulture, out var allowed) ? allowed : 2 * Usual;
        }
    }
}
