using System.Buffers.Binary;
using System.IO.Compression;

namespace ActorBroker.Ingest;

/// <summary>Reads a body into a request's memory. Both methods throw <see cref="HttpRefusal"/>.</summary>
internal static class RequestBody
{
    private const int FirstBufferBytes = 16 * ByteSizes.KiB;

    /// <summary>One bit of a deflate stream yields at most 129 bytes.</summary>
    private const long DeflateRatioMax = 1032;

    /// <summary>The buffer grows only as bytes arrive, so a declared length alone holds no memory.</summary>
    /// <param name="declaredBytes">The Content-Length, if there is one.</param>
    public static async ValueTask<ArraySegment<byte>> ReadAsync(
        Stream body, long? declaredBytes, int bytesMax, RequestMemory memory, CancellationToken ct)
    {
        if (declaredBytes > bytesMax) throw TooLarge(declaredBytes, bytesMax);

        var end = (int)(declaredBytes ?? (bytesMax + 1));
        var (buffer, length) = (memory.Rent(Math.Min(end, FirstBufferBytes)), 0);
        while (length < end)
        {
            if (length == buffer.Length)
            {
                var larger = memory.Rent((int)Math.Min(4L * length, end));
                buffer.CopyTo(larger, 0);
                memory.Return(buffer);
                buffer = larger;
            }

            var count = await body.ReadAsync(buffer.AsMemory(length), ct).ConfigureAwait(false);
            if (count == 0) break;
            length += count;
        }

        return length <= bytesMax ? new(buffer, 0, length) : throw TooLarge(null, bytesMax);
    }

    /// <summary>Decompresses gzip, and returns any other body unchanged. No JSON or Protobuf begins like gzip, so this needs no header,
    /// which a beacon could not set.</summary>
    public static ArraySegment<byte> Decompress(ArraySegment<byte> body, int bytesMax, RequestMemory memory)
    {
        if (body is not [0x1f, 0x8b, _, _, ..]) return body;

        // The stream ends with its size, so one that is too large is refused without any work.
        var size = BinaryPrimitives.ReadUInt32LittleEndian(body.AsSpan()[^sizeof(uint)..]);
        if (size > DeflateRatioMax * body.Count) throw Damaged();
        if (size > bytesMax) throw TooLarge(size, bytesMax);

        var plain = new ArraySegment<byte>(memory.Rent((int)size), 0, (int)size);
        try
        {
            using var gzip = new GZipStream(new MemoryStream(body.Array!, body.Offset, body.Count), CompressionMode.Decompress);
            gzip.ReadExactly(plain);
            return gzip.ReadByte() < 0 ? plain : throw Damaged();
        }
        catch (Exception cause) when (cause is InvalidDataException or IOException)
        {
            throw Damaged();
        }
    }

    /// <param name="bytes">Null if the size is unknown.</param>
    public static HttpRefusal TooLarge(long? bytes, int bytesMax) => HttpRefusal.TooLarge(
        $"The body has {(bytes is null ? "" : $"{bytes} bytes, ")}more than the limit of {bytesMax} bytes. Send fewer items at a time.");

    private static HttpRefusal Damaged() =>
        HttpRefusal.BadRequest("The body is damaged or incomplete gzip. Send one whole gzip stream.");
}
