using System.Buffers;
using System.Numerics;
using System.Text;

namespace ActorBroker.WebConsole.Records;

/// <summary>Maps all letter cases of a UTF-8 text to one. Bytes that are not UTF-8 are kept, so it also takes a whole batch.</summary>
/// <remarks>.NET ignores case only in UTF-16, and its <c>Ascii.ToLower</c> stops at the first other byte.</remarks>
internal static class CaseFolding
{
    private const byte Letters = 26, SmallBit = 0x20;

    /// <summary>A character of several bytes begins with at least this byte, and continues with bytes 10xxxxxx.</summary>
    private const byte LeadMin = 0xC2, ContinuationMask = 0xC0, Continuation = 0x80;

    /// <summary>The results for the basic plane, because two conversions for each character are several times slower.</summary>
    private static readonly char[] Folded =
        [.. Enumerable.Range(0, char.MaxValue + 1).Select(code => (char)(Rune.IsValid(code) ? Convert(new Rune(code)).Value : code))];

    /// <returns>The folded text, which is valid until the buffer is used again.</returns>
    public static ReadOnlySpan<byte> Fold(ReadOnlySpan<byte> text, ArrayBufferWriter<byte> buffer)
    {
        // At worst, two bytes become three.
        var folded = buffer.GetSpan(text.Length + (text.Length / 2));
        var (read, written) = (0, 0);
        while (read < text.Length)
        {
            var run = text[read] < LeadMin ? FoldAscii(text[read..], folded[written..]) : 0;
            var (taken, made) = run > 0 ? (run, run) : FoldCharacter(text[read..], folded[written..]);
            (read, written) = (read + taken, written + made);
        }

        return folded[..written];
    }

    /// <returns>The number of bytes done, which ends at or before the first character of several bytes.</returns>
    private static int FoldAscii(ReadOnlySpan<byte> from, Span<byte> to)
    {
        var at = 0;
        for (; at < from.Length - Vector<byte>.Count; at += Vector<byte>.Count)
        {
            var (bytes, next) = (new Vector<byte>(from[at..]), new Vector<byte>(from[(at + 1)..]));
            var isCapital = Vector.LessThan(bytes - new Vector<byte>((byte)'A'), new Vector<byte>(Letters));
            (bytes | (isCapital & new Vector<byte>(SmallBit))).CopyTo(to[at..]);

            // Testing the next byte too keeps a batch's varints on this path.
            var isLead = Vector.GreaterThanOrEqual(bytes, new Vector<byte>(LeadMin))
                & Vector.Equals(next & new Vector<byte>(ContinuationMask), new Vector<byte>(Continuation));
            if (isLead != Vector<byte>.Zero) return at + Vector.IndexOfWhereAllBitsSet(isLead);
        }

        for (; at < from.Length && from[at] < LeadMin; at++)
        {
            to[at] = (byte)(from[at] - 'A') < Letters ? (byte)(from[at] | SmallBit) : from[at];
        }

        return at;
    }

    private static (int Read, int Written) FoldCharacter(ReadOnlySpan<byte> from, Span<byte> to)
    {
        if (Rune.DecodeFromUtf8(from, out var rune, out var length) != OperationStatus.Done)
        {
            to[0] = from[0];
            return (1, 1);
        }

        if (rune.Value is 'ß' or 'ẞ')
        {
            "ss"u8.CopyTo(to);    // its usual capital is SS
            return (length, 2);
        }

        return (length, (rune.IsBmp ? new Rune(Folded[rune.Value]) : Convert(rune)).EncodeToUtf8(to));
    }

    /// <summary>Goes through the capital, which unites small letters such as σ and ς. The invariant culture leaves out the Turkish
    /// pairs İ, i and I, ı.</summary>
    private static Rune Convert(Rune rune) => rune.Value is 'İ' or 'ı' ? new Rune('i') : Rune.ToLowerInvariant(Rune.ToUpperInvariant(rune));
}
