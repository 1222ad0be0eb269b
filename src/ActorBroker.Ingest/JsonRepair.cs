using System.Buffers.Text;
using System.Text;

namespace ActorBroker.Ingest;

/// <summary>Mends text that a JSON parser accepts, but on which later readers fail. A page that cuts a string inside an emoji sends half a
/// surrogate pair, and one such row would fail every SQL query that looks into its column.</summary>
internal static class JsonRepair
{
    /// <summary>The length of <c>\uD83D</c>.</summary>
    private const int EscapeBytes = 6;

    /// <summary>Changes the bytes in place. The result has no byte order mark, and is one line.</summary>
    public static ArraySegment<byte> Apply(ArraySegment<byte> json)
    {
        json = json.AsSpan().StartsWith(Encoding.UTF8.Preamble) ? json[Encoding.UTF8.Preamble.Length..] : json;
        ReplaceLoneSurrogates(json);
        json.AsSpan().Replace((byte)'\n', (byte)' ');
        json.AsSpan().Replace((byte)'\r', (byte)' ');
        return json;
    }

    private static void ReplaceLoneSurrogates(Span<byte> text)
    {
        while (text.IndexOf((byte)'\\') is >= 0 and var at)
        {
            text = text[at..];
            var escaped = EscapedAt(text);
            if (!char.IsSurrogate(escaped))
            {
                text = text[Math.Min(2, text.Length)..];    // the second byte may be an escaped backslash
            }
            else if (char.IsSurrogatePair(escaped, EscapedAt(text[EscapeBytes..])))
            {
                text = text[(2 * EscapeBytes)..];
            }
            else
            {
                "\\ufffd"u8.CopyTo(text);
            }
        }
    }

    /// <returns>NUL if the text does not begin with a Unicode escape.</returns>
    private static char EscapedAt(ReadOnlySpan<byte> text) =>
        text is [(byte)'\\', (byte)'u', _, _, _, _, ..] && Utf8Parser.TryParse(text[2..EscapeBytes], out ushort value, out _, 'X')
            ? (char)value
            : '\0';
}
