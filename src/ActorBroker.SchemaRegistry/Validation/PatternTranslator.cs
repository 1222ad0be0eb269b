using System.Globalization;
using System.Text;
using System.Text.RegularExpressions;

namespace ActorBroker.Registry.Validation;

/// <summary>Translates a regular expression of ECMA-262, which matches code points, into one of .NET, which matches UTF-16 units. Groups,
/// quantifiers and backreferences are the same in both.</summary>
internal sealed partial class PatternTranslator
{
    /// <summary>Bounds the translation's size: <c>\p{L}</c> alone has about 700 ranges.</summary>
    private const int RangesMax = 50_000;

    private readonly StringBuilder _result = new();

    /// <summary>The value of <see cref="_isDotAll"/> outside each open group.</summary>
    private readonly Stack<bool> _groups = new();
    private readonly string _pattern;
    private readonly bool _withPairs;
    private int _at, _ranges;
    private bool _isDotAll;

    private PatternTranslator(string pattern, bool withPairs) => (_pattern, _withPairs) = (pattern, withPairs);

    /// <param name="withPairs">Whether the result must work on text with surrogate pairs.</param>
    /// <exception cref="FormatException">The pattern is invalid or not supported.</exception>
    public static string Translate(string pattern, bool withPairs)
    {
        var translator = new PatternTranslator(pattern, withPairs);
        while (translator._at < pattern.Length) translator.TranslateNext();
        return translator._result.ToString();
    }

    private static CodePointSet Only(int codePoint) => new((codePoint, codePoint));

    private static int Hex(Group digits) => int.Parse(digits.ValueSpan, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture);

    [GeneratedRegex(@"\G\(\?(?<on>[a-z]*)(-(?<off>[a-z]*))?[:)]")]
    private static partial Regex Flags();

    [GeneratedRegex(
        @"\G\\(u(?<high>[dD][89abAB][0-9a-fA-F]{2})\\u(?<low>[dD][c-fC-F][0-9a-fA-F]{2})|u(?<hex>[0-9a-fA-F]{4})|x(?<hex>[0-9a-fA-F]{2})"
        + @"|u\{0*(?<hex>(10|[0-9a-fA-F])?[0-9a-fA-F]{1,4})\}|c(?<control>[a-zA-Z])|[pP]\{(?<property>[^}]{1,100})\}|0(?![0-9])"
        + "|[^a-zA-Z0-9]|[dDwWsStnvfr])")]
    private static partial Regex Escape();

    private void TranslateNext()
    {
        var next = _pattern[_at];
        if (next == '[')
        {
            ReadClass().WriteTo(_result, _withPairs);
        }
        else if (next == '\\' && !Escape().IsMatch(_pattern, _at))
        {
            // An assertion, a backreference, or an error that .NET reports.
            Copy(Math.Min(2, _pattern.Length - _at));
        }
        else if (next == '\\' || char.IsSurrogate(next))
        {
            ReadCharacter().WriteTo(_result, _withPairs);
        }
        else if (next == '.')
        {
            _at++;
            Counted(_isDotAll ? CodePointSet.Any : CodePointSet.Dot).WriteTo(_result, _withPairs);
        }
        else if (next == '$')
        {
            // .NET's $ also matches before a final line feed.
            _at++;
            _result.Append(@"\z");
        }
        else
        {
            TrackFlags(next);
            Copy(1);
        }
    }

    private void Copy(int length)
    {
        _result.Append(_pattern, _at, length);
        _at += length;
    }

    /// <summary>Follows the flag <c>s</c>, as in <c>(?s:.)</c> or <c>(?s).</c>, with which a dot matches line terminators too.</summary>
    private void TrackFlags(char next)
    {
        if (next == ')' && _groups.TryPop(out var outer)) _isDotAll = outer;
        if (next != '(') return;
        var flags = Flags().Match(_pattern, _at);
        var inner = (_isDotAll || flags.Groups["on"].ValueSpan.Contains('s')) && !flags.Groups["off"].ValueSpan.Contains('s');
        _groups.Push(flags.Value.EndsWith(')') ? inner : _isDotAll);
        _isDotAll = inner;
    }

    private CodePointSet ReadClass()
    {
        var isNegated = _pattern.AsSpan(++_at) is ['^', ..];
        _at += isNegated ? 1 : 0;
        List<(int, int)> ranges = [];
        while (_pattern.AsSpan(_at) is not [']', ..])
        {
            if (_at == _pattern.Length) throw new FormatException("a [ has no closing ]");
            var from = ReadCharacter();
            ranges.AddRange(from.Ranges);
            if (_pattern.AsSpan(_at) is not ['-', not ']', ..]) continue;

            _at++;
            var to = ReadCharacter();
            if (from.Ranges is [var low] && low.First == low.Last && to.Ranges is [var high] && high.First == high.Last)
            {
                ranges.Add(low.First <= high.First ? (low.First, high.First) : throw new FormatException("a range is in reverse order"));
            }
            else
            {
                // Next to a class such as \w, a hyphen stands for itself.
                ranges.AddRange([('-', '-'), .. to.Ranges]);
            }
        }

        _at++;
        return isNegated ? new CodePointSet(ranges).Negated() : new(ranges);
    }

    private CodePointSet ReadCharacter()
    {
        if (_pattern[_at] != '\\')
        {
            _ = Rune.DecodeFromUtf16(_pattern.AsSpan(_at), out var rune, out var length);
            _at += length;
            return Counted(Only(rune.Value));
        }

        if (_pattern.AsSpan(_at) is [_, 'b', ..])
        {
            _at += 2;
            return Counted(Only('\b'));
        }

        var escape = Escape().Match(_pattern, _at);
        if (!escape.Success)
        {
            throw new FormatException($"the escape {_pattern.AsSpan(_at, Math.Min(2, _pattern.Length - _at))} is unknown or incomplete");
        }

        _at += escape.Length;
        var set = SetOf(escape.Value[1], escape.Groups);
        return Counted(escape.Value[1] is 'D' or 'W' or 'S' or 'P' ? set.Negated() : set);
    }

    private static CodePointSet SetOf(char letter, GroupCollection parts) => letter switch
    {
        'd' or 'D' => CodePointSet.Digit,
        'w' or 'W' => CodePointSet.Word,
        's' or 'S' => CodePointSet.Space,
        'p' or 'P' => CodePointSet.OfProperty(parts["property"].Value) ?? throw new FormatException(
            $@"the property {parts["property"].Value} is not supported, so use a general category such as \p{{Letter}}, or a range"),
        'u' when parts["high"].Success => Only(char.ConvertToUtf32((char)Hex(parts["high"]), (char)Hex(parts["low"]))),
        'u' or 'x' => Only(Hex(parts["hex"])),
        'c' => Only(parts["control"].Value[0] % 32),
        _ => Only(letter switch { 't' => '\t', 'n' => '\n', 'v' => '\v', 'f' => '\f', 'r' => '\r', '0' => '\0', _ => letter }),
    };

    private CodePointSet Counted(CodePointSet set) => (_ranges += set.Ranges.Count) <= RangesMax
        ? set
        : throw new FormatException($"its character classes have more than {RangesMax} ranges");
}
