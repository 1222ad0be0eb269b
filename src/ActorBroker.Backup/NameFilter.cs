using System.IO.Enumeration;

namespace ActorBroker.Backup;

/// <summary>A list of names and patterns from the command line, such as <c>orders,pay*</c>. Without a list, every name matches.</summary>
internal sealed class NameFilter(string option, string? list)
{
    private readonly string[]? _patterns = list?.Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);

    public bool IsAll => _patterns is null;

    public bool IsNone => _patterns is [];

    public bool Matches(string name) =>
        _patterns is null || Array.Exists(_patterns, pattern => FileSystemName.MatchesSimpleExpression(pattern, name, ignoreCase: false));

    /// <summary>Whether the list contains this exact name, not just a matching pattern.</summary>
    public bool ContainsExactly(string name) => _patterns?.Contains(name, StringComparer.Ordinal) == true;

    /// <summary>Whether a pattern that does not begin with <c>*</c> matches the name.</summary>
    public bool MatchesExplicitly(string name) =>
        Array.Exists(
            _patterns ?? [], pattern => pattern[0] != '*' && FileSystemName.MatchesSimpleExpression(pattern, name, ignoreCase: false));

    /// <summary>Selects the matching items. Every pattern must match at least one name.</summary>
    /// <param name="what">Describes the items in the error message, such as "topic of the cluster".</param>
    /// <param name="others">Further names that a pattern may match.</param>
    /// <exception cref="BackupException">A pattern matches nothing.</exception>
    public IReadOnlyList<T> SelectFrom<T>(IEnumerable<T> items, Func<T, string> nameOf, string what, IEnumerable<string>? others = null)
    {
        T[] all = [.. items];
        var names = all.Select(nameOf).Concat(others ?? []);
        bool MatchesNothing(string pattern) =>
            !names.Any(name => FileSystemName.MatchesSimpleExpression(pattern, name, ignoreCase: false));
        if (Array.Find(_patterns ?? [], MatchesNothing) is { } wrong)
        {
            var listed = string.Join(", ", all.Select(nameOf).Order(StringComparer.Ordinal).Take(20));
            var existing = all.Length == 0 ? "is none" : $"are {listed}{(all.Length > 20 ? ", …" : "")}";
            throw new BackupException($"{option} '{wrong}' is no {what}: there {existing}");
        }

        return [.. all.Where(item => Matches(nameOf(item)))];
    }
}
