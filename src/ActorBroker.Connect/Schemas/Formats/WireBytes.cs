namespace ActorBroker.Connect.Schemas.Formats;

/// <summary>Bytes that are read from the front, as Avro and Protobuf write them.</summary>
/// <remarks>All methods fail with <see cref="FormatException"/>.</remarks>
internal sealed class WireBytes(ReadOnlyMemory<byte> bytes)
{
    private ReadOnlyMemory<byte> _rest = bytes;

    public bool IsEmpty => _rest.IsEmpty;

    public ReadOnlyMemory<byte> Take(long count)
    {
        if (count < 0 || count > _rest.Length) throw new FormatException($"It does not match its schema: {count} bytes are to come, and {_rest.Length} are left.");
        var taken = _rest[..(int)count];
        _rest = _rest[(int)count..];
        return taken;
    }

    public ulong Varint()
    {
        var value = 0UL;
        for (var shift = 0; shift < 64; shift += 7)
        {
            var next = Take(1).Span[0];
            value |= (ulong)(next & 0x7F) << shift;
            if (next < 0x80) return value;
        }

        throw new FormatException("It does not match its schema: a number has more than 64 bits.");
    }

    public long ZigZag()
    {
        var value = Varint();
        return (long)(value >> 1) ^ -(long)(value & 1);
    }
}
