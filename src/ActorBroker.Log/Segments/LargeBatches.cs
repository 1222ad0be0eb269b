using System.Buffers.Binary;
using ActorBroker.Log.Files;
using static ActorBroker.BatchHeaderLayout;

namespace ActorBroker.Log;

/// <summary>Checks the length of a large batch before a buffer is allocated for it. The CRC does not cover the length, so one flipped bit
/// can make a small batch claim most of its segment.</summary>
internal static class LargeBatches
{
    /// <summary>A buffer of this size is harmless even if the length is wrong.</summary>
    private const int UncheckedBytesMax = 4 * ByteSizes.MiB;

    /// <summary>Whether the batch may be read whole: it is small, the next batch begins where it ends, or its CRC matches.</summary>
    /// <param name="header">The batch's header, which claims no more bytes than the file has.</param>
    public static bool HasPlausibleLength(ILogFile file, int position, BatchView header)
    {
        if (header.SizeInBytes <= UncheckedBytesMax) return true;
        var end = (long)position + header.SizeInBytes;
        Span<byte> next = stackalloc byte[sizeof(long)];
        return (file.Read(next, end) == next.Length && BinaryPrimitives.ReadInt64BigEndian(next) == header.NextOffset.Value)
            || AppendCrc(0, file, position + CrcFrom, end) == header.Crc;
    }

    /// <summary>Continues a CRC over a part of a file, which it reads in small chunks.</summary>
    public static uint AppendCrc(uint crc, ILogFile file, long from, long end)
    {
        var buffer = BufferPool<byte>.Shared.Rent(BatchWalk.SequentialChunkBytes);
        try
        {
            for (int read; from < end; from += read)
            {
                if ((read = file.Read(buffer.AsSpan(0, (int)Math.Min(buffer.Length, end - from)), from)) == 0) break;
                crc = Crc32C.Append(crc, buffer.AsSpan(0, read));
            }

            return crc;
        }
        finally
        {
            BufferPool<byte>.Shared.Return(buffer);
        }
    }
}
