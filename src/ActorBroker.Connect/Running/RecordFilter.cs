using System.Globalization;
using System.Text.RegularExpressions;
using Condition = System.Func<ActorBroker.Connect.Running.RecordFields, bool?>;

namespace ActorBroker.Connect.Running;

/// <summary>The setting <c>filter</c>: a condition such as <c>country in ('DE', 'FR') and total >= 100</c>.</summary>
/// <remarks>A condition on a field that the record does not carry is unknown, and only a false result drops a record. Otherwise a
/// delete, which often has nothing but its key, would never reach the sinks.</remarks>
internal sealed partial class RecordFilter
{
    public const string Setting = "filter";

    private const int DepthMax = 32;
    private readonly ConnectorSettings _settings;
    private readonly Queue<string> _tokens;
    private readonly Condition _condition;
    private readonly HashSet<string> _fields = [], _optional = [];
    private bool _hasAlternatives;

    public RecordFilter(ConnectorSettings settings, string text)
    {
        (_settings, _tokens) = (settings, new(Token().Matches(text).Select(token => token.Value)));
        _condition = ParseOr(0);
        if (_tokens.Count > 0) throw Expected("`and` or `or`");
    }

    public IReadOnlyCollection<string> Fields => _fields;

    /// <summary>Those that are written as <c>state?</c> anywhere, and so may be absent: see <see cref="NameCheck"/>.</summary>
    public IReadOnlyCollection<string> OptionalFields => _optional;

    public bool Accepts(RecordFields fields) => _condition(fields) != false;

    /// <summary>Returns the unchanged field without which it is unknown whether a row that matched before still matches, or null.</summary>
    /// <remarks>If all parts of the condition are required, the part that reads an unchanged field was true, and so still is.</remarks>
    public string? FindUndecided(RecordFields fields) =>
        _hasAlternatives && _fields.Count > 1 && _condition(fields) is null ? _fields.FirstOrDefault(fields.IsUnchanged) : null;

    private static Condition FieldCondition(string field, Func<string?, bool> test) =>
        fields => fields.TryGet(field, out var text) ? test(text) : null;

    private static Condition Not(Condition condition) => fields => !condition(fields);

    private static decimal? Exact(string text) =>
        decimal.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out var number) ? number : null;

    private static double? Approximate(string text) =>
        double.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out var number) && !double.IsNaN(number) ? number : null;

    [GeneratedRegex("""'(?:[^']|'')*'|"(?:[^"]|"")*"|[<>!=]=|<>|[^\s'"(),<>!=]+|\S""")]
    private static partial Regex Token();

    private Condition ParseOr(int depth)
    {
        List<Condition> parts = [ParseAnd(depth)];
        while (Take("or")) parts.Add(ParseAnd(depth));
        _hasAlternatives |= parts.Count > 1;
        return parts is [var only] ? only : fields => parts.Aggregate((bool?)false, (result, part) => result | part(fields));
    }

    private Condition ParseAnd(int depth)
    {
        List<Condition> parts = [ParseTerm(depth)];
        while (Take("and")) parts.Add(ParseTerm(depth));
        return parts is [var only] ? only : fields => parts.Aggregate((bool?)true, (result, part) => result & part(fields));
    }

    private Condition ParseTerm(int depth)
    {
        if (depth > DepthMax) throw _settings.Wrong(Setting, $"is nested more than {DepthMax} deep");
        if (Take("not"))
        {
            _hasAlternatives |= _tokens.FirstOrDefault() == "(";
            return Not(ParseTerm(depth + 1));
        }

        if (Take("(")) return ExpectClosing(")", ParseOr(depth + 1));
        var field = ParseField();
        if (Take("is"))
        {
            return ExpectClosing(
                "null", Take("not") ? FieldCondition(field, text => text is not null) : FieldCondition(field, text => text is null));
        }

        if (Take("not")) return Take("in") ? Not(ParseList(field)) : throw Expected("`in`");
        if (Take("in")) return ParseList(field);
        Func<int?, bool> holds = _tokens.FirstOrDefault() switch
        {
            "=" or "==" => order => order == 0,
            "!=" or "<>" => order => order != 0,
            "<" => order => order < 0,
            "<=" => order => order <= 0,
            ">" => order => order > 0,
            ">=" => order => order >= 0,
            _ => throw Expected("one of =, !=, <, <=, >, >=, `in` and `is null`"),
        };
        _tokens.Dequeue();
        var compare = ParseValue();
        return FieldCondition(field, text => holds(compare(text)));
    }

    private string ParseField()
    {
        var (text, isQuoted) = ParseWord("a field");
        var field = isQuoted ? text : text.TrimEnd(FieldList.OptionalMark);
        if (field != text || Take($"{FieldList.OptionalMark}")) _optional.Add(field);
        _fields.Add(field);
        return field;
    }

    private Condition ParseList(string field)
    {
        List<Func<string?, int?>> values = [Take("(") ? ParseValue() : throw Expected("`(`")];
        while (Take(",")) values.Add(ParseValue());
        return ExpectClosing(")", FieldCondition(field, text => values.Exists(compare => compare(text) == 0)));
    }

    /// <returns>Compares a field with the value, and gives null if they have no order.</returns>
    private Func<string?, int?> ParseValue()
    {
        if (Take("null")) return text => text is null ? 0 : null;
        var (value, isQuoted) = ParseWord("a value");
        if (!isQuoted && bool.TryParse(value, out var flag))
        {
            return text => bool.TryParse(text, out var other) ? other.CompareTo(flag) : null;
        }

        if (isQuoted || Approximate(value) is not { } number) return text => text is null ? null : string.CompareOrdinal(text, value);

        // Doubles have the range, and decimals tell large identifiers apart.
        var exact = Exact(value);
        return text => text is null || Approximate(text) is not { } other ? null
            : other == number ? Nullable.Compare(Exact(text), exact) : other.CompareTo(number);
    }

    private (string Text, bool IsQuoted) ParseWord(string what) => _tokens.FirstOrDefault() switch
    {
        [('\'' or '"') and var quote, _, ..] =>
            (_tokens.Dequeue()[1..^1].Replace(new(quote, 2), $"{quote}", StringComparison.Ordinal), true),
        [not ('\'' or '"' or '(' or ')' or ',' or '<' or '>' or '!' or '='), ..] => (_tokens.Dequeue(), false),
        _ => throw Expected(what),
    };

    private Condition ExpectClosing(string token, Condition condition) => Take(token) ? condition : throw Expected($"`{token}`");

    private bool Take(string token) =>
        token.Equals(_tokens.FirstOrDefault(), StringComparison.OrdinalIgnoreCase) && _tokens.TryDequeue(out _);

    private ConnectorException Expected(string what) =>
        _settings.Wrong(Setting, $"needs {what} {(_tokens.TryPeek(out var token) ? $"in place of {token}" : "at its end")}");
}
