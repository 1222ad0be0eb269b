namespace ActorBroker.Log;

/// <summary>A zero-copy view of one record of a batch. Valid until its <see cref="RecordReader"/> advances or is disposed.</summary>
internal readonly ref struct Record : IRecordBytes
{
    private readonly ReadOnlySpan<byte> _payload;
    private readonly RecordLayout _layout;

    internal Record(ReadOnlySpan<byte> payload, scoped in RecordLayout layout, Offset offset, long timestamp)
    {
        _payload = payload;
        _layout = layout;
        Offset = offset;
        Timestamp = timestamp;
    }

    /// <summary>The offset in the partition. Until the broker has assigned the batch's base offset, it counts from 0.</summary>
    public Offset Offset { get; }

    /// <summary>Milliseconds since 1970, UTC: the producer's, or the broker's where the batch says log append time. −1 for none.</summary>
    public long Timestamp { get; }

    /// <summary>Offset minus the batch's base offset.</summary>
    public int OffsetDelta => _layout.OffsetDelta;

    /// <summary>As stored: relative to the batch's base timestamp, negative where records are out of order in time.</summary>
    public long TimestampDelta => _layout.TimestampDelta;

    /// <summary>Size of the record as stored, its length field included.</summary>
    public int SizeInBytes => _layout.End - _layout.Start;

    public NullableBytes Key => Slice(_layout.KeyAt, _layout.KeyBytes);

    /// <summary>Null marks a tombstone: compaction removes the key.</summary>
    public NullableBytes Value => Slice(_layout.ValueAt, _layout.ValueBytes);

    public int HeaderCount => _layout.HeaderCount;

    /// <summary>In the producer's order; keys may repeat. For <c>foreach</c>.</summary>
    public RecordHeaders Headers => new(HeaderSection, _layout.HeaderCount);

    /// <summary>Kafka leaves this byte unused, and its clients ignore it.</summary>
    internal byte Attributes => _payload[_layout.Start + _payload[_layout.Start..].IndexOfAnyInRange((byte)0, (byte)0x7f) + 1];

    /// <summary>The fields from the attributes to the value, as stored.</summary>
    internal ReadOnlySpan<byte> BeforeHeaders
    {
        get
        {
            var at = _layout.Start;
            VarInt.TryRead(_payload, ref at, out int _);
            return _payload[at.._layout.HeadersAt];
        }
    }

    /// <summary>Header count and headers as stored.</summary>
    internal ReadOnlySpan<byte> HeaderSection => _payload[_layout.HeadersAt.._layout.End];

    ReadOnlySpan<byte> IRecordBytes.KeyOrValue(bool isKey) => isKey ? Key.Span : Value.Span;

    bool IRecordBytes.TryGetLastHeader(ReadOnlySpan<byte> name, out ReadOnlySpan<byte> value)
    {
        value = [];
        if (HeaderCount == 0) return false;
        var last = NullableBytes.Null;
        foreach (var header in Headers)
        {
            if (header.KeyUtf8.SequenceEqual(name)) last = header.Value;
        }

        value = last.Span;
        return !last.IsNull;
    }

    private NullableBytes Slice(int at, int length) => length < 0 ? NullableBytes.Null : _payload.Slice(at, length);
}
