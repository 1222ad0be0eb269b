using System.Buffers.Binary;
using System.Text;
using System.Text.Unicode;

namespace ActorBroker.Registry.Schemas.Formats;

/// <summary>A forward-only reader of Avro's and Protobuf's primitives.</summary>
/// <remarks>All methods fail with <see cref="FormatException"/>.</remarks>
internal sealed class WireBytes(ReadOnlyMemory<byte> bytes)
{
    private int _position;

    public bool IsEmpty => Length == 0;

    /// <summary>The number of unread bytes.</summary>
    public int Length => bytes.Length - _position;

    public ReadOnlyMemory<byte> Rest => bytes[_position..];

    public ReadOnlyMemory<byte> Take(long count)
    {
        if (count < 0 || count > Length) throw TooShort(count);
        _position += (int)count;
        return bytes.Slice(_position - (int)count, (int)count);
    }

    public string Text(long count)
    {
        // Most text is ASCII, for which Latin-1 gives the same characters without validating and counting them again.
        var text = Take(count).Span;
        return Ascii.IsValid(text) ? Encoding.Latin1.GetString(text)
            : Utf8.IsValid(text) ? Encoding.UTF8.GetString(text)
            : throw new FormatException("It does not match its schema: a string is not UTF-8.");
    }

    /// <summary>Reads the remaining bytes as Protobuf fields. Each has either a numeric value or bytes.</summary>
    public IEnumerable<(ulong Number, ulong? Value, ReadOnlyMemory<byte> Bytes)> Fields()
    {
        while (!IsEmpty)
        {
            var tag = Varint();
            ulong? value = (tag & 7) switch
            {
                0 => Varint(),
                1 => BinaryPrimitives.ReadUInt64LittleEndian(Take(sizeof(ulong)).Span),
                2 => null,
                5 => BinaryPrimitives.ReadUInt32LittleEndian(Take(sizeof(uint)).Span),
                _ => throw new FormatException($"It has wire type {tag & 7}, which is a group or invalid."),
            };
            yield return (tag >> 3, value, value is null ? Take((long)Varint()) : default);
        }
    }

    public ulong Varint()
    {
        var all = bytes.Span;
        var value = 0UL;
        for (var shift = 0; shift < 64; shift += 7)
        {
            if (_position == all.Length) throw new FormatException("It does not match its schema: it ends where a number is expected.");
            var next = all[_position++];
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

    private FormatException TooShort(long count) =>
        new($"It does not match its schema: {count} bytes are declared, and {Length} are left.");
}
