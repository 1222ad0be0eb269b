using System.Buffers;
using System.IO.Compression;

namespace ActorBroker.Log;

/// <summary>One gzip member (RFC 1952), by .NET's zlib, which checks the header and the trailer.</summary>
internal static class GzipCodec
{
    private const int PieceBytes = 16 * ByteSizes.KiB;

    // A decoder is expensive to create and not thread-safe, so each thread has one.
    [ThreadStatic]
    private static GZipDecoder? _decoder;

    public static BatchError Decompress(ReadOnlySpan<byte> input, OutputBuffer output)
    {
        (_decoder ??= new GZipDecoder()).Reset();

        // At the output limit, only a further byte tells whether the member ends there.
        Span<byte> beyond = stackalloc byte[1];
        while (true)
        {
            if (output.FreeSpace.IsEmpty && !output.TryReserve(Math.Min(output.BytesLeft, PieceBytes))) return BatchError.TooLarge;
            var status = _decoder.Decompress(input, output.BytesLeft > 0 ? output.FreeSpace : beyond, out var read, out var written);
            if (written > output.BytesLeft) return BatchError.TooLarge;
            output.Advance(written);
            input = input[read..];
            if (status != OperationStatus.DestinationTooSmall) return ErrorOf(status, unreadBytes: input.Length);
        }
    }

    /// <summary>Writes part of a member.</summary>
    /// <param name="encoder">A new one for each member. At level 1, an encoder that is reset within a member omits the next block's
    /// header.</param>
    /// <returns>The number of bytes consumed, which is always all.</returns>
    public static int Compress(ReadOnlySpan<byte> piece, bool isLast, GZipEncoder encoder, OutputBuffer output)
    {
        var input = piece;
        while (true)
        {
            var status = encoder.Compress(input, output.GetSpan(), out var read, out var written, isLast);
            output.Advance(written);
            if (status == OperationStatus.Done) return piece.Length;
            input = input[read..];
        }
    }

    private static BatchError ErrorOf(OperationStatus status, int unreadBytes) => status switch
    {
        OperationStatus.Done => unreadBytes == 0 ? BatchError.None : BatchError.BytesAfterStream,

        // The decoder stops after the field that is wrong, and a member ends with its checksum and its size.
        OperationStatus.InvalidData when unreadBytes is 0 or sizeof(uint) => BatchError.WrongContent,
        _ => BatchError.BadCompression,
    };
}
