using System.Buffers.Binary;
using System.Runtime.InteropServices;
using System.Text;

namespace ActorBroker.Kafka.Wire;

/// <summary>Writes the protocol's primitive types into pooled memory. Large byte fields are not copied, but spliced in as separate
/// segments.</summary>
/// <remarks>Not thread-safe. Dispose it once the bytes are sent. Spliced memory still belongs to the caller, and must stay valid until
/// then.</remarks>
internal sealed class WireWriter : IDisposable
{
    private const int FirstChunkBytes = 256;
    private const int ChunkBytesMax = 64 * ByteSizes.KiB;
    private const int SpliceBytesMin = 1024;

    // Most messages fit into the first chunk, and need neither list.
    private List<byte[]>? _filled;
    private List<ReadOnlyMemory<byte>>? _segments;
    private WireWriter? _tagWriter;
    private byte[] _chunk = [];
    private int _sealed;
    private int _position;

    /// <summary>Bytes written, spliced ones included.</summary>
    public int Length { get; private set; }

    /// <summary>All bytes in order. Valid until the next write, <see cref="Reset"/> or <see cref="Dispose"/>.</summary>
    public IReadOnlyList<ReadOnlyMemory<byte>> Segments => Seal();

    /// <summary>Appends the <see cref="Segments"/> to a list.</summary>
    public void AddTo(List<ReadOnlyMemory<byte>> segments)
    {
        ArgumentNullException.ThrowIfNull(segments);
        if (_segments is null && _position > 0)
        {
            segments.Add(_chunk.AsMemory(0, _position));
        }
        else
        {
            segments.AddRange(Seal());
        }
    }

    public void WriteBool(bool value) => Reserve(1)[0] = value ? (byte)1 : (byte)0;

    public void WriteInt8(sbyte value) => Reserve(1)[0] = (byte)value;

    public void WriteInt16(short value) => BinaryPrimitives.WriteInt16BigEndian(Reserve(2), value);

    public void WriteUInt16(ushort value) => BinaryPrimitives.WriteUInt16BigEndian(Reserve(2), value);

    public void WriteInt32(int value) => BinaryPrimitives.WriteInt32BigEndian(Reserve(4), value);

    public void WriteUInt32(uint value) => BinaryPrimitives.WriteUInt32BigEndian(Reserve(4), value);

    public void WriteInt64(long value) => BinaryPrimitives.WriteInt64BigEndian(Reserve(8), value);

    public void WriteFloat64(double value) => BinaryPrimitives.WriteDoubleBigEndian(Reserve(8), value);

    public void WriteUuid(Guid value) => Check.That(value.TryWriteBytes(Reserve(16), bigEndian: true, out _));

    public void WriteUnsignedVarInt(uint value)
    {
        while (value >= 0x80)
        {
            Reserve(1)[0] = (byte)(value | 0x80);
            value >>= 7;
        }

        Reserve(1)[0] = (byte)value;
    }

    public void WriteVarInt(int value) => WriteUnsignedVarInt((uint)((value << 1) ^ (value >> 31)));

    public void WriteVarLong(long value)
    {
        var raw = (ulong)((value << 1) ^ (value >> 63));
        while (raw >= 0x80)
        {
            Reserve(1)[0] = (byte)(raw | 0x80);
            raw >>= 7;
        }

        Reserve(1)[0] = (byte)raw;
    }

    /// <exception cref="ArgumentException">More than 32767 bytes in a version whose strings have a 16-bit length.</exception>
    public void WriteString(string value, bool isFlexible)
    {
        ArgumentNullException.ThrowIfNull(value);
        var length = Encoding.UTF8.GetByteCount(value);
        if (isFlexible)
        {
            WriteUnsignedVarInt((uint)length + 1);
        }
        else if (length <= short.MaxValue)
        {
            WriteInt16((short)length);
        }
        else
        {
            throw new ArgumentException($"A string of {length} bytes; the limit of this version is {short.MaxValue}.", nameof(value));
        }

        Encoding.UTF8.GetBytes(value, Reserve(length));
    }

    public void WriteNullableString(string? value, bool isFlexible)
    {
        if (value is not null)
        {
            WriteString(value, isFlexible);
        }
        else if (isFlexible)
        {
            WriteUnsignedVarInt(0);
        }
        else
        {
            WriteInt16(-1);
        }
    }

