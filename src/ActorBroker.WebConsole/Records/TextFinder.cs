using System.Buffers;
using System.Text;
using System.Text.RegularExpressions;

namespace ActorBroker.WebConsole.Records;

/// <summary>Finds a text in UTF-8, in any letter case, with composed or decomposed accents, and however JSON spells it: with escapes,
/// or with other whitespace around its punctuation, which the console reformats.</summary>
/// <remarks>Not thread-safe. Allocates nothing per record.</remarks>
internal sealed partial class TextFinder
{
    private const int PartsMax = 3;
    private readonly ArrayBufferWriter<byte> _composed = new(), _folded = new(), _marked = new();

    /// <summary>One for each level of escapes. JSON in a JSON string, such as a database's JSON column, has two.</summary>
    private readonly ArrayBufferWriter<byte>[] _unescaped = [new(), new()];
    private readonly byte[][] _text;
    private readonly byte[]? _binary;

    /// <summary>The text as a fragment of JSON, which may begin inside or outside a string; none if it has no structure.</summary>
    private readonly byte[][] _fragments;

    /// <summary>The parts that every match has literally, unless it has a <c>\u</c> escape or a combining mark.</summary>
    private readonly byte[][] _parts;

    public TextFinder(string text)
    {
        var bytes = Encoding.UTF8.GetBytes(text);
        (_text, _binary) = ([Folded(bytes)], BinaryOf(text));
        byte[][] marked = [JsonText.MarkStructure(bytes, _marked).ToArray(), JsonText.MarkStructure(bytes, _marked, true).ToArray()];
        _fragments = [.. marked.Where(each => !each.SequenceEqual(bytes))
            .SelectMany(each => new[] { Folded(each), Folded(JsonText.Unescape(each, _unescaped[0])) })];
        _parts = [.. Respelled().Split(text).Select(part => Folded(Encoding.UTF8.GetBytes(part.Trim())))
            .OrderByDescending(part => part.Length).Take(PartsMax)];

        byte[] Folded(ReadOnlySpan<byte> each) => Fold(each).ToArray();
    }

    /// <summary>Parses 0x03e9, which is how the console shows binary data.</summary>
    public static byte[]? BinaryOf(string? text) =>
        text is ['0', 'x', _, ..] && text.Length % 2 == 0 && text.Skip(2).All(char.IsAsciiHexDigit)
            ? Convert.FromHexString(text.AsSpan(2))
            : null;

    /// <summary>False if no part of the bytes can match. It resolves no escapes, because in a batch a record's length can look like a
    /// backslash.</summary>
    public bool MayBeIn(ReadOnlySpan<byte> bytes) => HasBinary(bytes) || MayHaveText(bytes);

    /// <summary>Whether the bytes have the text, or the bytes that it spells in hexadecimal.</summary>
    public bool IsIn(ReadOnlySpan<byte> bytes) => HasBinary(bytes) || IsInText(bytes);

    public bool IsInText(ReadOnlySpan<byte> text) => MayHaveText(text)
        && (HasAny(text, _text)
            || (_fragments.Length > 0 && JsonText.IsEnclosed(text) && HasAny(JsonText.MarkStructure(text, _marked), _fragments)));

    /// <summary>What JSON may spell differently without a <c>\u</c> escape, and the escapes of the text itself.</summary>
    [GeneratedRegex("""\\(?:u\w{0,4}|.)?|[{}\[\],:"/\x00-\x1f]""")]
    private static partial Regex Respelled();

    /// <summary>Ignores a match whose last letter has an escaped accent, which the next level of escapes decides.</summary>
    private static bool Has(ReadOnlySpan<byte> text, ReadOnlySpan<byte> pattern)
    {
        for (; text.IndexOf(pattern) is >= 0 and var at; text = text[(at + 1)..])
        {
            var rest = text[(at + pattern.Length)..];
            var isAccented = rest is [(byte)'\\', ..]
                && rest.TrimStart((byte)'\\') is [(byte)'u', (byte)'0', (byte)'3', >= (byte)'0' and <= (byte)'6', ..];
            if (!isAccented || pattern.IsEmpty) return true;
        }

        return false;
    }

    private ReadOnlySpan<byte> Fold(ReadOnlySpan<byte> text) => CaseFolding.Fold(Composition.Compose(text, _composed), _folded);

    private bool HasBinary(ReadOnlySpan<byte> bytes) => _binary is not null && bytes.IndexOf(_binary) >= 0;

    private bool MayHaveText(ReadOnlySpan<byte> bytes)
    {
        // It does not compose, because in a batch the length after a key can look like an accent on the key's last letter.
        if (bytes.IndexOf("\\u"u8) >= 0 || Composition.HasMark(bytes)) return true;
        var folded = CaseFolding.Fold(bytes, _folded);
        foreach (var part in _parts)
        {
            if (folded.IndexOf(part) < 0) return false;
        }

        return true;
    }

    /// <summary>Searches the text as it is, and then after resolving each level of escapes.</summary>
    private bool HasAny(ReadOnlySpan<byte> text, byte[][] patterns)
    {
        for (var level = 0; ; level++)
        {
            var folded = Fold(text);
            foreach (var pattern in patterns)
            {
                if (Has(folded, pattern)) return true;
            }

            if (level == _unescaped.Length || !text.Contains((byte)'\\')) return false;
            text = JsonText.Unescape(text, _unescaped[level]);
        }
    }
}
