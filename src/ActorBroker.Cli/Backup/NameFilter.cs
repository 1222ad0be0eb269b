using System.IO.Enumeration;

namespace ActorBroker.Cli.Backup;

/// <summary>Names that the user has listed: <c>orders,pay*</c>. Without a list it takes all.</summary>
internal sealed class NameFilter(string option, string? list)
{
    private readonly string[]? _patterns = list?.Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);

    public bool IsAll => _patterns is null;

    public bool IsNone => _patterns is [];

    public bool Takes(string name) => _patterns is null || Array.Exists(_patterns, pattern => FileSystemName.MatchesSimpleExpression(pattern, name, ignoreCase: false));

    /// <summary>The list has this name as it is, not only a pattern that fits it.</summary>
    public bool Names(string name) => _patterns?.Contains(name, StringComparer.Ordinal) == true;

    /// <summary>A part of the list that does not begin with <c>*</c> takes it.</summary>
    public bool AsksFor(string name) => Array.Exists(_patterns ?? [], pattern => pattern[0] != '*' && FileSystemName.MatchesSimpleExpression(pattern, name, ignoreCase: false));

    /// <summary>The items that it takes, each part of the list at least one.</summary>
    /// <param name="what">What they are names of, and where: "topic of the cluster".</param>
    /// <param name="others">Names that a part of the list may stand for as well.</param>
    /// <exception cref="CliException">Nothing has such a name.</exception>
    public IReadOnlyList<T> Among<T>(IEnumerable<T> items, Func<T, string> nameOf, string what, IEnumerable<string>? others = null)
    {
        T[] all = [.. items];
        var names = all.Select(nameOf).Concat(others ?? []);
        if (Array.Find(_patterns ?? [], pattern => !names.Any(name => FileSystemName.MatchesSimpleExpression(pattern, name, ignoreCase: false))) is { } wrong)
        {
            throw new CliException($"{option} '{wrong}' is no {what}: there {(all.Length == 0 ? "is none" : $"are {string.Join(", ", all.Select(nameOf).Order(StringComparer.Ordinal).Take(20))}{(all.Length > 20 ? ", …" : "")}")}");
        }

        return [.. all.Where(item => Takes(nameOf(item)))];
    }
}
