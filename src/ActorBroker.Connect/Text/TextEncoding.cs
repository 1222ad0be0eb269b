using System.Runtime.InteropServices;
using System.Text;

namespace ActorBroker.Connect.Text;

/// <summary>An encoding of text input. Lines are found in the encoded bytes, because positions in a file count those.</summary>
internal sealed class TextEncoding
{
    public const string NameRule =
        "is not a supported encoding: use a name like utf-8, utf-16le, utf-16be, windows-1252, iso-8859-2, macintosh or shift_jis";
    public static readonly TextEncoding Utf8 = new(new UTF8Encoding(true, true));

    /// <summary>UTF-32 is first, because its byte-order mark begins with that of UTF-16.</summary>
    private static readonly TextEncoding[] Unicode =
    [
        new(new UTF32Encoding(false, true, true)), new(new UTF32Encoding(true, true, true)),
        new(new UnicodeEncoding(false, true, true)), new(new UnicodeEncoding(true, true, true)), Utf8,
    ];

    private readonly Encoding _encoding;

    /// <summary>Which byte of a code unit holds an ASCII character.</summary>
    private readonly int _low;

    private TextEncoding(Encoding encoding) =>
        (_encoding, Width, _low) = (encoding, encoding.GetByteCount("a"), encoding.GetBytes("a").IndexOf((byte)'a'));

    /// <summary>The bytes of a code unit: 1, 2 or 4.</summary>
    public int Width { get; }

    public ReadOnlySpan<byte> ByteOrderMark => _encoding.Preamble;

    /// <returns>Null if the name is unknown, or if ASCII's line ends and quotes cannot be found in that encoding.</returns>
    public static TextEncoding? Named(string name)
    {
        try
        {
            var encoding = CodePagesEncodingProvider.Instance.GetEncoding(name)
                ?? Encoding.GetEncoding(name.ToLowerInvariant() switch { "utf8" => "utf-8", "latin-1" => "latin1", var other => other });
            if (Array.Find(Unicode, each => each._encoding.CodePage == encoding.CodePage) is { } unicode) return unicode;
            var isStateless = encoding.IsSingleByte || encoding.CodePage is 932 or 936 or 949 or 950 or 51932 or 51949 or 54936;
            encoding = (Encoding)encoding.Clone();
            encoding.DecoderFallback = DecoderFallback.ExceptionFallback;
            return isStateless && encoding.GetBytes("a\"\n").SequenceEqual("a\"\n"u8) ? new(encoding) : null;
        }
        catch (Exception cause) when (cause is ArgumentException or NotSupportedException)
        {
            return null;
        }
    }

    /// <returns>The encoding whose byte-order mark begins <paramref name="head"/>, or null.</returns>
    public static TextEncoding? MarkedIn(ReadOnlySpan<byte> head)
    {
        foreach (var each in Unicode)
        {
            if (head.StartsWith(each.ByteOrderMark)) return each;
        }

        return null;
    }

    /// <summary>Maps each whole code unit to one byte. An ASCII character keeps its value, and any other code unit becomes a byte above
    /// 127.</summary>
    public ReadOnlySpan<byte> Narrow(ReadOnlySpan<byte> bytes)
    {
        if (Width == 1) return bytes;
        var units = new byte[bytes.Length / Width];
        for (var i = 0; i < units.Length; i++)
        {
            var unit = bytes.Slice(i * Width, Width);
            units[i] = (_low == 0 ? unit[1..] : unit[..^1]).ContainsAnyExcept((byte)0) ? byte.MaxValue : unit[_low];
        }

        return units;
    }

    /// <returns>The position in bytes of the first of two ASCII characters, or a negative number.</returns>
    public int IndexOfAny(ReadOnlySpan<byte> bytes, char one, char other)
    {
        var shift = 8 * (BitConverter.IsLittleEndian ? _low : Width - 1 - _low);
        return Width * Width switch
        {
            1 => bytes.IndexOfAny((byte)one, (byte)other),
            2 => MemoryMarshal.Cast<byte, ushort>(bytes).IndexOfAny((ushort)(one << shift), (ushort)(other << shift)),
            _ => MemoryMarshal.Cast<byte, int>(bytes).IndexOfAny(one << shift, other << shift),
        };
    }

    /// <returns>False if the bytes are not valid in this encoding; <paramref name="line"/> then stays as it is.</returns>
    public bool TryMakeUtf8(ref ReadOnlyMemory<byte> line)
    {
        if (this == Utf8) return System.Text.Unicode.Utf8.IsValid(line.Span);
        try
        {
            line = Encoding.UTF8.GetBytes(_encoding.GetString(line.Span));
            return true;
        }
        catch (DecoderFallbackException)
        {
            return false;
        }
    }

    public override string ToString() => _encoding.WebName.ToUpperInvariant();
}
