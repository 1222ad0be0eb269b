using System.Buffers;

namespace ActorBroker.Log;

/// <summary>Removes and appends record headers, one record at a time. Not thread-safe.</summary>
/// <param name="isDropped">Decides by its UTF-8 name whether a header is removed.</param>
internal sealed class HeaderChange(Func<ReadOnlySpan<byte>, bool> isDropped)
{
    private readonly ArrayBufferWriter<byte> _section = new();
    private readonly ArrayBufferWriter<byte> _added = new();
    private int _addedCount;

    /// <summary>The next record gets this header.</summary>
    public void Add(ReadOnlySpan<byte> name, NullableBytes value)
    {
        Write(_added, name, value);
        _addedCount++;
    }

    /// <returns>Header count and headers, valid until the next call.</returns>
    internal ReadOnlySpan<byte> Apply(Record record)
    {
        var count = _addedCount;
        foreach (var header in record.Headers) count += isDropped(header.KeyUtf8) ? 0 : 1;
        _section.ResetWrittenCount();
        Write(_section, count);
        foreach (var header in record.Headers)
        {
            if (!isDropped(header.KeyUtf8)) Write(_section, header.KeyUtf8, header.Value);
        }

        _section.Write(_added.WrittenSpan);
        _added.ResetWrittenCount();
        _addedCount = 0;
        return _section.WrittenSpan;
    }

    private static void Write(ArrayBufferWriter<byte> to, ReadOnlySpan<byte> name, NullableBytes value)
    {
        Write(to, name.Length);
        to.Write(name);
        Write(to, value.LengthOrMinusOne);
        to.Write(value.Span);
    }

    private static void Write(ArrayBufferWriter<byte> to, int number) => to.Advance(VarInt.Write(to.GetSpan(VarInt.BytesMax32), number));
}
