using System.Globalization;

namespace ActorBroker.Simulation.Scripts;

/// <summary>One line of a script: a verb, its arguments, and <c>name=value</c> options, each of which may be left out.</summary>
internal sealed class Step(string text)
{
    public string[] Words { get; } = text.Split(' ', StringSplitOptions.RemoveEmptyEntries);

    public string Verb => Words[0];

    public IEnumerable<string> Options => Words.Where(word => word.Contains('=', StringComparison.Ordinal));

    /// <summary>The options that are settings of a topic or a node. Only their names have a dot.</summary>
    public Dictionary<string, string> Settings => Options.Select(option => option.Split('=', 2))
        .Where(pair => pair[0].Contains('.', StringComparison.Ordinal))
        .GroupBy(pair => pair[0]).ToDictionary(same => same.Key, same => same.Last()[1]);

    /// <param name="argument">The first is 0.</param>
    public string this[int argument] => Words.ElementAtOrDefault(argument + 1) ?? throw Invalid($"argument {argument + 1} is missing");

    public double Number(int argument) => Parse(this[argument]);

    public int Number(string option, int otherwise) => Text(option) is { } value ? (int)Parse(value) : otherwise;

    public string? Text(string option) =>
        Options.LastOrDefault(each => each.StartsWith($"{option}=", StringComparison.Ordinal))?[(option.Length + 1)..];

    /// <summary>The option's value in kebab case, or the enum's first member.</summary>
    public T Choice<T>(string option)
        where T : struct, Enum =>
        Enum.TryParse<T>(Text(option)?.Replace("-", "", StringComparison.Ordinal) ?? "0", ignoreCase: true, out var value)
        && Enum.IsDefined(value)
            ? value
            : throw Invalid($"{option} must be one of {string.Join(", ", Enum.GetNames<T>())}");

    public Step Without(string option) => new(string.Join(' ', Words.Where(word => word != option)));

    public ScriptException Invalid(string reason) => new($"`{this}`: {reason}");

    public override string ToString() => string.Join(' ', Words);

    private double Parse(string word) => double.TryParse(word, CultureInfo.InvariantCulture, out var number) && number is >= 0 and <= 1e6
        ? number
        : throw Invalid($"{word} is not a number from 0 to 1,000,000");
}

/// <summary>A script or a command line is malformed, as opposed to a failure of the broker.</summary>
internal sealed class ScriptException(string message) : Exception(message);
