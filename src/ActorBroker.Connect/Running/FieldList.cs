using System.Collections;

namespace ActorBroker.Connect.Running;

/// <summary>The names of the setting <c>mask</c> or <c>pick</c>, without the mark of those that may be absent.</summary>
internal sealed class FieldList : IReadOnlyList<string>
{
    /// <summary>Ends the name of a field that may be absent, as in <c>email?</c>.</summary>
    public const char OptionalMark = '?';

    private readonly string[] _names;

    /// <summary>Also with the mark, because a field's own name may end in it, as that of a form's question does.</summary>
    private readonly HashSet<string> _spellings;

    private FieldList(IReadOnlyList<string> entries, StringComparer comparer)
    {
        _names = [.. entries.Select(entry => entry.TrimEnd(OptionalMark)).Distinct(comparer)];
        _spellings = new([.. entries, .. _names], comparer);
        Required = [.. _names.Where(name => !_spellings.Contains($"{name}{OptionalMark}"))];
    }

    public int Count => _names.Length;

    /// <summary>The names that must match a field: see <see cref="NameCheck"/>.</summary>
    public IReadOnlyList<string> Required { get; }

    public string this[int index] => _names[index];

    /// <exception cref="ConnectorException">An optional entry looks like a path. It would hide nothing, and hold nothing back.</exception>
    public static FieldList Masked(ConnectorSettings settings)
    {
        var masked = new FieldList(settings.List("mask"), StringComparer.OrdinalIgnoreCase);
        foreach (var entry in masked.Except(masked.Required))
        {
            if (entry.Split('.') is not [_, .., var name] || masked.Contains(name)) continue;
            throw new ConnectorException(
                $"the setting mask names {entry}, but takes names instead of paths, and hides them at any depth: "
                + $"add {name} to the setting mask");
        }

        return masked;
    }

    public static FieldList Picked(ConnectorSettings settings) => new(settings.List("pick"), StringComparer.Ordinal);

    public bool Contains(string field) => _spellings.Contains(field);

    public IEnumerator<string> GetEnumerator() => ((IEnumerable<string>)_names).GetEnumerator();

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();
}
