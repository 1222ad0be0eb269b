using System.Buffers;
using System.Globalization;
using System.Text;

namespace ActorBroker.WebConsole.Records;

/// <summary>Removes the differences between spellings of the same JSON. Unlike a parser, it takes fragments and invalid text.</summary>
/// <remarks>Each result is valid until its buffer is used again.</remarks>
internal static class JsonText
{
    private const int UnitBytes = 6;

    /// <summary>UTF-8 has no byte from this one on.</summary>
    private const byte FirstMark = 0xF8;

    private static ReadOnlySpan<byte> Punctuation => "{}[],:"u8;

    private static ReadOnlySpan<byte> Whitespace => " \t\r\n"u8;

    /// <summary>Whether it begins and ends like an object, an array or a string.</summary>
    public static bool IsEnclosed(ReadOnlySpan<byte> text) =>
        text.Trim(Whitespace) is [(byte)'{', .., (byte)'}'] or [(byte)'[', .., (byte)']'] or [(byte)'"', .., (byte)'"'];

    /// <summary>Replaces each escape with its character, and keeps a backslash that begins none.</summary>
    public static ReadOnlySpan<byte> Unescape(ReadOnlySpan<byte> text, ArrayBufferWriter<byte> buffer)
    {
        var plain = buffer.GetSpan(text.Length);
        var length = 0;
        while (text.IndexOf((byte)'\\') is >= 0 and var at)
        {
            text[..at].CopyTo(plain[length..]);
            var (character, bytes) = ReadEscape(text[at..]);
            length += at + character.EncodeToUtf8(plain[(length + at)..]);
            text = text[(at + bytes)..];
        }

        text.CopyTo(plain[length..]);
        return plain[..(length + text.Length)];
    }

    /// <summary>Removes the whitespace around the punctuation outside strings, and replaces that punctuation with bytes that no text has.
    /// So <c>a, b</c> equals <c>a,b</c> in an array, but not in a string.</summary>
    /// <param name="isInString">Whether the text begins inside a string.</param>
    public static ReadOnlySpan<byte> MarkStructure(ReadOnlySpan<byte> text, ArrayBufferWriter<byte> buffer, bool isInString = false)
    {
        var marked = buffer.GetSpan(text.Length);
        var (length, isEscaped) = (0, false);
        while (text is [var next, ..])
        {
            text = text[1..];
            if (!isInString && Punctuation.IndexOf(next) is >= 0 and var kind)
            {
                length = marked[..length].TrimEnd(Whitespace).Length;
                text = text.TrimStart(Whitespace);
                next = (byte)(FirstMark + kind);
            }

            isInString ^= next == '"' && !isEscaped;
            isEscaped = next == '\\' && !isEscaped;
            marked[length++] = next;
        }

        return marked[..length];
    }

    private static (Rune Character, int Bytes) ReadEscape(ReadOnlySpan<byte> text)
    {
        if (text is [_, var letter, ..] && "\"\\/bfnrt"u8.IndexOf(letter) is >= 0 and var index)
        {
            return (new Rune("\"\\/\b\f\n\r\t"[index]), 2);
        }

        return ReadUnit(text) switch
        {
            { } unit when Rune.TryCreate(unit, out var single) => (single, UnitBytes),
            { } high when ReadUnit(text[UnitBytes..]) is { } low && Rune.TryCreate(high, low, out var pair) => (pair, 2 * UnitBytes),
            _ => (new Rune('\\'), 1),
        };
    }

    private static char? ReadUnit(ReadOnlySpan<byte> text) => text.Length >= UnitBytes && text.StartsWith("\\u"u8)
        && ushort.TryParse(text[2..UnitBytes], NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var unit)
            ? (char)unit
            : null;
}
