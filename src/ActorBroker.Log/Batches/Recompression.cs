using System.Buffers.Binary;
using static ActorBroker.BatchHeaderLayout;

namespace ActorBroker.Log;

/// <summary>Recompresses a batch with another codec. The records, and the header fields that describe them, do not change.</summary>
internal static class Recompression
{
    /// <param name="batch">Has passed <see cref="BatchCheck"/>.</param>
    /// <param name="codec"><see cref="CompressionCodec.None"/> decompresses the batch.</param>
    /// <param name="level">The codec's compression level; see <see cref="PayloadCodec"/>.</param>
    /// <param name="batchBytesMax">Largest whole batch, in bytes.</param>
    /// <returns>A lease that the caller disposes; null if the batch would exceed the limit.</returns>
    public static BatchLease? Run(BatchView batch, CompressionCodec codec, int level, int batchBytesMax)
    {
        using var payload = PayloadCodec.Exchange(batch.Codec, batch.Payload, codec, level, batchBytesMax - PayloadAt);
        if (payload is null) return null;
        var size = PayloadAt + payload.Length;
        var rented = BufferPool<byte>.Shared.Rent(size);
        var written = rented.AsSpan(0, size);
        batch.Bytes[..PayloadAt].CopyTo(written);
        payload.Bytes.Span.CopyTo(written[PayloadAt..]);
        BinaryPrimitives.WriteInt32BigEndian(written[LengthAt..], size - BytesBeforeLengthCounts);
        written[AttributesAt + 1] = (byte)((written[AttributesAt + 1] & ~CodecMask) | (int)codec);
        BinaryPrimitives.WriteUInt32BigEndian(written[CrcAt..], Crc32C.Of(written[CrcFrom..]));
        return BatchLease.Over(rented, size);
    }
}
