using System.Buffers.Binary;
using System.Text;

namespace ActorBroker.Kafka.Wire;

/// <summary>Reads the protocol's primitive types from one untrusted frame. The first invalid field sets <see cref="Error"/>, and every
/// later read returns a default value.</summary>
/// <remarks>Never throws. Byte fields are slices of the frame. All numbers are big endian.</remarks>
internal ref struct WireReader(ReadOnlyMemory<byte> frame)
{
    /// <summary>Replaces invalid bytes with '?'. U+FFFD takes three bytes, so the text would grow when it is encoded again.</summary>
    private static readonly Encoding Utf8 = Encoding.GetEncoding(
        "utf-8", EncoderFallback.ReplacementFallback, new DecoderReplacementFallback("?"));

    private readonly ReadOnlyMemory<byte> _frame = frame;
    private readonly ReadOnlySpan<byte> _bytes = frame.Span;
    private int _position;

    public WireError Error { get; private set; }

    /// <summary>The number of unread bytes. Some clients append bytes to their requests, which are ignored.</summary>
    public readonly int Remaining => _bytes.Length - _position;

    /// <summary>
    /// The byte length of the longest string read. Compact strings can be too long for older versions and for internal topic records.
    /// </summary>
    public int LongestString { get; private set; }

    /// <summary>The number of bytes read.</summary>
    public readonly int Position => _position;

    public bool ReadBool() => Take(1, out var field) && field[0] != 0;

    public sbyte ReadInt8() => Take(1, out var field) ? (sbyte)field[0] : (sbyte)0;

    public short ReadInt16() => Take(2, out var field) ? BinaryPrimitives.ReadInt16BigEndian(field) : (short)0;

    public ushort ReadUInt16() => Take(2, out var field) ? BinaryPrimitives.ReadUInt16BigEndian(field) : (ushort)0;

    public int ReadInt32() => Take(4, out var field) ? BinaryPrimitives.ReadInt32BigEndian(field) : 0;

    public uint ReadUInt32() => Take(4, out var field) ? BinaryPrimitives.ReadUInt32BigEndian(field) : 0;

    public long ReadInt64() => Take(8, out var field) ? BinaryPrimitives.ReadInt64BigEndian(field) : 0;

    public double ReadFloat64() => Take(8, out var field) ? BinaryPrimitives.ReadDoubleBigEndian(field) : 0;

    public Guid ReadUuid() => Take(16, out var field) ? new Guid(field, bigEndian: true) : Guid.Empty;

    /// <summary>7 bits a byte, least significant group first; at most 5 bytes.</summary>
    public uint ReadUnsignedVarInt()
    {
        uint value = 0;
        for (var shift = 0; shift < 35; shift += 7)
        {
            if (!Take(1, out var field))
            {
                return 0;
            }

            value |= (uint)(field[0] & 0x7f) << shift;
            if (field[0] < 0x80)
            {
                // The fifth byte has room for four bits only.
                return shift == 28 && field[0] > 0x0f ? (uint)Fail(WireError.VarIntTooLong) : value;
            }
        }

        return (uint)Fail(WireError.VarIntTooLong);
    }

    /// <summary>Zigzag encoding of a signed number; at most 5 bytes.</summary>
    public int ReadVarInt()
    {
        var raw = ReadUnsignedVarInt();
        return (int)(raw >> 1) ^ -(int)(raw & 1);
    }

    /// <summary>Zigzag encoding of a signed number; at most 10 bytes.</summary>
    public long ReadVarLong()
    {
        ulong raw = 0;
        for (var shift = 0; shift < 70; shift += 7)
        {
            if (!Take(1, out var field))
            {
                return 0;
            }

            raw |= (ulong)(field[0] & 0x7f) << shift;
            if (field[0] < 0x80)
            {
                return shift == 63 && field[0] > 1 ? Fail(WireError.VarIntTooLong) : (long)(raw >> 1) ^ -(long)(raw & 1);
            }
        }

        return Fail(WireError.VarIntTooLong);
    }

    /// <summary>A string that must not be null; "" after an error. Bytes that are not UTF-8 become question marks.</summary>
    public string ReadString(bool isFlexible) => ReadNullableString(isFlexible) ?? NotNull();

    /// <param name="likely">Returned if the bytes match it in ASCII, to avoid allocating a string.</param>
    public string? ReadNullableString(bool isFlexible, string? likely = null)
    {
        var length = isFlexible ? ReadCompactLength() : ReadInt16();
        if (length < -1)
        {
            length = (ushort)length;    // librdkafka writes strings over 32,767 bytes, whose length overflows to a negative number
        }

        if (length < 0)
        {
            return IsNullLength(length) ? null : "";
        }

        LongestString = Math.Max(LongestString, length);
        return !Take(length, out var field) ? "" : likely is not null && Ascii.Equals(field, likely) ? likely : Utf8.GetString(field);
    }

    /// <summary>Bytes that must not be null; a slice of the frame.</summary>
    public ReadOnlyMemory<byte> ReadBytes(bool isFlexible)
    {
        if (ReadNullableBytes(isFlexible) is { } bytes)
        {
            return bytes;
        }

        NotNull();
        return default;
    }

    /// <summary>Bytes, a slice of the frame, or null.</summary>
    public ReadOnlyMemory<byte>? ReadNullableBytes(bool isFlexible)
    {
        var length = isFlexible ? ReadCompactLength() : ReadInt32();
        if (length < 0)
        {
            // The cast matters: a bare null would become empty memory by way of a null array.
            return IsNullLength(length) ? (ReadOnlyMemory<byte>?)null : ReadOnlyMemory<byte>.Empty;
        }

        var start = _position;
        return Take(length, out _) ? _frame.Slice(start, length) : ReadOnlyMemory<byte>.Empty;
    }

    /// <summary>The element count of an array, or −1 for null. It is checked against the rest of the frame, so that a hostile count cannot
    /// cause a large allocation.</summary>
    /// <param name="elementBytesMin">Smallest size of one element.</param>
    public int ReadArrayCount(bool isFlexible, int elementBytesMin)
    {
        Check.That(elementBytesMin > 0);
        var count = isFlexible ? ReadCompactLength() : ReadInt32();
        if (count < 0)
        {
            return IsNullLength(count) ? -1 : 0;
        }

        return count <= Remaining / elementBytesMin ? count : Fail(WireError.CountExceedsFrame);
    }

    /// <summary>Reports a null in a field that is not nullable.</summary>
    public string NotNull()
    {
        Fail(WireError.NegativeLength);
        return "";
    }

    /// <summary>Number of tagged fields that follow.</summary>
    public int ReadTagCount()
    {
        var count = ReadUnsignedVarInt();
        // Each takes two bytes at least: tag and size.
        return count <= (uint)Remaining / 2 ? (int)count : Fail(WireError.CountExceedsFrame);
    }

    /// <summary>Reads the tag and size of a tagged field.</summary>
    /// <param name="previous">The previous tag; −1 for the first field.</param>
    /// <param name="end">Where the field's content ends.</param>
    /// <returns>The tag; −1 after an error.</returns>
    public int ReadTag(int previous, out int end)
    {
        var tag = ReadUnsignedVarInt();
        var size = ReadUnsignedVarInt();
        end = _position;
        if (Error != WireError.None)
        {
            return -1;
        }

        if (tag > int.MaxValue || (int)tag <= previous)
        {
            Fail(WireError.TagsOutOfOrder);
            return -1;
        }

        if (size > (uint)Remaining)
        {
            Fail(WireError.EndOfFrame);
            return -1;
        }

        end = _position + (int)size;
        return (int)tag;
    }

    /// <summary>Skips an unknown tagged field.</summary>
    public void SkipTo(int end)
    {
        if (Error == WireError.None)
        {
            Check.That(end >= _position && end <= _bytes.Length);
            _position = end;
        }
    }

    /// <summary>Checks that a known tagged field has ended at its declared size.</summary>
    public void ExpectAt(int end)
    {
        if (Error == WireError.None && _position != end)
        {
            Fail(WireError.TagSizeMismatch);
        }
    }

    /// <summary>Skips all tagged fields.</summary>
    public void SkipTags()
    {
        var count = ReadTagCount();
        var previous = -1;
        for (var i = 0; i < count && Error == WireError.None; i++)
        {
            previous = ReadTag(previous, out var end);
            SkipTo(end);
        }
    }

    /// <summary>Records the first error and stops reading.</summary>
    public int Fail(WireError error)
    {
        if (Error == WireError.None)
        {
            Error = error;
        }

        _position = _bytes.Length;
        return 0;
    }

    /// <summary>Length of a compact field: one less than what is on the wire, −1 for null.</summary>
    private int ReadCompactLength()
    {
        var raw = ReadUnsignedVarInt();
        return raw > int.MaxValue ? Fail(WireError.EndOfFrame) : Error == WireError.None ? (int)raw - 1 : 0;
    }

    private bool IsNullLength(int length)
    {
        if (length == -1)
        {
            return true;
        }

        Fail(WireError.NegativeLength);
        return false;
    }

    private bool Take(int count, out ReadOnlySpan<byte> field)
    {
        if (Error != WireError.None || count > _bytes.Length - _position)
        {
            Fail(WireError.EndOfFrame);
            field = default;
            return false;
        }

        field = _bytes.Slice(_position, count);
        _position += count;
        return true;
    }
}
