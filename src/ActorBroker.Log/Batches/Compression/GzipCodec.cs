using System.Buffers.Binary;
using System.IO.Compression;
using System.IO.Hashing;

namespace ActorBroker.Log;

/// <summary>One gzip member (RFC 1952), by the framework's deflate.</summary>
/// <remarks>
/// <code>
/// 1f 8b 08 | FLG | time 4 | XFL | OS | [extra: size 2, bytes] | [name … 00] | [comment … 00] | [header checksum 2] | deflate | CRC-32 4 |
/// plain size 4 FLG  bit 1 header checksum, 2 extra, 3 name, 4 comment
/// </code>
/// Little endian. The header and trailer are parsed here because the framework's reader accepts truncated streams and, unlike most clients,
/// continues into the next member.
/// </remarks>
internal static class GzipCodec
{
    private const int HeaderBytes = 10, TrailerBytes = 8, FlagsAt = 3;
    private const int HeaderChecksumBit = 0x02, ExtraBit = 0x04, NameBit = 0x08, CommentBit = 0x10, ReservedMask = 0xe0;
    private const int PieceBytes = 16 * ByteSizes.KiB;

    private static ReadOnlySpan<byte> Magic => [0x1f, 0x8b, 8];

    /// <summary>Decompresses one member and checks its trailer. Exceptions that .NET throws for corrupt input are caught here.</summary>
    public static BatchError Decompress(ReadOnlySpan<byte> input, OutputBuffer output)
    {
        if (!TrySkipHeader(ref input) || input.Length <= TrailerBytes) return BatchError.BadCompression;
        var trailer = input[^TrailerBytes..];
        input = input[..^TrailerBytes];
        var copy = BufferPool<byte>.Shared.Rent(input.Length);   // the framework reads streams, and a span cannot be one
        try
        {
            input.CopyTo(copy);
            var source = new DeflateSource(copy, input.Length);
            using var deflate = new DeflateStream(source, CompressionMode.Decompress);
            var checksum = new Crc32();
            if (!TryCopy(deflate, output, checksum)) return BatchError.TooLarge;
            return source.End switch
            {
                StreamEnd.Missing => BatchError.BadCompression,
                StreamEnd.Early => BatchError.BytesAfterStream,
                _ => checksum.GetCurrentHashAsUInt32() == BinaryPrimitives.ReadUInt32LittleEndian(trailer)
                    && output.Total == BinaryPrimitives.ReadInt32LittleEndian(trailer[sizeof(uint)..])
                        ? BatchError.None
                        : BatchError.WrongContent,
            };
        }
        catch (Exception damaged) when (damaged is InvalidDataException or IOException)
        {
            return BatchError.BadCompression;
        }
        finally
        {
            BufferPool<byte>.Shared.Return(copy);
        }
    }

    /// <summary>Starts a compression stream. Disposing it writes its end.</summary>
    /// <param name="level">1 (fast) to 9 (small), or −1: 6.</param>
    public static GZipStream Compress(int level, OutputBuffer output) =>
        new(new BufferStream(output), new ZLibCompressionOptions { CompressionLevel = level });

    private static bool TrySkipHeader(ref ReadOnlySpan<byte> input)
    {
        if (input.Length < HeaderBytes || !input.StartsWith(Magic)) return false;
        var flags = input[FlagsAt];
        input = input[HeaderBytes..];
        return (flags & ReservedMask) == 0
            && ((flags & ExtraBit) == 0
                || (BinaryPrimitives.TryReadUInt16LittleEndian(input, out var extraBytes)
                    && TrySkip(ref input, sizeof(ushort) + extraBytes)))
            && ((flags & NameBit) == 0 || TrySkip(ref input, input.IndexOf((byte)0) + 1))
            && ((flags & CommentBit) == 0 || TrySkip(ref input, input.IndexOf((byte)0) + 1))
            && ((flags & HeaderChecksumBit) == 0 || TrySkip(ref input, sizeof(ushort)));
    }

    /// <param name="input">The input to advance.</param>
    /// <param name="count">0 if the terminator was not found.</param>
    private static bool TrySkip(ref ReadOnlySpan<byte> input, int count)
    {
        if (count == 0 || count > input.Length) return false;
        input = input[count..];
        return true;
    }

    /// <summary>Returns false if the data exceeds the output limit.</summary>
    private static bool TryCopy(DeflateStream deflate, OutputBuffer output, Crc32 checksum)
    {
        Span<byte> beyond = stackalloc byte[1];
        while (output.BytesLeft > 0)
        {
            if (!output.TryReserve(Math.Min(output.BytesLeft, PieceBytes))) return false;
            var read = deflate.Read(output.FreeSpace);
            if (read == 0) return true;
            checksum.Append(output.FreeSpace[..read]);
            output.Advance(read);
        }

        return deflate.Read(beyond) == 0;
    }

    /// <summary>Where the deflate stream ended relative to its input.</summary>
    private enum StreamEnd
    {
        /// <summary>Before the last byte.</summary>
        Early,

        /// <summary>With the last byte.</summary>
        Exact,

        /// <summary>The stream is truncated.</summary>
        Missing,
    }

    /// <summary>The decompressor's input. The decompressor does not report where the stream ended, but stops reading there, so the last
    /// byte is returned separately to detect the end.</summary>
    private sealed class DeflateSource(byte[] bytes, int length) : OneWayStream
    {
        private int _at;

        public StreamEnd End { get; private set; }

        public override bool CanRead => true;

        public override int Read(Span<byte> buffer)
        {
            if (buffer.IsEmpty) return 0;
            if (_at == length)
            {
                End = StreamEnd.Missing;
                return 0;
            }

            var count = Math.Min(Math.Max(1, length - 1 - _at), buffer.Length);
            bytes.AsSpan(_at, count).CopyTo(buffer);
            _at += count;
            if (_at == length) End = StreamEnd.Exact;
            return count;
        }

        public override int Read(byte[] buffer, int offset, int count) => Read(buffer.AsSpan(offset, count));
    }

    /// <summary>Adapts the output buffer to the stream that .NET's compressor needs.</summary>
    private sealed class BufferStream(OutputBuffer output) : OneWayStream
    {
        public override bool CanWrite => true;

        public override void Write(ReadOnlySpan<byte> buffer) => Check.That(output.TryWrite(buffer));

        public override void Write(byte[] buffer, int offset, int count) => Write(buffer.AsSpan(offset, count));
    }

    private abstract class OneWayStream : Stream
    {
        public override bool CanRead => false;

        public override bool CanSeek => false;

        public override bool CanWrite => false;

        public override long Length => throw new NotSupportedException();

        public override long Position
        {
            get => throw new NotSupportedException();
            set => throw new NotSupportedException();
        }

        public override void Flush()
        {
        }

        public override int Read(byte[] buffer, int offset, int count) => throw new NotSupportedException();

        public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();

        public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

        public override void SetLength(long value) => throw new NotSupportedException();
    }
}
