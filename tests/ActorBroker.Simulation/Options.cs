using System.Globalization;
using ActorBroker.Simulation.Scripts;

namespace ActorBroker.Simulation;

/// <summary>One set of command-line options.</summary>
internal sealed class Options
{
    private static readonly string[] Names =
    [
        "--seed", "--nodes", "--minutes", "--runs", "--seconds", "--trace", "--logs", "--lie", "--scenario", "--script", "--part",
        "--shrink", "--expected",
    ];

    private readonly Dictionary<string, string> _values = [];

    /// <exception cref="ScriptException">An option is unknown, or has no value.</exception>
    public Options(IEnumerable<string> words)
    {
        foreach (var pair in words.Chunk(2))
        {
            _values[pair[0]] = !Names.Contains(pair[0]) ? throw new ScriptException($"there is no option {pair[0]}; see --help")
                : pair.ElementAtOrDefault(1) ?? throw new ScriptException($"{pair[0]} needs a value; see --help");
        }

        (Shrinks, ExpectsFailures) = (IsOn("--shrink"), IsOn("--expected"));
        string[] ignored = Text("--script") is not null ? ["--scenario", "--nodes", "--minutes", "--lie"]
            : Scenario is "settings" or "files" or "upgrade" or "undo" or "erase" or "power" or "applications" or "defaults" or "swarm"
                ? ["--nodes", "--minutes", "--lie"]
            : [];
        if (Array.Find(ignored, _values.ContainsKey) is { } name) throw Invalid(name, "left out, because scripts decide that");
    }

    public bool Shrinks { get; }

    public bool ExpectsFailures { get; }

    public string Scenario => Text("--scenario") ?? "faults";

    public int Nodes => Number("--nodes", 3);

    public TimeSpan Length => double.TryParse(Text("--minutes") ?? "1", CultureInfo.InvariantCulture, out var minutes) && minutes > 0
        ? TimeSpan.FromMinutes(minutes)
        : throw Invalid("--minutes", "a number above 0");

    /// <summary>The wall-clock timeout of a run.</summary>
    public TimeSpan Timeout => TimeSpan.FromMinutes(5) + (Length * 5);

    public IEnumerable<int> SeedsFrom(int otherwise) => Enumerable.Range(Number("--seed", otherwise), Number("--runs", 1));

    public string? Text(string name) => _values.GetValueOrDefault(name);

    /// <summary>Applies <c>--part</c> and <c>--seconds</c>.</summary>
    public IEnumerable<T> Limit<T>(IEnumerable<T> runs)
    {
        var (began, seconds) = (TimeProvider.System.GetTimestamp(), Number("--seconds", int.MaxValue));
        if ((Text("--part") ?? "1/1").Split('/') is not [var left, var right] || !int.TryParse(left, out var part)
            || !int.TryParse(right, out var parts) || part < 1 || part > parts)
        {
            throw Invalid("--part", "a part and the number of parts, such as 1/2");
        }

        var count = 0;
        foreach (var run in runs.Where(_ => count++ % parts == part - 1))
        {
            yield return run;
            if (TimeProvider.System.GetElapsedTime(began).TotalSeconds >= seconds) break;
        }

        if (count < part) throw Invalid("--part", $"one of the {count} runs");
    }

    public ScriptException Invalid(string name, string rule) => new($"{name} {Text(name)}: it must be {rule}");

    private bool IsOn(string name) => Text(name) switch { null or "on" => true, "off" => false, _ => throw Invalid(name, "on or off") };

    private int Number(string name, int otherwise) => Text(name) is not { } text ? otherwise
        : int.TryParse(text, out var number) && number > 0 ? number : throw Invalid(name, "a whole number above 0");
}
