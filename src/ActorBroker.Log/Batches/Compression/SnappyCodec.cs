using System.Buffers;
using System.Buffers.Binary;
using Snappier;

namespace ActorBroker.Log;

/// <summary>Snappy via Snappier. Reads raw blocks and the Java client's xerial streams, distinguished by their first bytes.</summary>
/// <remarks>xerial: 82 "SNAPPY" 00, int32 version 1, int32 compatible version 1, then chunks of int32 size (big endian) and raw
/// block.</remarks>
internal static class SnappyCodec
{
    private const int XerialMagicBytes = 8;
    private const int XerialChunkBytes = 32 * ByteSizes.KiB;   // what the Java library uses

    /// <summary>A copy expands 3 bytes to at most 64. A block that declares a higher ratio is rejected before memory is
    /// allocated.</summary>
    private const int ExpansionMax = 22;

    private static ReadOnlySpan<byte> XerialHeader =>
        [0x82, (byte)'S', (byte)'N', (byte)'A', (byte)'P', (byte)'P', (byte)'Y', 0, 0, 0, 0, 1, 0, 0, 0, 1];

    public static BatchError Decompress(ReadOnlySpan<byte> input, OutputBuffer output)
    {
        // The library decompresses directly into the output only if its input is a Memory, not a Span.
        var copy = BufferPool<byte>.Shared.Rent(input.Length);
        try
        {
            input.CopyTo(copy);
            var stream = copy.AsMemory(0, input.Length);
            return IsXerial(input) ? DecompressXerial(stream, output) : DecompressBlock(stream, output);
        }
        catch (InvalidDataException)
        {
            return BatchError.BadCompression;
        }
        finally
        {
            BufferPool<byte>.Shared.Return(copy);
        }
    }

    /// <summary>Writes a part of a xerial stream, which every client reads.</summary>
    /// <returns>The number of bytes consumed: whole chunks, except at the end.</returns>
    public static int Compress(ReadOnlySpan<byte> piece, bool isFirst, bool isLast, OutputBuffer output)
    {
        if (isFirst) Check.That(output.TryWrite(XerialHeader));
        var used = isLast ? piece.Length : piece.Length - (piece.Length % XerialChunkBytes);
        var input = piece[..used];
        while (!input.IsEmpty)
        {
            var chunk = input[..Math.Min(input.Length, XerialChunkBytes)];
            var room = output.GetSpan(sizeof(int) + Snappy.GetMaxCompressedLength(chunk.Length));
            var size = Snappy.Compress(chunk, room[sizeof(int)..]);
            BinaryPrimitives.WriteInt32BigEndian(room, size);
            output.Advance(sizeof(int) + size);
            input = input[chunk.Length..];
        }

        return used;
    }

    private static bool IsXerial(ReadOnlySpan<byte> input) => input.StartsWith(XerialHeader[..XerialMagicBytes]);

    private static BatchError DecompressXerial(ReadOnlyMemory<byte> input, OutputBuffer output)
    {
        if (input.Length < XerialHeader.Length) return BatchError.BadCompression;
        input = input[XerialHeader.Length..];
        while (!input.IsEmpty)
        {
            if (IsXerial(input.Span)) return BatchError.BytesAfterStream;    // another stream: librdkafka takes its header for a chunk
            if (!BinaryPrimitives.TryReadInt32BigEndian(input.Span, out var chunkBytes)) return BatchError.BadCompression;
            input = input[sizeof(int)..];
            if (chunkBytes < 0 || chunkBytes > input.Length) return BatchError.BadCompression;
            var error = DecompressBlock(input[..chunkBytes], output);
            if (error != BatchError.None) return error;
            input = input[chunkBytes..];
        }

        return BatchError.None;
    }

    private static BatchError DecompressBlock(ReadOnlyMemory<byte> block, OutputBuffer output)
    {
        var plainBytes = Snappy.GetUncompressedLength(block.Span);
        if (plainBytes < 0 || plainBytes > (long)block.Length * ExpansionMax) return BatchError.BadCompression;
        if (!output.TryReserve(plainBytes)) return BatchError.TooLarge;
        Snappy.Decompress(new ReadOnlySequence<byte>(block), output);
        return BatchError.None;
    }
}
