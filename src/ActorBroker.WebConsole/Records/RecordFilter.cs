using System.Numerics;
using System.Text;
using ActorBroker.Log;

namespace ActorBroker.WebConsole.Records;

/// <summary>Says whether a record is one that a query wants. Allocates nothing for a record.</summary>
/// <remarks>One thread at a time.</remarks>
internal sealed class RecordFilter
{
    private const int FoldedBytesMax = 16 * ByteSizes.KiB;
    private readonly byte[]? _key;
    private readonly byte[]? _text;
    private readonly byte[]? _headerName;
    private readonly byte[]? _headerText;
    private readonly long _sinceMs;
    private readonly long _untilMs;
    private readonly byte[] _folded = new byte[FoldedBytesMax];

    /// <param name="query">Its texts have at most <see cref="LettersMax"/> letters.</param>
    public RecordFilter(SearchQuery query)
    {
        var header = query.Header?.Split('=', 2);
        (_key, _text) = (BytesOf(query.Key), Folded(query.Text));
        (_headerName, _headerText) = (BytesOf(header?[0]), Folded(header?.ElementAtOrDefault(1)));
        _sinceMs = query.Since?.ToUnixTimeMilliseconds() ?? long.MinValue;
        _untilMs = query.Until?.ToUnixTimeMilliseconds() ?? long.MaxValue;
    }

    /// <summary>Its bytes fit several times into what is folded at a time.</summary>
    public const int LettersMax = 1000;

    /// <summary>False: none of its records fits, as its bytes show without being taken apart.</summary>
    public bool MayBeIn(BatchView batch) => batch.Codec != CompressionCodec.None
        || ((_key is null || batch.Payload.IndexOf(_key) >= 0)
            && (_headerName is null || batch.Payload.IndexOf(_headerName) >= 0)
            && (_text is null || Has(batch.Payload, _text)));

    public bool Fits(in Record record) =>
        record.Timestamp >= _sinceMs && record.Timestamp < _untilMs
        && (_key is null || (!record.Key.IsNull && record.Key.Span.SequenceEqual(_key)))
        && (_text is null || Has(record.Value.Span, _text) || Has(record.Key.Span, _text))
        && (_headerName is null || HasHeader(record));

    private static byte[]? BytesOf(string? text) => text is null ? null : Encoding.UTF8.GetBytes(text);

    private static byte[]? Folded(string? text)
    {
        if (string.IsNullOrEmpty(text)) return null;
        var bytes = Encoding.UTF8.GetBytes(text);
        Fold(bytes, bytes);
        return bytes;
    }

    /// <summary>A to Z become small, and all other bytes stay. The base library does this only up to the first byte that is no ASCII.</summary>
    private static void Fold(ReadOnlySpan<byte> from, Span<byte> to)
    {
        const byte First = (byte)'A', Letters = 26, Small = 0x20;
        var at = 0;
        for (; at <= from.Length - Vector<byte>.Count; at += Vector<byte>.Count)
        {
            var bytes = new Vector<byte>(from[at..]);
            var isCapital = Vector.LessThan(bytes - new Vector<byte>(First), new Vector<byte>(Letters));
            (bytes | (isCapital & new Vector<byte>(Small))).CopyTo(to[at..]);
        }

        for (; at < from.Length; at++)
        {
            to[at] = (byte)(from[at] - First) < Letters ? (byte)(from[at] | Small) : from[at];
        }
    }

    /// <summary>In pieces that overlap by the length of what is looked for.</summary>
    private bool Has(ReadOnlySpan<byte> bytes, byte[] wanted)
    {
        while (true)
        {
            var piece = _folded.AsSpan(0, Math.Min(bytes.Length, FoldedBytesMax));
            Fold(bytes[..piece.Length], piece);
            if (piece.IndexOf(wanted) >= 0) return true;
            if (piece.Length == bytes.Length) return false;
            bytes = bytes[(piece.Length - wanted.Length + 1)..];
        }
    }

    private bool HasHeader(in Record record)
    {
        foreach (var header in record.Headers)
        {
            if (header.KeyUtf8.SequenceEqual(_headerName) && (_headerText is null || Has(header.Value.Span, _headerText))) return true;
        }

        return false;
    }
}
