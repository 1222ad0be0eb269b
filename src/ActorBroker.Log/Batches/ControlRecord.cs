using System.Buffers.Binary;

namespace ActorBroker.Log;

/// <summary>Reads and writes the records of control batches.</summary>
/// <remarks>Key: int16 version, int16 type. Value of an end marker: int16 version, int32 coordinator epoch. Readers take higher
/// versions and use the part they know.</remarks>
internal static class ControlRecord
{
    private const short Version = 0;
    private const int KeyBytes = 4;
    private const int EndMarkerBytes = 6;

    /// <summary>Kafka's marker followed by a transaction number, which other readers ignore.</summary>
    private const int NumberedMarkerBytes = EndMarkerBytes + sizeof(long);

    /// <summary>Reads the type from a control record's key; false if the key is too short. Callers must ignore unknown types.</summary>
    public static bool TryReadType(Record record, out ControlType type)
    {
        var key = record.Key.Span;
        type = key.Length < KeyBytes ? default : (ControlType)BinaryPrimitives.ReadInt16BigEndian(key[2..]);
        return key.Length >= KeyBytes;
    }

    /// <summary>The coordinator epoch in the value of an <see cref="ControlType.Abort"/> or <see cref="ControlType.Commit"/>
    /// record.</summary>
    public static bool TryReadCoordinatorEpoch(Record record, out int coordinatorEpoch)
    {
        var value = record.Value.Span;
        coordinatorEpoch = value.Length < EndMarkerBytes ? -1 : BinaryPrimitives.ReadInt32BigEndian(value[2..]);
        return value.Length >= EndMarkerBytes;
    }

    /// <summary>Whether a marker commits its transaction.</summary>
    /// <param name="marker">A whole control batch of a producer.</param>
    public static bool IsCommit(BatchView marker) => TransactionEnd.Of(marker).IsCommitted;

    /// <summary>The transaction number in the value of an <see cref="ControlType.Abort"/> or <see cref="ControlType.Commit"/> record, or −1
    /// if the record has none.</summary>
    public static long ReadNumber(Record record) =>
        record.Value.Span is { Length: >= NumberedMarkerBytes } value ? BinaryPrimitives.ReadInt64BigEndian(value[EndMarkerBytes..]) : -1;

    /// <summary>The batch that ends a producer's transaction in a partition: one record in 78 bytes, or 86 with a transaction
    /// number.</summary>
    /// <param name="type"><see cref="ControlType.Abort"/> or <see cref="ControlType.Commit"/>.</param>
    /// <param name="timestampMs">Milliseconds since 1970, UTC.</param>
    /// <param name="number">
    /// Increases with each of the producer's transactions, so a late duplicate marker cannot end the next one. −1 for none.
    /// </param>
    public static byte[] EndMarker(
        ControlType type, long producerId, short producerEpoch, int coordinatorEpoch, long timestampMs, long number = -1)
    {
        Check.That(type is ControlType.Abort or ControlType.Commit);
        Check.That(producerId >= 0);
        Span<byte> value = stackalloc byte[number < 0 ? EndMarkerBytes : NumberedMarkerBytes];
        BinaryPrimitives.WriteInt16BigEndian(value, Version);
        BinaryPrimitives.WriteInt32BigEndian(value[2..], coordinatorEpoch);
        if (number >= 0) BinaryPrimitives.WriteInt64BigEndian(value[EndMarkerBytes..], number);
        var batch = new BatchWriter
        {
            IsTransactional = true,
            IsControl = true,
            ProducerId = producerId,
            ProducerEpoch = producerEpoch,
        };
        return Write(batch, type, value, timestampMs);
    }

    /// <summary>A control batch of one record that belongs to no producer, as a new leader writes one.</summary>
    /// <param name="value">The type's own message, with its version in front.</param>
    /// <param name="timestampMs">Milliseconds since 1970, UTC.</param>
    public static byte[] Batch(ControlType type, ReadOnlySpan<byte> value, long timestampMs) =>
        Write(new BatchWriter { IsControl = true }, type, value, timestampMs);

    private static byte[] Write(BatchWriter batch, ControlType type, ReadOnlySpan<byte> value, long timestampMs)
    {
        Span<byte> key = stackalloc byte[KeyBytes];
        BinaryPrimitives.WriteInt16BigEndian(key, Version);
        BinaryPrimitives.WriteInt16BigEndian(key[2..], (short)type);
        batch.Add(timestampMs, key, value);
        return batch.ToArray();
    }
}
