using System.Text.RegularExpressions;
using ActorBroker.Log;

namespace ActorBroker.WebConsole.Records;

/// <summary>Conditions on the fields of decoded keys and values: <c>status = placed and lines.price &gt; 10</c>.</summary>
internal sealed partial class FieldFilter
{
    private const string Key = "$key", Value = "$value";
    private readonly List<FieldCondition> _onKey = [], _onValue = [];

    /// <exception cref="Refusal">The syntax is wrong.</exception>
    public FieldFilter(string text)
    {
        for (var at = 0; at < text.Length;)
        {
            if (Syntax().Match(text, at) is not { Success: true } match)
            {
                throw Refusal.BadRequest($"The field filter is invalid from \"{MessageFormat.Shorten(text[at..], 40)}\" on. "
                    + "Write FIELD = VALUE, or use != < <= > >= ~ (contains). Join conditions with and, and quote values with spaces.");
            }

            var path = match.Groups["name"].Captures.Select(name => name.Value).ToArray();
            var (conditions, isQuoted) = (path[0] == Key ? _onKey : _onValue, match.Groups["quoted"].Success);
            var operand = match.Groups[isQuoted ? "quoted" : "bare"].Value;
            conditions.Add(new(path[0] is Key or Value ? path[1..] : path, match.Groups["operator"].Value, operand, isQuoted));
            at += match.Length;
        }
    }

    public bool Matches(NullableBytes key, NullableBytes value) => AllHold(_onKey, key) && AllHold(_onValue, value);

    private static bool AllHold(List<FieldCondition> conditions, NullableBytes payload)
    {
        foreach (var condition in conditions)
        {
            if (!condition.HoldsIn(payload)) return false;
        }

        return true;
    }

    [GeneratedRegex("""
        \G\s* (?>("(?<name>[^"]*)" | (?<name>[^\s."=!<>~]+)) (\.(?![\s=!<>~]) | (?=[\s=!<>~])))+
        \s* (?<operator>(?>[=!<>]= | [=<>~])) \s*
        ("(?<quoted>[^"]*)" | '(?<quoted>[^']*)' | (?<bare>[^\s"']+))
        (\s+(?i:and)\s+(?=\S) | \s*\z)
        """, RegexOptions.IgnorePatternWhitespace | RegexOptions.ExplicitCapture)]
    private static partial Regex Syntax();
}
