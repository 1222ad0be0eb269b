using System.Globalization;
using System.Text;

namespace ActorBroker.Registry.Validation;

/// <summary>The Unicode code points that one position of a pattern matches. Immutable.</summary>
internal sealed class CodePointSet
{
    private const int Last = 0x10FFFF, FirstPair = 0x10000;

    /// <summary>The short and long names of the general categories, in the order of <see cref="UnicodeCategory"/>.</summary>
    private static readonly string[] CategoryNames =
    [
        "Lu Uppercase_Letter LC Cased_Letter L Letter", "Ll Lowercase_Letter LC Cased_Letter L Letter",
        "Lt Titlecase_Letter LC Cased_Letter L Letter", "Lm Modifier_Letter L Letter", "Lo Other_Letter L Letter",
        "Mn Nonspacing_Mark M Mark Combining_Mark", "Mc Spacing_Mark M Mark Combining_Mark", "Me Enclosing_Mark M Mark Combining_Mark",
        "Nd Decimal_Number digit N Number", "Nl Letter_Number N Number", "No Other_Number N Number",
        "Zs Space_Separator Z Separator", "Zl Line_Separator Z Separator", "Zp Paragraph_Separator Z Separator",
        "Cc Control cntrl C Other", "Cf Format C Other", "Cs Surrogate C Other", "Co Private_Use C Other",
        "Pc Connector_Punctuation P Punctuation punct", "Pd Dash_Punctuation P Punctuation punct",
        "Ps Open_Punctuation P Punctuation punct", "Pe Close_Punctuation P Punctuation punct",
        "Pi Initial_Punctuation P Punctuation punct", "Pf Final_Punctuation P Punctuation punct",
        "Po Other_Punctuation P Punctuation punct",
        "Sm Math_Symbol S Symbol", "Sc Currency_Symbol S Symbol", "Sk Modifier_Symbol S Symbol", "So Other_Symbol S Symbol",
        "Cn Unassigned C Other",
    ];

    private static readonly Lazy<Dictionary<string, CodePointSet>> Categories = new(ReadCategories);

    public CodePointSet(params IEnumerable<(int First, int Last)> ranges)
    {
        List<(int First, int Last)> merged = [];
        foreach (var range in ranges.Order())
        {
            if (merged.Count == 0 || range.First > merged[^1].Last + 1) merged.Add(range);
            else merged[^1] = (merged[^1].First, Math.Max(merged[^1].Last, range.Last));
        }

        Ranges = merged;
    }

    public static CodePointSet Any { get; } = new((0, Last));

    public static CodePointSet Digit { get; } = new(('0', '9'));

    public static CodePointSet Word { get; } = new(('0', '9'), ('A', 'Z'), ('_', '_'), ('a', 'z'));

    public static CodePointSet Dot { get; } = new CodePointSet(('\n', '\n'), ('\r', '\r'), (0x2028, 0x2029)).Negated();

    public static CodePointSet Space { get; } = new(
        ('\t', '\r'), (' ', ' '), (0xA0, 0xA0), (0x1680, 0x1680), (0x2000, 0x200A), (0x2028, 0x2029), (0x202F, 0x202F), (0x205F, 0x205F),
        (0x3000, 0x3000), (0xFEFF, 0xFEFF));

    /// <summary>Sorted, and neither overlapping nor adjacent.</summary>
    public IReadOnlyList<(int First, int Last)> Ranges { get; }

    /// <param name="name">As in <c>\p{name}</c>.</param>
    /// <returns>Null for a property that .NET has no data for, such as a script.</returns>
    public static CodePointSet? OfProperty(string name) => name.Split('=') switch
    {
        ["Any"] => Any,
        ["ASCII"] => new((0, 0x7F)),
        ["Assigned"] => Categories.Value["Cn"].Negated(),
        [var category] => Categories.Value.GetValueOrDefault(category),
        ["gc" or "General_Category", var category] => Categories.Value.GetValueOrDefault(category),
        _ => null,
    };

    public CodePointSet Negated() => new(
        Ranges.Select(range => range.Last + 1).Prepend(0).Zip(Ranges.Select(range => range.First - 1).Append(Last))
            .Where(gap => gap.First <= gap.Second));

    /// <summary>Writes a .NET expression that matches one of the code points, and never half of a surrogate pair.</summary>
    /// <param name="withPairs">False leaves out the code points above U+FFFF, which makes repetitions much faster.</param>
    public void WriteTo(StringBuilder regex, bool withPairs)
    {
        var pairs = withPairs ? Within(FirstPair, Last).ToList() : [];
        regex.Append(pairs.Count > 0 ? "(?:" : "");
        WriteClass(regex, [.. Within(0, 0xD7FF), .. Within(0xE000, 0xFFFF)]);
        foreach (var same in pairs.SelectMany(AsPairs).GroupBy(each => each.High, each => each.Low))
        {
            WriteClass(regex.Append('|'), [same.Key]);
            WriteClass(regex, [.. same]);
        }

        regex.Append(pairs.Count > 0 ? ")" : "");
    }

    private static IEnumerable<((int, int) High, (int, int) Low)> AsPairs((int First, int Last) range)
    {
        var (first, last) = (char.ConvertFromUtf32(range.First), char.ConvertFromUtf32(range.Last));
        yield return ((first[0], first[0]), (first[1], first[0] == last[0] ? last[1] : 0xDFFF));
        if (first[0] + 1 < last[0]) yield return ((first[0] + 1, last[0] - 1), (0xDC00, 0xDFFF));
        if (first[0] < last[0]) yield return ((last[0], last[0]), (0xDC00, last[1]));
    }

    private static void WriteClass(StringBuilder regex, List<(int First, int Last)> ranges)
    {
        regex.Append(ranges.Count == 0 ? @"[^\u0000-\uFFFF" : "[");
        foreach (var (first, last) in ranges) regex.Append(CultureInfo.InvariantCulture, $@"\u{first:X4}-\u{last:X4}");
        regex.Append(']');
    }

    private static Dictionary<string, CodePointSet> ReadCategories()
    {
        List<(UnicodeCategory Category, (int, int) Range)> runs = [];
        var (first, category) = (0, CharUnicodeInfo.GetUnicodeCategory(0));
        for (var next = 1; next <= Last; next++)
        {
            var own = CharUnicodeInfo.GetUnicodeCategory(next);
            if (own == category) continue;
            runs.Add((category, (first, next - 1)));
            (first, category) = (next, own);
        }

        runs.Add((category, (first, Last)));
        return runs.SelectMany(run => CategoryNames[(int)run.Category].Split(' '), (run, name) => (name, run.Range))
            .GroupBy(each => each.name, each => each.Range).ToDictionary(same => same.Key, same => new CodePointSet(same));
    }

    private IEnumerable<(int First, int Last)> Within(int first, int last) => Ranges
        .Where(range => range.Last >= first && range.First <= last)
        .Select(range => (Math.Max(first, range.First), Math.Min(last, range.Last)));
}
