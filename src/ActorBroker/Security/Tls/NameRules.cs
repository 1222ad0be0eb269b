using System.Text.RegularExpressions;

namespace ActorBroker.Security.Tls;

/// <summary>Maps a certificate's name to a user name with Kafka's ssl.principal.mapping.rules (KIP-371):
/// <c>RULE:CN=([^,]+),OU=services/$1/L, DEFAULT</c>. The first rule that matches the whole name applies.</summary>
/// <remarks>Immutable and thread-safe. Patterns do not backtrack, so matching takes linear time.</remarks>
internal sealed partial class NameRules
{
    /// <summary>Every name stays as it is.</summary>
    public static readonly NameRules Default = new([new Rule(null, "", "")]);

    private readonly IReadOnlyList<Rule> _rules;

    private NameRules(IReadOnlyList<Rule> rules) => _rules = rules;

    /// <exception cref="FormatException">A rule is invalid.</exception>
    public static NameRules Parse(string text)
    {
        ArgumentNullException.ThrowIfNull(text);
        List<Rule> rules = [];
        for (var at = 0; at < text.Length;)
        {
            var found = Syntax().Match(text, at);
            if (!found.Success)
            {
                throw new FormatException($"{text[at..]} is neither DEFAULT nor RULE:pattern/replacement/, optionally followed by L or U");
            }

            var pattern = found.Groups["pattern"] is { Success: true, Value: var given }
                ? FullMatchPattern.Read(given, out var error) ?? throw new FormatException(error)
                : null;
            rules.Add(
                new Rule(
                    pattern, found.Groups["replacement"].Value.Replace(@"\/", "/", StringComparison.Ordinal), found.Groups["case"].Value));
            at += found.Length;
        }

        return new NameRules(rules);
    }

    /// <returns>Null if no rule matches, or the result is empty.</returns>
    public string? UserOf(string name) =>
        _rules.Select(rule => rule.Apply(name)).FirstOrDefault(user => user is not null) is { Length: > 0 } found ? found : null;

    [GeneratedRegex(@"\G\s*(DEFAULT|RULE:(?<pattern>(\\.|[^\\/])*)/(?<replacement>(\\.|[^\\/])*)/(?<case>[LU]?))\s*(,\s*|\z)")]
    private static partial Regex Syntax();

    /// <param name="Pattern">Null: any name, as it is.</param>
    private sealed record Rule(Regex? Pattern, string Replacement, string Case)
    {
        public string? Apply(string name) =>
            Pattern is null ? name : Pattern.Match(name) is not { Success: true } match ? null : Case switch
            {
                "L" => match.Result(Replacement).ToLowerInvariant(),
                "U" => match.Result(Replacement).ToUpperInvariant(),
                _ => match.Result(Replacement),
            };
    }
}
