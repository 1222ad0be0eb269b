using System.Globalization;

namespace ActorBroker.Cli.Bench;

/// <summary>Reads the CPU and memory usage of a local broker process from Linux's /proc.</summary>
internal sealed class BrokerProcess
{
    private const double TicksPerSecond = 100;   // USER_HZ, the same on every Linux that .NET runs on
    private const int UserTimeAt = 11;    // counted from after the parenthesized name; proc(5) numbers them 14 and 15
    private const int SystemTimeAt = 12;
    private readonly string _folder;
    private readonly string _option;

    private BrokerProcess(int id, string option) => (Id, _folder, _option) = (id, $"/proc/{id}", option);

    public int Id { get; }

    /// <param name="option">Precedes the ID in errors.</param>
    /// <exception cref="CliException">The process's files cannot be read.</exception>
    public static BrokerProcess Open(int id, string option = "--pid")
    {
        var process = new BrokerProcess(id, option);
        process.CpuTime();
        process.ResidentBytes();
        return process;
    }

    /// <summary>The total of all its threads since its start, with a resolution of 10 ms.</summary>
    public TimeSpan CpuTime()
    {
        var stat = Read("stat");
        var fields = stat[(stat.LastIndexOf(')') + 2)..].Split(' ');
        return TimeSpan.FromSeconds((Number(fields[UserTimeAt]) + Number(fields[SystemTimeAt])) / TicksPerSecond);
    }

    /// <summary>Memory that is in use now: VmRSS.</summary>
    public long ResidentBytes()
    {
        const string Name = "VmRSS:";
        var line = Read("status").Split('\n').FirstOrDefault(line => line.StartsWith(Name, StringComparison.Ordinal))
            ?? throw new CliException($"{_option} {Id}: {_folder}/status reports no memory usage: has the process exited?");
        return Number(line[Name.Length..].Replace("kB", "", StringComparison.Ordinal).Trim()) * ByteSizes.KiB;
    }

    private static long Number(string text) => long.Parse(text, CultureInfo.InvariantCulture);

    private string Read(string file)
    {
        try
        {
            return File.ReadAllText($"{_folder}/{file}");
        }
        catch (Exception cause) when (cause is IOException or UnauthorizedAccessException)
        {
            throw new CliException(
                $"{_option} {Id}: {_folder}/{file} cannot be read: "
                + "give the process id of the broker, which runs on this machine, with Linux, and belongs to you",
                cause);
        }
    }
}
