using System.Text.RegularExpressions;

namespace ActorBroker.Registry.Schemas.Formats;

/// <summary>Sanitizes the text of a .proto for a parser that recurses on each bracket and each part of a name.</summary>
internal sealed partial class ProtoText
{
    private const int DepthMax = 32;
    public const int NameLengthMax = 300;
    private const int NamePartsMax = 64;

    /// <summary>After a syntax error the parser skips closing brackets, so only the total count bounds its depth.</summary>
    private const int BracesMax = 1000;
    private readonly List<string> _outermost = [];
    private readonly Stack<char> _open = [];
    private int _braces;
    private int _nameParts;

    /// <exception cref="FormatException">The text exceeds a limit.</exception>
    public ProtoText(string text)
    {
        Sanitized = StringOrAny().Replace(Token().Replace(text, token => Take(token.Value)), TakeAny);
        for (var at = _outermost.IndexOf("import"); at >= 0; at = _outermost.IndexOf("import", at + 1))
        {
            Imports.Add(_outermost.Skip(at + 1).Take(3).ToArray() switch
            {
                [['"' or '\'', .. var name, _], ";", ..] => (name, false),
                [("public" or "weak") and var kind, ['"' or '\'', .. var name, _], ";"] => (name, kind == "public"),
                _ => throw new FormatException("an import cannot be read. Write: import \"name.proto\";"),
            });
        }
    }

    /// <summary>The text without comments and with inner quotes escaped, so that the parser sees exactly the counted brackets.</summary>
    public string Sanitized { get; }

    public List<(string Name, bool IsPublic)> Imports { get; } = [];

    /// <summary>The contents of the options' values of the form <c>[host/Type] { … }</c>, with uniform spacing. The parser cannot read that
    /// form of an Any, so <see cref="Sanitized"/> has only its type.</summary>
    public List<string> AnyContents { get; } = [];

    public static void Limit(int count, int max, string what)
    {
        if (count > max) throw TooMany(max, what);
    }

    public static FormatException TooMany(int max, string what) =>
        new($"it has more than {max} {what}. Simplify it, or split it by references.");

    [GeneratedRegex(
        """//[^\r\n]*|/\*(?s:.*?)(\*/|\z)|"(?>[^"\\\r\n]|\\[^\r\n])*"|'(?>[^'\\\r\n]|\\[^\r\n])*'|[\w.+-]+|\S""",
        RegexOptions.ExplicitCapture)]
    private static partial Regex Token();

    [GeneratedRegex("""\\[\\"']|["']""")]
    private static partial Regex InnerQuote();

    [GeneratedRegex(
        """
        "[^"]*" | '[^']*' | \[ (?<type>(?>[\w.\s-]+) / (?>[\w./\s-]+)) \] (?>[\s:]*)
        (?<content>[{<] (?>("[^"]*" | '[^']*' | [^{}<>"']+ | (?<open>[{<]) | (?<-open>[}>]))*) [}>])
        """,
        RegexOptions.ExplicitCapture | RegexOptions.IgnorePatternWhitespace)]
    private static partial Regex StringOrAny();

    private string TakeAny(Match match)
    {
        if (match.Groups["type"] is not { Success: true } type) return match.Value;
        AnyContents.Add(string.Join(' ', Token().Matches(match.Groups["content"].Value)));
        return $" type_url: \"{string.Concat(Token().Matches(type.Value))}\"{new string('\n', match.ValueSpan.Count('\n'))}";
    }

    private string Take(string token)
    {
        if (token is ['/', '/' or '*', ..]) return " " + new string('\n', token.AsSpan().Count('\n'));
        if (_open.Count == 0) _outermost.Add(token);
        switch (token)
        {
            case ['"' or '\'', .. var inner, var quote]:
                return $"{quote}{InnerQuote().Replace(inner, found => $"\\{Convert.ToString(found.Value[^1], 8).PadLeft(3, '0')}")}{quote}";
            case "\"" or "'":
                throw new FormatException($"a quote {token} is not closed in its line.");
            case "{" or "[" or "<" or "(":
                _open.Push(token[0]);
                Limit(_open.Count, DepthMax, "nested brackets");
                Limit(_braces += token is "{" or "<" ? 1 : 0, BracesMax, "of { and <");
                break;
            case "}" or "]" or ">" or ")":
                if (!_open.TryPop(out var opened) || $"{opened}{token}" is not ("{}" or "[]" or "<>" or "()"))
                {
                    throw new FormatException($"{token} has no matching opening bracket.");
                }

                break;
        }

        _nameParts = token is ";" or "=" or "," or ":" or "{" ? 0 : _nameParts + 1 + token.AsSpan().Count('.');
        Limit(_nameParts, NamePartsMax, "words and parts of names in a row");
        Limit(token.Length, NameLengthMax, "characters in a name");
        return token;
    }
}
