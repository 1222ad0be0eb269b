using System.Text.RegularExpressions;
using ActorBroker.Connect.Capture;
using ActorBroker.Connect.Running;

namespace ActorBroker.Connect.MongoDb;

/// <summary>The settings of a MongoDB source, which docs/connectors/mongodb.md describes.</summary>
internal sealed partial class MongoSettings : CaptureSettings
{
    private readonly FieldRules _rules;
    private readonly Transforms _transforms;

    public MongoSettings(ConnectorSettings settings, string database)
        : base(settings, "orders,users or *")
    {
        (Database, _rules, _transforms) = (database, new(settings), new(settings));
        KeepsWholeDocuments = RowDocuments.IsExtendedJson(settings);
        if (Outbox is not null)
        {
            throw settings.Wrong("outbox", "is not available for MongoDB: capture the collection, and route by a field");
        }

        if (WritesTransactions) throw settings.Wrong("transactions", "is not available for MongoDB, which logs no transaction boundaries");
        if (KeepsWholeDocuments && !_rules.IsEmpty)
        {
            throw settings.Wrong("documents", "keeps each document in one column, which masks and other field rules cannot look into");
        }
    }

    public string Database { get; }

    public bool KeepsWholeDocuments { get; }

    /// <summary>The collections that are named without a wildcard.</summary>
    public IEnumerable<string> Named => Tables.Where(name => !name.Contains('*', StringComparison.Ordinal));

    /// <summary>The collections' names without their database; null if one has a wildcard.</summary>
    public string[]? ExactNames => Named.Count() == Tables.Count ? [.. Tables.Select(WithoutDatabase)] : null;

    /// <summary>Matches at least the selected collections. It lets the server drop the changes of the others.</summary>
    public string Expression => string.Join('|', Tables.Select(ExpressionOf));

    public bool Selects(string collection) => !Excluded.Any(pattern => Matches(pattern, collection))
        && (Internal().IsMatch(collection) ? Named : Tables).Any(pattern => Matches(pattern, collection));

    public bool Matches(string pattern, string collection) =>
        Regex.IsMatch(collection, ExpressionOf(pattern), RegexOptions.NonBacktracking);

    /// <summary>Whether a field becomes a column. One that <c>pick</c> drops does only if the filter or a route reads it.</summary>
    public bool Needs(string topic, string field) => _rules.IsPicked(field) || _transforms.SelectsBy(topic, field);

    /// <summary>The server's own collections, those that $out and renames fill before they replace their target, and the sink's.</summary>
    [GeneratedRegex(@"^(system\.|tmp\.agg_out\.|tmp\w{5}\.(renameCollection|convertToCapped)|actorbroker_positions$)")]
    private static partial Regex Internal();

    private string ExpressionOf(string pattern) =>
        $@"^(?s:{string.Join(".*", WithoutDatabase(pattern).Split('*').Select(Regex.Escape))})\z";

    /// <summary>A pattern may begin with the database.</summary>
    private string WithoutDatabase(string pattern) =>
        pattern.StartsWith($"{Database}.", StringComparison.Ordinal) ? pattern[(Database.Length + 1)..] : pattern;
}
