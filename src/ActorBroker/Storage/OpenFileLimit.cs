using System.Globalization;

namespace ActorBroker.Storage;

/// <summary>Divides the process's descriptors between a node's files and its connections.</summary>
internal static class OpenFileLimit
{
    /// <summary>The minimum. With fewer, files would be reopened constantly.</summary>
    public const int Minimum = 100;

    /// <summary>The default where the OS does not report its limit.</summary>
    private const int Fallback = 4000;

    /// <summary>The runtime keeps two descriptors per assembly, so an idle node has about 210.</summary>
    private const int Reserved = 256;

    /// <summary>Linux lists the process's limits here. Each line has a name, a soft limit, a hard limit and a unit; see proc(5).</summary>
    private const string LimitsFile = "/proc/self/limits";

    private const string LimitName = "Max open files";

    /// <summary>Half of what this process may open: the rest is for connections.</summary>
    public static int Recommended => Math.Max(Minimum, (Allowed / 2) ?? Fallback);

    /// <summary>The descriptors for Kafka connections. A sixteenth stays free for outbound connections and further assemblies. A node
    /// whose files may take them all still serves some clients.</summary>
    /// <param name="taken">The limits of partition files and of HTTP connections.</param>
    public static int LeftForConnections(int taken, int allowed) => Math.Max(allowed / 16, allowed - taken - Reserved - (allowed / 16));

    /// <returns>Null if the process limit leaves room for that many partition files.</returns>
    public static string? WarningFor(int filesMax, int allowed) => allowed - filesMax >= Reserved ? null
        : $"This process may open {allowed} files, but needs {filesMax} for partitions (broker.storage.open-files-max), {Reserved} for "
            + "itself and one per connection. It can fail when it runs out: raise `ulimit -n`, or lower the setting";

    /// <summary>The process limit; null where the system does not report one.</summary>
    public static int? Allowed
    {
        get
        {
#pragma warning disable RS0030 // reads the process's limits
            var line = File.Exists(LimitsFile)
                ? File.ReadLines(LimitsFile).FirstOrDefault(line => line.StartsWith(LimitName, StringComparison.Ordinal))
                : null;
#pragma warning restore RS0030
            var words = line?[LimitName.Length..].Split(' ', StringSplitOptions.RemoveEmptyEntries);
            return words is [var soft, ..] && int.TryParse(soft, NumberStyles.None, CultureInfo.InvariantCulture, out var allowed)
                ? allowed
                : null;
        }
    }
}
