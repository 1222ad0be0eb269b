using System.Globalization;
using System.Text.RegularExpressions;
using ActorBroker.Simulation.Checks;

namespace ActorBroker.Simulation.Scripts;

/// <summary>An entry in a file of scripts.</summary>
/// <param name="Fails">The symptoms of the known fault that the script shows; none if it must pass.</param>
/// <param name="When">Patterns of the steps that the fault needs. The last matches the step that triggers it.</param>
internal sealed record StoredScript(Script Script, IReadOnlyList<SymptomKind> Fails, IReadOnlyList<Regex> When)
{
    /// <summary>Whether the fault shows only beyond the fault budget. The same symptom within it is then another fault.</summary>
    public bool IsBeyondBudget { get; init; }

    public static string ExpectedFailures => Path.Combine(AppContext.BaseDirectory, "Scripts", "expected-failures.txt");

    public static string Regressions => Path.Combine(AppContext.BaseDirectory, "Scripts", "regressions.txt");

    /// <exception cref="ScriptException">The file is missing or malformed.</exception>
    public static List<StoredScript> Read(string path)
    {
        List<(string Name, List<string> Lines)> entries = [(Path.GetFileName(path), [])];
        var lines = File.Exists(path) ? File.ReadLines(path) : throw new ScriptException($"there is no file {path}");
        foreach (var line in lines.Select(line => line.Replace('\t', ' ').Trim()).Where(line => line is [not '#', ..]))
        {
            if (line.StartsWith("==", StringComparison.Ordinal)) entries.Add((line[2..].Trim(), []));
            else entries[^1].Lines.Add(line);
        }

        return [.. entries.Skip(entries[0].Lines.Count == 0 ? 1 : 0).Select(entry => Parse(entry.Name, entry.Lines))];
    }

    /// <returns>The steps that may have triggered this fault in a failed script; none if it cannot be this fault.</returns>
    public Step[] TriggersIn(Script failed, IEnumerable<Symptom> symptoms)
    {
        Step[] steps = [.. failed.Steps];
        var hasSymptom = symptoms.Any(symptom => Fails.Contains(symptom.Kind) && (symptom.IsBeyondBudget || !IsBeyondBudget));
        return When is [.., var trigger] && hasSymptom && When.All(pattern => steps.Any(step => pattern.IsMatch($"{step}")))
            ? [.. steps.Skip(1).Where(step => trigger.IsMatch($"{step}"))]
            : [];
    }

    private static StoredScript Parse(string name, List<string> lines)
    {
        var fields = lines
            .Select(line => line.Split(": ", 2) is ["seed" or "fails" or "when" or "budget", _] it ? it : ["step", line])
            .ToLookup(field => field[0], field => field[1]);
        if (lines.Exists(line => line.Contains('\0', StringComparison.Ordinal))) throw new ScriptException($"{name}: save it as UTF-8");
        if (fields["fails"].Any() != fields["when"].Any()) throw new ScriptException($"{name} needs both `fails` and `when`, or neither");
        try
        {
            return new(
                Script.Of(name, int.Parse(fields["seed"].SingleOrDefault("1"), CultureInfo.InvariantCulture), fields["step"]),
                [.. fields["fails"].SelectMany(kinds => kinds.Split(' '))
                    .Select(kind => new Step($"fails={kind}").Choice<SymptomKind>("fails"))],
                [.. fields["when"].Select(pattern => new Regex($"^(?:{pattern})"))])
            {
                IsBeyondBudget = fields["budget"].Contains("exceeded"),
            };
        }
        catch (Exception cause) when (cause is FormatException or ArgumentException or OverflowException or InvalidOperationException)
        {
            throw new ScriptException($"{name} has a wrong `seed` or `when` line: {cause.Message}");
        }
    }
}
