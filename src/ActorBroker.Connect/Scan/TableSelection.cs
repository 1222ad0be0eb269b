using System.Text.RegularExpressions;
using ActorBroker.Connect.Capture;

namespace ActorBroker.Connect.Scan;

/// <summary>Finds the relations that the settings select.</summary>
internal sealed partial class TableSelection
{
    private readonly ScanSettings _settings;
    private readonly List<Relation> _named = [];
    private readonly List<(string Text, string[] Parts)> _patterns = [];

    /// <exception cref="ConnectorException">A name is malformed, or selects a table twice.</exception>
    public TableSelection(ScanSettings settings, ScanEngine engine)
    {
        _settings = settings;
        foreach (var text in settings.Tables)
        {
            var parts = PartsOf(text);
            string[] names = [.. parts.Select(part => part.Name)];
            if (parts.Any(part => !part.IsQuoted && part.Name.Contains('*', StringComparison.Ordinal))) _patterns.Add((text, names));
            else Add(new(string.Join('.', names), [.. parts.Select(part => part.IsQuoted ? part.Name : engine.Fold(part.Name))], true));
        }

        foreach (var (name, query) in settings.Queries) Add(new(name, [], IsNamed: true, query));
    }

    public bool HasWildcards => _patterns.Count > 0;

    /// <summary>Whether a name from the settings or a command means a relation.</summary>
    public static bool Matches(string pattern, string name) => pattern.Equals(name, StringComparison.OrdinalIgnoreCase)
        || MatchesPart(string.Join('.', PartsOf(pattern).Select(part => part.Name)), name);

    /// <summary>The tables that the connector has admitted at some time.</summary>
    public static List<Relation> StoredIn(SourceProgress progress) => progress.KeysOf(SnapshotPosition.All)
        .ConvertAll(name => new Relation(name, progress[ScanLayout.All[name]].Parts, IsNamed: false));

    /// <param name="stored">The relations that were scanned before. One that is gone stays selected, so that it raises an alarm.</param>
    /// <returns>The relations, and a problem for each pattern that matches none.</returns>
    public async Task<(List<Relation> Relations, List<string> Unmatched)> SelectAsync(
        ScanConnection connection, IEnumerable<Relation> stored, CancellationToken ct)
    {
        var listed = HasWildcards ? await connection.Engine.ListAsync(connection, ct) : [];
        listed.RemoveAll(table => table.Name.Equals(Sql.SqlSink.Positions, StringComparison.OrdinalIgnoreCase));
        var (relations, unmatched) = (_named.ToList(), new List<string>());
        var taken = _named.SelectMany(IdentitiesOf).ToHashSet();
        foreach (var (text, pattern) in _patterns)
        {
            var found = listed.Where(table => pattern.Length > 1 || table.IsInDefaultSchema)
                .Select(table => pattern.Length > 1 ? [table.Schema, table.Name] : new[] { table.Name })
                .Concat(stored.Select(relation => relation.Parts))
                .Where(parts => parts.Length == pattern.Length && pattern.Zip(parts, MatchesPart).All(isMatch => isMatch))
                .Select(parts => new Relation(string.Join('.', parts), parts, IsNamed: false))
                .OrderBy(relation => relation.Name, StringComparer.Ordinal).ToList();
            if (found is []) unmatched.Add($"{text} matches no table{(pattern is [_] ? ": try it with a schema, like dbo.*" : "")}");
            foreach (var relation in found.Where(each => !_settings.Excluded.Any(excluded => Matches(excluded, each.Name))))
            {
                if (!taken.Overlaps(IdentitiesOf(relation))) relations.Add(relation);
                taken.UnionWith(IdentitiesOf(relation));
            }
        }

        return (relations, unmatched);
    }

    /// <summary>Up to three parts with dots between them. A part in double quotes, backticks or brackets is exact.</summary>
    [GeneratedRegex("""^(?:(?<part>"(?:[^"]|"")+"|`[^`]+`|\[[^\]]+\]|[^."`\[]+)(?:\.(?!\z)|\z)){1,3}\z""")]
    private static partial Regex Name();

    private static bool MatchesPart(string pattern, string name) => CaptureSettings.MatchesWildcards(pattern, name, ignoresCase: true);

    private static (string Name, bool IsQuoted)[] PartsOf(string text) => Name().Match(text) is { Success: true } name
        ? [.. name.Groups["part"].Captures.Select(part => Unquote(part.Value))]
        : throw new ConnectorException($"{text} is not a table's name: write it like orders, sales.orders or sales.\"Order Items\"");

    private static (string Name, bool IsQuoted) Unquote(string part) => part[0] switch
    {
        '"' => (part[1..^1].Replace("\"\"", "\"", StringComparison.Ordinal), true),
        '`' or '[' => (part[1..^1], true),
        _ => (part, false),
    };

    /// <summary>Two relations are the same if they have the same name in the topic or in the database.</summary>
    private static string[] IdentitiesOf(Relation relation) =>
        relation.Query is null ? [relation.Name, $"\0{string.Join('\0', relation.Parts)}"] : [relation.Name];

    private void Add(Relation relation)
    {
        if (_named.Exists(other => IdentitiesOf(other).Intersect(IdentitiesOf(relation)).Any()))
        {
            throw new ConnectorException($"the settings name {relation.Name} twice: a query needs no entry in tables");
        }

        _named.Add(relation);
    }
}
