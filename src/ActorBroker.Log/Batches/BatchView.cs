using System.Buffers.Binary;
using static ActorBroker.BatchHeaderLayout;

namespace ActorBroker.Log;

/// <summary>A zero-copy view of one record batch (magic 2). Big endian; layout in README, "Batch".</summary>
/// <remarks>Valid as long as the bytes under it are. Allocates nothing. The properties never throw, except
/// <see cref="Payload"/> of a batch that is not whole.</remarks>
internal readonly ref struct BatchView
{
    /// <summary>Size of the fixed part, and of the smallest legal batch (one that compaction emptied).</summary>
    public const int HeaderBytes = PayloadAt;

    private readonly ReadOnlySpan<byte> _bytes;

    private BatchView(ReadOnlySpan<byte> bytes) => _bytes = bytes;

    /// <summary>Reads the batch at the start of untrusted bytes: length, magic, CRC, counts. Never throws; allocates nothing.</summary>
    /// <param name="bytes">May extend past the batch; the rest is ignored.</param>
    /// <param name="batchBytesMax">Largest whole batch accepted, in bytes.</param>
    /// <param name="batch">Valid only if the result is <see cref="BatchError.None"/>.</param>
    public static BatchError Read(ReadOnlySpan<byte> bytes, int batchBytesMax, out BatchView batch)
    {
        var error = Locate(bytes, batchBytesMax, out var whole);
        if (error == BatchError.None && !whole.IsWhole) error = BatchError.Incomplete;
        if (error == BatchError.None && Crc32C.Of(whole._bytes[CrcFrom..]) != whole.Crc) error = BatchError.BadCrc;
        if (error == BatchError.None && !whole.CountsFit) error = BatchError.BadRecordCount;
        batch = error == BatchError.None ? whole : default;
        return error;
    }

    /// <summary>Reads only the fixed part, for walking a log: the payload need not be there and the CRC is not checked.
    /// Never throws; allocates nothing.</summary>
    /// <param name="bytes">At least <see cref="HeaderBytes"/>; may end inside the batch or extend past it.</param>
    /// <param name="batchBytesMax">Largest whole batch accepted, in bytes.</param>
    /// <param name="batch">Valid only if the result is <see cref="BatchError.None"/>; see <see cref="IsWhole"/>.</param>
    public static BatchError ReadHeader(ReadOnlySpan<byte> bytes, int batchBytesMax, out BatchView batch)
    {
        var error = Locate(bytes, batchBytesMax, out var found);
        if (error == BatchError.None && !found.CountsFit) error = BatchError.BadRecordCount;
        batch = error == BatchError.None ? found : default;
        return error;
    }

    /// <summary>Views a complete batch that was already validated.</summary>
    internal static BatchView Trust(ReadOnlySpan<byte> batch)
    {
        var error = ReadHeader(batch, int.MaxValue, out var view);
        Check.That(error == BatchError.None);
        Check.That(view.SizeInBytes == batch.Length);
        return view;
    }

    /// <inheritdoc cref="Trust"/>
    public static BatchView Of(BatchLease batch) => Trust(batch.Bytes.Span);

    /// <summary>Offset of the first record as first written; compaction may have removed that record. Producers send 0.</summary>
    public Offset BaseOffset => new(BinaryPrimitives.ReadInt64BigEndian(_bytes[BaseOffsetAt..]));

    /// <summary>Last offset minus base offset: 0 or more.</summary>
    public int LastOffsetDelta => BinaryPrimitives.ReadInt32BigEndian(_bytes[LastOffsetDeltaAt..]);

    /// <summary>The last offset before any compaction. May overflow for a malicious base offset, so check that offsets increase.</summary>
    public Offset LastOffset => new(unchecked(BaseOffset.Value + LastOffsetDelta));

    /// <summary>The offset after this batch, where reading continues.</summary>
    public Offset NextOffset => new(unchecked(BaseOffset.Value + LastOffsetDelta + 1));

    /// <summary>The size of the complete batch, even if this view is truncated.</summary>
    public int SizeInBytes => BytesBeforeLengthCounts + BinaryPrimitives.ReadInt32BigEndian(_bytes[LengthAt..]);

    /// <summary>The leader epoch in which the batch was appended; undefined before <see cref="Stamp"/>. Not covered by the CRC.</summary>
    public LeaderEpoch Epoch => new(BinaryPrimitives.ReadInt32BigEndian(_bytes[EpochAt..]));

    /// <summary>The stored CRC-32C of everything from the attributes on.</summary>
    public uint Crc => BinaryPrimitives.ReadUInt32BigEndian(_bytes[CrcAt..]);

    /// <summary>All attribute bits as stored; bits 7-15 have no meaning.</summary>
    public short Attributes => BinaryPrimitives.ReadInt16BigEndian(_bytes[AttributesAt..]);

    /// <summary>May be an undefined value (5 to 7), which <see cref="BatchCheck"/> rejects.</summary>
    public CompressionCodec Codec => (CompressionCodec)(Attributes & CodecMask);

    public TimestampType TimestampType => HasBit(LogAppendTimeBit) ? TimestampType.LogAppendTime : TimestampType.CreateTime;

    public bool IsTransactional => HasBit(TransactionalBit);

    /// <summary>Written by brokers only (transaction markers, leader changes); consumers skip its records but count its offsets.</summary>
    public bool IsControl => HasBit(ControlBit);

    /// <inheritdoc cref="OwnRecords.IsOwn"/>
    internal bool IsInternalControl => OwnRecords.IsOwn(this);

    /// <inheritdoc cref="OwnRecords.IsReplaced"/>
    internal bool IsHiddenFromConsumers => OwnRecords.IsReplaced(this);

    /// <summary>Whether <see cref="BaseTimestamp"/> is the delete horizon, after which tombstones and markers may be removed.</summary>
    public bool HasDeleteHorizon => HasBit(DeleteHorizonBit);

    /// <summary>Milliseconds since 1970, UTC; what the records' timestamp deltas count from. −1 in an empty batch.</summary>
    public long BaseTimestamp => BinaryPrimitives.ReadInt64BigEndian(_bytes[BaseTimestampAt..]);

    /// <summary>Milliseconds since 1970, UTC; −1 where no record has one.</summary>
    public long MaxTimestamp => BinaryPrimitives.ReadInt64BigEndian(_bytes[MaxTimestampAt..]);

    /// <summary>−1 for a producer that is neither idempotent nor transactional; then epoch and sequence mean nothing.</summary>
    public long ProducerId => BinaryPrimitives.ReadInt64BigEndian(_bytes[ProducerIdAt..]);

    public short ProducerEpoch => BinaryPrimitives.ReadInt16BigEndian(_bytes[ProducerEpochAt..]);

    /// <summary>Sequence number of the first record, −1 for none.</summary>
    public int BaseSequence => BinaryPrimitives.ReadInt32BigEndian(_bytes[BaseSequenceAt..]);

    /// <summary>Sequence number of the last record; after 2^31−1 comes 0. −1 when there is no base sequence.</summary>
    public int LastSequence => BaseSequence < 0 ? BaseSequence : unchecked(BaseSequence + LastOffsetDelta) & int.MaxValue;

    /// <summary>The number of records in the payload. It is at most the last offset delta + 1, and smaller if compaction has removed
    /// records.</summary>
    public int RecordCount => BinaryPrimitives.ReadInt32BigEndian(_bytes[RecordCountAt..]);

    /// <summary>Whether the view contains the complete batch; always true after <see cref="Read"/>.</summary>
    public bool IsWhole => _bytes.Length == SizeInBytes;

    /// <summary>The records, uncompressed or as one compressed stream. Requires a complete batch.</summary>
    public ReadOnlySpan<byte> Payload
    {
        get
        {
            Check.That(IsWhole);
            return _bytes[PayloadAt..];
        }
    }

    /// <summary>The bytes of the batch; truncated unless <see cref="IsWhole"/>.</summary>
    public ReadOnlySpan<byte> Bytes => _bytes;

    private bool CountsFit => LastOffsetDelta >= 0 && RecordCount >= 0 && RecordCount <= (long)LastOffsetDelta + 1;

    /// <summary>Sets the base offset and leader epoch in place. The CRC covers neither field and stays valid.</summary>
    /// <param name="batch">Starts with the batch; twelve of its bytes are overwritten.</param>
    /// <param name="baseOffset">Offset of the first record; not negative.</param>
    /// <param name="epoch">The leader epoch.</param>
    public static void Stamp(Span<byte> batch, Offset baseOffset, LeaderEpoch epoch)
    {
        Check.That(batch.Length >= HeaderBytes);
        Check.That(baseOffset >= Offset.Zero);
        BinaryPrimitives.WriteInt64BigEndian(batch[BaseOffsetAt..], baseOffset.Value);
        BinaryPrimitives.WriteInt32BigEndian(batch[EpochAt..], epoch.Value);
    }

    /// <summary>Gives every record of a batch the broker's time, in place: sets the LogAppendTime attribute and the max timestamp, and
    /// recomputes the CRC.</summary>
    /// <param name="batch">Exactly one whole batch. The cost is that of a CRC over it.</param>
    /// <param name="timestampMs">Milliseconds since 1970, UTC.</param>
    public static void StampLogAppendTime(Span<byte> batch, long timestampMs)
    {
        Check.That(batch.Length >= HeaderBytes);
        batch[AttributesAt + 1] |= LogAppendTimeBit;
        StampMaxTimestamp(batch, timestampMs);
    }

    /// <summary>
    /// Sets the header's timestamp type to CreateTime and its max timestamp, in place. Recomputes the CRC only if either changes.
    /// </summary>
    /// <param name="batch">Exactly one whole batch.</param>
    /// <param name="maxTimestampMs">Milliseconds since 1970, UTC; −1: no record has a time.</param>
    public static void StampCreateTime(Span<byte> batch, long maxTimestampMs)
    {
        Check.That(batch.Length >= HeaderBytes);
        var attributes = batch[AttributesAt + 1] & ~LogAppendTimeBit;
        if (batch[AttributesAt + 1] == attributes && BinaryPrimitives.ReadInt64BigEndian(batch[MaxTimestampAt..]) == maxTimestampMs) return;
        batch[AttributesAt + 1] = (byte)attributes;
        StampMaxTimestamp(batch, maxTimestampMs);
    }

    /// <summary>Sets the idempotent producer fields and clears the transactional flag, in place. Recomputes the CRC.</summary>
    /// <param name="batch">Exactly one whole batch.</param>
    /// <param name="producerId">0 or more.</param>
    /// <param name="producerEpoch">0 or more.</param>
    /// <param name="baseSequence">Of the first record: 0 or more.</param>
    public static void StampProducer(Span<byte> batch, long producerId, short producerEpoch, int baseSequence)
    {
        Check.That(batch.Length == (long)BytesBeforeLengthCounts + BinaryPrimitives.ReadInt32BigEndian(batch[LengthAt..]));
        Check.That(producerId >= 0);
        Check.That(producerEpoch >= 0);
        Check.That(baseSequence >= 0);
        batch[AttributesAt + 1] &= unchecked((byte)~TransactionalBit);
        BinaryPrimitives.WriteInt64BigEndian(batch[ProducerIdAt..], producerId);
        BinaryPrimitives.WriteInt16BigEndian(batch[ProducerEpochAt..], producerEpoch);
        BinaryPrimitives.WriteInt32BigEndian(batch[BaseSequenceAt..], baseSequence);
        BinaryPrimitives.WriteUInt32BigEndian(batch[CrcAt..], Crc32C.Of(batch[CrcFrom..]));
    }

    /// <summary>Updates the header after compaction: extends the offset range up to the next retained batch, and clears the transactional
    /// flag of a data batch. Recomputes the CRC only if something changes.</summary>
    /// <param name="batch">Exactly one whole batch.</param>
    /// <param name="lastOffsetDelta">Not below that of its last record.</param>
    /// <param name="keepsProducer">Keeps the producer fields, from which the producer's sequence number is recovered.</param>
    internal static void StampCleaned(Span<byte> batch, int lastOffsetDelta, bool keepsProducer)
    {
        Check.That(batch.Length == (long)BytesBeforeLengthCounts + BinaryPrimitives.ReadInt32BigEndian(batch[LengthAt..]));
        var hasProducerId = BinaryPrimitives.ReadInt64BigEndian(batch[ProducerIdAt..]) != -1;
        var attributes = batch[AttributesAt + 1];
        if ((attributes & ControlBit) == 0) batch[AttributesAt + 1] &= unchecked((byte)~TransactionalBit);
        if (batch[AttributesAt + 1] == attributes && BinaryPrimitives.ReadInt32BigEndian(batch[LastOffsetDeltaAt..]) == lastOffsetDelta
            && (keepsProducer || !hasProducerId))
        {
            return;
        }

        BinaryPrimitives.WriteInt32BigEndian(batch[LastOffsetDeltaAt..], lastOffsetDelta);
        if (!keepsProducer)
        {
            BinaryPrimitives.WriteInt64BigEndian(batch[ProducerIdAt..], -1);
            BinaryPrimitives.WriteInt16BigEndian(batch[ProducerEpochAt..], -1);
            BinaryPrimitives.WriteInt32BigEndian(batch[BaseSequenceAt..], -1);
        }

        BinaryPrimitives.WriteUInt32BigEndian(batch[CrcAt..], Crc32C.Of(batch[CrcFrom..]));
    }

    private static void StampMaxTimestamp(Span<byte> batch, long timestampMs)
    {
        Check.That(batch.Length == (long)BytesBeforeLengthCounts + BinaryPrimitives.ReadInt32BigEndian(batch[LengthAt..]));
        BinaryPrimitives.WriteInt64BigEndian(batch[MaxTimestampAt..], timestampMs);
        BinaryPrimitives.WriteUInt32BigEndian(batch[CrcAt..], Crc32C.Of(batch[CrcFrom..]));
    }

    private static BatchError Locate(ReadOnlySpan<byte> bytes, int batchBytesMax, out BatchView batch)
    {
        batch = default;

        // Every format has its magic at byte 16. Check it first, so that an old message set is not reported as a size error.
        if (bytes.Length > MagicAt && bytes[MagicAt] != Magic) return BatchError.UnknownMagic;
        if (bytes.Length < HeaderBytes) return BatchError.Incomplete;
        var batchBytes = (long)BytesBeforeLengthCounts + BinaryPrimitives.ReadInt32BigEndian(bytes[LengthAt..]);
        if (batchBytes < HeaderBytes) return BatchError.LengthTooSmall;
        if (batchBytes > batchBytesMax) return BatchError.TooLarge;
        batch = new BatchView(bytes[..(int)Math.Min(batchBytes, bytes.Length)]);
        return BatchError.None;
    }

    private bool HasBit(int bit) => (Attributes & bit) != 0;
}