    /// <summary>A byte field; large ones are spliced in, not copied.</summary>
    public void WriteBytes(ReadOnlyMemory<byte> value, bool isFlexible)
    {
        WriteArrayCount(value.Length, isFlexible);
        WriteRaw(value);
    }

    public void WriteNullableBytes(ReadOnlyMemory<byte>? value, bool isFlexible)
    {
        if (value is { } bytes)
        {
            WriteBytes(bytes, isFlexible);
        }
        else
        {
            WriteArrayCount(-1, isFlexible);
        }
    }

    /// <summary>The element count of an array, or the length of a byte field; −1 for null.</summary>
    public void WriteArrayCount(int count, bool isFlexible)
    {
        if (isFlexible)
        {
            WriteUnsignedVarInt((uint)(count + 1));
        }
        else
        {
            WriteInt32(count);
        }
    }

    /// <summary>Bytes without a length prefix; large ones are spliced in, not copied.</summary>
    public void WriteRaw(ReadOnlyMemory<byte> bytes)
    {
        if (bytes.Length < SpliceBytesMin)
        {
            bytes.Span.CopyTo(Reserve(bytes.Length));
            return;
        }

        Seal().Add(bytes);
        Length += bytes.Length;
    }

    /// <summary>Writes a tagged field: the tag, the size, and whatever <paramref name="content"/> writes.</summary>
    public void WriteTag<T>(int tag, T state, Action<WireWriter, T> content)
    {
        ArgumentNullException.ThrowIfNull(content);
        using var inner = _tagWriter ??= new WireWriter();
        content(inner, state);
        WriteUnsignedVarInt((uint)tag);
        WriteUnsignedVarInt((uint)inner.Length);
        inner.CopyTo(Reserve(inner.Length));
    }

    /// <summary>Overwrites the first four bytes written, for a frame's length.</summary>
    public void PatchFirstInt32(int value)
    {
        Check.That(_chunk.Length > 0 && Length >= sizeof(int));
        BinaryPrimitives.WriteInt32BigEndian(_filled is [var first, ..] ? first : _chunk, value);
    }

    /// <summary>A copy of all bytes.</summary>
    public byte[] ToArray()
    {
        var bytes = new byte[Length];
        CopyTo(bytes);
        return bytes;
    }

    /// <summary>Discards the written bytes, so that the writer can be reused.</summary>
    public void Reset()
    {
        if (_chunk.Length > 0)
        {
            BufferPool<byte>.Shared.Return(_chunk);
        }

        _filled?.ForEach(static chunk => BufferPool<byte>.Shared.Return(chunk));
        _filled?.Clear();
        _segments?.Clear();
        _chunk = [];
        (_sealed, _position, Length) = (0, 0, 0);
    }

    public void Dispose() => Reset();

    private void CopyTo(Span<byte> target)
    {
        foreach (var segment in CollectionsMarshal.AsSpan(_segments))
        {
            segment.Span.CopyTo(target);
            target = target[segment.Length..];
        }

        _chunk.AsSpan(_sealed.._position).CopyTo(target);
    }

    private Span<byte> Reserve(int count)
    {
        if (count > _chunk.Length - _position)
        {
            BeginChunk(count);
        }

        var field = _chunk.AsSpan(_position, count);
        _position += count;
        Length += count;
        return field;
    }

    private void BeginChunk(int bytesMin)
    {
        var size = FirstChunkBytes;
        if (_chunk.Length > 0)
        {
            Seal();
            (_filled ??= []).Add(_chunk);
            size = Math.Min(_chunk.Length * 4, ChunkBytesMax);
        }

        _chunk = BufferPool<byte>.Shared.Rent(Math.Max(size, bytesMin));
        (_sealed, _position) = (0, 0);
    }

    /// <returns>The segments, including all bytes written so far.</returns>
    private List<ReadOnlyMemory<byte>> Seal()
    {
        _segments ??= [];
        if (_position > _sealed)
        {
            _segments.Add(_chunk.AsMemory(_sealed, _position - _sealed));
            _sealed = _position;
        }

        return _segments;
    }
}
