using System.Buffers;
using System.IO.Compression;
using ZstdSharp;
using ZstdSharp.Unsafe;

namespace ActorBroker.Log;

/// <summary>One zstd frame (RFC 8878). .NET encodes it, and ZstdSharp decodes it, because each is the faster one at that. Reads everything
/// but dictionaries; content size and checksum are checked where the frame has them.</summary>
/// <remarks>If the whole output is kept in memory, it is decoded in one call and also serves as zstd's window. No separate window is then
/// allocated, whatever window size the frame declares. Large streamed output needs the library's window of up to 128 MiB, as in Kafka; only
/// its used part takes memory.</remarks>
internal static class ZstdCodec
{
    /// <summary>The compression ratio that the first output buffer allows for. The few batches with a higher ratio are decoded again into a
    /// larger buffer, so memory use depends on the actual size and not on the declared one.</summary>
    private const int UsualExpansion = 32;

    private const int Growth = 4;

    /// <summary>Output up to this size is decoded in one call, which is about 20% faster.</summary>
    private const int OnePieceBytesMax = ByteSizes.MiB;

    /// <summary>The maximum zstd block size.</summary>
    private const int PieceBytes = 128 * ByteSizes.KiB;

    /// <summary>The default window limit of decoders (ZSTD_WINDOWLOG_LIMIT_DEFAULT).</summary>
    private const long WindowBytesMax = 128 * ByteSizes.MiB;

    /// <summary>2 MiB, as at the default level. The highest levels would use hundreds of megabytes for little gain.</summary>
    private const int WrittenWindowLog = 21;

    private const int DescriptorAt = 4, WindowAt = 5, SingleSegmentBit = 0x20;

    private static ReadOnlySpan<byte> Magic => [0x28, 0xb5, 0x2f, 0xfd];

    // The contexts are expensive to create and not thread-safe, so each thread has one.
    [ThreadStatic]
    private static Decompressor? _decompressor;

    [ThreadStatic]
    private static ZstandardEncoder? _encoder;

    [ThreadStatic]
    private static int _encoderLevel;

    public static BatchError Decompress(ReadOnlySpan<byte> input, OutputBuffer output)
    {
        var error = CheckFrame(input);
        if (error != BatchError.None) return error;
        _decompressor ??= new Decompressor();
        try
        {
            var atMost = Decompressor.GetDecompressedSize(input);
            if (output.IsWindow && atMost > OnePieceBytesMax) return Stream(_decompressor, input, output);
            var wanted = Math.Min(atMost, UsualExpansion * (ulong)input.Length);
            while (true)
            {
                Check.That(output.TryReserve((int)Math.Min(wanted, (ulong)output.BytesLeft)));
                var room = output.FreeSpace;
                if (_decompressor.TryUnwrap(input, room, out var written))
                {
                    output.Advance(written);
                    return BatchError.None;
                }

                if ((ulong)room.Length >= atMost) return BatchError.BadCompression;    // the content exceeds the declared size
                if (room.Length == output.BytesLeft) return BatchError.TooLarge;
                wanted = Growth * (ulong)room.Length;
            }
        }
        catch (ZstdException damaged)
        {
            return damaged.Code switch
            {
                ZSTD_ErrorCode.ZSTD_error_dstBuffer_null => BatchError.TooLarge,    // an empty output buffer is a separate error
                ZSTD_ErrorCode.ZSTD_error_checksum_wrong => BatchError.WrongContent,
                _ => BatchError.BadCompression,
            };
        }
    }

    /// <summary>Rejects what only some decoders accept: a large window, or data after the first frame.</summary>
    private static unsafe BatchError CheckFrame(ReadOnlySpan<byte> input)
    {
        if (input.Length <= WindowAt || !input.StartsWith(Magic)) return BatchError.BadCompression;
        if ((input[DescriptorAt] & SingleSegmentBit) == 0)
        {
            var (exponent, eighths) = (input[WindowAt] >> 3, input[WindowAt] & 7);
            if (((8L + eighths) << (exponent + 7)) > WindowBytesMax) return BatchError.WindowTooLarge;
        }

        fixed (byte* frame = input)
        {
            var frameBytes = Methods.ZSTD_findFrameCompressedSize(frame, (nuint)input.Length);
            return Methods.ZSTD_isError(frameBytes) ? BatchError.BadCompression
                : frameBytes < (nuint)input.Length ? BatchError.BytesAfterStream
                : BatchError.None;
        }
    }

    private static BatchError Stream(Decompressor decompressor, ReadOnlySpan<byte> input, OutputBuffer output)
    {
        decompressor.ResetStream();
        while (true)
        {
            // Reserve at least one byte, so that a frame that continues past the output limit is reported as too large.
            if (!output.TryReserve(Math.Clamp(output.BytesLeft, 1, PieceBytes))) return BatchError.TooLarge;
            var status = decompressor.UnwrapStream(input, output.FreeSpace, out var read, out var written);
            output.Advance(written);
            input = input[read..];
            if (status == OperationStatus.InvalidData) return BatchError.BadCompression;
            if (status == OperationStatus.Done && input.IsEmpty) return BatchError.None;
            if (read == 0 && written == 0) return BatchError.BadCompression;
        }
    }

    /// <summary>Writes part of a frame. The frame declares its content size, because some clients cannot read large frames without
    /// it.</summary>
    /// <param name="plainBytes">The total size of all parts.</param>
    /// <returns>The number of bytes consumed, which is always all.</returns>
    public static int Compress(ReadOnlySpan<byte> piece, bool isFirst, bool isLast, int level, int plainBytes, OutputBuffer output)
    {
        if (isFirst) StartFrame(level, plainBytes);

        // With room for the worst case, the encoder compresses a whole frame without buffering it.
        var room = (int)ZstandardEncoder.GetMaxCompressedLength(piece.Length);
        var input = piece;
        while (true)
        {
            var status = _encoder!.Compress(input, output.GetSpan(room), out var read, out var written, isLast);
            Check.That(status != OperationStatus.InvalidData);
            output.Advance(written);
            if (status == OperationStatus.Done) return piece.Length;
            input = input[read..];
        }
    }

    private static void StartFrame(int level, int plainBytes)
    {
        if (_encoder is null || _encoderLevel != level)
        {
            var previous = _encoder;
            (_encoder, _encoderLevel) = (new ZstandardEncoder(level, WrittenWindowLog), level);
            previous?.Dispose();
        }

        _encoder.Reset();
        _encoder.SetSourceLength(plainBytes);
    }
}
