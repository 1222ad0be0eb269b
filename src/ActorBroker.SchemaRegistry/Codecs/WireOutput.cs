using System.Buffers;
using System.Numerics;
using System.Text;

namespace ActorBroker.Registry.Codecs;

/// <summary>A reusable buffer with the primitives of Avro and Protobuf.</summary>
internal sealed class WireOutput : IBufferWriter<byte>
{
    private byte[] _buffer = new byte[256];

    /// <summary>The number of bytes written. Lowering it discards the tail.</summary>
    public int Length { get; set; }

    public ReadOnlySpan<byte> Written => _buffer.AsSpan(0, Length);

    public ArraySegment<byte> Segment => new(_buffer, 0, Length);

    public void Advance(int count) => Length += count;

    public Memory<byte> GetMemory(int sizeHint = 0) => Reserve(sizeHint).AsMemory(Length);

    public Span<byte> GetSpan(int sizeHint = 0) => Reserve(sizeHint).AsSpan(Length);

    public Span<byte> Next(int count)
    {
        var next = Reserve(count).AsSpan(Length, count);
        Length += count;
        return next;
    }

    public void Bytes(ReadOnlySpan<byte> bytes) => bytes.CopyTo(Next(bytes.Length));

    public void Text(string text) => Encoding.UTF8.GetBytes(text, Next(Encoding.UTF8.GetByteCount(text)));

    public void Varint(ulong value)
    {
        var buffer = Reserve(10);
        for (; value >= 0x80; value >>= 7) buffer[Length++] = (byte)(value | 0x80);
        buffer[Length++] = (byte)value;
    }

    public void ZigZag(long value) => Varint((ulong)((value << 1) ^ (value >> 63)));

    /// <summary>Inserts a length prefix at <paramref name="start"/> for the bytes written since.</summary>
    public void PrefixLength(int start)
    {
        var size = Length - start;
        var prefix = (BitOperations.Log2((uint)size) / 7) + 1;
        Reserve(prefix).AsSpan(start, size).CopyTo(_buffer.AsSpan(start + prefix));
        Length = start;
        Varint((ulong)size);
        Length += size;
    }

    private byte[] Reserve(int count)
    {
        if (_buffer.Length - Length <= count) Array.Resize(ref _buffer, (int)Math.Min(2L * (Length + count), Array.MaxLength));
        return _buffer;
    }
}
