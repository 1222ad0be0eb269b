using System.Buffers.Binary;

namespace ActorBroker.Log.Delayed;

/// <summary>A view of one delayed record. <see cref="HeldBatchWriter"/> describes the format.</summary>
internal readonly ref struct DelayedRecordView
{
    public const int HeaderBytes = 19;

    private readonly RecordLayout _layout;

    /// <param name="bytes">Bytes that start with a stored delayed record, and whose checksum has been verified.</param>
    public DelayedRecordView(ReadOnlySpan<byte> bytes)
    {
        var end = HeaderBytes;
        Check.That(RecordLayout.TryRead(bytes, ref end, out _layout));
        Bytes = bytes[..end];
    }

    public ReadOnlySpan<byte> Bytes { get; }

    public Hold Hold =>
        new((Destination)Bytes[0], BinaryPrimitives.ReadInt64BigEndian(Bytes[3..]), BinaryPrimitives.ReadInt64BigEndian(Bytes[11..]),
            Bytes[1] == 1);

    /// <summary>The codec that the producer used.</summary>
    public CompressionCodec Codec => (CompressionCodec)Bytes[2];

    /// <summary>Only the record's place is left. Every other entry has a destination, or cancels records.</summary>
    public bool IsErased => Hold is { Destination: Destination.Nowhere, Cancels: false };

    /// <summary>Overwrites the key, the value and the headers of the record that the bytes start with.</summary>
    public static void Erase(Span<byte> bytes)
    {
        var record = new DelayedRecordView(bytes).At(0);
        (bytes[0], bytes[1]) = ((byte)Destination.Nowhere, 0);
        Clear(bytes, record.Key.Span);
        Clear(bytes, record.Value.Span);
        foreach (var header in record.Headers)
        {
            Clear(bytes, header.KeyUtf8);
            Clear(bytes, header.Value.Span);
        }

        static void Clear(Span<byte> all, ReadOnlySpan<byte> part)
        {
            if (all.Overlaps(part, out var at)) all.Slice(at, part.Length).Clear();
        }
    }

    /// <summary>The record, with the offset that it is to have in a batch.</summary>
    public Record At(int offsetDelta) => new(Bytes, _layout, new Offset(offsetDelta), _layout.TimestampDelta);
}
